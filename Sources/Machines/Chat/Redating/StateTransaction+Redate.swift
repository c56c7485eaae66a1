import Model
import Vocabulary

/// Corrects dates in the future that a wrong clock has left.
///
/// A message keeps the date that everybody has seen, because the hash chain covers it. But it counts as sent no later
/// than the correction, so it disappears in time, and the next messages carry the right date.
extension StateTransaction {
    mutating func apply(_ command: RedateCommand) -> [ConversationChange] {
        for place in command.expiries { countExpiry(of: place, from: command.at) }
        return command.conversations.compactMap { redate($0, at: command.at) }
    }

    private mutating func redate(_ id: ConversationID, at: Timestamp) -> ConversationChange? {
        guard var record = conversation(id), record.isAhead(of: at) else { return nil }
        let oldest = message(id, record.gone.next, hash60: record.hash60)
        if let oldest { remove(Tables.oldestMessage(record.countedTime(of: oldest), id)) }
        record.lastTimestamp = at
        record.redated = ConversationRecord.Redated(through: record.head, at: at)
        if let oldest { set(Tables.oldestMessage(record.countedTime(of: oldest), id), []) }
        record.rev = record.rev.next
        record.previewRev = record.rev
        markDirty(id, &record)
        put(id, record)
        var change = ConversationChange(id, record, members: record.sides, audience: .everyone)
        change.preview = message(id, record.head, hash60: record.hash60)?.preview ?? ""
        change.previewRev = record.previewRev
        change.lastAt = record.lastTimestamp
        return change
    }

    private mutating func countExpiry(of place: ExpiryCommand.Place, from: Timestamp) {
        let id = place.conversation
        guard let record = conversation(id), var message = message(id, place.seq, hash60: record.hash60),
            let expiresAt = message.amendments.expiresAt, let lasts = message.expiresInMilliseconds
        else { return }
        let due = from.advanced(by: lasts)
        guard due < expiresAt else { return }
        remove(Tables.expiry(expiresAt, id, place.seq))
        set(Tables.expiry(due, id, place.seq), [])
        message.amendments.expiresAt = due
        set(Tables.message(id, place.seq), StoredMessage.bytes(of: message))
    }
}
