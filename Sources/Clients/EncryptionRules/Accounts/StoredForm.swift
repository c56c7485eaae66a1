extension JSON {
    /// The stored form of a value: its fields by position, without the nulls at the end. New fields go last.
    init(row: [JSON]) {
        var row = row
        while row.last?.isNull == true { row.removeLast() }
        self = .array(row)
    }

    /// `true`, or null so that the field is left out.
    init(ifSet flag: Bool) { self = flag ? true : .null }

    /// An array, or null so that the field is left out.
    init(ifAny items: [JSON]) { self = items.isEmpty ? .null : .array(items) }

    /// Reads what `init(ifAny:)` wrote.
    func storedList<Item>(of read: (JSON) -> Item?) -> [Item]? { isNull ? [] : list(limit: .max, of: read) }
}
