import Consensus
import Health
import NodeCore
import PeerProtocol
import Vocabulary

/// What is wrong with the cluster at one moment. The admin port, the metrics and the log all report this.
struct ClusterCondition {
    let health: HealthStatus
    let faults: [(fault: Fault, summary: String)]
    /// The members that take part in replication.
    let alive: Set<NodeID>
    /// How many partitions each member leads.
    let leaders: [NodeID: Int]
    let unavailable: Int

    var isOutage: Bool { unavailable > 0 || health.isSplit }

    init(of running: RunningNode, _ metadata: ClusterMetadata, clock: NodeClock) {
        let (health, hints) = (running.ports.healthStatus, running.ports.leaders.all())
        let gossiping = Set(running.gossip.members.filter(\.status.isPresent).map(\.record.node)).union([
            running.node
        ])
        let leaders = hints.reduce(into: [NodeID: Int]()) { counts, hint in
            if hint.key != .metadata, !health.unreachable.contains(hint.value) {
                counts[hint.value, default: 0] += 1
            }
        }
        self.health = health
        self.leaders = leaders
        alive = gossiping.subtracting(health.disconnected)
        unavailable = max(
            metadata.unavailable(alive: gossiping.subtracting(health.unreachable)).count,
            health.unavailablePartitions(in: metadata) { hints[RaftGroupID($0)] })
        faults = running.faults(clock: clock).map {
            ($0, health.summary(of: $0, in: metadata, alive: gossiping, leaders: leaders))
        }
    }
}

extension RunningNode {
    /// Cheaper than a `ClusterCondition`, which looks at every partition.
    func faults(clock: NodeClock) -> [Fault] {
        let metadata = state.metadata
        let members = metadata.present.map(\.node)
        let wrong = ports.clocks.known.wrong(among: members, wall: clock.timestamp(), now: clock.tick())
        // Nobody measures the links to a member that was given up.
        let dead = metadata.members.values.filter { $0.state == .dead }.map(\.node).sorted().map {
            Fault(.unreachable, $0)
        }
        return dead + ports.healthStatus.faults.filter { !dead.contains($0) }
            + wrong.sorted().map { Fault(.clock, $0) }
    }
}
