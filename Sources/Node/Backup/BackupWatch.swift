import Consensus
import Foundation
import NIOConcurrencyHelpers
import NodeConfig
import NodeCore
import Operations
import Vocabulary

/// Tracks the status of the cluster's backups, from the runs that reach this node and the other members'
/// reports.
///
/// The file `BACKUP_STATUS` keeps it across restarts, and after the node that made the backups has been
/// removed.
final class BackupWatch: Sendable {
    private struct State {
        var status: BackupStatus
        var stored: BackupStatus
        var reviewed: Tick?
    }

    private static let fileName = "BACKUP_STATUS"
    private static let reviewMilliseconds: UInt64 = 2_000
    private static let reasonLengthMax = 400

    private let directory: DataDirectory
    private let clock: NodeClock
    private let state: NIOLockedValueBox<State>

    init(directory: DataDirectory, clock: NodeClock) {
        self.directory = directory
        self.clock = clock
        var stored = (try? directory.read(BackupStatus.self, named: Self.fileName)) ?? BackupStatus()
        let own = BackupStatus(begun: EarlierDirectory.lastBackup(of: directory)?.milliseconds)
        stored.begun = BackupStatus(merging: [stored, own], now: clock.timestamp()).begun
        state = NIOLockedValueBox(State(status: stored, stored: stored))
    }

    /// For this node's report; `nil` if it knows of no run.
    var status: BackupStatus? {
        let status = state.withLockedValue { $0.status }
        return status == BackupStatus() ? nil : status
    }

    func noteSuccess(begun: Timestamp) {
        state.withLockedValue { $0.status = BackupStatus(begun: begun.milliseconds) }
    }

    func noteFailure(_ reason: String) {
        let failure = BackupStatus.Failure(
            at: clock.timestamp(),
            reason: String(String.UnicodeScalarView(reason.unicodeScalars.prefix(Self.reasonLengthMax)))
                .printable)
        state.withLockedValue { $0.status.failure = failure }
    }

    /// Merges the other members' reports and stores the result. Call this from one task, about once a second.
    func mergeReports(_ running: RunningNode) {
        let (tick, now) = (clock.tick(), clock.timestamp())
        guard state.withLockedValue({ $0.reviewed.map { tick.since($0) >= Self.reviewMilliseconds } ?? true })
        else { return }
        let members = running.members.directory
        let others = running.state.metadata.membersByNumber
            .filter { $0.state != .left && $0.node != running.node }
            .compactMap { members.report(of: $0.node)?.backup }
        let news = state.withLockedValue { state -> BackupStatus? in
            state.reviewed = tick
            state.status = BackupStatus(merging: [state.status] + others, now: now)
            return state.status == state.stored ? nil : state.status
        }
        // If the disk is full, the next call tries again.
        guard let news, (try? directory.write(news, named: Self.fileName)) != nil else { return }
        state.withLockedValue { $0.stored = news }
    }

    /// Cluster-wide warnings. Every node computes them itself, so they are not published to the others.
    func warnings(_ running: RunningNode, beside others: [ClusterWarning]) -> [ClusterWarning] {
        status?.warnings(
            now: clock.timestamp(), ageMax: running.configuration.thresholds.backupAgeMilliseconds,
            doubtsClock: others.contains { $0.kind == ClusterWarning.Kind.clock.rawValue }
        ) { Date(timeIntervalSince1970: Double($0.milliseconds) / 1_000).formatted(.iso8601) } ?? []
    }
}
