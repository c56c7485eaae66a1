import HeapModule
import Model
import Vocabulary

/// Runs a search over the conversations of one node, by merging their scans newest first.
///
/// Every hit is the stored message as history would show it to the viewer, and is matched against the search again. So a
/// stale or damaged index cannot reveal anything.
package struct MessageFinder {
    private struct ScanHead: Comparable {
        var position: SearchPosition
        var scan: Int

        static func < (a: Self, b: Self) -> Bool { (a.position, a.scan) < (b.position, b.scan) }
    }

    private let search: MessageSearch
    private let index: (any MessageIndex)?
    /// After reading this many messages, the search stops and says where to resume. The limit is high because
    /// each resume costs a binary search per conversation, and a first search has no index yet.
    package var readsMax = 50_000

    package init(_ search: MessageSearch, index: (any MessageIndex)?) {
        self.search = search
        self.index = index
    }

    package func find<View: ClientView>(in conversations: [(ConversationID, ChatReader<View>)]) -> SearchHits
    {
        let pattern = SearchPattern(search)
        if pattern.matchesNothing { return SearchHits() }
        let termGroups = pattern.termGroups
        var scans = conversations.compactMap { ConversationScan($0, $1, search) }
        // The match that each scan has stopped at. It is reported when no other scan can have a newer one.
        var matches = [MessageRecord?](repeating: nil, count: scans.count)
        var queue = Heap(scans.indices.map { ScanHead(position: scans[$0].position, scan: $0) })
        var result = SearchHits()
        var budget = PageBudget(PageBudget.historyBytes)
        var reads = 0
        while let turn = queue.popMax() {
            let (newest, position) = (turn.scan, turn.position)
            if let after = search.after, position.time <= after { break }
            if let message = matches[newest].take() {
                guard result.hits.count < search.limit, budget.reserve(message.responseBytes) else {
                    result.resumeAt = result.hits.last?.position
                    break
                }
                result.hits.append(SearchHits.Hit(time: position.time, message: message))
            } else if reads >= readsMax, position != search.before {
                result.resumeAt = position
                break
            } else {
                reads += 1
                guard let message = scans[newest].next(termGroups: termGroups, index: index) else { continue }
                if pattern.matches(message) { matches[newest] = message }
            }
            queue.insert(ScanHead(position: scans[newest].position, scan: newest))
        }
        return result
    }
}
