import Consensus
import PeerProtocol
import Shard
import Vocabulary

/// A cluster in three zones that are 80 ms apart. Nodes crash, pause and join, and then a whole zone loses power.
///
/// Besides every invariant, this checks that each group survives the zone's loss, and that a group with a running
/// majority is never without a leader for longer than an election may take.
final class ThreeZones {
    static let defaultNodes = 12
    /// Two election timeouts, to allow for one split vote, plus one second for the votes and the first
    /// commit.
    private static let electionMicroseconds: UInt64 = 5_000_000
    private static let outageStart: UInt64 = 25_000_000
    private static let outageLength: UInt64 = 12_000_000

    /// For each leaderless group: since when, and which voters were running.
    private var gaps: [RaftGroupID: (since: UInt64, running: [Int])] = [:]
    private var longestGap: UInt64 = 0
    private var hasLostZone = false

    static func run(seed: UInt64, nodes: Int) -> (result: SimulationResult, happened: Bool) {
        var plan = FaultPlan()
        plan.nodes = max(3, nodes)
        plan.hosts = plan.nodes + 3
        plan.zones = 3
        plan.zoneRoundTrip = 80_000
        plan.partitions = 1 << (Int.bitWidth - plan.nodes.leadingZeroBitCount + 1)
        plan.clients = plan.nodes
        plan.kinds = [.crashes, .pauses, .linkBreaks, .transfers, .coordinatorKills, .joins]
        plan.meanInterval = 2_000
        plan.lossPercent = 1
        let simulation = Simulation(
            plan: plan, random: SeededGenerator(seed: seed), seed: seed, milliseconds: 40_000, isTraced: false
        )
        let zones = ThreeZones()
        simulation.scenario = Scenario(upkeep: zones.upkeep)
        simulation.schedule(.startNewNode(host: plan.hosts), after: 12_000_000)
        simulation.run()
        var result = simulation.result(seed: seed)
        result.figures["longest_leaderless_ms"] = Int(zones.longestGap / 1_000)
        return (result, zones.hasLostZone && simulation.faults[.moves] != nil)
    }

    private func upkeep(_ simulation: Simulation) {
        guard simulation.areFaultsOn else { return }
        for group in simulation.groups { watch(group, in: simulation) }
        let end = Self.outageStart + Self.outageLength
        guard (Self.outageStart..<end).contains(simulation.now) else { return }
        let zone = simulation.plan.zone(of: 1)
        let victims = simulation.nodes.filter { simulation.plan.zone(of: $0.host) == zone }
        if !hasLostZone { checkPlacement(without: Set(victims.map(\.id)), in: simulation) }
        hasLostZone = true
        // Keeps the zone down: a node that has restarted or joined meanwhile is stopped too.
        for node in victims where node.isUp {
            simulation.stop(node, isPowerLoss: true)
            simulation.schedule(.boot(node: node.number), after: end - simulation.now)
        }
    }

    private func checkPlacement(without lost: Set<NodeID>, in simulation: Simulation) {
        for group in simulation.groups {
            let configuration = simulation.checker.configuration(of: group)
            if configuration.map({ Self.hasMajority($0) { !lost.contains($0) } }) != true {
                simulation.checker.fail("group \(group) does not survive the loss of a zone")
            }
        }
    }

    private func watch(_ group: RaftGroupID, in simulation: Simulation) {
        guard let configuration = simulation.checker.configuration(of: group) else { return }
        let running = Set(configuration.voters + configuration.outgoing).map { simulation.node($0.node) }
            .filter { $0.isRunning && $0.replicas[group] != nil }
        let isServed = running.contains { node in
            guard let replica = node.replicas[group], replica.isLeader else { return false }
            return node.raft.entryTerm(of: group, at: replica.applied) == replica.term
        }
        guard !isServed, Self.hasMajority(configuration, { node in running.contains { $0.id == node } })
        else {
            gaps[group] = nil
            return
        }
        // Another fault among the voters may start another election, so the timer restarts.
        let numbers = running.map(\.number).sorted()
        if gaps[group]?.running != numbers { gaps[group] = (simulation.now, numbers) }
        let gap = simulation.now - (gaps[group]?.since ?? simulation.now)
        longestGap = max(longestGap, gap)
        if gap > Self.electionMicroseconds {
            simulation.checker.fail(
                "group \(group) has a majority on \(numbers) and no leader for \(gap / 1_000) ms")
        }
    }

    private static func hasMajority(_ configuration: Configuration, _ counts: (NodeID) -> Bool) -> Bool {
        [configuration.voters, configuration.outgoing].allSatisfy { half in
            half.isEmpty || 2 * half.count { counts($0.node) } > half.count
        }
    }
}
