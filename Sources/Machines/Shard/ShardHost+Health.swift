import Chat
import Codec
import Consensus
import Health
import PeerFrames
import PeerProtocol
import Vocabulary

/// One shard's health measurements since its last tick, and the node's status that it acts on.
struct ShardHealth {
    var status: HealthStatus
    var heartbeats = HeartbeatTimer()
    var hasWritten = false
    var cpuMilliseconds: UInt64 = 0
    var nextRound = Tick.zero
    var isDeciding = false
    /// For how many rounds this node has been set aside for a fault that still lasts.
    var faultyRounds = 0
}

/// Measures the node's health, exchanges reports and verdicts, and gives up leaderships while the node is set aside.
extension ShardHost {
    /// After this many rounds, leadership transfers are forced.
    private static var transferRounds: Int { 6 }

    mutating func tickHealth(logAge: UInt64) {
        let (late, cpu, now) = (now.since(timer.next), ports.cpuMilliseconds, now)
        let worked = cpu - min(cpu, health.cpuMilliseconds)
        let age = health.hasWritten || logAge > 0 ? logAge : nil
        (health.cpuMilliseconds, health.hasWritten) = (cpu, false)
        ports.withHealth {
            $0.meters.ticked(
                late: late, worked: worked, logAge: age, heartbeats: &health.heartbeats, now: now)
        }

        guard now >= health.nextRound, let metadata, metadata.members[settings.node] != nil else { return }
        health.nextRound = now + NodeHealth.roundMilliseconds
        if settings.index == 0 { reportHealth(metadata) }
        health.status = ports.withHealth { $0.status }
        // A node that leads nothing sends no heartbeats, so take its disk state from the health status.
        raft.lowDisks = health.status.lowDisks
        transferLeadershipsIfSetAside(metadata)
    }

    private mutating func reportHealth(_ metadata: ClusterMetadata) {
        let (leaders, node, now) = (ports.leaders, settings.node, now)
        var links = ports.links
        if Mutant.plants(.linksFromGossip) {
            for (peer, liveness) in ports.liveness {
                links[peer]?.isSending = liveness.isAlive
                links[peer]?.isReceiving = liveness.isAlive
            }
        }
        let frames = ports.withHealth {
            $0.round(metadata, links: links, coordinator: leaders.leader(of: .metadata), now: now) {
                leaders.all.filter { $0.value == node }.keys.compactMap(\.partition)
            }
        }
        send(frames)
        guard !health.isDeciding, let group = replicas[.metadata], group.isLeader,
            let triage = ports.withHealth({ $0.triage(metadata, term: group.term, now: now) })
        else { return }
        health.isDeciding = true
        ports.compute(
            ShardPlan(coordinator: settings.coordinator, state: metadata, request: .health(triage)))
    }

    mutating func announce(_ result: Triage.Decision) {
        health.isDeciding = false
        guard replicas[.metadata]?.isLeader == true,
            let frames = ports.withHealth({ [now] in $0.publish(result, now: now) })
        else { return }
        send(frames)
        for node in result.successors where transferLeadership(of: .metadata, to: node) { break }
    }

    /// Handles a peer's health frame. Unreadable frames are ignored, because a later release may send new
    /// kinds.
    func receive(health bytes: [UInt8], from node: NodeID) {
        guard let frame = try? HealthFrame(decoding: bytes), metadata?.acceptsReports(from: node) != false
        else { return }
        send(ports.withHealth { $0.receive(frame, from: node, now: now) })
    }

    private func send(_ outgoing: NodeHealth.Outgoing) {
        for (frame, nodes) in outgoing where !nodes.isEmpty {
            let frames = [PeerFrame.health(frame.encoded())]
            for node in nodes { ports.send(frames, to: node) }
        }
    }

    /// Transfers all leaderships if this node is set aside. They go only to fitter nodes, to avoid loops.
    private mutating func transferLeadershipsIfSetAside(_ metadata: ClusterMetadata) {
        let status = health.status
        guard let entry = status.setAside[settings.node] else { return health.faultyRounds = 0 }
        health.faultyRounds = entry.healthyMilliseconds == nil ? health.faultyRounds + 1 : 0
        let own = status.fitness(of: settings.node)
        let targets = metadata.present.filter {
            status.fitness(of: $0.node) < own && ($0.state == .up || own == .disconnected)
        }.map(\.node)
        if health.faultyRounds > 0, health.faultyRounds.isMultiple(of: Self.transferRounds) {
            forceLeadershipTransfers(to: Set(targets))
        }
        if handover.isFinished { transferLeaders(to: targets) }
    }

    /// Forces a leadership transfer in each group where `targets` form a majority without this node.
    private mutating func forceLeadershipTransfers(to targets: Set<NodeID>) {
        for group in replicas.groups.filter(\.value.isLeader).keys.sorted() {
            guard let status = raft.status(of: group) else { continue }
            let voters = status.configuration.voters
            let able = status.progress.filter {
                voters.contains($0.replica) && targets.contains($0.replica.node)
            }
            let withRoom = able.filter { !raft.lowDisks.contains($0.replica.node) }
            guard 2 * able.count > voters.count,
                let best = withRoom.max(by: { $0.matchIndex < $1.matchIndex })
            else {
                continue
            }
            raft.forceLeadershipTransfer(group: group, to: best.replica.node)
        }
    }
}
