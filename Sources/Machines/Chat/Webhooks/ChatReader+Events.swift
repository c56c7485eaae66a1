import Codec
import Model
import Vocabulary

/// Consecutive events of one conversation for one receiver.
struct EventBatch {
    var events: [OutgoingEvent] = []
    /// The receiver's position after these events, and after any that were skipped as irrelevant to it.
    var end: ConversationPosition
}

/// Reads the backlogs of outgoing events. `bot` is the receiver, and `nil` stands for the backend.
extension ChatReader {
    /// Conversations with pending events, in the order of their IDs.
    func eventBacklog(after conversation: ConversationID?, of bot: UserID?, limit: Int) -> [ConversationID] {
        view.pairs(in: Tables.eventBacklog(after: conversation, of: bot), limit: limit).compactMap {
            Tables.conversation(atEndOf: $0.key)
        }
    }

    var botsWithBacklog: [UserID] {
        var bots: [UserID] = []
        while let row = view.pairs(in: Tables.botBacklogs(after: bots.last), limit: 1).first {
            bots.append(Tables.bot(atStartOf: row.key))
        }
        return bots
    }
}

extension ChatReader where View: ClientView {
    private static var batchBytesMax: Int { 64 << 10 }

    /// The messages after `position`, and once these are complete the changes, so that a change never precedes its
    /// message. Both are read as they are now: a message that was deleted meanwhile is a tombstone, one that retention
    /// has removed is missing, and of several edits only the last one is left.
    func events(
        of id: ConversationID, _ record: ConversationRecord, for bot: UserID?,
        after position: ConversationPosition, hasChanges: Bool, limit: Int
    ) -> EventBatch {
        let member = bot.flatMap { view.member($0, of: id, record) }
        let all = RangeSet(Seq(1)..<record.head.next)
        let seqs = bot == nil ? all : member?.deliverable(head: record.head) ?? RangeSet()
        var batch = EventBatch(end: position)
        var (examined, bytes) = (0, 0)
        while let seq = seqs.after(max(batch.end.seq, record.gone)).firstSeq {
            guard examined < limit, bytes < Self.batchBytesMax else { return batch }
            (batch.end.seq, examined) = (seq, examined + 1)
            guard let message = view.message(id, seq, hash60: record.hash60), !message.isWithheld,
                message.sender != bot || message.type == .system
            else { continue }
            // A bot that has left must not see later edits.
            let event = namingEveryone(member.map { shown(message, to: $0, record) } ?? message, record)
            batch.events.append(.message(event))
            bytes += event.textBytes
        }
        batch.end.seq = record.head
        guard hasChanges, examined < limit else { return batch }
        if bot == nil || member?.isMember == true {
            addChanges(of: id, record, for: member, limit: limit - examined, to: &batch)
        } else {
            batch.end.rev = record.rev
        }
        return batch
    }

    private func addChanges(
        of id: ConversationID, _ record: ConversationRecord, for bot: ConversationMember?, limit: Int,
        to batch: inout EventBatch
    ) {
        let start = batch.end.rev
        let rows = view.pairs(in: Tables.changes(id, after: start), limit: limit)
        let end = rows.count == limit ? rows.last.flatMap { Tables.rev(atEndOf: $0.key) } : nil
        batch.end.rev = end ?? record.rev
        var events: [OutgoingEvent] = []
        for row in rows {
            let change: ChangeRecord = view.decoded(row)
            guard change.kind.isEvent, change.user != bot?.user || change.kind == .expired,
                bot?.isNotifiedOfChange(to: change.seq, isAnnotation: false, head: record.head) != false,
                let rev = Tables.rev(atEndOf: row.key), var update = event(change, rev, id, record)
            else { continue }
            if change.kind == .reaction {
                update.author = view.message(id, change.seq, hash60: record.hash60)?.sender
            }
            events.append(.update(update))
        }
        if record.memberCount <= ChatRules.statusMembersMax {
            for reader in view.members(of: id, record) where reader.user != bot?.user {
                events += reader.statuses(id, record, after: start)
                    .filter { $0.status == .read && !$0.isPrivate && $0.rev <= batch.end.rev }
                    .map { .read($0) }
            }
        }
        batch.events += events.sorted { $0.position.rev < $1.position.rev }
    }

    /// Adds `user_ids` to a system message that only has a count of its many new members, because a backend
    /// needs their IDs.
    private func namingEveryone(_ message: MessageRecord, _ record: ConversationRecord) -> MessageRecord {
        guard message.type == .system,
            case .object(var content)? = try? JSONReader.parse(Array(message.content.utf8)),
            content["user_count"] != nil
        else { return message }
        let joined = view.members(of: message.conversation, record).filter { member in
            member.user != message.sender
                && (member.joinedSeq == message.seq || member.earlier.contains { $0.joined == message.seq })
        }
        content.members.append(
            JSONObject.Member(name: "user_ids", value: .array(joined.map { .string($0.user.text) })))
        var json = JSONWriter()
        json.value(.object(content))
        var message = message
        message.content = String(decoding: json.bytes, as: UTF8.self)
        return message
    }
}

extension ChangeRecord.Kind {
    /// Whether this kind of change causes an outgoing event. Group pins appear as system messages instead.
    var isEvent: Bool {
        switch self {
        case .edited, .deleted, .expired, .reaction: true
        case .hidden, .pinned, .annotation: false
        }
    }
}
