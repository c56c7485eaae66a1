import Foundation

/// Finds elements by name in the flat XML of S3's responses. Foundation's parser would add libxml2 to the program.
struct XMLText {
    private let bytes: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { self.bytes = bytes[...] }

    private init(slice: ArraySlice<UInt8>) { bytes = slice }

    /// The contents of all complete elements with this name, which must not be nested in each other.
    func elements(_ name: String) -> [XMLText] {
        let (open, close) = (Array("<\(name)".utf8), Array("</\(name)>".utf8))
        var found: [XMLText] = []
        var rest = bytes
        while let tag = Self.range(of: open, in: rest) {
            rest = rest[tag.upperBound...]
            guard let next = rest.first, next == UInt8(ascii: ">") || next <= UInt8(ascii: " ") else {
                continue
            }
            guard let start = rest.firstIndex(of: UInt8(ascii: ">")),
                let end = Self.range(of: close, in: rest[start...])
            else { break }
            found.append(XMLText(slice: rest[start + 1..<end.lowerBound]))
            rest = rest[end.upperBound...]
        }
        return found
    }

    /// The text of the first element with this name.
    func text(of name: String) -> String? {
        guard let element = elements(name).first else { return nil }
        let text = String(decoding: element.bytes, as: UTF8.self)
        guard element.bytes.contains(UInt8(ascii: "&")) else { return text }
        return text.replacing(/&(#?[0-9A-Za-z]{1,8});/.matchingSemantics(.unicodeScalar)) { match in
            Self.entity(match.1) ?? String(match.0)
        }
    }

    private static func entity(_ name: Substring) -> String? {
        guard name.hasPrefix("#") else {
            return ["amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'"][name]
        }
        let number = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
        return number.flatMap(Unicode.Scalar.init).map(String.init)
    }

    private static func range(of pattern: [UInt8], in bytes: ArraySlice<UInt8>) -> Range<Int>? {
        var rest = bytes
        while let start = rest.firstIndex(of: UInt8(ascii: "<")) {
            if rest[start...].starts(with: pattern) { return start..<start + pattern.count }
            rest = rest[(start + 1)...]
        }
        return nil
    }
}
