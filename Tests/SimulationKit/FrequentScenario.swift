import Consensus
import Vocabulary

/// Random runs in which one kind of event is far more frequent than usual. A bug that needs this event then
/// shows up in a few seeds instead of thousands.
package enum FrequentScenario: String, CaseIterable, Sendable {
    /// Nodes lose all or part of their log, which only the stored `LogEnd` reveals (rule H9).
    case lostLogs = "many-lost-logs"
    /// All nodes repeatedly lose power.
    case powerLosses = "many-power-losses"
    /// Leaders transfer their leadership while devices pipeline messages.
    case transfers = "many-transfers"
    /// Processes and disks stall for longer than a send's timeout.
    case standstills = "many-standstills"
    case groupChanges = "many-group-changes"
    /// Members leave, are removed and come back, also by invite links, in a cluster that has every feature.
    case rejoins = "many-rejoins"
    /// Messages are deleted a few seconds after they were sent.
    case shortLives = "many-short-lives"
    /// Users mute conversations, and offline devices get push notifications.
    case mutes = "many-mutes"
    /// One wall clock at a time is wrong, while nodes are cut off, restart, join and leave.
    case wrongClocks = "many-wrong-clocks"
    /// Nodes join, leave, lose their disks and are cut off, all at once.
    case memberChanges = "many-member-changes"
    /// The receiver of outgoing events has outages, while leaders crash and partitions move.
    case eventOutages = "many-event-outages"
    /// Devices race to commit and send in encrypted groups, while leaders crash and partitions move.
    case racingCommits = "many-racing-commits"
    /// Devices subscribe to presence under leases, while frames and session closes are lost.
    case lostChanges = "many-lost-changes"
    /// Devices vote, close votes and star, while leaders crash, partitions move and an account is deleted.
    case annotations = "many-annotations"
    /// Devices start, answer and leave calls at the same time, while leaders crash and members change.
    case calls = "many-calls"
    /// Nodes get too little CPU for their load. They must refuse sends in order, and keep their leaderships.
    case overloads = "many-overloads"
    /// Disks are slow, so that followers commit what their leader cannot apply yet.
    case slowDisks = "many-slow-disks"
    /// The coordinator's placement plans take seconds, while nodes join, crash and return.
    case slowPlans = "many-slow-plans"
    /// Changes to the cluster-wide indexes time out on their way to another partition.
    case indexTimeouts = "many-index-timeouts"
    /// History and catch-up wait for the disk, while members and leaders change and partitions move.
    case coldReads = "many-cold-reads"

    /// Runs the scenario. After a violation, reruns it with tracing.
    package func run(seed: UInt64) -> SimulationResult {
        let result = run(seed: seed, isTraced: false)
        return result.violations.isEmpty ? result : run(seed: seed, isTraced: true)
    }

    private func run(seed: UInt64, isTraced: Bool) -> SimulationResult {
        var random = SeededGenerator(seed: seed)
        var plan = FaultPlan()
        plan.clients = 0
        plan.meanInterval = 700
        plan.chat = ChatPlan(&random)
        plan.chat.pace = 150
        plan.chat.changesMessages = true
        if self == .lostChanges { plan.chat.presence = random.split() }
        adjust(&plan)
        let simulation = Simulation(
            plan: plan, random: random, seed: seed, milliseconds: 25_000, isTraced: isTraced)
        if self == .overloads {
            simulation.scenario = Scenario()
            simulation.scenario?.elected = { simulation, node, group in
                // Ignores the first 8 s, in which leadership is transferred to balance the initial leaders.
                guard simulation.areFaultsOn, simulation.now > 8_000_000 else { return }
                simulation.checker.fail("overload has made node \(node.number) the leader of group \(group)")
            }
        }
        simulation.run()
        var result = simulation.result(seed: seed)
        if self == .annotations {
            result.figures["annotations_told"] = simulation.chat.checker.annotationsReceived
        }
        if self == .calls {
            let checker = simulation.chat.checker
            result.figures["calls_told"] = checker.callsReceived
            result.figures["calls_ended"] = checker.ledger.calls.ended.count
            result.figures["signals_told"] = checker.signalsReceived
        }
        return result
    }

    private func adjust(_ plan: inout FaultPlan) {
        switch self {
        case .lostLogs:
            plan.kinds = [.lostDirectories]
            plan.segmentBytes = 8 << 10
            plan.purgeBytes = 16 << 10
        case .powerLosses: plan.kinds = [.powerLosses]
        case .transfers:
            plan.kinds = [.transfers, .pauses]
            plan.meanInterval = 300
            plan.slowPercent = 30
            plan.chat.pace = 60
        case .standstills: plan.kinds = [.pauses, .stalledDisks]
        case .groupChanges: plan.chat.groupChanges = 30
        case .rejoins:
            plan.kinds = [.crashes, .transfers]
            plan.meanInterval = 3_000
            plan.chat.groupChanges = 35
            plan.chat.usesLinks = true
        case .shortLives: plan.chat.retention = 3_000
        case .eventOutages:
            plan.hosts = 4
            plan.kinds = [.crashes, .powerLosses, .partitions, .pauses, .transfers, .moves, .joins]
            plan.meanInterval = 1_500
            plan.chat.groupChanges = 15
            plan.chat.sendsEvents = true
            plan.chat.sendsChanges = true
        case .racingCommits:
            plan.hosts = 4
            plan.kinds = [.crashes, .powerLosses, .partitions, .pauses, .transfers, .moves]
            plan.meanInterval = 1_500
            plan.chat.changesMessages = false
            plan.chat.encrypts = true
        case .lostChanges:
            plan.kinds = [.crashes, .partitions, .oneWayPartitions, .linkBreaks, .pauses, .transfers]
            plan.meanInterval = 3_000
            plan.lossPercent = 5
            plan.duplicatePercent = 5
            plan.chat.pace = 500
            plan.chat.disconnects = 20
            plan.chat.losesCloses = true
        case .annotations:
            plan.hosts = 4
            plan.kinds = [.crashes, .powerLosses, .partitions, .linkBreaks, .pauses, .transfers, .moves]
            plan.meanInterval = 1_500
            plan.chat.annotates = true
            plan.chat.erasesAccounts = true
        case .calls:
            plan.hosts = 4
            plan.kinds = [.crashes, .powerLosses, .partitions, .linkBreaks, .pauses, .transfers, .moves]
            plan.meanInterval = 1_500
            plan.chat.makesCalls = true
            plan.chat.privacyChanges = 1
        case .overloads:
            plan.kinds = [.slowCPUs]
            plan.chat.pace = 60
        case .slowDisks:
            plan.kinds = [.slowDisks]
            plan.raft.applyMilliseconds = 0
        case .slowPlans:
            plan.hosts = 5
            plan.partitions = 8
            plan.kinds = [.joins, .moves, .crashes, .partitions]
            plan.replaceAfterMilliseconds = 1_000
            plan.slowPlanPercent = 80
        case .indexTimeouts:
            plan.kinds = [.pauses, .partitions]
            plan.meanInterval = 2_000
            plan.chat.annotates = true
            plan.chat.hasIndexes = true
            plan.chat.holdMilliseconds = 400
        case .coldReads:
            plan.hosts = 4
            plan.kinds = [.crashes, .linkBreaks, .transfers, .moves, .joins]
            plan.meanInterval = 1_500
            plan.chat.groupChanges = 15
            plan.chat.disconnects = 20
            plan.hasColdReads = true
        case .mutes:
            plan.chat.wakesDevices = true
            plan.chat.rowChanges = 15
        case .wrongClocks:
            plan.kinds = [
                .clockJumps, .clockJumps, .partitions, .crashes, .powerLosses, .wipes, .drains,
                .decommissions,
                .joins,
            ]
        case .memberChanges:
            plan.kinds = [
                .joins, .drains, .decommissions, .moves, .wipes, .crashes, .partitions, .coordinatorKills,
            ]
        }
    }
}
