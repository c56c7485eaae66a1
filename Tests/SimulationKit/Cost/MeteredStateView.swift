import Storage
import Vocabulary

/// A replica's state, which counts its reads, and reports them while costs are measured. A simulation has one thread.
struct MeteredStateView: StateView, @unchecked Sendable {
    let base: InMemoryStateView
    let tally: RowTally
    var meter: (costs: CostMeter, node: NodeID, group: RaftGroupID)?

    func value(of key: [UInt8]) -> [UInt8]? {
        let value = base.value(of: key)
        tally.read(key)
        if let meter { meter.costs.read(key, value, in: meter.group, on: meter.node) }
        return value
    }

    func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
        let pairs = base.pairs(from: lower, to: upper, limit: limit, reverse: reverse)
        tally.scanned(from: lower, to: upper, rows: pairs.count)
        // Like a node's metrics, this leaves out empty ranges.
        if let meter, limit > 0, lower.lexicographicallyPrecedes(upper) {
            meter.costs.scanned(from: lower, rows: pairs.count, in: meter.group, on: meter.node)
        }
        return pairs
    }
}
