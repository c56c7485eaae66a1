import Model

/// A result from several partitions, some of which may not have responded.
///
/// It has no property for its value. Code either requires all of it with `complete()`, or passes it on to a response
/// that is marked `partial`.
package enum Partial<Value: Sendable>: Sendable {
    case whole(Value)
    /// Something that is missing from this value may still exist.
    case part(Value)

    package init(_ value: Value, isPartial: Bool) { self = isPartial ? .part(value) : .whole(value) }

    package var isPartial: Bool { if case .part = self { true } else { false } }

    /// - Throws: `unavailable` if anything may be missing.
    package func complete() throws(Refusal) -> Value {
        guard case .whole(let value) = self else {
            throw Refusal(
                .unavailable, "A partition has no leader; retry later.", retryAfterMilliseconds: 1_000)
        }
        return value
    }

    package func map<Other>(_ transform: (Value) -> Other) -> Partial<Other> {
        flatMap { .whole(transform($0)) }
    }

    /// The result is whole only if both steps are.
    package func flatMap<Other>(_ transform: (Value) -> Partial<Other>) -> Partial<Other> {
        switch self {
        case .whole(let value): transform(value)
        case .part(let value): transform(value).asPart
        }
    }

    package var asPart: Partial {
        if case .whole(let value) = self { .part(value) } else { self }
    }
}

extension Partial: Equatable where Value: Equatable {}
