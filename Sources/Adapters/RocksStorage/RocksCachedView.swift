import Storage
import Synchronization
import Vocabulary

/// Reads like a `RocksStateView` until a read would need a table file. From then on it finds nothing, and `hasMissed` is
/// true: discard everything that was computed from it.
package final class RocksCachedView: StateView {
    private let view: RocksStateView
    private let missed = Atomic(false)

    package init(_ view: RocksStateView) { self.view = view }

    package var hasMissed: Bool { missed.load(ordering: .relaxed) }

    package func value(of key: [UInt8]) -> [UInt8]? {
        if key.isEmpty || hasMissed { return nil }
        view.store.counts.reads.add(1, ordering: .relaxed)
        if let value = view.recent.content.withLock({ $0.rows[key] }) {
            view.tally?.add(lookup: value)
            return value
        }
        do {
            let value = try view.store.cachedValue(of: key, in: view.keys)
            view.tally?.add(lookup: value)
            return value
        } catch {
            miss(error)
            return nil
        }
    }

    package func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
        pairs(from: lower, to: upper, limit: limit, bytesMax: .max, reverse: reverse)
    }

    package func pairs(
        from lower: [UInt8], to upper: [UInt8], limit: Int, bytesMax: Int, reverse: Bool
    ) -> [StatePair] {
        guard !hasMissed, limit > 0, lower.lexicographicallyPrecedes(upper) else { return [] }
        do {
            try probe(from: lower, to: upper, limit: limit, bytesMax: bytesMax, reverse: reverse)
        } catch {
            miss(error)
            return []
        }
        return view.pairs(from: lower, to: upper, limit: limit, bytesMax: bytesMax, reverse: reverse)
    }

    package func unreadable(_ row: UnreadableRow) -> Never { view.unreadable(row) }

    /// Steps through the range without copying rows, and throws if a block is not cached.
    ///
    /// The rows of a cache-only iterator must not be used. RocksDB 7.8 can lose a miss in its code for removed ranges,
    /// even if there are none, and then returns wrong rows without an error. So the probe bypasses that code.
    private func probe(
        from lower: [UInt8], to upper: [UInt8], limit: Int, bytesMax: Int, reverse: Bool
    ) throws(StorageFailure) {
        if view.recent.content.withLock({ $0.mayHold(from: lower, to: upper) }) {
            try view.store.writeBack(view.keys)
        }
        let prefix = view.keys.prefix
        let iterator = RocksIterator(
            view.store.database,
            options: RocksReadOptions(
                isCachedOnly: true, showsRemovedRanges: true, lower: prefix + lower, upper: prefix + upper))
        try iterator.walk(limit: limit, bytesMax: bytesMax, reverse: reverse) { _, _ in }
    }

    private func miss(_ failure: StorageFailure) {
        guard failure.isIncomplete else {
            view.store.onFatal(StorageFailure(operation: view.keys.reading, reason: failure.reason))
        }
        missed.store(true, ordering: .relaxed)
    }
}
