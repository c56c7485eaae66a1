import Storage
import Vocabulary

/// A replica's state, which reports its reads while costs are measured. A simulation has one thread.
struct MeteredStateView: StateView, @unchecked Sendable {
    let base: InMemoryStateView
    let meter: CostMeter?
    let node: NodeID
    let group: RaftGroupID

    func value(of key: [UInt8]) -> [UInt8]? {
        let value = base.value(of: key)
        meter?.read(key, value, in: group, on: node)
        return value
    }

    func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
        let pairs = base.pairs(from: lower, to: upper, limit: limit, reverse: reverse)
        // Like a node's metrics, this leaves out empty ranges.
        if let meter, limit > 0, lower.lexicographicallyPrecedes(upper) {
            meter.scanned(from: lower, rows: pairs.count, in: group, on: node)
        }
        return pairs
    }
}
