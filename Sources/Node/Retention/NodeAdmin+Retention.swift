import Admin
import Chat
import Consensus
import Logging
import NodeConfig
import NodeCore
import Placement
import Vocabulary

/// Forecasts how many messages a retention period would delete.
extension NodeAdmin: RetentionSource {
    /// If a replica fails to count a partition, one other replica is tried.
    private static let countAttempts = 2

    func retentionForecast(milliseconds: UInt64?, group: ConversationID?) async throws(AdminRefusal)
        -> RetentionForecastView
    {
        let running = try running()
        let partitionCount = running.state.metadata.partitionCount
        guard partitionCount > 0 else {
            throw .unavailable(
                running.disk.blockage
                    ?? "this node does not know the cluster's state yet; try again, or ask another node")
        }
        let configured = running.configuration.limits.retentionMilliseconds
        // While retention is paused, this node's configured period is the best guess at the future one.
        let period = milliseconds ?? max(configured, running.state.deletionLimits?.retentionMilliseconds ?? 0)
        var view = RetentionForecastView(retentionMilliseconds: period, configuredMilliseconds: configured)
        guard period > 0 else { return view }
        let partitions =
            group.map { [PartitionID.of($0, count: partitionCount).raw] } ?? Array(0..<UInt32(partitionCount))
        let now = running.ports.memberTime.wall(at: clock.tick())
        let query = RetentionCountRequest(
            olderThan: now.milliseconds - Int64(period), group: group?.description, partitions: partitions)
        let figures = await countOnce(query, running)
        (view.messages, view.conversations) = (figures.total.messages, figures.total.conversations)
        view.uncountedPartitions = partitions.count - figures.count
        return view
    }

    /// Logs how many messages a retention period is about to delete from this node's replicas.
    func announceRetention(milliseconds period: UInt64) async {
        guard let running = joined else { return }
        let own = running.state.metadata.partitions.enumerated().filter { $1.nodes.contains(running.node) }
        // Deletion follows the proven time, so a clock that is ahead must not inflate the count.
        let wall = running.ports.memberTime.wall(at: clock.tick())
        let now = min(wall, running.ports.clocks.known.proof.provenTime(at: clock.tick()) ?? wall)
        let query = RetentionCountRequest(
            olderThan: now.milliseconds - Int64(period), partitions: own.map { UInt32($0.offset) })
        let figures = await query.count(on: running)
        guard figures.total.messages > 0 || figures.count < own.count else { return }
        logger.notice(
            "retention is about to delete messages from this node's replicas",
            metadata: [
                "limits.retention_ms": "\(period)", "retention.messages": "\(figures.total.messages)",
                "retention.conversations": "\(figures.total.conversations)",
                "retention.uncounted_partitions": "\(own.count - figures.count)",
            ])
    }

    /// Counts each partition on one replica, preferably its leader.
    private func countOnce(_ query: RetentionCountRequest, _ running: RunningNode) async
        -> RetentionCountRequest.Figures
    {
        let metadata = running.state.metadata
        let able = running.members.alive
        let counters = query.partitions.map { number in
            let partition = PartitionID(number)
            let leader = running.ports.leaders.leader(of: RaftGroupID(partition))
            let nodes = metadata.assignment(of: partition)?.nodes.filter(able.contains) ?? []
            return (number: number, nodes: nodes.filter { $0 == leader } + nodes.filter { $0 != leader })
        }
        var figures = RetentionCountRequest.Figures()
        for attempt in 0..<Self.countAttempts {
            let open = counters.filter { figures[$0.number] == nil && attempt < $0.nodes.count }
            await withTaskGroup(of: RetentionCountRequest.Figures.self) { tasks in
                for (member, share) in Dictionary(grouping: open, by: { $0.nodes[attempt] }) {
                    var part = query
                    part.partitions = share.map(\.number)
                    tasks.addTask { [part] in await part.send(to: member, from: running) }
                }
                for await found in tasks { figures.merge(found) { first, _ in first } }
            }
        }
        return figures
    }
}

extension RetentionCountRequest.Figures {
    fileprivate var total: RetentionForecast { values.reduce(into: RetentionForecast()) { $0.add($1) } }
}
