/// The people in a CSV file. The node checks their fields.
package struct PeopleSheet {
    struct Person: Equatable {
        var line: Int
        var name: String
        var username: String
        var email: String
        var groups: [String]
        var account = ""
    }

    private enum Column: String {
        case name, username, email, groups, account

        /// Ignores case, spaces and punctuation.
        init?(heading: String) {
            switch heading.lowercased().filter({ $0.isLetter || $0.isNumber }) {
            case "name", "fullname", "displayname": self = .name
            case "username", "login": self = .username
            case "email", "emailaddress", "mail": self = .email
            case "groups", "group": self = .groups
            case "account": self = .account
            default: return nil
            }
        }
    }

    package static let bytesMax = 2 << 20
    static let peopleMax = 2_000
    /// Titles and notes may fill this many rows above the headings.
    private static let titleRowsMax = 20

    private(set) var people: [Person] = []
    /// The headings that mean nothing here.
    package private(set) var ignored: [String] = []
    private let hasGroups: Bool

    /// `people` in the request. Without a column of groups, a sync must not take everybody out of theirs.
    package var rows: [[String: Any]] {
        people.map { person in
            var row: [String: Any] = [
                "line": person.line, "name": person.name, "username": person.username, "email": person.email,
                "account": person.account,
            ]
            if hasGroups { row["groups"] = person.groups }
            return row
        }
    }

    package init(_ bytes: [UInt8]) throws(SheetFailure) {
        let rows = try Self.table(in: try SpreadsheetText.decode(bytes))
        let headings = rows[0]
        var places: [Column: Int] = [:]
        for (place, heading) in headings.cells.enumerated() where !heading.isEmpty {
            guard let column = Column(heading: heading) else {
                ignored.append(heading)
                continue
            }
            guard places.updateValue(place, forKey: column) == nil else {
                throw SheetFailure(
                    "line \(headings.line) has two columns for '\(column.rawValue)'; remove one")
            }
        }
        hasGroups = places[.groups] != nil
        // Joined files repeat their headings.
        for row in rows.dropFirst() where row.cells != headings.cells {
            guard row.cells.dropFirst(headings.cells.count).allSatisfy({ $0.isEmpty }) else {
                throw SheetFailure(
                    "line \(row.line) has more cells than there are headings; put quotes around a cell that contains the separator"
                )
            }
            func cell(_ column: Column) -> String {
                guard let place = places[column], place < row.cells.count else { return "" }
                return row.cells[place]
            }
            // A rule or a code fence around a pasted table.
            let name = cell(.name)
            if !name.isEmpty, name.allSatisfy({ $0.isASCII && !$0.isLetter && !$0.isNumber }) {
                throw SheetFailure("line \(row.line) has a name without letters; correct or remove it")
            }
            let groups = cell(.groups).split(whereSeparator: { ",;|\n".contains($0) })
                .map { SpreadsheetText.cleaned(String($0)) }.filter { !$0.isEmpty }
            people.append(
                Person(
                    line: row.line, name: name, username: cell(.username), email: cell(.email),
                    groups: groups, account: cell(.account)))
        }
        if people.isEmpty {
            throw SheetFailure("there is nobody below the headings in line \(headings.line)")
        }
        if people.count > Self.peopleMax {
            throw SheetFailure("there are more than \(Self.peopleMax) people; split the file")
        }
    }

    /// The rows from the headings on. The delimiter is the one that yields the most known headings.
    private static func table(in text: [Unicode.Scalar]) throws(SheetFailure) -> [SpreadsheetText.Row] {
        var best: [SpreadsheetText.Row] = []
        var bestScore = 0
        var openQuote: Int?
        for delimiter in ",;\t|".unicodeScalars where delimiter == "," || text.contains(delimiter) {
            let parsed = SpreadsheetText.rows(text, delimiter: delimiter)
            for (index, row) in parsed.rows.prefix(titleRowsMax + 1).enumerated() {
                let columns = Set(row.cells.compactMap { Column(heading: $0) })
                // In "name;" the semicolon is a delimiter, not punctuation.
                let score = 2 * columns.count + (row.cells.count > 1 ? 1 : 0)
                guard columns.contains(.name), score > bestScore else { continue }
                best = Array(parsed.rows[index...])
                bestScore = score
                openQuote = parsed.openQuote
            }
        }
        if let openQuote { throw SheetFailure("line \(openQuote) has a quote that is never closed") }
        guard !best.isEmpty else {
            throw SheetFailure(
                "no column is called 'name'; start with a row of headings, such as name,username,email,groups"
            )
        }
        return best
    }
}
