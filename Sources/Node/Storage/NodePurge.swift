import Chat
import Consensus
import Foundation
import Model
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfig
import NodeCore
import Operations
import PeerProtocol
import PeerTransport
import RocksStorage
import Shard
import Storage
import Vocabulary

/// Removes erased data from this node's files (rule Y11).
///
/// Each method returns the reasons why erased data may remain, and throws only if the task is cancelled.
struct NodePurge: Sendable {
    struct Outcome {
        /// Problems that clear by themselves, or once all members are up again.
        var delays: [String] = []
        /// Problems that need the operator.
        var failures: [String] = []
        var rewrittenBytes: UInt64 = 0
        /// The end of each log when the purge began.
        var ends: [RaftGroupID: LogIndex] = [:]

        var problems: [String] { failures + delays }
    }

    /// A wait times out after this long without progress.
    private static let stallTimeout = Duration.seconds(30)
    /// How many Raft groups have their logs discarded in one turn of an event loop.
    private static let groupsPerTurn = 8

    let running: RunningNode
    let directory: DataDirectory
    let report: @Sendable (_ activity: String) -> Void

    /// The size of the log and the tables.
    var bytes: UInt64 {
        DiskSpace.usedBytes(in: directory.walPath) + DiskSpace.usedBytes(in: directory.storePath)
    }

    func logEnds() async throws -> [RaftGroupID: LogIndex] {
        Dictionary(try await statuses().map { ($0.group, $0.lastIndex) }) { first, _ in first }
    }

    // MARK: Erasures in progress

    /// Waits until the people who were erased on this node's partitions have left all their conversations.
    func finishErasures() async throws -> [String] {
        let left = try await wait("waiting for erasures to finish") { () -> [StatePair] in
            var unfinished: [StatePair] = []
            var progress: [StatePair] = []
            for status in try await statuses() where status.group != .metadata {
                let view = running.store.view(group: status.group, generation: status.generation)
                let rows = try await running.readPool.runIfActive {
                    (ChatReader(view).unfinishedErasures, ChatReader(view).erasureProgress)
                }
                unfinished += rows.0
                progress += rows.1
            }
            // The progress keeps a long erasure in one conversation from counting as stalled.
            return unfinished.isEmpty ? [] : unfinished + progress
        }
        return left.isEmpty ? [] : ["a person is still being erased; check that all partitions have a leader"]
    }

    /// Waits until the inboxes, which hold message previews, have acknowledged the fan-out of the partitions
    /// led here. A busy partition always has fan-out pending, so the wait ends after two resend intervals.
    func finishDeliveries() async throws {
        let deadline = ContinuousClock.now + .milliseconds(2 * FanoutMachine.resendMilliseconds)
        var owing = Set(try await logEnds().keys)
        while !owing.isEmpty, .now < deadline {
            report("waiting for changes to reach the inboxes")
            var still: Set<RaftGroupID> = []
            for shard in running.shards {
                still.formUnion(
                    try await shard.loop.submit { [owing] in
                        shard.assumeIsolated { shard in
                            owing.filter { shard.host.partitions.statistics(of: $0)?.fanout ?? 0 > 0 }
                        }
                    }.get())
            }
            owing = still
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Waits until every group has a leader, and the live followers of those led here have the whole log.
    func finishReplication() async throws -> [String] {
        let ends = try await logEnds()
        let left = try await wait("waiting for replicas to catch up") {
            let alive = running.members.alive
            return try await statuses().filter { status in
                guard let end = ends[status.group] else { return false }
                guard status.isLeader else { return status.leader == nil }
                return status.progress.contains {
                    $0.replica.node != running.node && ($0.isResponsive || alive.contains($0.replica.node))
                        && $0.matchIndex < min(end, status.lastIndex)
                }
            }.map(\.group)
        }
        return Self.problem(left, "no leader, or a replica that lags; see 'martlet status'")
    }

    // MARK: Files

    /// Removes all data that the current log entries erase. If one step fails, the others still run.
    func run(isUrgent: Bool) async throws -> Outcome {
        var outcome = Outcome(ends: try await logEnds())
        outcome.delays += try await dropEntries(through: outcome.ends)
        outcome.delays += try await finishCopies()
        let isIndexClean = running.clusterAccess.surveyor.responder.indexer?.requestPurge() ?? { true }
        switch try await purgeTables(isUrgent: isUrgent) {
        case .success(let bytes): outcome.rewrittenBytes = bytes
        case .failure(.cancelled): throw CancellationError()
        case .failure(.storage(let reason)):
            outcome.failures.append("the tables cannot be rewritten: \(reason)")
        case .failure(.noRoom(let needed, let free)):
            outcome.failures.append(
                "rewriting the tables needs \(Self.rounded(needed)) of free disk space; free at least \(Self.rounded(needed - free))"
            )
        }
        outcome.failures += try await renewLog()
        if try await !wait("cleaning the search index", for: { isIndexClean() ? [] : [0] }).isEmpty {
            outcome.delays.append("the search index is still being cleaned")
        }
        return outcome
    }

    private func dropEntries(through ends: [RaftGroupID: LogIndex]) async throws -> [String] {
        func groups(where isBehind: (RaftStatus, LogIndex) -> Bool) async throws -> [RaftGroupID] {
            // The log may be shorter by now, if uncommitted entries were truncated.
            try await statuses().filter { status in
                ends[status.group].map { isBehind(status, min($0, status.lastIndex)) } ?? false
            }.map(\.group)
        }
        _ = try await wait("applying the log") { try await groups { $0.lastApplied < $1 } }
        report("shortening the log")
        _ = try await onThread { [store = running.store] _ in store.flushOrExit() }
        let long = try await groups { $0.firstIndex <= $1 }
        for (count, group) in long.enumerated() {
            running.ports.shard(of: group).post(.dropLogs(through: [group: ends[group] ?? .zero]))
            if (count + 1) % Self.groupsPerTurn == 0 { try await Task.sleep(for: .milliseconds(2)) }
        }
        // A barrier: mailboxes are FIFO, so every shard has handled `dropLogs` when it responds.
        _ = await running.shardReports()
        return Self.problem(
            try await groups { $0.firstIndex <= $1 },
            "entries that cannot be applied yet; check that a majority of the members is up")
    }

    /// Waits for snapshot transfers, because a snapshot and the entries kept for it may contain erased data.
    private func finishCopies() async throws -> [String] {
        struct Copy: Hashable {
            var group: RaftGroupID
            var generation: UInt32
        }
        var waiting: Set<Copy>?
        var files = Set(running.store.incomingFiles)
        let left = try await wait("waiting for partitions that are being copied") { () -> [RaftGroupID?] in
            let stored = try await onThread { [store = running.store] _ in
                store.generations().map { Copy(group: $0.group, generation: $0.generation) }
            }
            let current = try await statuses().map { Copy(group: $0.group, generation: $0.generation) }
            let copies = Set(stored).subtracting(current).intersection(waiting ?? Set(stored))
            waiting = copies
            files.formIntersection(running.store.incomingFiles)
            return copies.map(\.group).sorted() + files.map { _ in nil }
        }
        return left.isEmpty ? [] : ["a partition is being copied; wait until 'martlet status' shows no moves"]
    }

    private func purgeTables(isUrgent: Bool) async throws -> Result<UInt64, TablePurge.Failure> {
        let thresholds = running.configuration.thresholds
        return try await onThread { [store = running.store, report] isCancelled in
            var purge = TablePurge(store: store)
            purge.isCancelled = isCancelled
            purge.reserve = {
                CompactionSchedule.reserve(
                    free: $0, lowBytes: thresholds.diskLowBytes, fullBytes: thresholds.diskFullBytes,
                    isUrgent: isUrgent)
            }
            purge.onProgress = { progress in
                switch progress {
                case .waitingForReaders:
                    report("waiting for a backup, a move or a merge that uses old tables")
                case .rewriting(let done, let total):
                    report("rewriting tables, \(100 * done / max(1, total))%")
                }
            }
            return Result { () throws(TablePurge.Failure) in try purge.run() }
        }
    }

    /// Checkpoints every replica in a new log segment, and waits until the earlier segments are deleted.
    private func renewLog() async throws -> [String] {
        let renewal = NIOLockedValueBox<(isAsking: Bool, segment: UInt64?)>((false, nil))
        let left = try await wait("rewriting the log") { () -> [String] in
            let (wasAsking, segment) = renewal.withLockedValue { renewal in
                defer { renewal.isAsking = true }
                return renewal
            }
            if !wasAsking {
                running.log.rollOver { new in renewal.withLockedValue { $0 = (new != nil, new) } }
            }
            guard let first = segment.map(SegmentHeader.fileName) else { return ["no new segment"] }
            guard let names = FileSystem.listing(of: directory.walPath) else { return ["no listing"] }
            return names.filter { $0.hasSuffix(".wal") && $0 < first }.sorted()
        }
        return left.isEmpty
            ? [] : ["the log cannot be rewritten; check that the disk works and has free space"]
    }

    // MARK: Helpers

    /// Polls until nothing is pending or progress stalls, and returns the items that are still pending.
    private func wait<Item: Equatable>(
        _ activity: String, for pending: () async throws -> [Item]
    ) async throws -> [Item] {
        var (last, changed) = (try await pending(), ContinuousClock.now)
        var pause = Duration.milliseconds(10)
        while !last.isEmpty, .now < changed + Self.stallTimeout {
            report(activity)
            try await Task.sleep(for: pause)
            pause = min(pause * 2, .milliseconds(250))
            let next = try await pending()
            if next != last { (last, changed) = (next, .now) }
        }
        return last
    }

    private func statuses() async throws -> [RaftStatus] {
        var statuses: [RaftStatus] = []
        for shard in running.shards {
            statuses += try await shard.loop.submit { shard.assumeIsolated { $0.host.statuses } }.get()
        }
        return statuses
    }

    /// Runs blocking work at a low priority. A node that stops does not wait for it.
    private func onThread<Value: Sendable>(
        _ work: @escaping @Sendable (_ isCancelled: @escaping @Sendable () -> Bool) -> Value
    ) async throws -> Value {
        let (results, sink) = AsyncStream<Value>.makeStream()
        let isAbandoned = NIOLockedValueBox(false)
        defer { isAbandoned.withLockedValue { $0 = true } }
        let thread = Thread {
            // On Linux, `nice` affects only the calling thread.
            _ = nice(10)
            sink.yield(work { isAbandoned.withLockedValue { $0 } })
        }
        thread.name = "martlet-purge"
        thread.start()
        for await result in results { return result }
        throw CancellationError()
    }

    private static func problem(_ groups: [RaftGroupID], _ text: String) -> [String] {
        guard !groups.isEmpty else { return [] }
        let names = groups.sorted().map { $0.partition.map { "partition \($0.raw)" } ?? "the metadata group" }
        return ["\(names.spelledOut) \(groups.count == 1 ? "has" : "have") \(text)"]
    }

    /// Rounds up to 16 MiB, so that the warning's text seldom changes.
    private static func rounded(_ bytes: UInt64) -> String { "\(((bytes >> 24) + 1) * 16) MiB" }
}
