import Chat
import Consensus
import PeerProtocol
import Vocabulary

/// The state of a replica, and the entries that led to it.
package struct GroupChanges: Sendable {
    /// `nil` if this node has no replica.
    package var state: StateMark?
    /// All entries after the given index, up to `state`; `nil` if the log does not reach back that far.
    package var entries: [LogEntry]?
    package var generation: UInt32 = 0
}

/// The shard's own pending ReadIndex reads. `PartitionHost` tracks those of clients.
struct ConfirmedReads {
    enum Read {
        case metadata(@Sendable (ClusterMetadata?) -> Void)
        case index(@Sendable (LogIndex?) -> Void)
    }

    /// Starts above the tokens of `PartitionHost`.
    var nextToken: UInt64 = 1 << 63
    var waiting: [UInt64: Read] = [:]
    /// Confirmed reads whose read index is not applied yet, including those of `PartitionHost`.
    var awaitingApply: [ReadReady] = []
    /// The reads that wait for a prefetch.
    var deferredCount = 0
}

extension ShardHost {
    mutating func confirm(_ read: ConfirmedReads.Read, of group: RaftGroupID) {
        let token = reads.nextToken
        reads.nextToken += 1
        reads.waiting[token] = read
        if !raft.readIndex(group: group, token: token, now: runningClock.now) {
            serve(ReadReady(token: token, group: group, index: nil))
        }
    }

    /// Serves a ReadIndex read once its index is applied. The state then includes everything that was
    /// committed before the read arrived (rule Q1).
    mutating func serve(_ ready: ReadReady) {
        if case .index(let respond)? = reads.waiting[ready.token] {
            reads.waiting[ready.token] = nil
            return respond(ready.index)
        }
        if let index = ready.index, let hosted = replicas[ready.group], hosted.applied < index,
            !Mutant.plants(.readBeforeApply)
        {
            return reads.awaitingApply.append(ready)
        }
        let isLeader = ready.index != nil && replicas[ready.group] != nil
        if case .metadata(let respond)? = reads.waiting.removeValue(forKey: ready.token) {
            respond(isLeader ? metadataHost?.state : nil)
        } else {
            let (rows, caller) = (ports.rowsRead, partitions.caller(ofRead: ready.token))
            defer { reportRows(since: rows, to: caller) }
            if isLeader, servePage(ready.token, of: ready.group) { return }
            partitions.confirmed(ready.token, isLeader: isLeader, logs: &raft) { replicas.state(of: $0) }
        }
    }

    mutating func serveApplied() {
        if reads.awaitingApply.isEmpty { return }
        for ready in exchange(&reads.awaitingApply, with: []) { serve(ready) }
    }

    /// The replica's entries after `index`, for backups.
    mutating func changes(of group: RaftGroupID, after index: LogIndex) -> GroupChanges {
        applyBatchedEntries(of: [group])
        guard let hosted = replicas[group] else { return GroupChanges() }
        return GroupChanges(
            state: StateMark(index: hosted.applied, digest: hosted.digest),
            entries: raft.entries(of: group, after: index, through: hosted.applied),
            generation: hosted.generation)
    }
}
