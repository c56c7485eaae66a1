import Vocabulary

/// Groups whose sessions or watches are waiting to be sent to their leaders. They are taken in portions, because all of
/// them in one turn would hold up the event loop (rule H12).
struct SessionBacklog: Sendable {
    typealias Part = (group: RaftGroupID, sessions: ArraySlice<UInt64>)

    private var waiting: ArraySlice<RaftGroupID> = []
    private var isWaiting: Set<RaftGroupID> = []
    /// The group that has been begun, and its remaining sessions.
    private var current: Part?

    var isEmpty: Bool { current == nil && waiting.isEmpty }

    /// A group that has been begun gets another whole turn, because its leader may have forgotten the first part.
    mutating func add(_ groups: [RaftGroupID]) {
        for group in groups where isWaiting.insert(group).inserted { waiting.append(group) }
    }

    /// Up to `count` sessions of one group. Some may have ended since the group was begun.
    ///
    /// - Parameter sessions: lists the sessions of a group, when it is begun.
    mutating func next(_ count: Int, sessions: (RaftGroupID) -> [UInt64]) -> Part? {
        if current == nil, let group = waiting.popFirst() {
            if waiting.isEmpty { waiting = [] }
            isWaiting.remove(group)
            current = (group, sessions(group)[...])
        }
        guard let (group, rest) = current else { return nil }
        current = rest.count > count ? (group, rest.dropFirst(count)) : nil
        return (group, rest.prefix(count))
    }
}
