import Foundation
import NodeConfig
import TextEncoding

/// The reason that a file cannot be read as a table of people.
package struct SheetFailure: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Reads and writes CSV as spreadsheets save it (RFC 4180, with any delimiter and line ending).
enum SpreadsheetText {
    struct Row {
        var line: Int
        var cells: [String]
    }

    /// The most columns that a spreadsheet has.
    private static let cellsMax = 16_384

    /// Decodes the file and normalizes line endings to line feeds. Without a stated encoding, a file that is
    /// not Unicode is assumed to be Windows-1252.
    static func decode(_ original: [UInt8], as stated: TextEncoding?) throws(SheetFailure)
        -> (text: [Unicode.Scalar], encoding: TextEncoding, isGuess: Bool)
    {
        let certain = unicodeEncoding(of: original, stated: stated)
        var encoding = certain ?? stated ?? .utf8
        var scalars = Array(encoding.decode(original).unicodeScalars)
        if original.starts(with: [0x50, 0x4B, 3, 4]) || original.starts(with: [0xD0, 0xCF, 0x11, 0xE0])
            || scalars.contains("\0")
        {
            throw SheetFailure("this is not a text file; save the sheet as CSV")
        }
        // Guess Windows-1252 if most non-ASCII characters are invalid as UTF-8.
        let isGuess =
            stated == nil && encoding == .utf8 && certain == nil
            && scalars.count(where: { !$0.isASCII }) < 2 * scalars.count { $0 == "\u{FFFD}" }
        if isGuess {
            encoding = .windows1252
            let mark = TextEncoding.byteOrderMark(in: original)?.count ?? 0
            scalars = Array(encoding.decode(original.dropFirst(mark)).unicodeScalars)
        }
        // Edits in place, because the scalars take four times the size of the file.
        var (line, kept, followsReturn) = (1, 0, false)
        for index in scalars.indices {
            let scalar = scalars[index]
            defer { followsReturn = scalar == "\r" }
            if scalar == "\u{FFFD}" {
                throw SheetFailure(
                    "line \(line) has a damaged character; correct it, and save the sheet as CSV UTF-8. If the file is not "
                        + "in \(encoding.name), name its encoding with --encoding")
            }
            // Old tools end a file with Control-Z.
            if scalar == "\u{1A}" || scalar == "\u{FEFF}" { continue }
            if scalar == "\n", followsReturn { continue }
            if scalar == "\r" || scalar == "\n" { line += 1 }
            scalars[kept] = scalar == "\r" ? "\n" : scalar
            kept += 1
        }
        scalars.removeLast(scalars.count - kept)
        return (scalars, encoding, isGuess)
    }

    /// Detects a Unicode encoding from the bytes. It overrides the encoding that the operator has stated.
    private static func unicodeEncoding(of bytes: [UInt8], stated: TextEncoding?) -> TextEncoding? {
        if let mark = TextEncoding.byteOrderMark(in: bytes), mark.encoding != .utf8 { return mark.encoding }
        if stated == .utf16LittleEndian || stated == .utf16BigEndian { return nil }
        // Without a byte order mark, UTF-16 is recognized by the zeros between ASCII characters.
        for zero in 0...1
        where bytes.count >= 8 && (0..<8).allSatisfy({ (bytes[$0] == 0) == ($0 % 2 == zero) }) {
            return zero == 0 ? .utf16BigEndian : .utf16LittleEndian
        }
        return bytes.contains { $0 >= 0x80 } && String(validating: bytes, as: UTF8.self) != nil ? .utf8 : nil
    }

    /// The rows that are not empty, with cleaned cells. Stops at a quote that is never closed, and returns its line.
    static func rows(_ text: [Unicode.Scalar], delimiter: Unicode.Scalar, max: Int) -> (
        rows: [Row], openQuote: Int?
    ) {
        var rows: [Row] = []
        let openQuote = scan(text, delimiter: delimiter) { row in
            rows.append(row)
            return rows.count < max
        }
        return (rows, openQuote)
    }

    /// Counts the rows without keeping them, because a short row takes many times its size.
    static func hasMoreRows(_ text: [Unicode.Scalar], delimiter: Unicode.Scalar, than max: Int) -> Bool {
        guard text.count(where: { $0 == "\n" }) >= max else { return false }
        var count = 0
        _ = scan(text, delimiter: delimiter) { _ in
            count += 1
            return count <= max
        }
        return count > max
    }

    /// Passes the rows to `take` until it returns false. Returns the line of a quote that is never closed.
    private static func scan(_ text: [Unicode.Scalar], delimiter: Unicode.Scalar, take: (Row) -> Bool) -> Int?
    {
        var row = Row(line: 1, cells: [])
        var cell = String.UnicodeScalarView()
        var (line, isQuoted, isBlank, wasClosed) = (1, false, true, false)
        for index in 0...text.count {
            let scalar = index < text.count ? text[index] : "\n"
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
                let content = cleaned(String(cell))
                // One cell beyond the limit is enough to have the row refused.
                if row.cells.count < cellsMax + (content.isEmpty ? 0 : 1) { row.cells.append(content) }
                (cell, isBlank) = (String.UnicodeScalarView(), true)
                guard scalar == "\n" else { continue }
                if row.cells.contains(where: { !$0.isEmpty }), !take(row) { break }
                row = Row(line: line, cells: [])
            } else {
                cell.append(scalar)
                isBlank = isBlank && scalar == " "
            }
        }
        return isQuoted ? row.line : nil
    }

    /// Composes accents, and removes invisible and redundant spaces.
    static func cleaned(_ cell: String) -> String {
        if cell.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) { return cell }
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
                // Spreadsheets that split at semicolons start a new cell after one, even inside quotes.
                isStart = scalar == ";" || isStart && (scalar == " " || scalar == "\"")
            }
            let needsQuotes = text.contains { ",;\"".unicodeScalars.contains($0) }
            return needsQuotes ? "\"\(String(text))\"" : String(text)
        }.joined(separator: ",")
    }
}
