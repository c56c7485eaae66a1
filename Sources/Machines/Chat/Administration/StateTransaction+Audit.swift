import Codec
import Model
import Vocabulary

/// The audit log. Its entries stay forever, but an erased user's names do not.
extension StateTransaction {
    func has(_ entry: AuditEntry, of change: AdminChange) -> Bool {
        guard case .personal(let user, _) = change else { return value(of: Tables.audit(entry)) != nil }
        return value(of: Tables.audit(at: Tables.audit(entry).dropFirst(), of: user)) != nil
    }

    mutating func record(_ entry: AuditEntry, of change: AdminChange) {
        guard case .personal(let user, _) = change else { return set(Tables.audit(entry), entry.encoded()) }
        let place = Tables.audit(entry).dropFirst()
        set(Tables.audit(at: place, of: user), entry.encoded())
        set(Tables.personalAudit(of: user).lower + place, [])
    }

    /// - Parameter index: a key of `Tables.personalAudit`.
    mutating func removeAuditDetail(indexedAt index: [UInt8], of user: UserID) {
        remove(index)
        let key = Tables.audit(at: index.dropFirst(Tables.personalAudit(of: user).lower.count), of: user)
        guard var entry = record(key, AuditEntry.self) else { return }
        entry.detail = ""
        set(key, entry.encoded())
    }
}
