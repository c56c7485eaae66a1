import EncryptionRules

/// Checks received edits, reactions and annotations.
extension EncryptionEngine {
    private struct CheckedChange {
        var value: String?
        var closes: String?
        var body: OpenedBody?
        var marksMessage = false
    }

    func attachChanges(
        of claimed: Message, to checked: inout CheckedMessage, record: inout MessageRecord,
        in chat: EncryptedChat
    ) async throws {
        var accepted: [CheckedChange] = []
        for reaction in claimed.reactions {
            for user in reaction.userIDs {
                guard
                    let change = try await check(
                        reaction: reaction.emoji, of: user, record: &record, in: chat)
                else { continue }
                checked.message.apply(
                    MessageChange(
                        conversationID: chat.id, messageID: claimed.id, seq: claimed.seq,
                        kind: .reaction(emoji: change.value), userID: user, timestamp: 0))
                accepted.append(change)
            }
        }
        for var annotation in claimed.annotations {
            guard let change = try await check(annotation, record: &record, in: chat) else {
                // An empty vote stays, so that the poll reports it as unreadable.
                if annotation.kind == Poll.voteKind, annotation.isEncrypted,
                    !checked.message.annotations.contains(where: { $0.slot == annotation.slot })
                {
                    (annotation.value, annotation.closes, annotation.isEncrypted) = ("", nil, false)
                    checked.message.annotations.append(annotation)
                }
                continue
            }
            (annotation.value, annotation.closes, annotation.isEncrypted) = (
                change.value, change.closes, false
            )
            // Replace any earlier annotation in this slot, so that a server cannot count one vote twice.
            checked.message.annotations.removeAll { $0.slot == annotation.slot }
            if change.value != nil { checked.message.annotations.append(annotation) }
            accepted.append(change)
        }
        checked.bodies += accepted.compactMap(\.body)
        if accepted.contains(where: \.marksMessage), checked.message.protection == .verified {
            checked.message.protection = .unverified(reason: KeyDoubt.retiredKey.rawValue)
        }
    }

    /// Returns an `update` frame as the app may see it, or `nil` to drop it.
    func check(_ change: MessageChange, frame: JSON, in chat: EncryptedChat) async throws -> JSON? {
        var frame = frame
        guard var record = try await record(of: change.messageID, in: chat),
            record.seq == Int(clamping: change.seq)
        else { return nil }
        switch change.kind {
        case .pinned, .unpinned: return frame
        case .deleted, .expired:
            try await end(&record, as: change.kind == .expired ? .expired : .deleted, in: chat)
            try await noteMissing(among: [], in: chat)
        case .reaction(nil):
            record.noteRemoval(in: .reaction(userID: change.userID), timestamp: Int(change.timestamp))
        case .reaction(let text?):
            guard try await loadTarget(&record, of: Ciphertext(text, from: change.userID), in: chat),
                let reaction = try await check(reaction: text, of: change.userID, record: &record, in: chat),
                !reaction.marksMessage
            else { return nil }
            frame["emoji"] = JSON(reaction.value)
        case .edited(let text):
            let ciphertext = Ciphertext(text, from: change.userID)
            guard try await loadTarget(&record, of: ciphertext, in: chat),
                let body = try await decrypt(ciphertext, in: chat),
                let shown = try await show(
                    body, as: change.messageID, in: chat,
                    rule: {
                        try record.showLiveEdit(
                            body, seq: Int(change.seq), userID: change.userID, related: $0,
                            in: facts(of: chat))
                    }), !shown.isOutdated
            else { return nil }
            frame["content"] = JSON(shown.content.content)
            frame["mentions"] = JSON(exact: shown.content.mentions)
        }
        try await table.set(record, record.id)
        return frame
    }

    /// Checks an `annotation` frame. Only a private annotation can be removed without a signature.
    func check(_ change: AnnotationChange, frame: JSON, in chat: EncryptedChat) async throws -> JSON? {
        var frame = frame
        let annotation = change.annotation
        guard var record = try await shownRecord(of: change.messageID, in: chat),
            record.seq == Int(clamping: change.seq)
        else { return nil }
        if annotation.value == nil, MessageRecord.isPrivate(kind: annotation.kind) {
            record.noteRemoval(
                in: .annotation(userID: me, kind: annotation.kind), timestamp: Int(annotation.timestamp))
        } else {
            if !MessageRecord.isPrivate(kind: annotation.kind) {
                guard
                    try await loadTarget(
                        &record, of: Ciphertext(annotation.value ?? "", from: annotation.userID), in: chat)
                else { return nil }
            }
            guard let shown = try await check(annotation, record: &record, in: chat), !shown.marksMessage
            else { return nil }
            (frame["value"], frame["closes"], frame["encrypted"]) = (
                JSON(shown.value), JSON(shown.closes), .null
            )
        }
        try await table.set(record, record.id)
        return frame
    }

    /// Fetches the key of a live change, and loads the message that it changes into `record`. Returns false
    /// if the change is plaintext, or the message is unavailable.
    private func loadTarget(_ record: inout MessageRecord, of change: Ciphertext?, in chat: EncryptedChat)
        async throws -> Bool
    {
        guard let change, !record.isGone(now: now) else { return false }
        try await seekKeys(for: [change], in: chat, isLive: true)
        guard let shown = try await shownRecord(of: record.id, in: chat) else { return false }
        record = shown
        return true
    }

    private func check(
        reaction text: String, of user: String, record: inout MessageRecord, in chat: EncryptedChat
    ) async throws -> CheckedChange? {
        guard Envelope.isEnvelope(emoji: text) else {
            return record.allowsPlaintextChanges ? CheckedChange(value: text) : nil
        }
        guard let body = try await decrypt(Ciphertext(text, from: user), in: chat),
            let shown = try? record.showReaction(body, userID: user, in: facts(of: chat))
        else { return nil }
        return CheckedChange(value: shown.value, body: body, marksMessage: shown.marksMessage)
    }

    private func check(_ annotation: Message.Annotation, record: inout MessageRecord, in chat: EncryptedChat)
        async throws -> CheckedChange?
    {
        let text = annotation.value ?? ""
        if annotation.userID == me, let keyring,
            let value = try? record.showPrivate(
                text, kind: annotation.kind, keyring: keyring, in: facts(of: chat))
        {
            return CheckedChange(value: value)
        }
        guard annotation.isEncrypted else {
            return record.allowsPlaintextChanges
                ? CheckedChange(value: annotation.value, closes: annotation.closes) : nil
        }
        guard let body = try await decrypt(Ciphertext(text, from: annotation.userID), in: chat),
            let shown = try? record.showAnnotation(
                body, userID: annotation.userID, kind: annotation.kind, closes: annotation.closes,
                in: facts(of: chat))
        else { return nil }
        return CheckedChange(
            value: shown.value, closes: shown.closes, body: body, marksMessage: shown.marksMessage)
    }
}
