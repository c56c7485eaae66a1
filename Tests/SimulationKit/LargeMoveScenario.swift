import Consensus
import PeerProtocol
import Shard
import Vocabulary

/// Replica moves that take longer than the log is kept, or that lose one of their new voters.
package enum LargeMoveScenario: String, CaseIterable, Sendable {
    /// Snapshots take many times longer than the log is kept, and links to the newcomer break meanwhile. No partition may
    /// be copied twice.
    case slowCopy = "slow-copy"
    /// Snapshots are equally slow, and the groups change leaders meanwhile. No partition may be copied twice.
    case slowCopyOverLeaders = "slow-copy-over-leaders"
    /// With one or two replicas, the newcomer's disk is lost just as its group becomes joint. With some seeds the leader
    /// restarts as well.
    case newcomerLostInJoint = "newcomer-lost-in-joint"
    /// One node leaves and two drain, so a group shrinks to two voters. One voter is lost at that moment.
    case voterLostWhileShrinking = "voter-lost-while-shrinking"

    package func run(seed: UInt64) -> (result: SimulationResult, happened: Bool) {
        var plan = FaultPlan()
        plan.hosts = 4
        switch self {
        case .slowCopy, .slowCopyOverLeaders:
            plan.entriesKept = 0
            plan.raft.replayEntriesMax = 16
            plan.chunkBytes = 1 << 10
            plan.moveBytesPerSecond = self == .slowCopy ? 12 << 10 : 4 << 10
        case .newcomerLostInJoint:
            plan.partitions = 8
            plan.replicationFactor = 1 + Int(seed % 2)
        case .voterLostWhileShrinking:
            plan.nodes = 4
            plan.partitions = 8
        }
        let simulation = Simulation(
            plan: plan, random: SeededGenerator(seed: seed), seed: seed,
            milliseconds: [.slowCopy, .slowCopyOverLeaders].contains(self) ? 25_000 : 12_000, isTraced: false)
        simulation.scenario = Scenario()
        switch self {
        case .slowCopy:
            simulation.schedule(.startNewNode(host: 4), after: 8_000_000)
            simulation.scenario?.upkeep = Self.whileCopying(every: 30, Self.breakLinks)
        case .slowCopyOverLeaders:
            simulation.schedule(.startNewNode(host: 4), after: 8_000_000)
            simulation.scenario?.upkeep = Self.whileCopying(every: 15, Self.changeLeaders)
        case .newcomerLostInJoint:
            simulation.schedule(.startNewNode(host: 4), after: 5_000_000)
            Self.loseVoter(in: simulation, restartsLeader: seed % 4 >= 2) { $0.incoming.first?.node }
        case .voterLostWhileShrinking:
            for number in [2, 3] {
                simulation.schedule(
                    .setDesiredState(SimulatedNode.id(of: number), .draining), after: 4_000_000)
            }
            simulation.schedule(.setDesiredState(SimulatedNode.id(of: 4), .leaving), after: 6_000_000)
            Self.loseVoter(in: simulation, restartsLeader: seed % 4 >= 2) { assignment in
                guard let target = assignment.move?.target, target.count == 2 else { return nil }
                return target.last?.node
            }
        }
        simulation.run()
        let expected: [FaultKind] =
            switch self {
            case .slowCopy: [.backlogPages, .resumedSnapshots]
            case .slowCopyOverLeaders: [.backlogPages, .transfers]
            case .newcomerLostInJoint, .voterLostWhileShrinking: [.wipes]
            }
        return (simulation.result(seed: seed), expected.allSatisfy { simulation.faults[$0] != nil })
    }

    /// Checks that no partition is copied twice, and calls `disturb` every `tenths` tenths of a second.
    private static func whileCopying(every tenths: UInt64, _ disturb: @escaping (Simulation) -> Void) -> (
        Simulation
    ) -> Void {
        { simulation in
            guard simulation.areFaultsOn, simulation.nodes.count == 4 else { return }
            // Check only during the move: the leader keeps no log, so a voter may later need another
            // snapshot.
            for (group, count) in simulation.node(4).copies.sorted(by: { $0.key < $1.key })
            where count > 1 && simulation.isMoving(group) {
                simulation.checker.fail("group \(group) is copied \(count) times")
            }
            if simulation.now / 100_000 % tenths == 0 { disturb(simulation) }
        }
    }

    private static func breakLinks(_ simulation: Simulation) {
        for link in simulation.network.openLinks(of: 4) {
            simulation.network.breakDown(link)
            simulation.schedule(.linkEnds(link), after: 400_000)
        }
    }

    private static func changeLeaders(_ simulation: Simulation) {
        for node in simulation.nodes.prefix(3) {
            for group in node.led.keys.sorted() where simulation.isMoving(group) {
                node.inputs.append(.transfer(group, to: SimulatedNode.id(of: node.number % 3 + 1)))
                simulation.count(.transfers)
            }
        }
    }

    /// Loses a node at the last moment before a leader first involves the new voters of a move.
    private static func loseVoter(
        in simulation: Simulation, restartsLeader: Bool, choose: @escaping (PartitionAssignment) -> NodeID?
    ) {
        simulation.scenario?.takesStep = { simulation, leader, assignment, step in
            guard case .enterJoint = step, simulation.faults[.wipes] == nil, let victim = choose(assignment),
                victim != leader.id
            else { return }
            simulation.count(.wipes)
            simulation.lose(simulation.node(victim))
            if restartsLeader { simulation.schedule(.crash(node: leader.number), after: 50_000) }
        }
    }
}

extension Simulation {
    fileprivate func isMoving(_ group: RaftGroupID) -> Bool {
        group.partition.flatMap(checker.metadata.assignment)?.move != nil
    }
}
