import Codec
import Vocabulary

/// Keys from `lower` up to, not including, `upper`.
struct KeyRange {
    var lower: [UInt8]
    var upper: [UInt8]

    init(lower: [UInt8], upper: [UInt8]) {
        self.lower = lower
        self.upper = upper
    }

    init(prefix: [UInt8]) {
        lower = prefix
        upper = prefix
        while let last = upper.last {
            if last < 0xFF {
                upper[upper.count - 1] = last + 1
                return
            }
            upper.removeLast()
        }
    }

    /// The keys of this range from `key` on.
    func from(_ key: [UInt8]) -> KeyRange {
        KeyRange(lower: lower.lexicographicallyPrecedes(key) ? key : lower, upper: upper)
    }

    func contains(_ key: [UInt8]) -> Bool {
        !key.lexicographicallyPrecedes(lower) && key.lexicographicallyPrecedes(upper)
    }
}

extension StateView {
    func pairs(in range: KeyRange, limit: Int = .max, reverse: Bool = false) -> [StatePair] {
        pairs(from: range.lower, to: range.upper, limit: limit, reverse: reverse)
    }
}
