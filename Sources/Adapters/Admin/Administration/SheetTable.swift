/// The headings of a list of people and the rows below them, without the titles above.
struct SheetTable {
    /// Titles and notes may fill this many rows above the headings.
    private static let titleRowsMax = 20
    private static let columnsMax = 1_000
    /// The most rows in a file, including those that are skipped.
    private static let rowsMax = 500_000

    let headings: SpreadsheetText.Row
    let keys: [String]
    let rows: [SpreadsheetText.Row]

    /// Chooses the delimiter and heading row that yield the most known headings, or else the most cells.
    ///
    /// - Parameter named: the headings that the operator has named.
    init(_ text: [Unicode.Scalar], named: [String]) throws(SheetFailure) {
        let named = Set(named.map(SheetField.letters)).subtracting([""])
        var start: (delimiter: Unicode.Scalar, row: Int) = (",", 0)
        var bestScore = (-1, 0)
        for delimiter in Self.delimiters(of: text) {
            let parsed = SpreadsheetText.rows(text, delimiter: delimiter, max: Self.titleRowsMax + 1)
            for (index, row) in parsed.rows.enumerated() {
                let known = Self.score(row.cells.prefix(Self.columnsMax), named: named)
                // Prefers a delimiter that splits the row, so that "name;" is read as two cells.
                let score = (known, known > 0 ? min(row.cells.count, 2) : row.cells.count { !$0.isEmpty })
                guard score > bestScore else { continue }
                (start, bestScore) = ((delimiter, index), score)
            }
        }
        guard !SpreadsheetText.hasMoreRows(text, delimiter: start.delimiter, than: Self.rowsMax) else {
            throw SheetFailure("there are more than \(Self.rowsMax) rows; export only people")
        }
        let (all, openQuote) = SpreadsheetText.rows(text, delimiter: start.delimiter, max: .max)
        let best = all[start.row...]
        if let openQuote { throw SheetFailure("line \(openQuote) has a quote that is never closed") }
        let headings = best.first ?? SpreadsheetText.Row(line: 1, cells: [])
        guard headings.cells.dropFirst(Self.columnsMax).allSatisfy(\.isEmpty) else {
            throw SheetFailure("line \(headings.line) has more than \(Self.columnsMax) columns; remove some")
        }
        self.headings = headings
        keys = headings.cells.prefix(Self.columnsMax).map(SheetField.key)
        // Concatenated files repeat their heading row, and the preamble line of Excel or PowerShell.
        rows = best.dropFirst().filter { row in
            let start = row.cells[0]
            return row.cells != headings.cells && !start.hasPrefix("#TYPE ")
                && !(start.hasPrefix("sep=") && start.count <= 5)
        }
    }

    /// Excel's first line `sep=;` may name any delimiter.
    private static func delimiters(of text: [Unicode.Scalar]) -> [Unicode.Scalar] {
        let first = text.prefix(9).prefix { $0 != "\n" }.filter { $0 != "\"" }
        let stated = first.count == 5 && first.starts(with: "sep=".unicodeScalars) ? [first[4]] : []
        return stated
            + ",;\t|".unicodeScalars.filter { !stated.contains($0) && ($0 == "," || text.contains($0)) }
    }

    /// Scores how likely a row is to be the heading row. A name column weighs more than other known headings.
    private static func score(_ cells: ArraySlice<String>, named: Set<String>) -> Int {
        let keys = Set(cells.map(SheetField.key))
        let fields = Set(keys.compactMap { SheetField.meaning(of: $0)?.field })
        let found =
            named.isEmpty ? 0 : named.intersection(cells.map { SheetField.letters($0.prefix(200)) }).count
        let hasName = !fields.isDisjoint(with: [.name, .firstName, .lastName])
        let isReport = SheetField.reports.contains { keys.contains($0.name) && keys.contains($0.email) }
        return 1_000 * found + (hasName ? 100 : isReport ? 50 : 0) + fields.count
            + Set(keys.compactMap { SheetField.own[$0] }).count
    }
}

extension SpreadsheetText.Row {
    /// Empty beyond the end of a short row.
    subscript(place: Int) -> String {
        guard place < cells.count else { return "" }
        return Self.unpacked(cells[place]) ?? cells[place]
    }

    func raw(_ place: Int) -> String { place < cells.count ? cells[place] : "" }

    /// csvde writes a value that is not ASCII as `X'4dc3bc6c6c6572'`.
    private static func unpacked(_ cell: String) -> String? {
        guard cell.hasPrefix("X'"), cell.hasSuffix("'") else { return nil }
        var bytes: [UInt8] = []
        for value in cell.split(separator: ";") {
            let digits = value.dropFirst(2).dropLast().map(\.hexDigitValue)
            guard !digits.isEmpty, digits.count.isMultiple(of: 2) else { return nil }
            if !bytes.isEmpty { bytes.append(UInt8(ascii: ";")) }
            for index in stride(from: 0, to: digits.count, by: 2) {
                guard let high = digits[index], let low = digits[index + 1] else { return nil }
                bytes.append(UInt8(high << 4 | low))
            }
        }
        return String(validating: bytes, as: UTF8.self).map(SpreadsheetText.cleaned)
    }
}
