import ArgumentParser

/// Keeps the options of benchmarks within what their schedules can count in nanoseconds, and memory can hold.
enum BenchLimits {
    static let seconds = 0.001...31_536_000
    static let rate = 0.001...100_000_000
    static let connections = 1...1_000_000
    static let processID = 0...Int(Int32.max)

    static func check<Number: Comparable>(_ option: String, _ value: Number, in range: ClosedRange<Number>)
        throws
    {
        guard range.contains(value) else {
            throw ValidationError("\(option) must be between \(range.lowerBound) and \(range.upperBound)")
        }
    }
}
