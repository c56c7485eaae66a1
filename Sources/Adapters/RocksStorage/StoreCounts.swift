import Synchronization

/// Counts a state store's operations since it was opened.
package final class StoreCounts: Sendable {
    let reads = Atomic(0)
    let scans = Atomic(0)
    let scannedRows = Atomic(0)
    let writes = Atomic(0)
    let databaseGets = Atomic(0)
    let databasePuts = Atomic(0)
    let prefetches = Atomic(0)

    /// The state machines' operations: point reads, scans, the rows that those returned, and changed rows.
    package var requested: [String: UInt64] {
        [
            "read": value(reads), "scan": value(scans), "scanned_row": value(scannedRows),
            "write": value(writes),
        ]
    }

    /// The point reads and writes that `RowWriteBuffer` did not absorb, and the prefetched pages.
    package var ofDatabase: [String: UInt64] {
        ["get": value(databaseGets), "put": value(databasePuts), "prefetch": value(prefetches)]
    }

    private func value(_ count: borrowing Atomic<Int>) -> UInt64 { UInt64(count.load(ordering: .relaxed)) }
}
