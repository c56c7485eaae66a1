import Foundation
import NodeConfig

/// Why a file is not a table of people.
package struct SheetFailure: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Reads and writes CSV as spreadsheets save it (RFC 4180, with any delimiter and line ending).
enum SpreadsheetText {
    struct Row {
        /// The line on which the row starts.
        var line: Int
        var cells: [String]
    }

    /// Windows-1252 differs from Latin-1 only at 0x80 to 0x9F.
    private static let windows1252 = Array(
        "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ".unicodeScalars)

    /// Decodes UTF-8, UTF-16 or Windows-1252. All lines end with a line feed afterwards.
    static func decode(_ original: [UInt8]) throws(SheetFailure) -> [Unicode.Scalar] {
        let bytes = TextFile.utf8(original)
        if bytes.starts(with: [0x50, 0x4B, 3, 4]) || bytes.starts(with: [0xD0, 0xCF]) || bytes.contains(0) {
            throw SheetFailure("this is not a text file; save the sheet as CSV")
        }
        var scalars = Array(String(decoding: bytes, as: UTF8.self).unicodeScalars)
        if String(validating: bytes, as: UTF8.self) == nil {
            // Windows-1252 forms valid UTF-8 only by rare accident.
            let invalid = scalars.count { $0 == "\u{FFFD}" }
            if scalars.count(where: { !$0.isASCII }) < 2 * invalid {
                scalars = bytes.map {
                    (0x80..<0xA0).contains($0) ? windows1252[Int($0) - 0x80] : Unicode.Scalar($0)
                }
            }
        }
        var text: [Unicode.Scalar] = []
        var line = 1
        for (index, scalar) in scalars.enumerated() {
            if scalar == "\u{FFFD}" {
                throw SheetFailure(
                    "line \(line) has a damaged character; correct it, and save the sheet as CSV UTF-8")
            }
            // Old tools end a file with Control-Z.
            if scalar == "\u{1A}" || scalar == "\u{FEFF}" { continue }
            if scalar == "\n", index > 0, scalars[index - 1] == "\r" { continue }
            if scalar == "\r" || scalar == "\n" { line += 1 }
            text.append(scalar == "\r" ? "\n" : scalar)
        }
        return text
    }

    /// The rows that are not empty, with cleaned cells. Stops at a quote that is never closed, and returns its line.
    static func rows(_ text: [Unicode.Scalar], delimiter: Unicode.Scalar) -> (rows: [Row], openQuote: Int?) {
        var rows: [Row] = []
        var row = Row(line: 1, cells: [])
        var cell = String.UnicodeScalarView()
        var (line, isQuoted, isBlank, wasClosed) = (1, false, true, false)
        for scalar in text + ["\n"] {
            if scalar == "\n" { line += 1 }
            let followsQuote = wasClosed
            wasClosed = false
            if isQuoted {
                wasClosed = scalar == "\""
                isQuoted = !wasClosed
                if isQuoted { cell.append(scalar) }
            } else if scalar == "\"", followsQuote || isBlank {
                if followsQuote { cell.append(scalar) }
                (isQuoted, isBlank) = (true, false)
            } else if scalar == delimiter || scalar == "\n" {
                row.cells.append(cleaned(String(cell)))
                (cell, isBlank) = (String.UnicodeScalarView(), true)
                guard scalar == "\n" else { continue }
                if row.cells.contains(where: { !$0.isEmpty }) { rows.append(row) }
                row = Row(line: line, cells: [])
            } else {
                cell.append(scalar)
                isBlank = isBlank && scalar == " "
            }
        }
        return (rows, isQuoted ? row.line : nil)
    }

    /// Composes accents, and removes the spaces that people do not see.
    static func cleaned(_ cell: String) -> String {
        var visible = String.UnicodeScalarView()
        for scalar in cell.unicodeScalars where scalar != "\u{200B}" { visible.append(scalar) }
        let words = String(visible).split(whereSeparator: { " \t\u{A0}\u{202F}".contains($0) })
        let text = words.joined(separator: " ").trimmingCharacters(in: .whitespacesAndNewlines)
        return text.utf8.allSatisfy { $0 < 0x80 } ? text : text.precomposedStringWithCanonicalMapping
    }

    /// One line of CSV. An apostrophe keeps a spreadsheet from running a cell as a formula.
    static func line(_ cells: [String]) -> String {
        cells.map { cell -> String in
            var text = String.UnicodeScalarView()
            var isStart = true
            for scalar in cell.printable.unicodeScalars {
                if isStart, "=+-@＝＋－＠".unicodeScalars.contains(scalar) { text.append("'") }
                if scalar == "\"" { text.append(scalar) }
                text.append(scalar)
                // Where semicolons separate cells, one starts a new cell even between quotes.
                isStart = scalar == ";" || isStart && (scalar == " " || scalar == "\"")
            }
            let needsQuotes = text.contains { ",;\"".unicodeScalars.contains($0) }
            return needsQuotes ? "\"\(String(text))\"" : String(text)
        }.joined(separator: ",")
    }
}
