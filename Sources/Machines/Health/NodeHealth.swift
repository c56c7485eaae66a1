import Consensus
import Vocabulary

/// One node's part in finding and healing lasting faults (docs/adr/0027-health-verdicts.md). Its shards share
/// it.
///
/// Nothing is sent while the cluster is healthy. A node with a complaint reports to the coordinator, which
/// then sends verdicts, and every node that gets a verdict reports as well. A node that gets none from the
/// coordinator reports to some peers, which forward the report and respond with the verdict.
package struct NodeHealth: Sendable {
    package typealias Outgoing = [(frame: HealthFrame, to: [NodeID])]

    package static let roundMilliseconds: UInt64 = 300
    /// Reports and verdicts count as current for this long.
    private static let freshMilliseconds: UInt64 = 1_500
    /// A verdict stays in force for longer than it takes to replace the coordinator.
    private static let validMilliseconds: UInt64 = 6_000
    /// A node's record of faults is cleared this long after its probation.
    private static let recordMilliseconds: UInt64 = 600_000
    /// With up to this many peers, all of them relay a report. Otherwise two do, in turn.
    private static let smallCluster = 8
    private static let pingsMax = 4

    private let node: NodeID
    private let bootEpoch: UInt32
    package var meters = HealthMeters()
    package private(set) var status: HealthStatus
    private var coordinator: NodeID?
    private var latest: (verdict: Verdict, at: Tick)?
    private var lastCoordinatorContact: Tick?
    /// The nodes that were recently set aside. Every node keeps them, because it may become the coordinator.
    private var records: [NodeID: (entry: SetAside, at: Tick)] = [:]

    // The following state is used only on the coordinator.
    private var reports: [NodeID: (report: HealthReport, at: Tick, since: Tick)] = [:]
    private var leaderless: [PartitionID: Tick] = [:]
    private var roundsAsCoordinator = 0

    package init(node: NodeID, bootEpoch: UInt32) {
        self.node = node
        self.bootEpoch = bootEpoch
        status = HealthStatus(node: node)
    }

    private func verdict(within milliseconds: UInt64, now: Tick) -> Verdict? {
        latest.flatMap { now.since($0.at) < milliseconds ? $0.verdict : nil }
    }

    private func needsVerdict(now: Tick) -> Bool {
        verdict(within: 2 * Self.validMilliseconds, now: now)?.isEmpty == false
            || reports.values.contains(where: \.report.hasComplaint)
    }

    /// Updates the status, and returns the frames to send. Call this every `roundMilliseconds`.
    ///
    /// - Parameter led: the partitions that this node leads.
    package mutating func round(
        _ state: ClusterMetadata, links: [NodeID: LinkStatus], coordinator: NodeID?, now: Tick,
        led: () -> [PartitionID]
    ) -> Outgoing {
        self.coordinator = coordinator
        roundsAsCoordinator = coordinator == node ? roundsAsCoordinator + 1 : 0
        reports = reports.filter {
            now.since($0.value.at) < Self.freshMilliseconds && state.acceptsReports(from: $0.key)
        }
        guard state.acceptsReports(from: node) else {
            status = HealthStatus(node: node)
            return []
        }
        var report = meters.report(of: node, bootEpoch: bootEpoch, links, in: state, now: now)
        let isCurrent = verdict(within: Self.freshMilliseconds, now: now) != nil
        status = HealthStatus(
            report, verdict(within: Self.validMilliseconds, now: now), isCurrent: isCurrent, in: state)
        guard report.hasComplaint || isCurrent || needsVerdict(now: now), !Mutant.plants(.noHealing) else {
            return []
        }

        report.led = led()
        // Keep a long report small: omit complaints about nodes that are already known to be unreachable.
        if isCurrent, coordinator != node, report.links.count > Self.smallCluster {
            report.links.removeAll { [status] in status.unreachable.contains($0.peer) }
        }
        // Each node tries the peers after itself first, which spreads the relaying.
        let up = meters.links.filter { $0.value.state.isUp && $0.key != node }.keys.sorted()
        let peers = up.filter { $0 > node } + up.filter { $0 < node }
        let untimed = peers.prefix(Self.pingsMax).filter {
            now.since(meters.links[$0]?.lastHeartbeat ?? .zero) > 1_000
        }
        var recipients = Set([coordinator].compactMap(\.self))
        if coordinator == node {
            storeReport(report, now: now)
        } else if lastCoordinatorContact.map({ now.since($0) > 2 * Self.roundMilliseconds }) ?? true {
            let turn = 2 * Int(now.raw / Self.roundMilliseconds)
            recipients.formUnion(
                peers.count <= Self.smallCluster ? peers : [turn, turn + 1].map { peers[$0 % peers.count] })
        }
        return [
            (.report(report), recipients.subtracting([node]).sorted()), (.ping(sent: now), untimed),
        ]
    }

    package mutating func receive(_ frame: HealthFrame, from peer: NodeID, now: Tick) -> Outgoing {
        switch frame {
        case .ping(let sent): return [(.pong(sent: sent), [peer])]
        case .pong(let sent): meters.links[peer]?.roundTrips.add(now.since(sent), now: now)
        case .verdict(let verdict):
            if peer == verdict.coordinator, meters.links[peer]?.state.isUp == true {
                lastCoordinatorContact = now
            }
            adopt(verdict, now: now)
        case .report(let report) where coordinator == node: storeReport(report, now: now)
        case .report(let report) where report.node == peer:
            let forward: Outgoing = coordinator.map { [(frame, [$0])] } ?? []
            return forward
                + (verdict(within: Self.freshMilliseconds, now: now).map { [(.verdict($0), [peer])] } ?? [])
        case .report: break
        }
        return []
    }

    private mutating func adopt(_ verdict: Verdict, now: Tick) {
        if let known = latest?.verdict, (known.term, known.number) >= (verdict.term, verdict.number) {
            return
        }
        latest = (verdict, now)
        records = records.filter { now.since($0.value.at) < Self.recordMilliseconds }
        for entry in verdict.setAside { records[entry.node] = (entry, now) }
    }

    // MARK: The coordinator

    private mutating func storeReport(_ report: HealthReport, now: Tick) {
        reports[report.node] = (report, now, reports[report.node]?.since ?? now)
    }

    /// Advances a recorded probation. One that was suspended for longer than `validMilliseconds` ends. That
    /// happens if too many nodes are set aside, or if the cluster has no coordinator.
    private static func aged(_ entry: SetAside, by milliseconds: UInt64) -> SetAside {
        entry.healthy(forAnother: milliseconds < validMilliseconds ? milliseconds : UInt64(UInt32.max))
    }

    /// The input for the coordinator's next verdict; `nil` while the cluster is healthy.
    package func triage(_ state: ClusterMetadata, term: Term, now: Tick) -> Triage? {
        let previous = verdict(within: 2 * Self.validMilliseconds, now: now)
        // A new coordinator first waits for the reports.
        guard roundsAsCoordinator > 2, needsVerdict(now: now), !Mutant.plants(.noHealing) else { return nil }
        return Triage(
            state: state, verdict: Verdict(coordinator: node, term: term, number: now.raw),
            reports: reports.mapValues(\.report).filter {
                state.members[$0.key] != nil && state.acceptsReports(from: $0.key)
            },
            reportingSince: reports.mapValues(\.since),
            bootEpochs: meters.links.mapValues(\.state.bootEpoch), previous: previous?.setAside ?? [],
            records: records.mapValues { Self.aged($0.entry, by: now.since($0.at)) },
            leaderless: verdict(within: Self.freshMilliseconds, now: now)?.term == term ? leaderless : [:],
            now: now)
    }

    /// Adopts and publishes a verdict. Returns `nil` if it expired while it was computed: peers age a verdict
    /// from its arrival, so they would revive faults and probations that have ended.
    package mutating func publish(_ result: Triage.Decision, now: Tick) -> Outgoing? {
        guard now.since(result.at) < Self.validMilliseconds else { return nil }
        leaderless = result.leaderless
        adopt(result.verdict, now: result.at)
        let peers = Set(meters.links.keys).union(reports.keys).subtracting([node])
        return [(.verdict(result.verdict), peers.sorted())]
    }
}
