import Synchronization
import Vocabulary

/// Sums up what views read. The unit is one short row of a scan, and other work counts by the time that it takes.
package final class ReadTally: Sendable {
    private static let lookupRows = 2
    private static let scanRows = 8
    private static let bytesPerRow = 256

    private let total = Atomic(0)

    package init() {}

    package var rows: Int { total.load(ordering: .relaxed) }

    func add(lookup value: [UInt8]?) {
        total.wrappingAdd(Self.lookupRows + (value?.count ?? 0) / Self.bytesPerRow, ordering: .relaxed)
    }

    func add(scan pairs: [StatePair]) {
        let bytes = pairs.reduce(0) { $0 + $1.value.count }
        total.wrappingAdd(Self.scanRows + pairs.count + bytes / Self.bytesPerRow, ordering: .relaxed)
    }
}
