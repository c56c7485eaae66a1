/// The part of CBOR (RFC 8949) that authenticators write: definite lengths, and neither tags nor floats.
indirect enum CBOR: Hashable, Sendable {
    case integer(Int64)
    case bytes([UInt8])
    case text(String)
    case array([CBOR])
    case map([CBOR: CBOR])
    case simple(UInt8)

    private static let depthMax = 8

    /// Removes one value from the start of `input`. `nil` if it is malformed.
    static func take(from input: inout ArraySlice<UInt8>, depth: Int = 0) -> CBOR? {
        guard depth < depthMax, let first = input.popFirst(), let number = argument(first & 31, &input) else {
            return nil
        }
        switch first >> 5 {
        case 0: return .integer(number)
        case 1: return .integer(-1 - number)
        case 7: return first & 31 < 24 ? .simple(first & 31) : nil
        default: break
        }
        guard number <= Int64(input.count) else { return nil }
        let count = Int(number)
        switch first >> 5 {
        case 2, 3:
            let content = Array(input.prefix(count))
            input = input.dropFirst(count)
            return first >> 5 == 2 ? .bytes(content) : .text(String(decoding: content, as: UTF8.self))
        case 4:
            var elements: [CBOR] = []
            for _ in 0..<count {
                guard let element = take(from: &input, depth: depth + 1) else { return nil }
                elements.append(element)
            }
            return .array(elements)
        case 5:
            var pairs: [CBOR: CBOR] = [:]
            for _ in 0..<count {
                guard let key = take(from: &input, depth: depth + 1),
                    let value = take(from: &input, depth: depth + 1),
                    pairs.updateValue(value, forKey: key) == nil
                else { return nil }
            }
            return .map(pairs)
        default: return nil
        }
    }

    /// `nil` unless `bytes` are exactly one value.
    static func parse(_ bytes: [UInt8]) -> CBOR? {
        var input = bytes[...]
        let value = take(from: &input)
        return input.isEmpty ? value : nil
    }

    subscript(key: CBOR) -> CBOR? {
        if case .map(let pairs) = self { pairs[key] } else { nil }
    }

    private static func argument(_ code: UInt8, _ input: inout ArraySlice<UInt8>) -> Int64? {
        if code < 24 { return Int64(code) }
        guard code < 28 else { return nil }
        let count = 1 << Int(code - 24)
        guard input.count >= count else { return nil }
        let number: UInt64 = input.prefix(count).reduce(0) { $0 << 8 | UInt64($1) }
        input = input.dropFirst(count)
        return Int64(exactly: number)
    }
}
