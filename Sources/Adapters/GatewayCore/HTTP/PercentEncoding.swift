/// Decodes `%40` and the like. A `%` without two hex digits stays as it is; invalid UTF-8 becomes U+FFFD.
package func percentDecoded(_ text: String) -> String {
    guard text.utf8.contains(UInt8(ascii: "%")) else { return text }
    return String(decoding: percentDecoded(bytes: Array(text.utf8)[...]), as: UTF8.self)
}

package func percentDecoded(bytes encoded: ArraySlice<UInt8>) -> [UInt8] {
    var bytes: [UInt8] = []
    var rest = encoded
    while let byte = rest.popFirst() {
        let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        if byte == UInt8(ascii: "%"), digits.count == 2 {
            bytes.append(UInt8(digits[0] << 4 | digits[1]))
            rest = rest.dropFirst(2)
        } else {
            bytes.append(byte)
        }
    }
    return bytes
}

/// Encodes everything except the unreserved characters of RFC 3986. The result is also valid under RFC 8187.
package func percentEncoded(_ text: String) -> String {
    text.utf8.reduce(into: "") { encoded, byte in
        if byte.isUnreserved {
            encoded.unicodeScalars.append(Unicode.Scalar(byte))
        } else {
            encoded += "%" + (byte < 16 ? "0" : "") + String(byte, radix: 16, uppercase: true)
        }
    }
}

extension UInt8 {
    /// Whether a URL may contain this byte anywhere without encoding (RFC 3986, section 2.3).
    package var isUnreserved: Bool {
        (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self)
            || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self | 0x20) || "-._~".utf8.contains(self)
    }
}
