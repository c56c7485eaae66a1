import Codec
import Model

/// The members of a token's header or payload. A value is parsed only when it is asked for, so that a claim that
/// Martlet does not use can have any depth, number range or encoding.
package struct TokenFields: Sendable {
    private var members: [String: ArraySlice<UInt8>] = [:]

    /// `nil` unless `json` has the outline of one JSON object. If a name occurs twice, its last value counts.
    package init?(_ json: [UInt8]) {
        guard let open = json.firstIndex(where: { $0 > 0x20 }),
            let close = json.lastIndex(where: { $0 > 0x20 }),
            json[open] == UInt8(ascii: "{"), json[close] == UInt8(ascii: "}")
        else { return nil }
        let body = json[(open + 1)..<close]
        if body.allSatisfy({ $0 <= 0x20 }) { return }
        guard let texts = Self.split(body, at: UInt8(ascii: ",")) else { return nil }
        for text in texts {
            guard let pair = Self.split(text, at: UInt8(ascii: ":")), pair.count == 2,
                case .string(let name)? = try? JSONReader.parse(Array(pair[0]))
            else { return nil }
            members[name] = pair[1]
        }
    }

    package var names: [String] { Array(members.keys) }

    /// `nil` if the member is missing or `null`.
    package func value(_ name: String) throws(Refusal) -> JSONValue? {
        guard let text = members[name] else { return nil }
        guard let value = try? JSONReader.parse(Array(text)) else {
            throw TokenVerifier.refusal("the token's '\(name)' is not valid JSON, or is out of range")
        }
        return value == .null ? nil : value
    }

    package func string(_ name: String) throws(Refusal) -> String? {
        guard let value = try value(name) else { return nil }
        guard case .string(let text) = value else { throw Self.wrongType(name, "a string") }
        return text
    }

    /// A string or an array of strings; empty if the member is missing.
    package func strings(_ name: String) throws(Refusal) -> [String] {
        guard let value = try value(name) else { return [] }
        let elements: [JSONValue] = if case .array(let elements) = value { elements } else { [value] }
        var texts: [String] = []
        for element in elements {
            guard case .string(let text) = element else {
                throw Self.wrongType(name, "a string or an array of strings")
            }
            texts.append(text)
        }
        return texts
    }

    /// A NumericDate (RFC 7519, section 2): seconds since 1970, with or without a fraction.
    package func seconds(_ name: String) throws(Refusal) -> Double? {
        guard let value = try value(name) else { return nil }
        switch value {
        case .integer(let seconds): return Double(seconds)
        case .number(let seconds): return seconds
        default: throw Self.wrongType(name, "a number (seconds since 1970)")
        }
    }

    private static func wrongType(_ name: String, _ expected: String) -> Refusal {
        TokenVerifier.refusal("the token's '\(name)' must be \(expected)")
    }

    /// Splits at each `separator` outside strings and brackets; `nil` if those are not balanced.
    private static func split(_ json: ArraySlice<UInt8>, at separator: UInt8) -> [ArraySlice<UInt8>]? {
        var parts: [ArraySlice<UInt8>] = []
        var start = json.startIndex
        var depth = 0
        var isInString = false
        var isEscaped = false
        for (index, byte) in zip(json.indices, json) {
            if isInString {
                isInString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
                continue
            }
            switch byte {
            case UInt8(ascii: "\""): isInString = true
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
            case separator where depth == 0:
                parts.append(json[start..<index])
                start = index + 1
            default: break
            }
            if depth < 0 { return nil }
        }
        return depth == 0 && !isInString ? parts + [json[start...]] : nil
    }
}
