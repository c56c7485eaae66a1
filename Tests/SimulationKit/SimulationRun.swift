import Vocabulary

package struct SimulationResult: Sendable {
    package var seed: UInt64
    package var violations: [String]
    /// A hash of all event times and applied states, in order. Equal seeds have equal hashes.
    package var hash: UInt64
    package var milliseconds: UInt64
    package var messages: Int
    package var sends: Int
    package var reads: Int
    package var faults: [FaultKind: Int]
    package var history: [String]
    /// What a scenario has measured. A report gives the highest value of all seeds.
    package var figures: [String: Int] = [:]
    /// Lines that a scenario prints.
    package var output: [String] = []
}

package enum SimulationRun {
    /// Runs one seed: `milliseconds` of virtual time with faults, then until convergence or a timeout.
    package static func run(
        seed: UInt64, milliseconds: UInt64 = 30_000, nodes: Int? = nil, withHistory: Bool = false
    ) -> SimulationResult {
        var random = SeededGenerator(seed: seed)
        var plan = FaultPlan(&random)
        if FaultPlan.seedsWithAllFeatures.contains(seed) { plan.useAllFeatures(seed: seed) }
        plan.drawProvisioning(seed: seed)
        if let nodes {
            plan.hosts += nodes - plan.nodes
            plan.nodes = nodes
        }
        let simulation = Simulation(
            plan: plan, random: random, seed: seed, milliseconds: milliseconds, isTraced: withHistory)
        simulation.run()
        var result = simulation.result(seed: seed)
        if plan.chat.provisioning != nil {
            result.figures["auto_joined"] = simulation.chat.checker.ledger.provisions.newcomers.count
        }
        result.figures.merge(simulation.chat.signUps?.figures ?? [:], uniquingKeysWith: max)
        result.figures.merge(simulation.chat.bots?.figures ?? [:], uniquingKeysWith: max)
        result.figures.merge(simulation.chat.sharedPhones?.figures ?? [:], uniquingKeysWith: max)
        return result
    }
}

extension Simulation {
    func result(seed: UInt64) -> SimulationResult {
        var faults = faults
        faults[.messagesLost] = network.framesLost
        faults[.messagesDuplicated] = network.framesDuplicated
        faults[.messagesLate] = network.framesLate
        return SimulationResult(
            seed: seed, violations: checker.violations, hash: fingerprint, milliseconds: now / 1_000,
            messages: network.framesSent, sends: checker.model.acknowledged.count, reads: readsServed,
            faults: faults, history: trace.lines)
    }
}
