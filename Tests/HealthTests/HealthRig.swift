import Codec
import Consensus
import Vocabulary

@testable import Health

func node(_ number: Int) -> NodeID { NodeID(high: 0, low: UInt64(number)) }

/// The health machines of a cluster, with made-up measurements. Node 1 is the coordinator and leads every partition.
struct HealthRig {
    var state = ClusterMetadata()
    var nodes: [Int: NodeHealth] = [:]
    var boots: [Int: UInt32] = [:]
    var cuts: Set<Set<Int>> = []
    var syncs: [Int: UInt64] = [:]
    var timers: [Int: (late: UInt64, worked: UInt64)] = [:]
    /// By node: the round-trip times that all its links measure in each round.
    var roundTrips: [Int: [UInt64]] = [:]
    var isLeading = true
    var hasCoordinator = true
    private(set) var framesSent = 0
    private(set) var successors: [NodeID] = []
    private var now = Tick.zero

    init(_ count: Int, replicas: [[Int]] = [[1, 2, 3]], featureMax: UInt32 = FeatureLevel.supported) {
        let profiles = (1...count).map {
            MemberProfile(node: node($0), name: "node\($0)", zone: "z\($0)", featureMax: featureMax)
        }
        let formation = ClusterFormation(
            cluster: ClusterID(high: 1, low: 1), name: "test", partitionCount: UInt32(replicas.count),
            replicationFactor: 3,
            expectedNodes: UInt32(count), founder: profiles[0])
        _ = state.apply(.form(formation))
        for profile in profiles {
            _ = state.apply(.addMember(profile))
            _ = state.apply(.setMemberState(profile.node, .up))
        }
        _ = state.apply(.assignPartitions(replicas.map { $0.map(node) }, epoch: state.epoch))
        for number in 1...count { restart(number) }
        run(seconds: 4)
    }

    subscript(number: Int) -> HealthStatus { nodes[number]?.status ?? HealthStatus(node: node(number)) }

    var setAside: [Int] { nodes.keys.filter { self[1].setAside[node($0)] != nil }.sorted() }

    func summaries(on number: Int) -> [String] {
        self[number].faults.map { self[number].summary(of: $0, in: state, alive: [], leaders: [:]) }
    }

    mutating func describe(_ number: Int, zone: String? = nil, weight: UInt32 = 100) {
        _ = state.apply(
            .addMember(
                MemberProfile(
                    node: node(number), name: "", zone: zone, weight: weight,
                    featureMax: FeatureLevel.supported)))
    }

    mutating func restart(_ number: Int) {
        boots[number, default: 0] += 1
        nodes[number] = NodeHealth(node: node(number), bootEpoch: boots[number] ?? 0)
    }

    mutating func run(seconds: UInt64) {
        let end = now + seconds * 1_000
        while now < end {
            now = now + NodeHealth.roundMilliseconds
            for number in nodes.keys.sorted() { round(of: number) }
            guard let result = nodes[1]?.triage(state, term: Term(1), now: now)?.decide() else { continue }
            successors = result.successors
            let frames = nodes[1]?.publish(result, now: now)
            deliver(frames ?? [], from: 1)
        }
    }

    private mutating func round(of number: Int) {
        guard var health = nodes[number] else { return }
        var (links, heartbeats) = ([NodeID: LinkStatus](), HeartbeatTimer())
        for peer in nodes.keys where peer != number {
            var link = LinkStatus()
            link.bootEpoch = boots[peer] ?? 0
            link.isSending = !cuts.contains([number, peer])
            link.isReceiving = link.isSending
            links[node(peer)] = link
            heartbeats.samples += (roundTrips[number] ?? roundTrips[peer] ?? [1]).map { (node(peer), $0) }
        }
        let timer = timers[number] ?? (0, 0)
        health.meters.ticked(
            late: timer.late, worked: timer.worked, logAge: syncs[number] ?? 2, heartbeats: &heartbeats,
            now: now)
        let led = number == 1 && isLeading ? (0..<UInt32(state.partitionCount)).map { PartitionID($0) } : []
        let coordinator = hasCoordinator ? node(1) : nil
        let frames = health.round(state, links: links, coordinator: coordinator, now: now) { led }
        nodes[number] = health
        deliver(frames, from: number)
    }

    private mutating func deliver(_ frames: NodeHealth.Outgoing, from sender: Int) {
        for (frame, recipients) in frames {
            for number in recipients.map({ Int($0.raw.low) }) where !cuts.contains([sender, number]) {
                framesSent += 1
                let responses = nodes[number]?.receive(frame, from: node(sender), now: now)
                deliver(responses ?? [], from: number)
            }
        }
    }
}
