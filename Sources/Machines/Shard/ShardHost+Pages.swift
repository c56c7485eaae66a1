import Chat
import Consensus
import Model
import PeerFrames
import Vocabulary

/// A read that waits while another thread brings its rows into the store's cache.
package enum DeferredRead: Sendable {
    /// A linearizable read, identified by its `PartitionHost` token. It is rejected if the leadership ends.
    case confirmed(UInt64)
    case stale(Caller, RaftGroupID, HistoryQuery)
}

/// Serves history and catch-up without waiting for the disk.
///
/// A prefetch has no result. The response is computed here, from the state at the moment when it is sent, so it is never
/// older than a push that was sent before it.
extension ShardHost {
    private var canDefer: Bool { reads.deferredCount < settings.deferredReadsMax }

    /// Serves or defers a confirmed read of a page. If it returns false, the caller must serve the read.
    mutating func servePage(_ token: UInt64, of group: RaftGroupID) -> Bool {
        guard canDefer, let page = partitions.page(of: token), let hosted = replicas[group] else {
            return false
        }
        let cache = ports.cachedView(of: group, generation: hosted.generation)
        if !partitions.confirmed(token, page, from: cache, replicas.state(of: group), logs: &raft) {
            reads.deferredCount += 1
            ports.prefetch(
                page, filter: partitions.expiryFilter(at: replicas.moment(in: group)), of: group,
                generation: hosted.generation,
                for: .confirmed(token))
        }
        return true
    }

    /// Serves history from the local replica, leader or not, if it is recent enough (guarantee G9).
    mutating func serveStale(
        _ query: HistoryQuery, group: RaftGroupID, caller: Caller, isPrefetched: Bool = false
    ) {
        applyBatchedEntries(of: [group])
        let rows = ports.rowsRead
        defer { reportRows(since: rows, to: caller) }
        guard let hosted = replicas[group] else {
            return partitions.respond(to: caller, with: .notLeader(hint: nil))
        }
        let filter = expiryFilter(of: group)
        guard canDefer, !isPrefetched else {
            return partitions.respond(
                to: caller, with: replicas.reader(group).staleResponse(to: query, filter: filter))
        }
        let page = PageRead.history(query)
        let cache = ports.cachedView(of: group, generation: hosted.generation)
        if let response = page.attempt(on: cache, { $0.staleResponse(to: query, filter: filter) }) {
            return partitions.respond(to: caller, with: response)
        }
        reads.deferredCount += 1
        ports.prefetch(
            page, filter: filter, of: group, generation: hosted.generation, for: .stale(caller, group, query))
    }

    /// A read is deferred only once. If its rows have left the cache again, it waits for the disk here.
    mutating func servePrefetched(_ read: DeferredRead) {
        reads.deferredCount -= 1
        switch read {
        case .confirmed(let token):
            let (rows, caller) = (ports.rowsRead, partitions.caller(ofRead: token))
            defer { reportRows(since: rows, to: caller) }
            partitions.confirmed(token, isLeader: true, logs: &raft) { replicas.state(of: $0) }
        case .stale(let caller, let group, let query):
            serveStale(query, group: group, caller: caller, isPrefetched: true)
        }
    }
}

extension ChatReader {
    fileprivate func staleResponse(to query: HistoryQuery, filter: ExpiryFilter) -> PeerResponse {
        hiding(filter).staleHistory(query).map { .result(.history($0)) } ?? .notLeader(hint: nil)
    }
}
