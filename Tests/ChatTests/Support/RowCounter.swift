import Chat
import Synchronization
import Vocabulary

/// Counts the rows that are read from a store, one by one or in scans.
final class RowCounter: ClientView {
    private let store: TestStore
    private let count = Mutex(0)

    init(_ store: TestStore) { self.store = store }

    var rows: Int { count.withLock { $0 } }
    /// Like `TestStore`, it has no expiry filter.
    var stored: RowCounter { self }

    func value(of key: [UInt8]) -> [UInt8]? {
        count.withLock { $0 += 1 }
        return store.value(of: key)
    }

    func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
        let pairs = store.pairs(from: lower, to: upper, limit: limit, reverse: reverse)
        count.withLock { $0 += pairs.count }
        return pairs
    }
}
