import Chat
import Storage
import Vocabulary

/// A cache that misses after a given number of reads. A simulation has one thread.
final class SimulatedCache: CachedStateView, @unchecked Sendable {
    private let view: MeteredStateView
    private var hits: Int

    init(_ view: MeteredStateView, hits: Int) {
        self.view = view
        self.hits = hits
    }

    var hasMissed: Bool { hits < 0 }

    func value(of key: [UInt8]) -> [UInt8]? {
        hits -= 1
        return hasMissed ? nil : view.value(of: key)
    }

    func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
        hits -= 1
        return hasMissed ? [] : view.pairs(from: lower, to: upper, limit: limit, reverse: reverse)
    }
}
