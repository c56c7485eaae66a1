import Consensus
import Vocabulary

/// The kinds of faults and other events that a simulation counts.
package enum FaultKind: String, CaseIterable, Sendable {
    case crashes, powerLosses = "power_losses", lostWrites = "lost_writes", tornWrites = "torn_writes"
    case partitions, oneWayPartitions = "one_way_partitions", linkBreaks = "link_breaks"
    case messagesLost = "messages_lost", messagesDuplicated = "messages_duplicated"
    case messagesLate = "messages_late"
    case pauses, slowDisks = "slow_disks", stalledDisks = "stalled_disks", fullDisks = "full_disks"
    case failedSyncs = "failed_syncs", bitFlips = "bit_flips", wipes
    case suspicions, deaths
    case transfers, moves, abortedMoves = "aborted_moves", snapshots, compactions, checkpoints
    case clonedDisks = "cloned_disks", rolledBackDisks = "rolled_back_disks"
    case divergedStates = "diverged_states"
    case lostDirectories = "lost_directories", failedWrites = "failed_writes"
    case joins, drains, decommissions, coordinatorKills = "coordinator_kills"
    case clockJumps = "clock_jumps"
    case livenessPhases = "liveness_phases", lastingFaults = "lasting_faults", lostCores = "lost_cores",
        redirects
    case slowCPUs = "slow_cpus", overloadRefusals = "overload_refusals", tablePieces = "table_pieces"
    case rateRefusals = "rate_refusals"
    case resumedSnapshots = "resumed_snapshots", backlogPages = "backlog_pages", undoneMoves = "undone_moves"
    case coldReads = "cold_reads"
    case retiredSeeds = "retired_seeds", lingeringNodes = "lingering_nodes", mistypedSettings =
        "mistyped_settings"
    case replicationChanges = "replication_changes", reunions
    case sharedClockErrors = "shared_clock_errors", longOutages = "long_outages", purgedLogs = "purged_logs"
}

/// The faults of one run, and their rates. Every seed draws its own mix (swarm testing).
struct FaultPlan {
    /// These seeds use every feature. The others stay at an earlier supported level, like a cluster during an
    /// upgrade. Features depend on ranges and not on random draws, so that recorded seeds replay unchanged.
    static let seedsWithAllFeatures: Range<UInt64> = 1_000_000..<2_000_000_000_000
    /// Even seeds in this range have an operator who sets up people and a group.
    static let seedsWithProvisioning: Range<UInt64> = 2_000_000..<2_000_000_000_000
    /// Clusters of these seeds build and maintain the cluster-wide indexes, and some have zones.
    static let seedsWithIndexes: Range<UInt64> = 3_000_000..<2_000_000_000_000
    /// People sign up and change their usernames in these seeds, and the odd ones have bots.
    static let seedsWithSignUps: Range<UInt64> = 1_000_000_000_000..<2_000_000_000_000
    /// History and catch-up often miss the cache in these seeds.
    static let seedsWithColdReads: Range<UInt64> = 1_000_000_001_000..<2_000_000_000_000
    /// These seeds simulate years of operation: per-node settings and addresses, and operator mistakes.
    static let seedsWithYears: Range<UInt64> = 1_500_000_000_000..<2_000_000_000_000

    /// In these seeds all clocks can be wrong together, and nodes have to prove the time.
    static let seedsWithSharedClocks: Range<UInt64> = 1_600_000_000_000..<2_000_000_000_000
    /// In these seeds push registrations claim their tokens, and several users take turns on the same phones.
    static let seedsWithSharedPhones: Range<UInt64> = 1_800_000_000_000..<2_000_000_000_000

    /// The feature level in the founder's record, as if an older version had formed the cluster.
    var founderFeatureMax: UInt32?
    /// The number of nodes that form the cluster. More may join on the spare hosts.
    var nodes = 3
    var hosts = 3
    /// Hosts are assigned to this many zones, round-robin. Zero means no zones.
    var zones = 0
    /// The round-trip time between zones, in microseconds.
    var zoneRoundTrip: UInt64 = 0
    var partitions = 4
    var replicationFactor = 3
    var clients = 4
    /// Milliseconds between two faults, on average.
    var meanInterval = 1_000.0
    var kinds: [FaultKind] = []
    var lossPercent = 0.0
    var duplicatePercent = 0.0
    var slowPercent = 0.0
    /// How often a leader is asked for a configuration change while another is in flight.
    var overlappingChangePercent = 0.0
    /// The percentage of the coordinator's placement plans that take seconds to compute.
    var slowPlanPercent = 0.0
    /// A shard's work budget per turn. It is small, so that a turn on a slow CPU takes at most about 100 ms.
    var workPerTurn = 2
    /// Whether Raft messages travel in order on links, instead of as datagrams.
    var isStreamed = true
    /// Whether frames are encoded and decoded in transit.
    var usesCodec = false
    /// How many entries compaction keeps before the persisted index.
    var entriesKept: UInt64 = 20
    var replaceAfterMilliseconds: UInt64 = 600_000
    var segmentBytes = 64 << 10
    var purgeBytes = 256 << 10
    var chunkBytes = 4 << 10
    /// How fast a node may send snapshots.
    var moveBytesPerSecond: UInt64 = 1 << 20
    /// Seeds may lower these limits so that short logs reach them.
    var raft = RaftSettings()
    /// Whether a replica's state is sometimes made to diverge from the others'.
    var divergesStates = false
    /// The number of entries between two comparisons of state hashes.
    var markEntries: UInt64 = 256
    var statesSeed: UInt64 = 0

    var chat = ChatPlan()
    var hasLivenessPhase = false
    var hasColdReads = false
    var hasYears = false
    var hasSharedClocks = false
    /// The run ends only when no node is set aside, which can take minutes.
    var awaitsProbation = false

    var hasWrongClocks: Bool { kinds.contains(.clockJumps) }

    func zone(of host: Int) -> String? { zones > 0 ? "zone\(host % zones)" : nil }

    /// The microseconds that distance adds to a frame between two hosts.
    func distance(from: Int, to: Int) -> UInt64 {
        zones > 0 && from % zones != to % zones ? zoneRoundTrip / 2 : 0
    }

    /// Draws from a generator of its own, so that the rest of the plan stays the same.
    mutating func drawProvisioning(seed: UInt64) {
        var random = SeededGenerator(seed: ~seed)
        guard Self.seedsWithProvisioning.contains(seed), seed % 2 == 0 else { return }
        // As with the cluster's retention, a group's retention is not combined with push or account erasure.
        if random.chance(percent: 70), !chat.wakesDevices, !chat.erasesAccounts {
            chat.groupRetention = UInt64.random(
                in: 1_000...(chat.retention > 0 ? chat.retention : 15_000), using: &random)
        }
        chat.provisioning = random
    }

    /// Enables the remaining features. Uses a separate generator, so that the rest of the plan stays
    /// the same.
    mutating func useAllFeatures(seed: UInt64) {
        var random = SeededGenerator(seed: seed &* 31)
        hasLivenessPhase = true
        if seed % 5 < 2 {
            chat.sizes = .tiny(seed: seed)
            chat.fallbacks = SeededGenerator(seed: seed &* 127)
            chat.rates = SendRates(seed: seed)
        }
        hasColdReads = Self.seedsWithColdReads.contains(seed)
        if Self.seedsWithIndexes.contains(seed) { drawZones(seed: seed) }
        hasYears = Self.seedsWithYears.contains(seed)
        if hasYears { kinds += [.retiredSeeds, .mistypedSettings, .replicationChanges] }
        if Self.seedsWithSharedClocks.contains(seed) { drawSharedClocks(seed: seed) }
        // Like retention, timers are not combined with push or the deletion of accounts.
        chat.hasTimers = chat.sizes != .usual && !chat.wakesDevices && !chat.erasesAccounts
        chat.usesLinks = true
        chat.annotates = seed.isMultiple(of: 3)
        chat.encrypts = random.chance(percent: 20)
        chat.makesCalls = random.chance(percent: 20)
        chat.sendsEvents = random.chance(percent: 20)
        chat.keepsImports = random.chance(percent: 50)
        chat.hasIndexes = Self.seedsWithIndexes.contains(seed) && random.chance(percent: 70)
        chat.sendsChanges = chat.sendsEvents && Self.seedsWithIndexes.contains(seed) && seed % 3 != 1
        guard Self.seedsWithSignUps.contains(seed) else { return }
        chat.signUps = random.split()
        if seed % 2 == 1 { chat.bots = random.split() }
        guard Self.seedsWithSharedPhones.contains(seed) else { return }
        chat.hasIndexes = true
        chat.sharedPhones = random.split()
    }

    private mutating func drawSharedClocks(seed: UInt64) {
        var random = SeededGenerator(seed: seed &* 41)
        kinds.append(.purgedLogs)
        // Retention is not combined with push or the deletion of accounts.
        guard !chat.wakesDevices, !chat.erasesAccounts else { return }
        hasSharedClocks = true
        kinds += [.sharedClockErrors, .sharedClockErrors, .longOutages]
        // Every retention period exceeds the tolerated clock skew, and the longest also exceeds
        // `steadyMilliseconds`.
        if random.chance(percent: 70) { chat.retention = UInt64.random(in: 15_000...30_000, using: &random) }
        if random.chance(percent: 30) { chat.retention = 600_000 }
    }

    mutating func drawZones(seed: UInt64) {
        var random = SeededGenerator(seed: seed &* 37)
        guard random.chance(percent: 25) else { return }
        zones = .random(in: 2...3, using: &random)
        zoneRoundTrip = .random(in: 2_000...100_000, using: &random)
    }

    /// How many nodes a run may ever have.
    var nodesMax: Int { max(60, 2 * hosts) }

    /// A plan without faults.
    init() {}

    init(_ random: inout SeededGenerator) {
        // Options that were added later use this copy of the generator, so recorded seeds replay unchanged.
        var later = random
        nodes = [1, 2, 3, 3, 3, 4, 5, 5, 5, 6, 7].randomElement(using: &random) ?? 3
        hosts = nodes + Int.random(in: 0...2, using: &random)
        partitions = 1 << Int.random(in: 0...3, using: &random)
        replicationFactor = random.chance(percent: 85) ? 3 : [1, 2, 5].randomElement(using: &random) ?? 3
        clients = Int.random(in: 4...10, using: &random)
        meanInterval = Double.random(in: 300...3_000, using: &random)
        let candidates: [FaultKind] = [
            .crashes, .powerLosses, .partitions, .oneWayPartitions, .linkBreaks, .pauses, .slowDisks,
            .stalledDisks, .fullDisks, .failedSyncs, .bitFlips, .wipes, .transfers, .moves, .joins, .drains,
            .decommissions, .coordinatorKills,
        ]
        kinds = candidates.filter { _ in random.chance(percent: 55) }
        if kinds.isEmpty { kinds = [.crashes] }
        if random.chance(percent: 60) { lossPercent = Double.random(in: 0...8, using: &random) }
        if random.chance(percent: 50) { duplicatePercent = Double.random(in: 0...5, using: &random) }
        if random.chance(percent: 50) { slowPercent = Double.random(in: 0...10, using: &random) }
        if random.chance(percent: 40) { overlappingChangePercent = Double.random(in: 1...30, using: &random) }
        isStreamed = random.chance(percent: 60)
        usesCodec = random.chance(percent: 25)
        entriesKept = UInt64.random(in: 0...60, using: &random)
        replaceAfterMilliseconds =
            random.chance(percent: 50) ? UInt64.random(in: 4_000...20_000, using: &random) : 600_000
        segmentBytes = (8 << 10) << Int.random(in: 0...3, using: &random)
        purgeBytes = segmentBytes * Int.random(in: 2...8, using: &random)
        moveBytesPerSecond = (128 << 10) << UInt64.random(in: 0...5, using: &random)
        chunkBytes = 256 << Int.random(in: 0...6, using: &random)
        chat = ChatPlan(&random)
        later = later.split()
        kinds += [.clonedDisks, .rolledBackDisks].filter { _ in later.chance(percent: 55) }
        chat.changesMessages = true
        if later.chance(percent: 40) { chat.privacyChanges = Double.random(in: 0.5...4, using: &later) }
        var rows = later.split()
        if rows.chance(percent: 35) { chat.rowChanges = Double.random(in: 1...6, using: &rows) }
        var pushes = later.split()
        if pushes.chance(percent: 35) {
            chat.wakesDevices = true
            if chat.rowChanges == 0 { chat.rowChanges = Double.random(in: 0.5...2, using: &pushes) }
            if chat.privacyChanges == 0 { chat.privacyChanges = Double.random(in: 0.2...1, using: &pushes) }
        }
        var bounds = later.split()
        if bounds.chance(percent: 30) {
            raft.replayEntriesMax = Int.random(in: 4...64, using: &bounds)
            raft.catchUpThreshold = Int.random(in: 2...32, using: &bounds)
            raft.catchUpEntriesMax = Int.random(in: 1...16, using: &bounds)
        }
        var erasures = later.split()
        chat.erasesAccounts = erasures.chance(percent: 20)
        var hints = later.split()
        chat.types = hints.chance(percent: 30)
        var states = later.split()
        divergesStates = states.chance(percent: 15)
        if divergesStates { markEntries = 2 << UInt64.random(in: 0...3, using: &states) }
        statesSeed = states.next()
        var presence = later.split()
        if presence.chance(percent: 15) { chat.presence = presence }
        var ages = later.split()
        // The checks for push and for erased accounts assume that retention deletes nothing.
        if ages.chance(percent: 20), !chat.wakesDevices, !chat.erasesAccounts {
            chat.retention = UInt64.random(in: 2_000...15_000, using: &ages)
        }
        var applies = later.split()
        if applies.chance(percent: 50) {
            raft.applyMilliseconds = UInt64.random(in: 20...1_000, using: &applies)
            raft.applyEntriesMax = Int.random(in: 1...64, using: &applies)
            // As in a real node, each state hash is reported before the next one is taken.
            raft.applyEntriesMax = min(raft.applyEntriesMax, Int(markEntries))
        } else {
            raft.applyMilliseconds = 0
        }
        var losses = later.split()
        kinds += [.lostDirectories, .failedWrites].filter { _ in losses.chance(percent: 20) }
        var accounts = later.split()
        if accounts.chance(percent: 25) { chat.accounts = accounts }
        var clocks = later.split()
        // A group with one replica has no second clock to compare with.
        if clocks.chance(percent: 20), nodes >= 3, replicationFactor > 1, !chat.wakesDevices,
            !chat.erasesAccounts
        {
            kinds.append(.clockJumps)
            if chat.retention == 0 { chat.retention = UInt64.random(in: 2_000...15_000, using: &clocks) }
        }
        var load = later.split()
        if load.chance(percent: 35) { kinds.append(.slowCPUs) }
        workPerTurn = [1, 2, 8, 256].randomElement(using: &load) ?? 2
        if load.chance(percent: 50) { slowPlanPercent = Double.random(in: 0...50, using: &load) }
    }
}
