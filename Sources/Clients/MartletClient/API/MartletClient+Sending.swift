import EncryptionRules
import NIOCore
import NIOHTTP1

extension MartletClient {
    /// Sends a text and returns when it is durable and has its place in the conversation.
    ///
    /// It is retried under the same ID through reconnects and failovers. Pass a `clientMessageID` (1 to 64 bytes) to
    /// make the call idempotent across restarts of your program; without one a random ID is used. With `files`, the
    /// media IDs of uploads, it is a message of type `file`, and `text` is its metadata as JSON.
    ///
    /// With ``Options/authentication``, a ``Options/store`` or ``Options/checksEncryption``, this is the same as
    /// ``send(_:to:)``. Otherwise the message bypasses the outbox: the client gives it up at the deadline.
    ///
    /// Throws ``ClientError``: `refused` (nothing was written), `outcomeUnknown`, `closed`, `invalid`.
    @discardableResult
    public func send(
        to recipient: Recipient, text: String, files: [String] = [], clientMessageID: String? = nil
    ) async throws -> Sent {
        if options.authentication != nil || options.store != nil || options.checksEncryption || engine != nil
        {
            let type = files.isEmpty ? "text" : "file"
            return try await send(
                Draft(content: text, messageType: type, files: files, clientMessageID: clientMessageID),
                to: recipient)
        }
        let ref = core.nextRef()
        let frame = FrameText.send(
            to: recipient, text: text, files: files,
            clientMessageID: try OutboxRecord.validated(clientMessageID),
            ref: String(ref), timestamp: WallClock.milliseconds())
        return try await core.send(frame, to: recipient, ref: ref, timeout: options.sendDeadline)
    }

    /// Puts a message into the outbox and returns when the cluster has stored it.
    ///
    /// A rejected message throws and leaves the outbox. The message stays queued if the task is cancelled, the client is
    /// closed, or ``Options/sendDeadline`` passes, which throws `outcomeUnknown`. Uploads have no deadline.
    @discardableResult
    public func send(_ draft: Draft, to recipient: Recipient) async throws -> Sent {
        let waiter = Waiter<Sent>()
        _ = try await outbox.add(draft, to: recipient, from: userID, waiter: waiter)
        let deadline: Duration? = draft.uploads.isEmpty ? .nanoseconds(options.sendDeadline.nanoseconds) : nil
        guard let sent = try await waiter.value(within: deadline) else {
            throw ClientError(
                .outcomeUnknown, "timed out waiting for an acknowledgement; the message stays in the outbox")
        }
        return sent
    }

    /// Puts a message into the outbox and returns once it is in the store, with or without a connection.
    ///
    /// From then on it is sent exactly once, even if the process is killed. Messages to one recipient keep their order,
    /// except that text does not wait for uploads. ``Update/outgoing(_:)`` reports the result. The outbox holds 10,000
    /// messages.
    @discardableResult
    public func enqueue(_ draft: Draft, to recipient: Recipient) async throws -> OutgoingMessage {
        try await outbox.add(draft, to: recipient, from: userID)
    }

    /// Sends a text that quotes a message, in that message's conversation.
    @discardableResult
    public func reply(to message: Message, text: String, clientMessageID: String? = nil) async throws -> Sent
    {
        let draft = Draft(content: text, replyTo: message.messageID, clientMessageID: clientMessageID)
        return try await send(draft, to: recipient(inConversationOf: message))
    }

    /// Sends a copy of a message and its files, marked as forwarded.
    @discardableResult
    public func forward(_ message: Message, to recipient: Recipient) async throws -> Sent {
        guard !message.isDeleted else { throw ClientError(.invalid, "a deleted message cannot be forwarded") }
        guard message.messageType != "encrypted" else {
            throw ClientError(.invalid, "an encrypted message cannot be forwarded; encrypt its content again")
        }
        var draft = Draft(content: message.content, messageType: message.messageType, isForwarded: true)
        draft.extras = message.extras
        for id in message.files {
            let entry = try await engine?.file(id)
            guard entry == nil || message.isEncrypted else {
                throw ClientError(.invalid, "the file \(id) belongs to an encrypted message")
            }
            if try await engine?.encrypts(to: recipient) ?? false == (entry != nil) {
                draft.files.append(try await copyFile(id).mediaID)
            } else {
                // Only one of the two conversations is encrypted, so the file must be uploaded again.
                let file = FileUpload(
                    data: try await download(id), name: entry?.name ?? message.fileName ?? "file",
                    contentType: entry?.type ?? "application/octet-stream")
                draft.files.append(try await upload(file, to: recipient).mediaID)
            }
        }
        return try await send(draft, to: recipient)
    }

    /// The group of a message, or the other person of its direct conversation.
    public func recipient(inConversationOf message: Message) -> Recipient {
        if message.isGroup { return .group(message.recipientID) }
        return .user(message.senderID == userID ? message.recipientID : message.senderID)
    }

    /// The waiting and the failed messages of the outbox, oldest first.
    public func outgoing() async -> [OutgoingMessage] { await outbox.messages }

    /// One error for each queued message that was found damaged in the store at this launch, and is therefore not sent.
    ///
    /// The error names the file or key in which the message is kept.
    public func damagedOutgoing() async -> [ClientError] { await outbox.damage }

    /// Queues a failed message again.
    @discardableResult
    public func retry(_ clientMessageID: String) async throws -> OutgoingMessage {
        guard let message = await outgoing().first(where: { $0.clientMessageID == clientMessageID }) else {
            throw ClientError(.invalid, "the outbox has no message with the ID '\(clientMessageID)'")
        }
        return try await enqueue(message.draft, to: message.recipient)
    }

    /// Removes a message from the outbox. Returns false if it is not there, or if the cluster may have stored it.
    @discardableResult
    public func discard(_ clientMessageID: String) async throws -> Bool {
        try await outbox.discard(clientMessageID)
    }
}
