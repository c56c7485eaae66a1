import Model
import Vocabulary

/// Lists the messages that a user has annotated with one kind, from the partitions of one node, newest first.
package struct AnnotationFinder {
    /// How many keys of a partition are read for one page if only one conversation is wanted.
    private static let filteredKeysMax = 1_000

    private let query: AnnotationQuery

    package init(_ query: AnnotationQuery) { self.query = query }

    package func find<View: ClientView>(in readers: [ChatReader<View>]) -> SearchHits {
        let keysMax = max(query.limit + 1, query.conversation == nil ? 0 : Self.filteredKeysMax)
        let range = Tables.ownAnnotations(query.user, query.kind, before: query.before)
        var candidates: [(position: SearchPosition, reader: Int)] = []
        var result = SearchHits()
        for (number, reader) in readers.enumerated() {
            let positions = reader.view.pairs(in: range, limit: keysMax, reverse: true)
                .compactMap { Tables.position(atEndOf: $0.key) }
            candidates += positions.map { ($0, number) }
            // This partition may have more keys, so the page must not go past the last one read.
            if positions.count == keysMax, let last = positions.last {
                result.resumeAt = max(result.resumeAt ?? last, last)
            }
        }
        var budget = PageBudget(PageBudget.historyBytes)
        for (position, number) in candidates.sorted(by: { $0.position > $1.position }) {
            if let end = result.resumeAt, position < end { break }
            guard let message = message(at: position, readers[number]) else { continue }
            guard result.hits.count < query.limit, budget.reserve(message.responseBytes) else {
                result.resumeAt = result.hits.last?.position
                break
            }
            result.hits.append(SearchHits.Hit(time: position.time, message: message))
        }
        return result
    }

    /// The message as history would show it; `nil` if the user can no longer read it.
    private func message<View: ClientView>(
        at position: SearchPosition, _ reader: ChatReader<View>
    ) -> MessageRecord? {
        let (id, view) = (position.conversation, reader.view)
        guard query.conversation ?? id == id, let record = view.conversation(id),
            let member = view.member(query.user, of: id, record),
            record.shows(record.messageID(position.seq), to: member),
            let stored = view.message(id, position.seq, hash60: record.hash60)
        else { return nil }
        let message = reader.shown(stored, to: member, record)
        return message.isBlank ? nil : message
    }
}
