import Codec
import Model
import Vocabulary

/// A partition queues the changes of the cluster-wide indexes in the same transaction as their cause. Its leader's
/// `IndexFeed` delivers them in order.
extension StateTransaction {
    /// The most users, annotations or devices that one build step queues.
    var buildRowsMax: Int { min(64, stepRows ?? .max) }

    mutating func apply(_ command: IndexCommand) {
        switch command {
        case .build(let generation): build(generation)
        case .buildPushTokens: buildPushTokens()
        case .store(let changes, let source):
            // A repeated delivery must not undo a later one.
            let last: IndexPosition = record(Tables.indexSource(source)) ?? .zero
            let new = changes.filter { $0.position > last && $0.isOfAnIndex }
            for change in new {
                if let row = PushTokenRow(key: change.key) {
                    store(change, of: row)
                } else if let value = change.value {
                    set(change.key, value)
                } else {
                    remove(change.key)
                }
            }
            if let position = new.last?.position { set(Tables.indexSource(source), position.encoded()) }
        case .delivered(let position):
            let range = KeyRange(lower: Tables.allIndexChanges.lower, upper: Tables.indexChange(position))
            for pair in pairs(in: range) { remove(pair.key) }
        }
    }

    /// Queues the changes that turn the old index rows into the new ones.
    mutating func reindex(
        from old: @autoclosure () -> PeopleIndex.Rows, to new: @autoclosure () -> PeopleIndex.Rows
    ) {
        guard var feed = indexFeed else { return }
        let (old, new) = (old(), new())
        if old == new { return }
        queue(from: old, to: new, &feed)
        set(Tables.indexFeed, feed.encoded())
    }

    /// Writes or removes a row of `ownAnnotations`, and its counterpart in the index.
    mutating func setOwnAnnotation(_ key: [UInt8], exists: Bool) {
        let row = [Tables.annotationIndex(key): [UInt8]()]
        let existed = value(of: key) != nil
        if exists { set(key, []) } else { remove(key) }
        reindex(from: existed ? row : [:], to: exists ? row : [:])
    }

    /// Queues one change, even if the indexes have not been built yet.
    @discardableResult
    mutating func queue(_ key: [UInt8], _ value: [UInt8]?) -> IndexPosition {
        var feed = indexFeed ?? .unbuilt(generation: 1)
        queue(key, value, &feed)
        set(Tables.indexFeed, feed.encoded())
        return feed.last
    }

    private mutating func queue(_ key: [UInt8], _ value: [UInt8]?, _ feed: inout IndexFeedRecord) {
        feed.last = feed.last.next
        set(Tables.indexChange(feed.last), IndexChange(position: feed.last, key: key, value: value).encoded())
    }

    private mutating func queue(
        from old: PeopleIndex.Rows, to new: PeopleIndex.Rows, _ feed: inout IndexFeedRecord
    ) {
        let changed = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
        for key in changed.sorted(by: { $0.lexicographicallyPrecedes($1) }) { queue(key, new[key], &feed) }
    }

    private mutating func build(_ generation: UInt64) {
        let tables = [Tables.Table.users, .ownAnnotations].map { KeyRange(prefix: [$0.rawValue]) }
        var feed = indexFeed ?? IndexFeedRecord(last: .zero)
        if feed.last.generation < generation { feed = .unbuilt(generation: generation) }
        guard let cursor = feed.cursor else { return }
        let limit = buildRowsMax
        var sources: [StatePair] = []
        for var range in tables
        where cursor.lexicographicallyPrecedes(range.upper) && sources.count < limit {
            if range.contains(cursor) { range.lower = cursor }
            sources += pairs(in: range, limit: limit - sources.count)
        }
        for source in sources { queue(from: [:], to: indexRows(derivedFrom: source.key), &feed) }
        feed.cursor = sources.count < limit ? nil : sources.last.map { $0.key + [0] }
        feed.built = feed.last
        set(Tables.indexFeed, feed.encoded())
    }
}

extension StateView {
    /// The index rows for a key of `users` or `ownAnnotations`.
    func indexRows(derivedFrom key: [UInt8]) -> PeopleIndex.Rows {
        guard key.first == Tables.Table.users.rawValue else { return [Tables.annotationIndex(key): []] }
        let id = Tables.user(ofUser: key)
        guard let record = user(id), record.created != nil, record.erased == nil else { return [:] }
        return PeopleIndex.rows(ofID: id).merging(PeopleIndex.rows(of: profile(id), id)) { $1 }
    }
}

extension IndexChange {
    fileprivate var isOfAnIndex: Bool {
        key.first == Tables.Table.peopleIndex.rawValue || key.first == Tables.Table.annotationIndex.rawValue
            || PushTokenRow(key: key) != nil
    }
}
