/// Keys from the bytes that a terminal sends.
struct KeyReader {
    enum Key: Equatable {
        case character(Character)
        case enter, back, clear, next, end
    }
    /// The beginning of a character whose other bytes are still to come.
    private var rest: [UInt8] = []

    mutating func keys(in bytes: [UInt8]) -> [Key] {
        // Arrows and the like are not used. They come in one piece.
        if bytes.first == 0x1B { return [] }
        rest += bytes
        var whole = rest.count
        while whole > 0, rest.count - whole < 3, rest[whole - 1] & 0xC0 == 0x80 { whole -= 1 }
        let isCut =
            whole > 0 && rest[whole - 1] >= 0xC0 && Self.length(rest[whole - 1]) > rest.count - whole + 1
        let end = isCut ? whole - 1 : rest.count
        let text = String(decoding: rest[..<end], as: UTF8.self)
        rest.removeFirst(end)
        return text.compactMap { character in
            switch character {
            case "\r", "\n", "\r\n": .enter
            case "\t": .next
            case "\u{7F}", "\u{8}": .back
            case "\u{15}": .clear
            case "\u{3}", "\u{4}": .end
            default: character.unicodeScalars.allSatisfy { $0.value >= 0x20 } ? .character(character) : nil
            }
        }
    }

    private static func length(_ first: UInt8) -> Int { first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2 }
}
