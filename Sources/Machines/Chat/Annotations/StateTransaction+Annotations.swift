import Codec
import Model
import Vocabulary

/// Annotations: one opaque value for each message, user and kind. Like a reaction, a write takes a rev and no seq, so it
/// causes no unread count and no push.
extension StateTransaction {
    /// Checks that the member may annotate. For a private annotation, it is enough to see the message.
    func refusalToAnnotate(_ content: AnnotationContent, _ place: ChangeTarget) -> Refusal? {
        let (user, message) = (place.member.user, place.message)
        if !content.kind.isPrivate {
            if !place.member.isMember { return .notMember }
            if place.record.isClosed { return .groupClosed }
            if place.record.isBlocked { return .blocked }
            if content.closes != nil, message.sender != user, !place.isAdmin { return .mayNotClose }
            if content.value != nil, !content.isEncrypted, place.record.encryption != nil {
                return .encryptionRequired
            }
        }
        let isHidden =
            place.member.hiddenCount > 0 && messageMark(place.id, message.seq, user)?.hiddenAt != nil
        return place.isDeleted || isHidden ? .messageGone : nil
    }

    mutating func annotate(
        _ place: inout ChangeTarget, _ content: AnnotationContent, at: Timestamp
    ) -> Result<Changed, Refusal> {
        let old = annotation(place.id, place.message.seq, place.member.user, content.kind)
        // Retries skip the limits: a retried vote must succeed even if the poll has closed since.
        if let old, content.repeats(old.annotation.content) {
            let change = UpdateEvent.Change.annotation(old.annotation.content, order: old.annotation.order)
            return .success(Changed(event: place.event(change, at: old.annotation.at, rev: old.rev)))
        }
        if old == nil, content.value == nil {
            return .success(Changed(event: place.event(.annotation(content, order: 0), at: at, rev: .zero)))
        }
        if let refusal = limit(to: content, over: old?.annotation, place) { return .failure(refusal) }
        var stored = content
        if content.isEncrypted, let envelope = content.value {
            let id = place.id
            switch accept(envelope: envelope, in: id, &place.record, at: at, .log) {
            case .success(let value): stored.value = value
            case .failure(let refusal): return .failure(refusal)
            }
        }
        return .success(write(stored, over: old, &place, at: at))
    }

    private func limit(to content: AnnotationContent, over old: Annotation?, _ place: ChangeTarget)
        -> Refusal?
    {
        let (seq, isPrivate) = (place.message.seq, content.kind.isPrivate)
        if !isPrivate {
            let summary = annotationSummary(place.id, seq)
            if summary.closed.contains(content.kind), !Mutant.plants(.annotationPastClosing) {
                return .annotationClosed(content.kind)
            }
            let bytesMax =
                AnnotationLimits.sharedBytesMax
                + (content.closes == nil ? 0 : AnnotationLimits.closingBytesMax)
            if content.value != nil, summary.bytes - (old?.responseBytes ?? 0) >= bytesMax {
                return .annotationsFull
            }
        }
        guard old == nil, place.message.amendments.isAnnotated else { return nil }
        let own = pairs(in: Tables.annotations(place.id, seq, of: place.member.user, isPrivate: isPrivate))
        return own.count < AnnotationLimits.kindsMax ? nil : .tooManyKinds
    }

    private mutating func write(
        _ content: AnnotationContent, over old: AnnotationRecord?, _ place: inout ChangeTarget, at: Timestamp
    ) -> Changed {
        let (seq, user, kind) = (place.message.seq, place.member.user, content.kind)
        var summary = kind.isPrivate ? nil : annotationSummary(place.id, seq)
        // Starts above every `order` from before the last restore, because devices may have seen lost ones.
        let order = max(summary?.order ?? old?.annotation.order ?? 0, restoreNumber.floor(Rev.self).raw) + 1
        let annotation = Annotation(user: user, content: content, order: order, at: at)
        summary?.replace(old?.annotation, with: annotation)
        if let summary { set(Tables.annotationSummary(place.id, seq), summary.encoded()) }
        if let old { remove(Tables.change(place.id, old.rev)) }
        let record = AnnotationRecord(
            annotation: annotation, rev: nextRev(&place, .annotation, kind), head: place.record.head)
        set(Tables.annotation(place.id, seq, user, kind), record.encoded())
        setOwnAnnotation(
            Tables.ownAnnotation(user, kind, place.message.listPosition), exists: content.value != nil)
        if !place.message.amendments.isAnnotated {
            place.message.amendments.isAnnotated = true
            set(Tables.message(place.id, seq), StoredMessage.bytes(of: place.message))
        }
        return commit(&place, .annotation(content, order: order), at: at)
    }

    /// Removes all annotations of a deleted message. Devices infer this from the deletion.
    mutating func forgetAnnotations(of message: MessageRecord) {
        guard message.amendments.isAnnotated else { return }
        forgetAnnotations(in: Tables.annotations(message.conversation, message.seq), of: message)
        remove(Tables.annotationSummary(message.conversation, message.seq))
    }

    /// Removes the private annotations of a member who can no longer see the message.
    mutating func forgetPrivateAnnotations(_ place: ChangeTarget) {
        guard place.message.amendments.isAnnotated else { return }
        let range = Tables.annotations(place.id, place.message.seq, of: place.member.user, isPrivate: true)
        forgetAnnotations(in: range, of: place.message)
    }

    /// Removes an erased user's annotations, even those that can no longer change, such as votes in a closed
    /// poll.
    mutating func eraseAnnotations(_ place: inout ChangeTarget, at: Timestamp) -> [ConversationChange] {
        guard place.message.amendments.isAnnotated else { return [] }
        forgetPrivateAnnotations(place)
        let range = Tables.annotations(place.id, place.message.seq, of: place.member.user, isPrivate: false)
        var changes: [ConversationChange] = []
        for old in annotations(in: range) where old.annotation.content.value != nil {
            let removal = AnnotationContent(kind: old.annotation.content.kind, value: nil)
            if let change = write(removal, over: old, &place, at: at).change { changes.append(change) }
        }
        return changes
    }

    private mutating func forgetAnnotations(in range: KeyRange, of message: MessageRecord) {
        for record in annotations(in: range) { forget(record, of: message) }
    }

    mutating func forget(_ record: AnnotationRecord, of message: MessageRecord) {
        let (user, kind) = (record.annotation.user, record.annotation.content.kind)
        remove(Tables.annotation(message.conversation, message.seq, user, kind))
        setOwnAnnotation(Tables.ownAnnotation(user, kind, message.listPosition), exists: false)
        remove(Tables.change(message.conversation, record.rev))
        unindexMark(of: user, on: message, kind)
    }
}

extension MessageRecord {
    /// The message's position in a user's list of annotated messages.
    fileprivate var listPosition: SearchPosition {
        SearchPosition(time: timestamp, conversation: conversation, seq: seq)
    }
}

extension AnnotationContent {
    /// Whether this request is a retry of the one that wrote `stored`.
    fileprivate func repeats(_ stored: AnnotationContent) -> Bool {
        guard isEncrypted, stored.isEncrypted, let value, let storedValue = stored.value else {
            return self == stored
        }
        return closes == stored.closes && Envelope(value)?.isStored(as: storedValue) == true
    }
}

extension Refusal {
    fileprivate static let mayNotClose = Refusal(
        .forbidden, "only the message's sender or a group admin may close a kind of annotation")
    fileprivate static let annotationsFull = Refusal(
        .annotationsFull, "the message's annotations have reached \(AnnotationLimits.sharedBytesMax) bytes",
        details: [RefusalDetail("max", .number(Int64(AnnotationLimits.sharedBytesMax)))])
    fileprivate static let tooManyKinds = Refusal(
        .annotationsFull,
        "a user can use at most \(AnnotationLimits.kindsMax) shared and as many private kinds on one message",
        details: [RefusalDetail("max", .number(Int64(AnnotationLimits.kindsMax)))])

    fileprivate static func annotationClosed(_ kind: AnnotationKind) -> Refusal {
        Refusal(.annotationClosed, "annotations of the kind \(kind) are closed on this message")
    }
}
