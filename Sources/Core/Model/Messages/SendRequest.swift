import Codec
import Vocabulary

/// A client's request to send a message. Sender and recipient determine the conversation.
package struct SendRequest: Hashable, Sendable {
    package var sender: UserID
    /// `nil` when sent over REST without a device.
    package var device: DeviceID?
    package var clientMessageID: ClientMessageID
    package var recipient: Recipient
    package var type: MessageType
    package var content: String
    package var clientTimestamp: Timestamp?
    package var replyTo: MessageID?
    package var mentions: [UserID]
    package var expiresInMilliseconds: UInt64?
    package var recipientDevices: RecipientDevices?
    package var media: [MediaID] = []
    /// The number of this send's claim on its attachments; `nil` if the sender may not attach them.
    package var claim: UInt64?
    package var isForwarded = false
    package var extras = ""
    /// Sent by a trusted backend: no rate limit applies. Not stored in the log.
    package var isUnlimited = false
    /// The session, if it pipelines sends that must stay in order (guarantee G5). Known only on its node.
    package var pipeline: UInt64?
    /// Whether that session has an earlier send to this conversation in flight. Known only on its node.
    package var followsAnother = false

    package init(
        sender: UserID, device: DeviceID?, clientMessageID: ClientMessageID, recipient: Recipient,
        type: MessageType, content: String, clientTimestamp: Timestamp?, replyTo: MessageID? = nil,
        mentions: [UserID] = [], expiresInMilliseconds: UInt64? = nil
    ) {
        self.sender = sender
        self.device = device
        self.clientMessageID = clientMessageID
        self.recipient = recipient
        self.type = type
        self.content = content
        self.clientTimestamp = clientTimestamp
        self.replyTo = replyTo
        self.mentions = mentions
        self.expiresInMilliseconds = expiresInMilliseconds
    }
}

/// The response to a send, once it is durable (guarantee G1).
package struct SendResponse: Hashable, Sendable {
    package var messageID: MessageID
    package var conversation: ConversationID
    package var seq: Seq
    package var timestamp: Timestamp
    /// True if an earlier send with the same ID had already stored the message (guarantee G4).
    package var duplicate: Bool

    package init(
        messageID: MessageID, conversation: ConversationID, seq: Seq, timestamp: Timestamp, duplicate: Bool
    ) {
        self.messageID = messageID
        self.conversation = conversation
        self.seq = seq
        self.timestamp = timestamp
        self.duplicate = duplicate
    }
}

extension SendRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(
            sender, device, clientMessageID, recipient,
            MarkedType(type, hasMedia: !media.isEmpty, isForwarded: isForwarded, hasExtras: !extras.isEmpty))
        writer.write(content)
        if !extras.isEmpty { writer.write(extras) }
        writer.write(clientTimestamp, replyTo, mentions, expiresInMilliseconds)
        writer.write(recipientDevices, isUnlimited)
        if !media.isEmpty { writer.write(media, claim) }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        sender = try reader.read()
        device = try reader.read()
        clientMessageID = try reader.read()
        recipient = try reader.read()
        let marked: MarkedType = try reader.read()
        (type, isForwarded) = (marked.type, marked.isForwarded)
        content = try reader.read()
        if marked.hasExtras { extras = try reader.read() }
        clientTimestamp = try reader.read()
        replyTo = try reader.read()
        mentions = try reader.read()
        expiresInMilliseconds = try reader.read()
        recipientDevices = try reader.read()
        isUnlimited = try reader.read()
        guard marked.hasMedia else { return }
        media = try reader.read()
        claim = try reader.read()
    }
}

extension SendResponse: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(messageID, conversation, seq, timestamp, duplicate)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            messageID: reader.read(), conversation: reader.read(), seq: reader.read(),
            timestamp: reader.read(), duplicate: reader.read())
    }
}
