/// Reads the cells in which a directory says that an account is not in use.
enum AccountState {
    /// With the words in which spreadsheets save a truth value in other languages.
    private static let yes = words(
        "true yes y 1 x on enabled active ja wahr oui vrai sí sim verdadero verdadeiro vero waar sant sann sand tosi tak prawda ano pravda igaz да истина"
    )
    private static let no = words(
        "false no n 0 off nein falsch non faux não falso nee onwaar nej nei falskt usann falsk epätosi nie fałsz ne nepravda hamis нет ложь"
    )
    private static let ended = words(
        """
        suspended disabled deactivated inactive deprovisioned archived deleted blocked terminated gesperrt deaktiviert
        inaktiv archiviert suspendu désactivé inactif suspendido desactivado inactivo
        """)
    /// ACCOUNTDISABLE in Active Directory's `userAccountControl`.
    private static let disabledFlag = 2

    /// Whether the cell keeps its row out of the import; `nil` if it says neither yes nor no.
    ///
    /// - Parameter isNamed: the operator has chosen the column, which may hold anything, such as a date of leaving.
    static func excludes(_ cell: String, in field: SheetField, key: String, isNamed: Bool) -> Bool? {
        let word = SheetField.letters(cell.prefix(100))
        if field == .status { return statusExcludes(cell, word: word, key: key) }
        if word.isEmpty { return isNamed && field == .enabled }
        if ended.contains(word) { return true }
        if ["enabled", "active"].contains(word) { return false }
        if no.contains(word) { return field == .enabled }
        if yes.contains(word) { return field == .disabled }
        let isDate = key.hasSuffix("dateutc") || key.hasSuffix("timestamp")
        return isDate || isNamed && field == .disabled ? true : nil
    }

    private static func statusExcludes(_ cell: String, word: String, key: String) -> Bool {
        switch key {
        case "useraccountcontrol": return (Int(cell) ?? 0) & disabledFlag != 0
        case "objectclass":
            let classes = cell.lowercased().split { !$0.isLetter }
            return classes.contains("computer")
                || !classes.isEmpty
                    && !classes.contains {
                        $0.hasSuffix("person") || ["user", "contact", "posixaccount"].contains($0)
                    }
        default: return word == "bot" || ended.contains(word)
        }
    }

    private static func words(_ text: String) -> Set<String> {
        Set(text.split(whereSeparator: \.isWhitespace).map(SheetField.letters))
    }
}
