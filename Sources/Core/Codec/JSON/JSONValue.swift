/// Why a text is not JSON (RFC 8259) within this server's bounds.
package struct JSONFailure: Error, Hashable, Sendable {
    package enum Reason: Hashable, Sendable {
        case truncated
        case unexpectedByte(UInt8)
        case controlCharacter
        case badEscape
        case invalidUTF8
        /// A number that fits neither an `Int64` nor a finite `Double`.
        case numberOutOfRange
        case tooDeep
        case tooManyValues(max: Int)
        case trailingBytes
    }
    package var reason: Reason
    /// Bytes before the failure.
    package var offset: Int

    package init(reason: Reason, offset: Int) {
        self.reason = reason
        self.offset = offset
    }

    /// The reason and its place, for an error message.
    package var explanation: String {
        let problem =
            switch reason {
            case .truncated: "unexpected end of input"
            case .unexpectedByte(let byte) where (0x21...0x7E).contains(byte):
                "unexpected '\(Unicode.Scalar(byte))'"
            case .unexpectedByte(let byte): "unexpected byte 0x\(String(byte, radix: 16, uppercase: true))"
            case .controlCharacter: "unescaped control character in a string"
            case .badEscape: "invalid escape sequence"
            case .invalidUTF8: "invalid UTF-8 in the string"
            case .numberOutOfRange: "number out of range"
            case .tooDeep: "more than \(JSONReader.depthMax) levels of nesting"
            case .tooManyValues(let max): "more than \(max) values"
            case .trailingBytes: "extra data after the value"
            }
        return "\(problem) at byte \(offset)"
    }
}

package enum JSONValue: Hashable, Sendable {
    case null
    case bool(Bool)
    case integer(Int64)
    case number(Double)
    case string(String)
    case array([JSONValue])
    case object(JSONObject)
}

/// The members of an object in the order of the text. If a name occurs twice, its last value counts.
package struct JSONObject: Hashable, Sendable {
    package struct Member: Hashable, Sendable {
        package var name: String
        package var value: JSONValue
        package init(name: String, value: JSONValue) {
            self.name = name
            self.value = value
        }
    }
    package var members: [Member]
    package init(members: [Member] = []) { self.members = members }

    package subscript(name: String) -> JSONValue? {
        members.last { $0.name == name }?.value
    }
}
