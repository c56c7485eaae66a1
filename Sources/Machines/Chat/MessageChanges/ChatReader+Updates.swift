import Codec
import Model
import Vocabulary

extension ChatReader where View: ClientView {
    /// Returns the message changes after the query's rev, within its limit and the budget, and the rev up to
    /// which they are complete.
    func updates(
        _ id: ConversationID, _ record: ConversationRecord, for member: ConversationMember,
        _ query: CatchUpQuery, _ budget: inout PageBudget
    ) -> (events: [UpdateEvent], end: Rev) {
        // A former member gets no later changes.
        guard record.rev > query.after.rev, member.isMember else { return ([], record.rev) }
        let limit = max(query.limit, 1)
        let pairs = view.pairs(in: Tables.changes(id, after: query.after.rev), limit: limit + 1)
        let isCut = pairs.count > limit
        var end = record.rev
        var events: [UpdateEvent] = []
        var last = query.after.rev
        for pair in pairs.prefix(limit) {
            let (rev, change) = view.decoded(pair) { (bytes) throws(DecodingFailure) in
                guard let rev = Tables.rev(atEndOf: pair.key) else { throw .truncated }
                return (rev, try ChangeRecord(decoding: bytes))
            }
            if isCut { end = rev }
            defer { last = rev }
            let isPrivate =
                change.kind == .hidden
                || change.annotation?.isPrivate == true && !Mutant.plants(.privateAnnotationCaughtUp)
            guard
                member.isNotifiedOfChange(
                    to: change.seq, isAnnotation: change.kind == .annotation, head: record.head),
                !isPrivate || change.user == member.user,
                let event = event(change, rev, id, record)
            else { continue }
            guard budget.reserve(event.responseBytes) else { return (events, last) }
            events.append(event)
        }
        return (events, end)
    }

    func event(
        _ change: ChangeRecord, _ rev: Rev, _ id: ConversationID, _ record: ConversationRecord
    ) -> UpdateEvent? {
        var event = UpdateEvent(
            conversation: id, messageID: record.messageID(change.seq), seq: change.seq, user: change.user,
            change: .reaction(nil), timestamp: .zero, rev: rev)
        guard change.seq > record.gone, let message = view.message(id, change.seq, hash60: record.hash60),
            !message.isBlank || [.deleted, .expired, .hidden].contains(change.kind)
        else { return nil }
        switch change.kind {
        case .edited, .deleted, .expired:
            let amendments = message.amendments
            event.timestamp = amendments.deletedAt ?? amendments.editedAt ?? message.timestamp
            if change.hasMentions { event.mentions = message.mentions }
            event.change =
                switch change.kind {
                case .edited: .edited(content: message.content)
                case .expired: .deleted(.expired)
                default: .deleted(.everyone)
                }
        case .pinned:
            guard let pin = message.amendments.pin else { return nil }
            event.timestamp = pin.at
            event.change = .pinned(pin.isPinned)
        case .annotation:
            guard let kind = change.annotation,
                let stored = view.annotation(id, change.seq, change.user, kind)
            else { return nil }
            event.timestamp = stored.annotation.at
            event.change = .annotation(stored.annotation.content, order: stored.annotation.order)
        case .hidden, .reaction:
            guard let mark = view.messageMark(id, change.seq, change.user) else { return nil }
            event.timestamp = change.kind == .hidden ? mark.hiddenAt ?? .zero : mark.reactedAt
            event.change =
                change.kind == .hidden ? .deleted(.me) : .reaction(mark.emoji.isEmpty ? nil : mark.emoji)
        }
        return event
    }

    /// A message as one member sees it: with reactions and annotations, or as a tombstone if the member
    /// deleted it for themselves. A former member sees no pins, and no later edits, reactions or shared
    /// annotations.
    func shown(
        _ message: MessageRecord, to member: ConversationMember, _ record: ConversationRecord
    ) -> MessageRecord {
        let isAnnotated = message.amendments.isAnnotated
        var message =
            member.isMember ? message : view.message(message, asOf: member.leftSeq, hash60: record.hash60)
        if !member.isMember { message.amendments.pin = nil }
        if member.hiddenCount > 0,
            let hiddenAt = view.messageMark(message.conversation, message.seq, member.user)?.hiddenAt
        {
            message.becomeTombstone(at: hiddenAt)
            return message
        }
        if message.amendments.reactors > 0 { message.reactions = reactions(of: message, to: member) }
        if isAnnotated {
            message.annotations = annotations(of: message, to: member)
            message.amendments.isAnnotated = !message.annotations.isEmpty
        }
        return message
    }

    func settings(of id: ConversationID, for user: UserID) -> Result<ConversationSettings, Refusal> {
        guard let record = view.conversation(id) else { return .failure(.noSuchConversation) }
        guard let member = view.member(user, of: id, record), member.isMember else {
            return .failure(.notMember)
        }
        let pins = record.pins.filter {
            record.shows(record.messageID($0), to: member) && view.messageMark(id, $0, user)?.hiddenAt == nil
                && view.message(id, $0, hash60: record.hash60)?.isBlank != true
        }
        return .success(
            ConversationSettings(
                disappearingMilliseconds: record.disappearingMilliseconds, pins: pins.map(record.messageID)))
    }

    /// Groups reactions by emoji, ordered by each emoji's lowest user ID.
    private func reactions(of message: MessageRecord, to member: ConversationMember) -> [Reaction] {
        var reactions: [Reaction] = []
        for (user, mark) in view.marks(of: message.conversation, message.seq) where !mark.emoji.isEmpty {
            if !member.isMember, mark.reactionHead >= member.leftSeq { continue }
            if let place = reactions.firstIndex(where: { $0.emoji == mark.emoji }) {
                reactions[place].users.append(user)
            } else {
                reactions.append(Reaction(emoji: mark.emoji, users: [user]))
            }
        }
        return reactions
    }
}

extension ChatReader {
    /// Adds the message's author to each reaction, because the members' partitions cannot look it up.
    func namingAuthors(_ change: ConversationChange) -> ConversationChange {
        var change = change
        for (place, update) in change.updates.enumerated() {
            guard case .reaction(_?) = update.change, let record = view.conversation(update.conversation)
            else {
                continue
            }
            change.updates[place].author =
                view.message(update.conversation, update.seq, hash60: record.hash60)?.sender
        }
        return change
    }
}

extension MessageRecord {
    mutating func becomeTombstone(at: Timestamp) {
        content = ""
        extras = ""
        media = []
        isForwarded = false
        replyTo = nil
        mentions = []
        amendments = Amendments()
        amendments.deletedAt = at
        reactions = []
        annotations = []
    }
}

extension StateView {
    func messageMark(_ id: ConversationID, _ seq: Seq, _ user: UserID) -> MessageMark? {
        record(Tables.messageMark(id, seq, user))
    }

    func marks(of id: ConversationID, _ seq: Seq) -> [(user: UserID, mark: MessageMark)] {
        pairs(in: Tables.messageMarks(id, seq)).map { pair in
            decoded(pair) { (bytes) throws(DecodingFailure) in
                guard let user = Tables.markUser(atEndOf: pair.key) else { throw .truncated }
                return (user, try MessageMark(decoding: bytes))
            }
        }
    }
}
