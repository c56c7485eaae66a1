import Codec
import Model
import Vocabulary

/// Applies retention to a conversation's encryption log (rule Y8).
///
/// A key message is removed with its chat message. Commits and their welcomes stay longer: a device that has
/// missed one cannot read any later message, and the server does not know how far each device has read.
extension StateTransaction {
    /// How many epochs a device can lag behind the oldest kept message, and still read it.
    static var keptEpochs: UInt64 { 1_024 }
    /// The most log entries that one step removes. The next step continues.
    private static var entriesMax: Int { 2_048 }
    private static var bytesMax: Int { 4 << 20 }

    /// Removes the log entries of the messages that retention has just removed.
    mutating func forgetEncryptionEntries(
        of id: ConversationID, _ record: inout ConversationRecord, keepsCommits: Bool,
        _ budget: inout AgingBudget
    ) {
        guard let gone = record.encryption?.gone, !budget.isSpent else { return }
        // A stored entry without `keepsCommits` must not remove commits that an earlier entry kept.
        let keepsCommits = keepsCommits || record.keysGone != nil
        let range = Tables.encryption(.encryptionLog, id, after: record.keysGone ?? gone)
        var last: EncryptionEntry?
        for pair in pairs(
            from: range.lower, to: range.upper, limit: min(Self.entriesMax, budget.room()),
            bytesMax: Self.bytesMax,
            reverse: false)
        {
            let entry: EncryptionEntry = decoded(pair)
            guard entry.head < record.gone, !budget.isSpent else { break }
            if !keepsCommits || entry.proofs == nil { forget(entry, of: id) }
            if entry.epoch == 0, !forgetProofs(of: id, before: entry.position, &budget) { break }
            budget.spend(rows: 1, bytes: pair.value.count)
            last = entry
        }
        guard keepsCommits else {
            record.encryption?.gone = last?.position ?? gone
            return
        }
        if let last {
            record.keysGone = last.position
            // A new MLS group (generation) sends every device a welcome, so older commits are not needed.
            forgetCommits(of: id, &record, &budget) {
                $0.generation < last.generation || $0.epoch + Self.keptEpochs < last.epoch
            }
        }
        forgetCommitsIfEnded(of: id, &record, &budget)
    }

    /// Removes the commits of a closed conversation that has no messages left to decrypt.
    mutating func forgetCommitsIfEnded(of id: ConversationID, _ record: inout ConversationRecord) {
        var budget = AgingBudget.unlimited
        forgetCommitsIfEnded(of: id, &record, &budget)
    }

    private mutating func forgetCommitsIfEnded(
        of id: ConversationID, _ record: inout ConversationRecord, _ budget: inout AgingBudget
    ) {
        if record.isClosed, record.isHeadGone { forgetCommits(of: id, &record, &budget) { _ in true } }
    }

    /// Removes the oldest MLS commits that were kept when their messages expired, while `isSpare` holds.
    private mutating func forgetCommits(
        of id: ConversationID, _ record: inout ConversationRecord, _ budget: inout AgingBudget,
        while isSpare: (EncryptionEntry) -> Bool
    ) {
        guard let end = record.keysGone else { return }
        var bytes = 0
        // One at a time, because commits are large and the first one is usually kept.
        while bytes < 4 * Self.bytesMax, !budget.isSpent, let gone = record.encryption?.gone, gone < end {
            let next = pairs(in: Tables.encryption(.encryptionLog, id, after: gone), limit: 1).first
            guard let entry = next.map({ pair -> EncryptionEntry in decoded(pair) }), entry.position <= end
            else {
                record.encryption?.gone = end
                return
            }
            guard isSpare(entry) else { return }
            forget(entry, of: id)
            record.encryption?.gone = entry.position
            bytes += next?.value.count ?? 0
            budget.spend(rows: 2, bytes: next?.value.count ?? 0)
        }
    }

    private mutating func forget(_ entry: EncryptionEntry, of id: ConversationID) {
        remove(Tables.encryption(.encryptionLog, id, entry.position))
        if entry.hasWelcome { remove(Tables.encryption(.welcomes, id, entry.position)) }
    }

    /// Removes the commit proofs before `position`, where a new MLS group (generation) begins. Returns false if
    /// the budget ran out first.
    private mutating func forgetProofs(
        of id: ConversationID, before position: UInt64, _ budget: inout AgingBudget
    ) -> Bool {
        let earlier = KeyRange(
            lower: Tables.encryption(.proofs, id, 0), upper: Tables.encryption(.proofs, id, position))
        return drain(earlier, rowsEach: 1, &budget) { $0.remove($1.key) }
    }
}
