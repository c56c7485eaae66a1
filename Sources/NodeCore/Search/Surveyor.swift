import Chat
import GatewayCore
import Model
import NIOConcurrencyHelpers
import NIOCore
import PeerFrames
import PeerTransport
import Vocabulary

/// Runs a survey: one query of many partitions, sent as one request to each node that leads some of them.
///
/// Partitions that have no leader, or whose leader has just changed, are retried until the caller's timeout.
package final class Surveyor: Sendable {
    private static let retryPause = Duration.milliseconds(25)
    /// How long a node may take to respond, even if the caller's timeout for retries is shorter.
    private static let responseTimeout = TimeAmount.seconds(3)
    /// The price of asking a partition, apart from what it reads.
    private static let partitionRows = 8

    package let responder: SurveyResponder
    private let ports: NodePorts
    private let roster: MemberRoster
    private let loops: [any EventLoop]
    private let links = NIOLockedValueBox<[NodeID: PeerBulkConnection]>([:])

    package init(responder: SurveyResponder, ports: NodePorts, roster: MemberRoster, loops: [any EventLoop]) {
        self.responder = responder
        self.ports = ports
        self.roster = roster
        self.loops = loops
        ports.onSurvey { [state = ports.state] request, respond in
            Task {
                let meter = RowMeter()
                let response = await RowMeter.$ofSurvey.withValue(meter) {
                    await responder.respond(to: request)
                }
                guard state.featureLevel >= FeatureLevel.boundedWork else {
                    return respond(.survey(response))
                }
                respond(.meteredSurvey(response, rows: UInt32(clamping: meter.rows)))
            }
        }
    }

    func survey(
        _ query: SurveyQuery, among: Set<PartitionID>? = nil, timeout: TimeAmount
    ) async -> Survey {
        var missing = among ?? query.partitions(count: ports.partitionCount)
        var findings: [SurveyFinding] = []
        let deadline = NIODeadline.now() + timeout
        repeat {
            for response in await queryLeaders(
                query, of: missing, timeout: max(timeout, Self.responseTimeout))
            {
                missing.subtract(response.partitions)
                findings += response.findings
            }
            if missing.isEmpty || .now() >= deadline { break }
        } while (try? await Task.sleep(for: Self.retryPause)) != nil
        return Survey(findings: findings, missing: missing.sorted())
    }

    private func queryLeaders(
        _ query: SurveyQuery, of partitions: Set<PartitionID>, timeout: TimeAmount
    ) async -> [SurveyResponse] {
        let count = ports.partitionCount
        return await withTaskGroup(of: SurveyResponse.self) { tasks in
            for case (let node?, let led) in Dictionary(grouping: partitions, by: leader) {
                let request = SurveyRequest(query.narrowed(to: Set(led), count: count), partitions: led)
                tasks.addTask { await self.send(to: node, request, timeout: timeout) }
            }
            return await tasks.reduce(into: []) { $0.append($1) }
        }
    }

    private func leader(of partition: PartitionID) -> NodeID? {
        ports.leader(of: RaftGroupID(partition)).flatMap { ports.isReachable($0) ? $0 : nil }
    }

    /// Uses a connection of its own, so that long responses delay neither Raft nor file transfers.
    private func send(to node: NodeID, _ request: SurveyRequest, timeout: TimeAmount) async -> SurveyResponse
    {
        RowMeter.ofSurvey?.add(request.partitions.count * Self.partitionRows)
        if node == ports.node { return await responder.respond(to: request) }
        guard let address = roster.peerAddress(of: node).flatMap({ PeerAddress($0) }) else {
            return SurveyResponse()
        }
        let link = links.withLockedValue { links in
            if let link = links[node] { return link }
            let link = PeerBulkConnection(
                to: node, over: ports.transport, on: loops[links.count % loops.count])
            links[node] = link
            return link
        }
        let control = try? await link.request(.survey(request), at: address, timeout: timeout).get()
        if case .survey(let response)? = control { return response }
        if case .meteredSurvey(let response, let rows)? = control {
            RowMeter.ofSurvey?.add(Int(rows))
            return response
        }
        return SurveyResponse()
    }
}

extension NodePorts {
    /// Sends the read to the leader of each partition. Partitions that refuse it or respond late are left out.
    func perform(
        _ read: BatchRequest.Read, on partitions: [PartitionID], timeout: TimeAmount, loop: any EventLoop
    ) async -> SurveyResponse {
        if partitions.isEmpty { return SurveyResponse() }
        let gathered = NIOLockedValueBox((waiting: partitions.count, response: SurveyResponse()))
        let done = loop.makePromise(of: Void.self)
        let timer = loop.scheduleTask(in: timeout) { done.succeed() }
        let shardCount = shards.count
        for partition in partitions {
            perform(.batch(partition, .read(read)), on: Int(RaftGroupID(partition).raw) % shardCount) {
                result in
                let isLast = gathered.withLockedValue { gathered in
                    gathered.waiting -= 1
                    if case .refused = result { return gathered.waiting == 0 }
                    gathered.response.partitions.append(partition)
                    gathered.response.findings.append(.result(partition, result))
                    return gathered.waiting == 0
                }
                if isLast { done.succeed() }
            }
        }
        try? await done.futureResult.get()
        timer.cancel()
        return gathered.withLockedValue(\.response)
    }
}
