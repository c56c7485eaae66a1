import Codec
import Model
import Vocabulary

/// Edits, deletions and reactions. Each takes one rev and no seq, and changes neither the order of messages nor their
/// numbers. Repeating one changes nothing.
extension StateTransaction {
    mutating func apply(_ command: MessageChangeCommand) -> MessageChangeOutcome {
        let request = command.request
        var outcome = MessageChangeOutcome(
            conversation: command.conversation, request: request, result: .failure(.noSuchMessage),
            change: nil)
        guard var place = place(of: request.message, for: request.actor, in: command.conversation) else {
            return outcome
        }
        if let refusal = refusal(to: command, place) {
            outcome.result = .failure(refusal)
            return outcome
        }
        switch request.change {
        case .edit(let content): outcome.take(edit(&place, content, command))
        case .caption(let caption, let bytesMax):
            switch Caption.content(of: place.message, with: caption, bytesMax: bytesMax) {
            case .success(let content): outcome.take(edit(&place, content, command))
            case .failure(let refusal): outcome.result = .failure(refusal)
            }
        case .encrypted(let envelope, let isEdit):
            let id = place.id
            switch accept(envelope: envelope, in: id, &place.record, at: command.at, .log) {
            case .success(let content) where isEdit: outcome.take(edit(&place, content, command))
            case .success(let content):
                outcome.take(react(&place, content, at: command.at, head: place.record.head))
            case .failure(let refusal): outcome.result = .failure(refusal)
            }
        case .deleteForEveryone: outcome.take(delete(&place, .everyone, at: command.at))
        case .deleteForMe: outcome.take(hide(&place, at: command.at))
        case .react(let emoji):
            let head = command.isSeenByMembersOnly ? place.record.head : .zero
            outcome.take(react(&place, emoji, at: command.at, head: head, isSame: command.isSame))
        case .unreact: outcome.take(react(&place, "", at: command.at))
        case .pin: outcome.take(pin(&place, true, at: command.at))
        case .unpin: outcome.take(pin(&place, false, at: command.at))
        case .annotate(let content):
            switch annotate(&place, content, at: command.at) {
            case .success(let changed): outcome.take(changed)
            case .failure(let refusal): outcome.result = .failure(refusal)
            }
        }
        return outcome
    }

    /// A message, its conversation, and the member who wants to change it.
    struct ChangeTarget {
        var id: ConversationID
        var record: ConversationRecord
        var member: ConversationMember
        var message: MessageRecord
        var isDeleted: Bool { message.amendments.deletedAt != nil }
    }

    private func place(of message: MessageID, for user: UserID, in id: ConversationID) -> ChangeTarget? {
        guard let record = conversation(id), let member = member(user, of: id, record),
            !member.isErased, record.shows(message, to: member),
            let stored = self.message(id, message.seq, hash60: record.hash60)
        else { return nil }
        return ChangeTarget(id: id, record: record, member: member, message: stored)
    }

    private func refusal(to command: MessageChangeCommand, _ place: ChangeTarget) -> Refusal? {
        if place.message.type == .system { return .systemMessage }
        // Any member may delete a visible message for themselves.
        if command.request.change == .deleteForMe { return nil }
        if case .annotate(let content) = command.request.change { return refusalToAnnotate(content, place) }
        if !place.member.isMember { return .notMember }
        if place.record.isClosed { return .groupClosed }
        let isOwn = place.message.sender == command.request.actor
        switch command.request.change {
        case .edit where place.record.encryption != nil, .caption where place.record.encryption != nil,
            .react where place.record.encryption != nil:
            return .encryptionRequired
        case .encrypted(_, isEdit: true) where place.message.type != .encrypted: return .notEncryptedMessage
        case .edit, .caption, .encrypted(_, isEdit: true):
            if !isOwn { return .notOwnMessage }
            if place.record.isBlocked { return .blocked }
            if place.isDeleted { return .messageGone }
            if case .edit = command.request.change, place.message.type != .text { return .onlyTextIsEdited }
            for user in command.request.mentions ?? [] where member(user, of: place.id, place.record) == nil {
                return .noSuchMention(user)
            }
            return place.isOlder(than: command.editWindowMilliseconds, at: command.at)
                ? .windowExpired("edit", milliseconds: command.editWindowMilliseconds) : nil
        case .deleteForEveryone:
            if place.isDeleted && (isOwn || place.isAdmin) { return nil }
            if place.isAdmin { return nil }
            if !isOwn { return .notOwnMessage }
            return place.isOlder(than: command.deleteWindowMilliseconds, at: command.at)
                ? .windowExpired("delete", milliseconds: command.deleteWindowMilliseconds) : nil
        case .react, .unreact, .encrypted(_, isEdit: false):
            if place.record.isBlocked { return .blocked }
            return place.isDeleted ? .messageGone : nil
        case .deleteForMe, .annotate: return nil
        case .pin(let id): return id == place.id ? place.refusalToPin(true) : .noSuchMessage
        case .unpin(let id): return id == place.id ? place.refusalToPin(false) : .noSuchMessage
        }
    }

    private mutating func edit(
        _ place: inout ChangeTarget, _ content: String, _ command: MessageChangeCommand
    )
        -> Changed
    {
        let mentions = command.request.mentions ?? place.message.mentions
        let changesMentions = mentions != place.message.mentions
        let hasMentions = changesMentions || hasEditedMentions(place.message)
        if !changesMentions, command.isSame(place.message.content, content) {
            var repeated = place.lastEdit
            if hasMentions { repeated.event.mentions = mentions }
            return repeated
        }
        if command.isSeenByMembersOnly { keepEarlier(place.message, of: place.record) }
        let at = command.at
        let earlier = place.message.amendments
        if earlier.editedRev > .zero { remove(Tables.change(place.id, earlier.editedRev)) }
        let rev = nextRev(&place, .edited, hasMentions: hasMentions)
        moveKeyMessageToLog(from: place.message)
        place.message.content = content
        place.message.mentions = mentions
        place.message.amendments.editedAt = at
        place.message.amendments.editedRev = rev
        var changed = commit(&place, .edited(content: content), at: at)
        if hasMentions {
            changed.event.mentions = mentions
            changed.change?.updates = [changed.event]
        }
        return changed
    }

    /// Whether an earlier edit changed the mentions. A device that catches up gets only the last edit, which
    /// must then include them.
    private func hasEditedMentions(_ message: MessageRecord) -> Bool {
        guard message.amendments.editedRev > .zero else { return false }
        let last: ChangeRecord? = record(Tables.change(message.conversation, message.amendments.editedRev))
        return last?.hasMentions == true
    }

    /// Replaces a message with a tombstone, which keeps only its seq, sender and date.
    mutating func delete(
        _ place: inout ChangeTarget, _ deletion: UpdateEvent.Deletion, at: Timestamp
    ) -> Changed {
        if let deletedAt = place.message.amendments.deletedAt {
            return Changed(event: place.event(.deleted(deletion), at: deletedAt, rev: .zero))
        }
        forgetChanges(of: place)
        let rev = nextRev(&place, deletion == .expired ? .expired : .deleted)
        if let expiresAt = place.message.amendments.expiresAt {
            remove(Tables.expiry(expiresAt, place.id, place.message.seq))
        }
        release(place.message.media)
        moveKeyMessageToLog(from: place.message)
        place.message.becomeTombstone(at: at)
        place.message.amendments.editedRev = rev
        place.record.unpin(place.message.seq)
        return commit(&place, .deleted(deletion), at: at)
    }

    /// Removes earlier changes of the message, because nobody needs them after its deletion.
    private mutating func forgetChanges(of place: ChangeTarget) {
        forgetAmendments(of: place.message)
        forgetAnnotations(of: place.message)
        for (user, mark) in marks(of: place.id, place.message.seq) {
            if mark.reactionRev > .zero { remove(Tables.change(place.id, mark.reactionRev)) }
            unindexMark(of: user, on: place.message, nil)
            let key = Tables.messageMark(place.id, place.message.seq, user)
            guard let hiddenAt = mark.hiddenAt else {
                remove(key)
                continue
            }
            var kept = MessageMark()
            kept.hiddenAt = hiddenAt
            kept.hiddenRev = mark.hiddenRev
            set(key, kept.encoded())
        }
    }

    /// Removes earlier texts of a message, and the records of its amendments.
    mutating func forgetAmendments(of message: MessageRecord) {
        forgetEarlier(message)
        for rev in message.amendments.revs { remove(Tables.change(message.conversation, rev)) }
    }

    private mutating func hide(_ place: inout ChangeTarget, at: Timestamp) -> Changed {
        let seq = place.message.seq
        var mark = messageMark(place.id, seq, place.member.user) ?? MessageMark()
        if let hiddenAt = mark.hiddenAt {
            return Changed(event: place.event(.deleted(.me), at: hiddenAt, rev: .zero))
        }
        mark.hiddenRev = nextRev(&place, .hidden)
        mark.hiddenAt = at
        set(Tables.messageMark(place.id, seq, place.member.user), mark.encoded())
        forgetPrivateAnnotations(place)
        place.member.hiddenCount += 1
        if seq == place.record.head {
            place.member.hiddenHead = seq
            // Raise the preview's rev, because this member's chat list must now preview an earlier message.
            place.record.previewRev = place.record.rev
        }
        store(place.member, of: place.id, in: &place.record)
        return commit(&place, .deleted(.me), at: at)
    }

    /// Sets or removes the member's reaction. An empty `emoji` removes it.
    private mutating func react(
        _ place: inout ChangeTarget, _ emoji: String, at: Timestamp, head: Seq = .zero,
        isSame: (String, String) -> Bool = { $0 == $1 }
    ) -> Changed {
        let user = place.member.user
        var mark = messageMark(place.id, place.message.seq, user) ?? MessageMark()
        let change = UpdateEvent.Change.reaction(emoji.isEmpty ? nil : emoji)
        if isSame(mark.emoji, emoji) {
            return Changed(event: place.event(change, at: mark.reactedAt, rev: mark.reactionRev))
        }
        if mark.emoji.isEmpty { place.message.amendments.reactors += 1 }
        if emoji.isEmpty { place.message.amendments.reactors -= 1 }
        if mark.reactionRev > .zero { remove(Tables.change(place.id, mark.reactionRev)) }
        mark.emoji = emoji
        mark.reactedAt = at
        mark.reactionHead = head
        mark.reactionRev = nextRev(&place, .reaction)
        set(Tables.messageMark(place.id, place.message.seq, user), mark.encoded())
        return commit(&place, change, at: at)
    }

    /// Removes an erased user from one message: the message becomes a tombstone if the user sent it, and the user's
    /// reaction and annotations are removed.
    mutating func erase(
        _ user: UserID, _ seq: Seq, in id: ConversationID, keepsImports: Bool, at: Timestamp
    ) -> [ConversationChange] {
        guard let record = conversation(id), let member = member(user, of: id, record),
            let message = message(id, seq, hash60: record.hash60), message.type != .system
        else { return [] }
        var place = ChangeTarget(id: id, record: record, member: member, message: message)
        let isKept = keepsImports && message.clientMessageID.isImport && !message.media.isEmpty
        if message.sender == user, !isKept {
            return [delete(&place, .everyone, at: at).change].compactMap { $0 }
        }
        let changes = eraseAnnotations(&place, at: at)
        if Mutant.plants(.erasureKeepsReactions) { return changes }
        guard message.amendments.reactors > 0, messageMark(id, seq, user)?.emoji.isEmpty == false else {
            return changes
        }
        return changes + [react(&place, "", at: at).change].compactMap { $0 }
    }

    /// Allocates the conversation's next rev, and stores its `ChangeRecord`.
    mutating func nextRev(
        _ place: inout ChangeTarget, _ kind: ChangeRecord.Kind, _ annotation: AnnotationKind? = nil,
        hasMentions: Bool = false
    ) -> Rev {
        place.record.rev = place.record.rev.next
        let change = ChangeRecord(
            kind: kind, seq: place.message.seq, user: place.member.user, annotation: annotation,
            hasMentions: hasMentions)
        set(Tables.change(place.id, place.record.rev), change.encoded())
        if kind == .reaction || kind == .annotation {
            indexMark(of: change.user, on: place.message, annotation)
        }
        if kind.isEvent {
            recordChange(by: kind == .expired ? nil : place.member.user, in: place.id, place.record)
        }
        return place.record.rev
    }

    /// Writes the message and the conversation. If it is the last message, this also updates the inbox
    /// preview.
    ///
    /// - Parameter system: a system message that announces the change.
    mutating func commit(
        _ place: inout ChangeTarget, _ change: UpdateEvent.Change, at: Timestamp, system: SystemEvent? = nil
    ) -> Changed {
        let isOwnAffair = change.isPrivate
        let message = place.message
        if !isOwnAffair && !change.isAnnotation {
            set(Tables.message(place.id, message.seq), StoredMessage.bytes(of: message))
        }
        var isPreview = message.seq == place.record.head
        switch change {
        case .reaction, .pinned, .annotation: isPreview = false
        case .edited, .deleted: break
        }
        if isPreview { place.record.previewRev = place.record.rev }
        let event = place.event(change, at: at, rev: place.record.rev)
        let told = system.map { write($0, of: place.id, to: &place.record, at: at) }
        markDirty(place.id, &place.record)
        put(place.id, place.record)
        var members = place.record.sides
        if isOwnAffair { members = [place.member] }
        var result = ConversationChange(
            place.id, place.record, message: told, members: members,
            audience: isOwnAffair ? .none : .everyone)
        result.updates = [event]
        if isPreview {
            result.preview = message.preview
            result.previewRev = place.record.previewRev
            result.lastAt = place.record.lastTimestamp
        }
        return Changed(event: event, change: result)
    }
}

/// Identifies the change at one rev. Its content is read from the message, mark or annotation.
struct ChangeRecord: Hashable, Sendable {
    enum Kind: UInt8, BinaryCodable, Hashable, Sendable {
        case edited = 0, deleted, expired, hidden, reaction, pinned, annotation
    }
    var kind: Kind
    var seq: Seq
    var user: UserID
    /// Only for the kind `annotation`.
    var annotation: AnnotationKind?
    /// This edit or an earlier one changed the message's mentions.
    var hasMentions = false
}

extension ChangeRecord: BinaryCodable {
    func write(into writer: inout ByteWriter) {
        writer.write(kind, seq, user)
        if let annotation { writer.write(annotation) }
        if hasMentions { writer.write(true) }
    }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        kind = try reader.read()
        seq = try reader.read()
        user = try reader.read()
        if kind == .annotation { annotation = try reader.read(AnnotationKind.self) }
        if !reader.isAtEnd { hasMentions = try reader.read() }
    }
}

/// The result of one change. Without `change`, nothing has changed.
struct Changed {
    var event: UpdateEvent
    var change: ConversationChange?
}

package struct MessageChangeOutcome: Hashable, Sendable {
    package var conversation: ConversationID
    package var request: MessageChangeRequest
    package var result: Result<UpdateEvent, Refusal>
    /// The change for the members; `nil` if nothing has changed.
    package var change: ConversationChange?

    fileprivate mutating func take(_ changed: Changed) {
        result = .success(changed.event)
        change = changed.change
    }
}

extension MessageChangeCommand {
    /// Compares texts byte by byte, except in the first release's log entries, which used `String` equality.
    fileprivate func isSame(_ one: String, _ other: String) -> Bool {
        isSeenByMembersOnly ? one.utf8.elementsEqual(other.utf8) : one == other
    }
}

extension StateTransaction.ChangeTarget {
    /// The message's last edit, as the response to a retry.
    fileprivate var lastEdit: Changed {
        let amendments = message.amendments
        return Changed(
            event: event(
                .edited(content: message.content), at: amendments.editedAt ?? message.timestamp,
                rev: amendments.editedRev))
    }

    var isAdmin: Bool { record.kind == .group && member.isAdmin }

    func isOlder(than milliseconds: UInt64, at: Timestamp) -> Bool {
        at.since(message.timestamp) > Int64(clamping: milliseconds)
    }

    func event(_ change: UpdateEvent.Change, at: Timestamp, rev: Rev) -> UpdateEvent {
        UpdateEvent(
            conversation: id, messageID: message.messageID, seq: message.seq, user: member.user,
            change: change, timestamp: at, rev: rev)
    }
}
