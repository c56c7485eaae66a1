import Model
import Vocabulary

/// A view that reads only the store's cache. After its first miss, it returns no more rows.
package protocol CachedStateView: StateView {
    /// Whether a read missed the cache. If so, every result computed from this view must be discarded.
    var hasMissed: Bool { get }
}

/// A read of messages that may be old, and therefore only on the disk.
///
/// It is first tried on a `CachedStateView`, so its code must not trap if a row is missing.
package enum PageRead: Hashable, Sendable {
    case history(HistoryQuery)
    case catchUp(CatchUpQuery)

    init?(_ operation: Operation) {
        switch operation {
        case .conversation(_, .read(.history(let query))): self = .history(query)
        case .conversation(_, .read(.catchUp(let query))): self = .catchUp(query)
        default: return nil
        }
    }

    /// Reads the page's rows, so that the store caches them. The view must not change meanwhile.
    package func prefetch(from view: some StateView, filter: ExpiryFilter) {
        let reader = ChatReader(view).hiding(filter)
        switch self {
        case .history(let query): _ = reader.history(query)
        case .catchUp(let query): _ = reader.catchUp(query)
        }
    }

    /// Runs `body` on the cached rows. Returns `nil` if the page needs a prefetch.
    package func attempt<Cache: CachedStateView, Value>(
        on cache: Cache, _ body: (ChatReader<Cache>) -> Value
    ) -> Value? {
        // Proof queries always prefetch: a cache miss would look like a missing chain link, which counts as
        // corruption.
        if case .history(let query) = self, query.proof { return nil }
        let value = body(ChatReader(cache))
        return cache.hasMissed ? nil : value
    }
}

extension ConversationPartition {
    /// Serves a page from the cache. Returns `nil` if the page needs a prefetch.
    ///
    /// - Parameter reader: loads a group's roster, which is kept and so must never come from `cache`.
    mutating func cachedResponse<Cache: CachedStateView, View: StateView>(
        to page: PageRead, from cache: Cache, now: Moment, reader: ChatReader<View>
    ) -> OperationResponse? {
        page.attempt(on: cache) { (stored: ChatReader<Cache>) -> OperationResponse in
            let cached = stored.hiding(expiryFilter(at: now))
            switch page {
            case .history(let query):
                events.loops.noteListener(query.user, in: query.conversation)
                return OperationResponse(cached.history(query, sizes: limits.sizes)) {
                    .history($0)
                }
            case .catchUp(let query):
                let result = cached.catchUp(query, sizes: limits.sizes) {
                    roster(of: query.conversation, now: now, reader: reader)
                }
                return OperationResponse(result) { .caughtUp($0) }
            }
        }
    }
}
