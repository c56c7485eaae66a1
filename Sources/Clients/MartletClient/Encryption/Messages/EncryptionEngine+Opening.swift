import EncryptionRules
import Foundation

/// A message as the app may see it, with its verified decrypted parts.
struct CheckedMessage {
    var message: Message
    var content: Payload.Content?
    var bodies: [OpenedBody] = []
    /// It is unreadable only because this device has already seen a later edit.
    var isOvertaken = false
}

/// The only path from the server's messages to the app (rule T1).
extension EncryptionEngine {
    /// Keeps the order, and leaves out what may not be shown.
    func open(_ messages: [Message]) async throws -> [Message] {
        try await load()
        var results = [Message?](repeating: nil, count: messages.count)
        for (id, indexes) in Dictionary(grouping: messages.indices, by: { messages[$0].conversationID })
        where IDs.isUUID(id) {
            let opened = try await withChat(id) { try await open(indexes.map { messages[$0] }, in: $0) }
            for (index, checked) in zip(indexes, opened) { results[index] = checked?.message }
        }
        return results.compactMap(\.self)
    }

    func open(_ claimed: [Message], in chat: EncryptedChat, isLive: Bool = false) async throws
        -> [CheckedMessage?]
    {
        var results = try await check(claimed, in: chat, isLive: isLive)
        // An edit can overtake a frame or a page of history.
        for case (let index, let stale?) in results.enumerated() where stale.isOvertaken {
            results[index] = try await fetch(stale.message.id, in: chat) ?? stale
        }
        return results
    }

    private func check(_ claimed: [Message], in chat: EncryptedChat, isLive: Bool) async throws
        -> [CheckedMessage?]
    {
        let messages = claimed.map { placed($0, in: chat) }
        var bodies: [Ciphertext] = []
        for case let message? in messages {
            if message.isEncrypted { noteEncrypted(chat.id, since: Int(message.seq)) }
            guard try await record(of: message.id, in: chat)?.isGone(now: now) == false else { continue }
            bodies += [message.ciphertext].compactMap(\.self) + message.attachedCiphertexts
        }
        if !bodies.isEmpty { noteEncrypted(chat.id) }
        if device.encrypted[chat.id] == .some(nil) { try await follow(chat) }
        try await seekKeys(for: bodies, in: chat, isLive: isLive)
        var results: [CheckedMessage?] = []
        for message in messages {
            guard let message, var record = try await record(of: message.id, in: chat) else {
                results.append(nil)
                continue
            }
            let before = record
            results.append(try await check(message, record: &record, in: chat, isLive: isLive))
            if record != before { try await table.set(record, record.id) }
        }
        let shown = results.compactMap { $0?.message }
        for message in shown.filter({ $0.messageType == "system" }).sorted(by: { $0.seq < $1.seq }) {
            if case .system(let event) = message.body { try await noteDeparture(event, in: chat) }
        }
        try await noteMissing(among: shown, in: chat)
        return results
    }

    /// Returns `nil` if the ID is malformed, or known for another conversation. A new ID is bound to this one, even
    /// in a plaintext chat, so that the server cannot later move it into or out of an encrypted one.
    func record(of id: String, in chat: EncryptedChat) async throws -> MessageRecord? {
        await idLock.acquire()
        defer { idLock.release() }
        if let known: MessageRecord = try await table.get(id) {
            return known.conversationID == chat.id ? known : nil
        }
        let record = MessageRecord(id: id, conversationID: chat.id)
        guard record.seq != nil else { return nil }
        try await table.set(record, id)
        return record
    }

    func fetch(_ id: String, in chat: EncryptedChat) async throws -> CheckedMessage? {
        do {
            let page = try await api.messages(of: chat.id, around: id, limit: 3).page()
            return try await check(page.items.filter { $0.id == id }, in: chat, isLive: false).first ?? nil
        } catch let error as ClientError where error.isRejection && error.refusal?.code != Refusal.foreignCode
        {
            return nil
        }
    }

    /// The record of a message that is to be changed or quoted. The message is fetched if it was never shown.
    func shownRecord(of id: String, in chat: EncryptedChat) async throws -> MessageRecord? {
        if let known = try await record(of: id, in: chat), !known.isShown, known.ending == nil {
            _ = try await fetch(id, in: chat)
        }
        return try await record(of: id, in: chat).flatMap { $0.isShown ? $0 : nil }
    }

    func facts(of chat: EncryptedChat) -> ChatFacts {
        ChatFacts(
            conversationID: chat.id, me: me, peer: chat.state.peer,
            deviceJoinSeq: chat.state.joinSeq ?? chat.view?.lastSeq ?? 0,
            clusterID: clusterID, now: now)
    }

    /// Runs one of the `show` rules with the records that it needs, and stores what it has learned.
    func show(
        _ body: OpenedBody, as id: String, in chat: EncryptedChat,
        rule: (RelatedRecords) throws -> ShownMessage
    ) async throws -> ShownMessage? {
        var related = RelatedRecords()
        if let fingerprint = body.fingerprint, let first: String = try await table.get(fingerprint) {
            related.first = try await table.get(first)
        }
        if let quoted = body.payload.content?.replyTo { related.quoted = try await table.get(quoted) }
        for file in body.payload.content?.files ?? [] {
            if let known: KnownFile = try await table.get(file.mediaID) { related.files.append(known) }
        }
        guard var shown = try? rule(related) else { return nil }
        if let fingerprint = shown.fingerprintToStore { try await table.set(id, fingerprint) }
        for file in shown.filesToStore {
            if try await !keep(file, expiresAt: body.key.expiresAt) { shown.content.files = [] }
        }
        return shown
    }

    /// Derives the recipient and kind from the chat's ID, so the server cannot redirect a reply (rule T2).
    private func placed(_ claimed: Message, in chat: EncryptedChat) -> Message? {
        guard claimed.conversationID == chat.id, claimed.seq <= JSON.largestCount else { return nil }
        var message = claimed
        message.protection = .plaintext
        chat.notePeer(among: [message.senderID, message.recipientID])
        message.isGroup = !chat.record.scope.isDirect
        if message.isGroup {
            message.recipientID = chat.id
        } else if let peer = chat.state.peer, message.senderID == me || message.senderID == peer {
            message.recipientID = message.senderID == me ? peer : me
        } else if message.messageType == "system" {
            (message.senderID, message.recipientID) = (me, chat.state.peer ?? "")
        } else {
            return nil
        }
        return message
    }

    private func check(_ claimed: Message, record: inout MessageRecord, in chat: EncryptedChat, isLive: Bool)
        async throws -> CheckedMessage?
    {
        var claimed = claimed
        // Plaintext must not name an encrypted file, or forwarding could leak another chat's file.
        for id in claimed.files where try await isEncryptedFile(id) && !claimed.isEncrypted {
            claimed.files = []
        }
        guard isKnownEncrypted(chat.id) else { return CheckedMessage(message: claimed) }
        var checked = CheckedMessage(message: claimed.withoutContent)
        if claimed.messageType == "system" {
            checked.message.content = claimed.content
            return record.form == .unseen ? checked : nil
        }
        if claimed.isDeleted || record.isGone(now: now) {
            try await end(&record, as: claimed.isDeleted ? .deleted : .expired, in: chat)
            checked.message.isDeleted = true
            return checked
        }
        if claimed.isEncrypted {
            try await fill(&checked, from: claimed, record: &record, in: chat)
            guard checked.content != nil else { return checked }
        } else {
            let start = EncryptionStart(seq: device.encrypted[chat.id] ?? nil)
            guard
                (try? record.showPlaintext(
                    seq: Int(claimed.seq), start: start,
                    followsEncryptedFrame: isLive && chatsWithEncryptedFrames.contains(chat.id),
                    in: facts(of: chat))) != nil
            else { return nil }
            checked.message = claimed
            (checked.message.protection, checked.message.reactions, checked.message.annotations) = (
                .beforeEncryption, [], []
            )
        }
        try await attachChanges(of: claimed, to: &checked, record: &record, in: chat)
        return checked
    }

    private func fill(
        _ checked: inout CheckedMessage, from claimed: Message, record: inout MessageRecord,
        in chat: EncryptedChat
    ) async throws {
        record.noteEncrypted()
        checked.message.protection = .unreadable(reason: "invalid")
        guard let ciphertext = claimed.ciphertext else { return }
        guard let body = try await decrypt(ciphertext, in: chat) else {
            if try await key(ciphertext.name, in: chat) == nil {
                checked.message.protection = device.isUnlocked ? .noKey : .locked
            }
            return
        }
        let claims = MessageClaims(
            seq: Int(claimed.seq), sender: claimed.senderID, recipient: claimed.recipientID,
            mediaIDs: claimed.files)
        guard
            let shown = try await show(
                body, as: claimed.id, in: chat,
                rule: { try record.show(body, claims: claims, related: $0, in: facts(of: chat)) })
        else {
            checked.isOvertaken = record.hasLaterEdit(than: body)
            return
        }
        // Lowers `joinSeq`, a claim of the server, if a message sent after the join proves it too high.
        if case .message = body.payload, !body.key.origin.contains(.archive), let sent = body.key.epoch,
            let joined = chat.state.joinEpoch, sent >= joined, claims.seq <= chat.state.joinSeq ?? 0
        {
            chat.state.joinSeq = claims.seq - 1
        }
        checked.message.take(shown, editedAt: claimed.editedAt)
        (checked.content, checked.bodies) = (shown.content, [body])
    }
}
