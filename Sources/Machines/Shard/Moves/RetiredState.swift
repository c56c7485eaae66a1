import Vocabulary

/// The generations that one shard no longer uses. Each is removed when the log's record of that is durable: a crash before
/// then finds a whole replica.
struct RetiredState<Ports: ShardPorts> {
    private struct Generation {
        var group: RaftGroupID
        var number: UInt32
        /// The whole replica is gone, not just an older state of it.
        var isReplicaGone: Bool
        /// After this batch of the log, nothing refers to the generation.
        var after: UInt64?
    }

    private var retired: [Generation] = []
    /// Groups whose former replica's state is removed, but not durably.
    private var removing: Set<RaftGroupID> = []
    private let ports: Ports

    init(ports: Ports) { self.ports = ports }

    func generations(of group: RaftGroupID) -> [UInt32] { retired.filter { $0.group == group }.map(\.number) }

    mutating func retire(_ generation: UInt32, of group: RaftGroupID, isReplicaGone: Bool) {
        retired.append(Generation(group: group, number: generation, isReplicaGone: isReplicaGone))
    }

    /// This batch of the log has the records of everything that was retired so far.
    mutating func logged(in sequence: UInt64) {
        for place in retired.indices where retired[place].after == nil { retired[place].after = sequence }
        if Mutant.plants(.stateRemovedEarly) { persisted(through: sequence) }
    }

    mutating func persisted(through sequence: UInt64) {
        guard !retired.isEmpty else { return }
        let gone = retired.filter { ($0.after ?? .max) <= sequence }
        retired.removeAll { ($0.after ?? .max) <= sequence }
        for old in gone {
            ports.remove(generation: old.number, of: old.group)
            guard old.isReplicaGone else { continue }
            removing.insert(old.group)
            ports.flush(.removal(old.group))
        }
    }

    /// Call this on `ShardInput.removed`.
    mutating func removed(_ group: RaftGroupID) { removing.remove(group) }

    /// Whether a new replica may be created. If not, the removal is hurried. Without a flush, the old state could reappear
    /// after a crash and be taken for that of the new replica.
    func makeWay(for group: RaftGroupID) -> Bool {
        guard removing.contains(group) else { return !retired.contains { $0.group == group } }
        ports.flush(.waitingReplica)
        return false
    }
}
