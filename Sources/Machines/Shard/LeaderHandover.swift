import Vocabulary

/// Leaderships that are on their way to other nodes: some every tick, all within half a second.
struct LeaderHandover {
    private static let ticks = 25

    let targets: [NodeID]
    private var waiting: ArraySlice<RaftGroupID>
    private let step: Int

    var isOver: Bool { waiting.isEmpty }

    init(groups: [RaftGroupID] = [], targets: [NodeID] = []) {
        self.targets = targets
        waiting = groups[...]
        step = (groups.count + Self.ticks - 1) / Self.ticks
    }

    /// Those whose turn it is.
    mutating func next() -> ArraySlice<RaftGroupID> {
        defer { waiting = waiting.dropFirst(step) }
        return waiting.prefix(step)
    }
}
