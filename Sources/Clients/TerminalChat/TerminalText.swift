import Foundation

/// Text that strangers wrote, made fit for a terminal.
enum TerminalText {
    /// Removes everything that a terminal would take for a command, and characters that reverse a line's
    /// direction.
    static func clean(_ text: String, keepsLines: Bool = false) -> String {
        var result = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            switch scalar.properties.generalCategory {
            case .control, .lineSeparator, .paragraphSeparator:
                result.append(scalar == "\n" && keepsLines ? "\n" : " ")
            // A zero-width joiner holds emoji together.
            case .format where scalar != "\u{200D}", .surrogate, .unassigned, .privateUse: break
            default: result.append(scalar)
            }
        }
        return String(result)
    }

    /// Columns that a character takes: two for East Asian wide ones and emoji.
    static func width(_ character: Character) -> Int {
        guard let first = character.unicodeScalars.first else { return 0 }
        if character.unicodeScalars.contains("\u{FE0F}") || first.properties.isEmojiPresentation { return 2 }
        switch first.value {
        case 0x1100...0x115F, 0x2E80...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE30...0xFE6F,
            0xFF00...0xFF60,
            0xFFE0...0xFFE6, 0x20000...0x3FFFD:
            return 2
        default: return 1
        }
    }

    static func width(_ text: String) -> Int { text.reduce(0) { $0 + width($1) } }

    static func cut(_ text: String, to columns: Int) -> String {
        var room = columns
        return String(
            text.prefix { character in
                room -= width(character)
                return room >= 0
            })
    }

    /// The part that is being written: its end stays in sight.
    static func end(of text: String, within columns: Int) -> String {
        String(cut(String(text.reversed()), to: columns).reversed())
    }

    static func padded(_ text: String, to columns: Int) -> String {
        text + String(repeating: " ", count: max(0, columns - width(text)))
    }

    static func wrapped(_ text: String, to columns: Int) -> [String] {
        text.split(separator: "\n", omittingEmptySubsequences: false).flatMap { line in
            var rest = String(line)
            var lines: [String] = []
            repeat {
                var part = cut(rest, to: max(8, columns))
                // At a space, if there is one in the second half.
                if part.count < rest.count, let space = part.lastIndex(of: " "),
                    part.distance(from: part.startIndex, to: space) > part.count / 2
                {
                    part = String(part[...space])
                }
                lines.append(part)
                rest.removeFirst(part.count)
            } while !rest.isEmpty
            return lines
        }
    }

    static func time(_ milliseconds: Int64) -> String {
        var seconds = time_t(milliseconds / 1_000)
        var parts = tm()
        localtime_r(&seconds, &parts)
        let text = [parts.tm_hour, parts.tm_min].map { ($0 < 10 ? "0" : "") + String($0) }
        return text.joined(separator: ":")
    }
}
