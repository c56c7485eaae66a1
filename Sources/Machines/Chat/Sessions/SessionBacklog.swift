import Vocabulary

/// Groups whose sessions or watches are waiting to be sent to their leaders. They are taken in portions, because all of
/// them in one turn would hold up the event loop (rule H12).
struct SessionBacklog: Sendable {
    typealias Part = (group: RaftGroupID, sessions: ArraySlice<UInt64>)

    private var waiting: ArraySlice<RaftGroupID> = []
    private var isWaiting: Set<RaftGroupID> = []
    /// The group in progress, and its remaining sessions.
    private var current: Part?

    var isEmpty: Bool { current == nil && waiting.isEmpty }

    /// Queues groups. Even the one in progress is queued again: its leader may have lost the sessions sent so
    /// far.
    mutating func add(_ groups: [RaftGroupID]) {
        for group in groups where isWaiting.insert(group).inserted { waiting.append(group) }
    }

    /// Takes up to `count` sessions of one group. Some may have ended since they were listed.
    ///
    /// - Parameter sessions: lists a group's sessions when its turn starts.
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

extension Sizes {
    /// The most sessions to renew or refresh, or watches to resend, in one turn.
    var sessionsPerTurn: Int { size(128) }
}
