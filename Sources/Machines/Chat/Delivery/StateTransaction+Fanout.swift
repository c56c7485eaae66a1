import Codec
import Model
import Vocabulary

extension StateTransaction {
    /// Notes that somebody's inbox lacks the latest rev, for a later leader; the caller writes `record`.
    mutating func markDirty(_ id: ConversationID, _ record: inout ConversationRecord) {
        if !record.isDirty { add(Tables.dirty(id), []) }
        record.undeliveredRev = record.rev
    }

    /// Every target partition has acknowledged the conversation up to the mark.
    mutating func apply(_ mark: FanoutMark) {
        guard var record = conversation(mark.conversation), mark.rev > record.fannedOutRev else { return }
        let wasDirty = record.isDirty
        record.fannedOutRev = min(mark.rev, record.rev)
        if wasDirty && !record.isDirty { remove(Tables.dirty(mark.conversation)) }
        put(mark.conversation, record)
    }
}
