import Accounts
import Model
import Vocabulary

/// An account that a row of an import resembles, and the rules for whether they are the same person.
///
/// Addresses and usernames get reassigned, so they count only together with the name.
struct ImportCandidate: Sendable {
    enum Verdict: Equatable {
        case same, different
        /// The reason completes the sentence "the user has this address, but …".
        case doubtful(String)
    }

    var user: UserID
    var status: PersonStatus
    /// `nil` if no import has listed the account since feature level 8.
    var record: ImportRecord?
    /// The account's name before its first rename, for matching when there is no `record`.
    var originalName: String?
    /// Whether a sync has suspended the account because its file no longer listed the person.
    var hasLeft = false

    var name: String { status.profile?.name ?? "" }

    /// - Parameter sharesIdentity: this account was found by the row's address, or else its username or name.
    func verdict(on row: ImportRow, sharesIdentity: Bool, _ marks: ImportMarks) -> Verdict {
        let hasName = hasName(of: row, marks)
        let saysNew = row.account == .new
        if let id = row.directoryID, let stored = record?.directoryID, record?.directoryIDKind == id.kind {
            guard stored == marks.mark(id.identity) else {
                // The same name with a new directory ID may be a namesake or a recreated account.
                return hasName ? doubt("has another directory ID", unless: saysNew) : .different
            }
            if id.isNeverReused || hasName || sharesIdentity && !hasLeft { return .same }
        }
        guard hasName else { return doubt("was imported under another name", unless: saysNew) }
        if row.email != nil, let stored = record?.email, stored != marks.mark(row.identity) {
            return doubt("was last imported with another address", unless: saysNew)
        }
        if !hasLeft, saysNew, record?.isDeclaredNew == false {
            return .doubtful(
                "has the same name and is still listed, so 'new' counts only after a sync without the row")
        }
        guard hasLeft else { return .same }
        if saysNew, record?.isDeclaredNew != true { return .different }
        if record?.directoryID != nil {
            return doubt("has left, and the row does not have their directory ID", unless: saysNew)
        }
        return .same
    }

    /// Resolves a doubtful match. A row marked `new` is a different person, unless that mark is left over
    /// from the import that created this account.
    private func doubt(_ reason: String, unless saysNew: Bool) -> Verdict {
        guard saysNew else { return .doubtful(reason) }
        if hasLeft || record?.isDeclaredNew != true { return .different }
        return .doubtful(
            reason + " (the row said 'new' before, so that counts only after a sync without the row)")
    }

    private func hasName(of row: ImportRow, _ marks: ImportMarks) -> Bool {
        let known = record?.name ?? marks.mark(name: originalName ?? name)
        // Earlier releases may have read only half of the name, which is too weak a match to end a
        // suspension.
        let given = [row.name, status.isSuspended ? nil : row.earlier?.name].compactMap(\.self)
        return given.contains { marks.mark(name: $0) == known }
    }
}
