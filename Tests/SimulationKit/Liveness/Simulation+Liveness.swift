import Codec
import Consensus
import Health
import PeerProtocol
import Vocabulary

/// The phase after a run has converged. A majority stays healthy while the other nodes get lasting faults,
/// and devices must still send and receive (guarantee G13). All times are in microseconds.
struct LivenessPhase {
    enum Event {
        case inflict(LastingFault, node: Int)
        case reconnect(host: Int)
        case check
    }

    /// The messages sent so far, which must arrive by `deadline`.
    struct Checkpoint {
        var at: UInt64
        var deadline: UInt64
        /// For each device, the number of its last send.
        var sends: [Int]
        var heads: [ConversationID: UInt64]
    }

    static let length: UInt64 = 21_000_000
    /// Devices must send and receive again within this time (guarantee G13).
    static let recovery: UInt64 = 10_000_000
    /// Leaderships must be stable from this long after the start of the phase.
    static let settling: UInt64 = 16_000_000
    /// A probation may be interrupted while another node is set aside. It resumes within this time, or never.
    static let interruption: UInt64 = 6_000_000

    let start: UInt64
    var faults: [Int: LastingFault] = [:]
    /// How long a message may take once the cluster has recovered.
    var latency: UInt64
    var checkpoints: [Checkpoint] = []
    /// The inputs of leader placement, and when they last changed. Such a change may cause elections.
    var epoch: Epoch
    var onProbation: Set<NodeID> = []
    var lastChange: UInt64 = 0
    /// Nodes that are still on probation for the faults before this phase.
    var excused: Set<NodeID> = []

    var isErratic: Bool { faults.values.contains(where: \.isErratic) }
}

extension Simulation {
    private var living: [SimulatedNode] { nodes.filter { $0.life != .gone } }

    func beginLiveness() {
        count(.livenessPhases)
        var phase = LivenessPhase(
            start: now, latency: 1_000_000 + 8 * plan.zoneRoundTrip, epoch: checker.metadata.epoch)
        phase.excused = Set(living.flatMap { $0.health.status.setAside.keys })
            .union(lastSetAside.filter { now - $0.value < LivenessPhase.interruption }.keys)
        switch Int.random(in: 0..<12, using: &random) {
        case 0: note("liveness phase without faults")
        case 1:
            note("liveness phase with slow disks everywhere")
            for node in living { node.syncFactor = 50 }
            phase.latency += 2_000_000
        case 2:
            note("liveness phase with one pause")
            if let node = living.randomElement(using: &random) { pause(node, for: 1_500_000) }
            phase.latency += 2_000_000
        default:
            for node in living.shuffled(using: &random)
            where (phase.faults.isEmpty || random.chance(percent: 70))
                && hasCore(without: Array(phase.faults.keys) + [node.number])
            {
                phase.faults[node.number] = (LastingFault.allCases + [.cutLink, .cutLinks]).randomElement(
                    using: &random)
            }
        }
        liveness = phase
        for (number, fault) in phase.faults.sorted(by: { $0.key < $1.key }) {
            count(.lastingFaults)
            inflict(fault, on: node(number))
        }
        schedule(.liveness(.check), after: 0)
    }

    /// Whether the nodes outside `sick` are a majority of the members and of every group's voters.
    private func hasCore(without sick: [Int]) -> Bool {
        2 * sick.count < living.count
            && groups.compactMap { checker.configuration(of: $0) }.flatMap { [$0.voters, $0.outgoing] }
                .allSatisfy { voters in
                    voters.isEmpty
                        || 2 * voters.count { sick.contains(SimulatedNode.number(of: $0.node)) }
                            < voters.count
                }
    }

    func run(_ event: LivenessPhase.Event) {
        guard let phase = liveness else { return }
        switch event {
        case .inflict(let fault, let number): inflict(fault, on: node(number))
        case .reconnect(let host): network.darkHosts.remove(host)
        case .check:
            let length = phase.faults.isEmpty ? LivenessPhase.recovery : LivenessPhase.length
            // Replacing a dead node can put a group's majority on faulty nodes. Guarantee G13 then does not
            // apply.
            let isCovered = hasCore(without: Array(phase.faults.keys))
            if !isCovered { count(.lostCores) }
            guard now - phase.start < length, isCovered else {
                liveness = nil
                return beginEnding()
            }
            checkDelivery(phase)
            checkLeaders(phase)
            // A faulty disk shows only when it is written to, and a write to group 0 reaches every node.
            if let leader = leaderOfMetadata {
                _ = leader.raft.propose(
                    group: .metadata, command: MetadataCommand.raiseFeatureLevel(1).encoded())
                pump(leader)
            }
            schedule(.liveness(.check), after: 250_000)
        }
    }

    private func fail(_ text: String, _ phase: LivenessPhase) {
        let faults = phase.faults.sorted { $0.key < $1.key }.map { "\($0.value) on node \($0.key)" }
        let history = faults.isEmpty ? "no lasting fault" : faults.joined(separator: ", ")
        checker.fail("\(text), \((now - phase.start) / 1_000) ms into the liveness phase with \(history)")
    }

    private func checkDelivery(_ phase: LivenessPhase) {
        for due in phase.checkpoints where due.deadline <= now {
            for device in chat.devices where !device.isGone {
                // The time of a send that exceeds a rate limit starts again with each such refusal.
                let overdue = device.sends.first {
                    $0.number <= due.sends[device.number] && $0.rateLimitedUntil + phase.latency <= now
                }
                let late =
                    overdue.map { "waits for \($0.id)" }
                    ?? chat.checker.missingMessage(of: device.viewer, through: due.heads)
                    ?? (device.syncedAt < due.at ? "has no working connection" : nil)
                if let late {
                    return fail(
                        "device \(device.number) \(late) after \((now - due.at) / 1_000) ms (G13)", phase)
                }
            }
        }
        // Each recurrence of an erratic fault restarts the recovery time.
        let recovered =
            phase.faults.isEmpty ? 0 : (phase.isErratic ? now : phase.start) + LivenessPhase.recovery
        let next = LivenessPhase.Checkpoint(
            at: now, deadline: max(recovered, now + phase.latency), sends: chat.devices.map(\.sent),
            heads: Dictionary(
                uniqueKeysWithValues: chat.checker.ledger.conversations.keys.map {
                    ($0, chat.checker.head($0).raw)
                }))
        liveness?.checkpoints = phase.checkpoints.filter { $0.deadline > now } + [next]
    }

    private func checkLeaders(_ phase: LivenessPhase) {
        let entries = living.filter { phase.faults[$0.number] == nil }.flatMap {
            $0.health.status.setAside.values
        }
        let onProbation = Set(entries.filter { $0.healthyMilliseconds != nil }.map(\.node))
        // The coordinator acts on the end of a probation at once, but a status shows it only after the next round.
        let isReturning = entries.contains {
            $0.healthyMilliseconds != nil && $0.probationLeft <= 2 * NodeHealth.roundMilliseconds
        }
        let hasReturned = isReturning || !phase.onProbation.isSubset(of: entries.map(\.node))
        if hasReturned || phase.epoch != checker.metadata.epoch { liveness?.lastChange = now }
        liveness?.epoch = checker.metadata.epoch
        liveness?.onProbation = onProbation

        if phase.faults.isEmpty, let blamed = Set(entries.map(\.node)).subtracting(phase.excused).min() {
            fail("node \(SimulatedNode.number(of: blamed)) is set aside (rule V8)", phase)
        }
        guard now - phase.start >= LivenessPhase.recovery, now - phase.lastChange > 4_000_000 else { return }
        for node in living
        where node.isUp && phase.faults[node.number]?.endsLeading == true && !phase.isErratic {
            if let group = node.led.keys.min() {
                fail("node \(node.number) leads group \(group) (rule V2)", phase)
            }
        }
    }

    func checkElection(of node: SimulatedNode, in group: RaftGroupID) {
        guard let before = liveness else { return }
        checkLeaders(before)
        guard let phase = liveness, !phase.isErratic, now - phase.start > LivenessPhase.settling,
            now - phase.lastChange > 4_000_000
        else { return }
        fail("leadership does not settle: node \(node.number) takes over group \(group)", phase)
    }
}
