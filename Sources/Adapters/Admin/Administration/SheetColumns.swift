/// Which columns of a list of people are taken for what.
struct SheetColumns {
    /// The best first. A row takes the first of them that it has filled in.
    private var places: [SheetField: [Int]] = [:]
    private let table: SheetTable
    private let named: Set<SheetField>

    subscript(field: SheetField) -> [Int] { places[field] ?? [] }

    init(_ table: SheetTable, named: [SheetField: String]) throws(SheetFailure) {
        self.table = table
        self.named = Set(named.keys)
        for (field, heading) in named.sorted(by: { $0.key.rawValue < $1.key.rawValue }) where !heading.isEmpty
        {
            places[field] = [try place(of: heading, for: field)]
        }
        let taken = Set(places.values.joined())
        var closed = self.named
        // Outlook's "Account" is a note about a customer.
        if table.keys.contains("emailtype") || table.keys.contains("emaildisplayname") {
            closed.insert(.account)
        }
        if !self[.name].isEmpty { closed.formUnion([.firstName, .lastName]) }
        let namesParts = !self[.firstName].isEmpty || !self[.lastName].isEmpty
        let found = table.keys.enumerated().compactMap { place, key in
            SheetField.meaning(of: key).map { (field: $0.field, rank: $0.rank, place: place, key: key) }
        }
        for column in found.sorted(by: { ($0.rank, $0.place) < ($1.rank, $1.place) })
        where !closed.contains(column.field) && !taken.contains(column.place) {
            if let twin = self[column.field].first(where: { table.keys[$0] == column.key }), isOwn(twin),
                isOwn(column.place)
            {
                throw SheetFailure(
                    "line \(table.headings.line) has two columns for '\(column.field.rawValue)'; remove one, or choose "
                        + "one with --column '\(column.field.rawValue)=#\(twin + 1)'")
            }
            places[column.field, default: []].append(column.place)
        }
        // Outside LDAP, a uid is a number or a key.
        if !isNamed(.username), !table.keys.contains("dn") {
            places[.username]?.removeAll { table.keys[$0] == "uid" }
        }
        findOtherHalfOfName()
        preferFullNames()
        if namesParts, !named.keys.contains(.name) { places[.name] = nil }
        places[.groups] = places[.groups].map { Array($0.prefix(1)) }
        guard [.name, .firstName, .lastName].contains(where: { !self[$0].isEmpty }) else {
            throw SheetFailure(
                "no column is called 'name'; start with a row of headings, such as name,username,email,groups, or "
                    + "choose a column with --column name=HEADING\(headingList)")
        }
    }

    /// The headings that are taken for each field.
    var taken: [(field: SheetField, headings: [String])] {
        SheetField.allCases.filter { !self[$0].isEmpty }.map { ($0, self[$0].map(heading)) }
    }

    var ignored: [String] {
        let used = Set(places.values.joined())
        return table.keys.indices.filter { !used.contains($0) }.map(heading).filter { !$0.isEmpty }
    }

    func heading(_ place: Int) -> String { String(table.headings.cells[place].prefix(200)) }

    func key(_ place: Int) -> String { table.keys[place] }

    func isNamed(_ field: SheetField) -> Bool { named.contains(field) }

    /// Whether the column has a heading of Martlet's own format.
    func isOwn(_ place: Int) -> Bool { SheetField.own[SheetField.letters(heading(place))] != nil }

    /// The one column that releases up to 0.3 took for a field.
    func earlierPlace(of field: SheetField) -> Int? {
        let all = table.keys.indices.filter { SheetField.own[table.keys[$0]] == field && isOwn($0) }
        return all.count == 1 ? all[0] : nil
    }

    /// In `Name;Vorname` and `Nombre,Apellidos`, the plain word is half of the name, unless its cells have both halves.
    private mutating func findOtherHalfOfName() {
        guard self[.firstName].isEmpty != self[.lastName].isEmpty, !isNamed(.name) else { return }
        let (given, missing): (SheetField, SheetField) =
            self[.firstName].isEmpty ? (.lastName, .firstName) : (.firstName, .lastName)
        guard !isNamed(missing) else { return }
        let half = self[given][0]
        func words(_ text: String) -> [Substring] { text.lowercased().split { !$0.isLetter } }
        let other = self[.name].first { place in
            guard SheetField.isPlainName(key(place)) else { return false }
            let rows = table.rows.filter { !$0[place].isEmpty && !$0[half].isEmpty }
            let whole = rows.count { row in
                let (all, part) = (words(row[place]), words(row[half]))
                return all.count > part.count && part.first.map(Set(all).contains) == true
            }
            return 2 * whole < rows.count
        }
        guard let other else {
            // Half a name must not stand in for a missing one.
            if !self[.name].isEmpty, !isNamed(given) { places[given] = nil }
            return
        }
        places[.name]?.removeAll { $0 == other }
        places[missing] = [other]
    }

    /// A display name is the full name in one directory, and a nickname in another.
    private mutating func preferFullNames() {
        let fullest = self[.name].filter(isOwn).first { place in
            let names = table.rows.map { $0[place] }.filter { !$0.isEmpty }
            return 2 * names.count { $0.contains(" ") } > names.count
        }
        guard let fullest, let first = self[.name].first, isOwn(first) else { return }
        places[.name] = [fullest] + self[.name].filter { $0 != fullest }
    }

    private func place(of wanted: String, for field: SheetField) throws(SheetFailure) -> Int {
        let (all, letters) = (table.keys.indices, SheetField.letters(wanted))
        if wanted.hasPrefix("#"), let number = Int(wanted.dropFirst()), number > 0, number <= all.count {
            return number - 1
        }
        guard
            let place = all.first(where: { heading($0) == wanted })
                ?? all.first(where: {
                    !letters.isEmpty && [key($0), SheetField.letters(heading($0))].contains(letters)
                })
        else {
            throw SheetFailure(
                "there is no column '\(wanted.prefix(80))' for \(field.rawValue)\(headingList)")
        }
        return place
    }

    private var headingList: String {
        let headings = table.headings.cells.filter { !$0.isEmpty }
        guard !headings.isEmpty else { return "" }
        let shown = headings.prefix(30).map { "'\($0.prefix(40))'" } + (headings.count > 30 ? ["..."] : [])
        return ". Line \(table.headings.line) has " + shown.joined(separator: ", ")
    }
}
