import Model
import Vocabulary

/// One read of the people index.
struct PeopleLookup {
    var prefix: [UInt8]
    /// If set, rows that exactly equal this search text rank first.
    var text: String?
    /// Words that the name must also have.
    var words: [Substring] = []

    /// The lookups that together find the same users as a `.find(query)` on every partition.
    static func all(for query: PeopleQuery) -> [PeopleLookup] {
        if query.id == PeopleQuery.everybody { return [PeopleLookup(prefix: PeopleIndex.prefix(.name, ""))] }
        var lookups: [PeopleLookup] = []
        if !query.id.isEmpty { lookups.append(PeopleLookup(prefix: PeopleIndex.prefix(.id, query.id))) }
        if !query.text.isEmpty {
            lookups.append(PeopleLookup(prefix: PeopleIndex.prefix(.name, query.text), text: query.text))
        }
        let words = query.text.split(separator: " ")
        if words.count > 1, let longest = words.max(by: { $0.utf8.count < $1.utf8.count }) {
            lookups.append(PeopleLookup(prefix: PeopleIndex.prefix(.name, String(longest)), words: words))
        }
        return lookups
    }

    func partition(count: Int) -> PartitionID { PeopleIndex.partition(of: prefix, count: count) }
}

/// Lookups in the cluster-wide indexes. They only yield candidates, which the owning partitions verify.
extension ChatReader {
    private static var rowsMax: Int { 2_048 }
    private static var candidatesMax: Int { 512 }

    /// The candidates from each of the query's `PeopleLookup`s that this partition serves.
    package func candidates(for query: PeopleQuery, in partition: PartitionID, count: Int) -> [[UserID]] {
        PeopleLookup.all(for: query).filter { $0.partition(count: count) == partition }.map(candidates)
    }

    private func candidates(_ lookup: PeopleLookup) -> [UserID] {
        var ranked: [(match: PersonMatch, whole: String, place: Int, user: UserID)] = []
        // Without words to rank or filter by, the first rows are the best.
        let limit = lookup.text == nil && lookup.words.isEmpty ? Self.candidatesMax : Self.rowsMax
        for (place, pair) in view.pairs(in: KeyRange(prefix: lookup.prefix), limit: limit).enumerated() {
            guard let user = Tables.user(ofName: pair.key) else { continue }
            let (own, whole) = (PeopleIndex.text(of: pair.key), String(decoding: pair.value, as: UTF8.self))
            guard lookup.words.allSatisfy({ NameKeys.mayHave($0, whole: whole) }) else { continue }
            let query = lookup.text.map { PeopleQuery(viewer: user, text: $0, id: "", limit: 0) }
            ranked.append(
                (
                    query.map { PersonMatch($0, user: user, keys: [whole, own]) } ?? .prefix, whole, place,
                    user
                ))
        }
        ranked.sort { ($0.match, $0.whole, $0.place) < ($1.match, $1.whole, $1.place) }
        var seen: Set<UserID> = []
        return Array(ranked.map(\.user).filter { seen.insert($0).inserted }.prefix(Self.candidatesMax))
    }

    /// The positions of one page of annotated messages, including some that the user may no longer see.
    package func positions(for query: AnnotationQuery) -> SurveyFinding {
        let own = Tables.ownAnnotations(query.user, query.kind, before: query.before)
        let range = KeyRange(
            lower: Tables.annotationIndex(own.lower), upper: Tables.annotationIndex(own.upper))
        let count = 2 * query.limit
        let positions = view.pairs(in: range, limit: count + 1, reverse: true).compactMap {
            Tables.position(atEndOf: $0.key)
        }
        return .positions(Array(positions.prefix(count)), hasMore: positions.count > count)
    }
}
