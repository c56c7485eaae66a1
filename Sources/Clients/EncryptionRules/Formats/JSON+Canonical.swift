extension JSON: CustomStringConvertible {
    /// The bytes that `JSON.stringify` gives, with the fields of objects sorted.
    package var canonical: [UInt8] {
        var output: [UInt8] = []
        append(to: &output)
        return output
    }

    package var canonicalText: String { String(decoding: canonical, as: UTF8.self) }
    package var description: String { canonicalText }

    private func append(to output: inout [UInt8]) {
        switch self {
        case .null: output += "null".utf8
        case .bool(let value): output += String(value).utf8
        case .number(let value): output += Self.spelling(of: value).utf8
        case .string(let text):
            output.append(UInt8(ascii: "\""))
            Self.escape(text, into: &output)
            output.append(UInt8(ascii: "\""))
        case .illFormedString(let units):
            output.append(UInt8(ascii: "\""))
            Self.escape(units[...], into: &output)
            output.append(UInt8(ascii: "\""))
        case .array(let items):
            output.append(UInt8(ascii: "["))
            for (index, item) in items.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                item.append(to: &output)
            }
            output.append(UInt8(ascii: "]"))
        case .object(let fields):
            output.append(UInt8(ascii: "{"))
            for (index, field) in fields.sorted(by: { $0.key < $1.key }).enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                JSON.string(field.key).append(to: &output)
                output.append(UInt8(ascii: ":"))
                field.value.append(to: &output)
            }
            output.append(UInt8(ascii: "}"))
        }
    }

    private static func escape(_ text: String, into output: inout [UInt8]) {
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): output += [UInt8(ascii: "\\"), byte]
            case _ where byte >= 0x20: output.append(byte)
            case 0x08: output += "\\b".utf8
            case 0x09: output += "\\t".utf8
            case 0x0A: output += "\\n".utf8
            case 0x0C: output += "\\f".utf8
            case 0x0D: output += "\\r".utf8
            default: output += "\\u00\(Hexadecimal.encode([byte]))".utf8
            }
        }
    }

    private static func escape(_ units: ArraySlice<UInt16>, into output: inout [UInt8]) {
        var rest = units
        while let unit = rest.popFirst() {
            if let scalar = Unicode.Scalar(unit) {
                escape(String(scalar), into: &output)
            } else if UTF16.isLeadSurrogate(unit), let trail = rest.first, UTF16.isTrailSurrogate(trail) {
                output += String(decoding: [unit, rest.removeFirst()], as: UTF16.self).utf8
            } else {
                output += "\\u\(String(unit, radix: 16))".utf8
            }
        }
    }

    /// Swift finds the same shortest digits as ECMAScript, but places the point and the exponent differently.
    private static func spelling(of value: Double) -> String {
        guard value.isFinite else { return "null" }
        if value.magnitude <= Double(largestCount), let whole = Int(exactly: value) { return String(whole) }
        if value < 0 { return "-" + spelling(of: -value) }
        let parts = value.description.split(separator: "e")
        let padded = parts[0].filter { $0 != "." }
        var digits = padded.drop { $0 == "0" }
        let exponent = parts.count > 1 ? Int(parts[1]) ?? 0 : 0
        let wholeDigits = parts[0].prefix { $0 != "." }.count
        let point = wholeDigits + exponent - (padded.count - digits.count)
        while digits.last == "0" { digits.removeLast() }
        switch point {
        case 1...21 where digits.count <= point:
            return "\(digits)\(String(repeating: "0", count: point - digits.count))"
        case 1...21: return "\(digits.prefix(point)).\(digits.dropFirst(point))"
        case -5...0: return "0.\(String(repeating: "0", count: -point))\(digits)"
        default:
            let fraction = digits.count > 1 ? ".\(digits.dropFirst())" : ""
            return "\(digits.prefix(1))\(fraction)e\(point > 0 ? "+" : "")\(point - 1)"
        }
    }
}
