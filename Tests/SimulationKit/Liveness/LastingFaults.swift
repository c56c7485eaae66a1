import Vocabulary

/// Runs only the liveness phase, on a healthy cluster. Every eighth seed also waits until all nodes pass
/// probation.
enum LastingFaults {
    static func run(seed: UInt64, nodes: Int?, isTraced: Bool = false) -> SimulationResult {
        var random = SeededGenerator(seed: seed)
        var plan = FaultPlan()
        plan.hasLivenessPhase = true
        plan.awaitsProbation = seed.isMultiple(of: 8)
        plan.nodes = nodes ?? [3, 3, 4, 5, 5, 7, 7].randomElement(using: &random) ?? 3
        plan.hosts = plan.nodes
        // Half of the runs use five replicas, which tolerate any two faulty nodes.
        plan.replicationFactor = random.chance(percent: 50) ? 3 : 5
        plan.partitions = 8
        plan.clients = 0
        plan.chat = ChatPlan(&random)
        plan.drawZones(seed: seed)
        let simulation = Simulation(
            plan: plan, random: random, seed: seed, milliseconds: 5_000, isTraced: isTraced)
        simulation.hasStablePhase = false
        simulation.run()
        let result = simulation.result(seed: seed)
        return result.violations.isEmpty || isTraced ? result : run(seed: seed, nodes: nodes, isTraced: true)
    }
}
