/// The tables of one generation that are known to have no rows. A table is all keys with the same first byte.
///
/// Every few seconds, a partition looks for work that it hardly ever has, such as accounts to erase or files to release.
/// For a range of keys, the database has no filter: it reads a block of each of its files, while the event loop waits.
struct EmptyTables {
    /// A read of a whole table that has begun.
    struct Scan {
        fileprivate let table: UInt8
        fileprivate let writes: UInt64
    }

    private var tables = ByteSet()
    private var writes: UInt64 = 0

    /// `nil` unless the keys from `lower` to before `upper` are exactly one table.
    func scan(from lower: [UInt8], to upper: [UInt8]) -> Scan? {
        guard lower.count == 1, upper.count == 1, Int(upper[0]) == Int(lower[0]) + 1 else { return nil }
        return Scan(table: lower[0], writes: writes)
    }

    func wouldFindNothing(_ scan: Scan) -> Bool { tables.contains(scan.table) }

    /// Proves nothing if another thread has written since the scan began.
    mutating func foundNothing(_ scan: Scan) {
        if scan.writes == writes { tables.insert(scan.table) }
    }

    mutating func written(to changed: ByteSet) {
        tables.subtract(changed)
        writes += 1
    }

    mutating func forget() { written(to: tables) }
}
