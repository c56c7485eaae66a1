import Chat
import Consensus
import Logging
import Model
import NIOCore
import Observability
import PeerFrames
import Shard
import Snapshots
import Vocabulary

/// Turns a shard's events into metrics and log lines, and its failures into the end of the process.
extension NodeShardPorts {
    package func observe(_ event: ShardEvent) {
        switch event {
        case .committed(_, let entries, let outcomes):
            parts.metrics.commits.add(entries)
            for (_, outcome) in outcomes {
                switch outcome {
                case .message(let message) where message.change != nil: parts.metrics.sent.add()
                case .forgotten(_, let messages): parts.metrics.erased.add("retention", messages)
                case .messagesExpired(let changes): parts.metrics.erased.add("disappearing", changes.count)
                case .erasedByAge(let step) where step.messages > 0:
                    parts.metrics.erased.add(step.gone.isEmpty ? "disappearing" : "retention", step.messages)
                default: break
                }
            }
        case .elected: parts.metrics.elections.add()
        case .metadataGroup(let configuration): node.state.set(metadataGroup: configuration)
        case .disputed(let dispute):
            parts.logger.error(
                "Replica states diverged and there is no quorum to resolve it",
                metadata: [
                    "group": "\(dispute.group)", "raft.index": "\(dispute.own.index)",
                    "replica": "\(dispute.other)", "raft.digest": "\(dispute.own.digest)",
                    "raft.other_digest": "\(dispute.theirs)",
                ])
        case .movesStuck(let partitions, let change):
            for partition in partitions {
                parts.logger.warning(
                    "move has made no progress for a minute", metadata: ["partition": "\(partition)"])
            }
            parts.metrics.moving.stalled.add(change)
        case .snapshotSent(let bytes, let wireBytes):
            parts.metrics.moving.sentBytes.add(bytes)
            parts.metrics.moving.wireBytes.add(wireBytes)
        case .snapshotResumed: parts.metrics.moving.resumes.add()
        case .snapshotInstalled(let copy, _, let bytes, let milliseconds):
            storer.release(copy)
            parts.logger.info(
                "partition copied",
                metadata: [
                    "partition": "\(copy.group.partitionName)", "snapshot.bytes": "\(bytes)",
                    "snapshot.ms": "\(milliseconds)",
                ])
        case .created, .coordinated, .step, .moveUndone: break
        }
    }

    package func end(_ failure: ShardFailure) {
        let handler = parts.storage.failureHandler
        switch failure {
        case .unreadableEntry(let failure, let group): handler.unreadableEntry(failure, of: group)
        case .unreadableMetadata(let failure): handler.unreadableMetadata(failure)
        case .diverged(let divergence):
            let others =
                divergence.isByMajority
                ? "a majority of its voters has \(divergence.expected)"
                : "its leader has \(divergence.expected), and there is no quorum to resolve the difference"
            handler.corrupt(
                "the state of group \(divergence.group) at index \(divergence.index) is \(divergence.own), \(others)"
            )
        case .lostLog(let lost):
            handler.corrupt(
                "the log of group \(lost.group) ends at \(lost.last), and entries up to \(lost.acknowledged) were "
                    + "acknowledged: the disk was rolled back to an older state")
        }
    }

    func measure(_ responses: [PartitionDirectives.Response]) {
        guard !responses.isEmpty else { return }
        let now = NIODeadline.now().uptimeNanoseconds
        for (caller, response) in responses {
            guard case .result(.sent(let sent)) = response else { continue }
            parts.metrics.sendToCommit.observe((now - caller.since) / 1_000)
            if sent.duplicate { parts.metrics.deduplicated.add() }
        }
    }

    func measureLag(of items: [FanoutItem], wall: Timestamp) {
        guard let place = items.indices.last(where: { !items[$0].messages.isEmpty }),
            let newest = items[place].messages.last?.timestamp
        else { return }
        parts.metrics.inboxLag.set(Int(max(0, wall.since(newest))))
    }
}

extension RaftGroupID {
    var partitionName: String { partition.map { "\($0)" } ?? "metadata" }
}
