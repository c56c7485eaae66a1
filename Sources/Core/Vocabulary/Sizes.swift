/// The sizes of batches, pages, cursors and budgets (rule B3).
///
/// A node always has the usual sizes. The simulation also draws tiny ones, so that an ordinary run crosses every
/// boundary. Each feature declares its own sizes in an extension:
///
///     extension Sizes {
///         var expiryBatch: Int { size(256) }
///     }
///
/// Replicas must agree, so a size that affects how an entry is applied travels in that entry.
package struct Sizes: Hashable, Sendable {
    private enum Choice: Hashable {
        case usual, smallest
        case drawn(seed: UInt64)
    }

    private let choice: Choice

    package static let usual = Sizes(choice: .usual)
    /// Every size at its lowest value.
    package static let smallest = Sizes(choice: .smallest)

    /// Every size at a tiny value, which depends on the seed and on the size's name.
    package static func tiny(seed: UInt64) -> Sizes { Sizes(choice: .drawn(seed: seed)) }

    /// - Parameter tiny: the values to draw from. The lowest must still allow progress.
    package func size(_ usual: Int, tiny: ClosedRange<Int> = 1...4, name: StaticString = #function) -> Int {
        switch choice {
        case .usual: return usual
        case .smallest: return tiny.lowerBound
        case .drawn(let seed):
            let mixed = name.withUTF8Buffer { $0.reduce(seed) { $0 &* 31 &+ UInt64($1) } }
            var random = SeededGenerator(seed: mixed)
            return Int.random(in: tiny, using: &random)
        }
    }
}
