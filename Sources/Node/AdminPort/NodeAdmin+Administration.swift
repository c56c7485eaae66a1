import Accounts
import Admin
import Consensus
import Foundation
import GatewayCore
import Logging
import Model
import NIOCore
import NodeCore
import PeerFrames
import Requests
import Vocabulary

extension NodeAdmin: AdministrationSource {
    /// After this time, a search returns its results so far, with a cursor.
    private static let listMilliseconds: UInt64 = 5_000
    private static let auditAttempts = 30

    var administration: (any AdministrationSource)? { self }

    var clientURL: String? { joined?.clusterAccess.clientOrigins.first }

    /// Throws unless the node can send requests to the partitions.
    func requireCluster() throws(Refusal) -> RunningNode {
        guard let running = joined, running.state.partitionCount > 0 else {
            throw Refusal(.unavailable, joined?.disk.blockage ?? "this node has not joined a cluster yet")
        }
        // With a full disk, an existing leader can still serve reads, but no new one can be elected.
        if let problem = running.soleMemberDiskProblem,
            running.ports.ownLeaderships().allSatisfy({ $0.group == .metadata })
        {
            throw Refusal(.unavailable, problem)
        }
        return running
    }

    func request<Response>(_ request: ClusterRequest<Response>) async throws(Refusal) -> Response {
        let running = try requireCluster()
        do { return try await running.clusterAccess.request(request, on: running.shards[0].loop) } catch {
            guard error.code.status >= 500, let reason = running.soleMemberDiskProblem else { throw error }
            throw Refusal(error.code, "\(error.message); \(reason)")
        }
    }

    func list(_ kind: ListKind, text: String, after: [UInt8], limit: Int) async throws(Refusal) -> ListPage {
        try await list(ListQuery(kind: kind, text: text, after: after, limit: limit, at: clock.timestamp()))
    }

    func list(_ query: ListQuery) async throws(Refusal) -> ListPage {
        let running = try requireCluster()
        var merge = ListMerge(query, partitionCount: running.state.partitionCount)
        let deadline = clock.tick() + Self.listMilliseconds
        // The first round takes one request per node. Partitions that do not respond in it are retried one by
        // one.
        let survey = await running.clusterAccess.survey(
            .read(.list(merge.firstQuery)), timeoutMilliseconds: 0, on: running.shards[0].loop)
        merge.merge(
            survey.results.compactMap { if case .admin(.page(let page)) = $1 { ($0, page) } else { nil } })
        repeat {
            merge.merge(try await pages(merge.requests))
        } while !merge.requests.isEmpty && clock.tick() < deadline
        return merge.page
    }

    private func pages(_ requests: [(partition: PartitionID, query: ListQuery)]) async throws(Refusal)
        -> [(partition: PartitionID, page: ListPage)]
    {
        do {
            return try await withThrowingTaskGroup(of: (partition: PartitionID, page: ListPage).self) {
                tasks in
                for (partition, query) in requests {
                    tasks.addTask { (partition, try await self.request(.list(query, in: partition))) }
                }
                return try await tasks.reduce(into: []) { $0.append($1) }
            }
        } catch {
            throw error as? Refusal ?? .unexpectedResult
        }
    }

    func resetLink(for user: UserID, audit: AuditEntry) async throws(Refusal) -> String {
        guard let base = clientURL else {
            throw Refusal(.unavailable, "no node accepts clients at the moment")
        }
        let link = ResetLink(user: user)
        try await perform(.admin(.write(.account(user, link.offer), audit)))
        return link.url(base: base)
    }

    // MARK: The audit log

    func auditEntry(_ action: String, target: String, detail: String, source: String) -> AuditEntry {
        AuditEntry(
            microseconds: UInt64(max(0, Date().timeIntervalSince1970 * 1_000_000)),
            nonce: .random(in: 0 ... .max),
            action: action, target: target, detail: detail, source: source, node: name)
    }

    func record(_ entry: AuditEntry) async {
        guard let running = joined, running.state.acceptsOperations else { return }
        // The audited action may itself be repairing a lost quorum, so keep retrying after the response.
        let loop = running.shards[0].loop
        let done = loop.makePromise(of: Void.self)
        loop.scheduleTask(in: .seconds(1)) { done.succeed() }
        Task {
            for _ in 0..<Self.auditAttempts {
                if (try? await perform(.admin(.write(.audit, entry)))) != nil { return done.succeed() }
                try? await Task.sleep(for: .seconds(1))
            }
            logger.warning(
                "an audit entry could not be stored", metadata: ["admin.action": "\(entry.action)"])
        }
        try? await done.futureResult.get()
    }
}
