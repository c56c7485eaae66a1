import Codec
import Model
import Vocabulary

/// The value of a message in the messages table: a `MessageRecord` without the fields that its key contains.
enum StoredMessage {
    static func bytes(of message: MessageRecord) -> [UInt8] {
        var writer = ByteWriter(capacity: message.content.utf8.count + 96)
        writer.write(message.ordinal, message.sender, message.senderDevice, message.recipient)
        let stored = StoredType(
            message.type, isForwarded: message.isForwarded, hasExtras: !message.extras.isEmpty)
        writer.write(message.clientMessageID, stored, message.content)
        if stored.hasExtras { writer.write(message.extras) }
        writer.write(message.timestamp, message.clientTimestamp, message.replyTo, message.mentions)
        writer.write(message.expiresInMilliseconds, message.amendments)
        // These trailing fields are optional, so a message without them keeps the older encoding.
        let restore = message.messageID.restore
        if !message.media.isEmpty || restore > .none { writer.write(message.media) }
        if restore > .none { writer.write(restore) }
        return writer.bytes
    }

    /// Decodes only what decides whether the message has expired, without copying its text.
    static func dates(
        in bytes: [UInt8]
    ) throws(DecodingFailure) -> (isGroup: Bool, sentAt: Timestamp, expiresAt: Timestamp?) {
        var reader = ByteReader(bytes)
        _ = try (reader.read(Ordinal.self), reader.read(UserID.self), reader.read(DeviceID?.self))
        let isGroup = if case .group = try reader.read(Recipient.self) { true } else { false }
        _ = try reader.read(ClientMessageID.self)
        let stored: StoredType = try reader.read()
        _ = try reader.slice()
        if stored.hasExtras { _ = try reader.slice() }
        let sentAt: Timestamp = try reader.read()
        _ = try (reader.read(Timestamp?.self), reader.read(MessageID?.self), reader.read([UserID].self))
        _ = try reader.read(UInt64?.self)
        return (isGroup, sentAt, try reader.read(Amendments.self).expiresAt)
    }

    static func decode(
        _ bytes: [UInt8], conversation: ConversationID, hash60: UInt64, seq: Seq
    ) throws(DecodingFailure) -> MessageRecord {
        var reader = ByteReader(bytes)
        let (ordinal, sender, device): (Ordinal, UserID, DeviceID?) = try (
            reader.read(), reader.read(), reader.read()
        )
        let (recipient, id, stored): (Recipient, ClientMessageID, StoredType) = try (
            reader.read(), reader.read(), reader.read()
        )
        let content: String = try reader.read()
        let extras: String = stored.hasExtras ? try reader.read() : ""
        var message = try MessageRecord(
            conversation: conversation, seq: seq, ordinal: ordinal,
            messageID: MessageID(hash60: hash60, seq: seq), sender: sender, senderDevice: device,
            recipient: recipient, clientMessageID: id, type: stored.type, content: content,
            timestamp: reader.read(),
            clientTimestamp: reader.read(), replyTo: reader.read(), mentions: reader.read(),
            expiresInMilliseconds: reader.read())
        message.isForwarded = stored.isForwarded
        message.extras = extras
        message.amendments = try reader.read()
        if !reader.isAtEnd { message.media = try reader.read() }
        if !reader.isAtEnd {
            message.messageID = MessageID(hash60: hash60, seq: seq, restore: try reader.read())
        }
        try reader.finish()
        return message
    }
}

/// The message that was stored for a client message id, and the digest that a retry must have.
struct DedupRecord: Hashable, Sendable {
    var seq: Seq
    var digest: UInt64
}

extension DedupRecord: BinaryCodable {
    func write(into writer: inout ByteWriter) {
        writer.write(seq)
        writer.u64(digest)
    }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        seq = try reader.read()
        digest = try reader.u64()
    }
}

extension StateView {
    func message(_ id: ConversationID, _ seq: Seq, hash60: UInt64) -> MessageRecord? {
        let key = Tables.message(id, seq)
        return value(of: key).map { value in
            decoded(StatePair(key: key, value: value)) { (bytes) throws(DecodingFailure) in
                try StoredMessage.decode(bytes, conversation: id, hash60: hash60, seq: seq)
            }
        }
    }

    /// Decodes a row of the messages table.
    func message(_ pair: StatePair, of id: ConversationID, hash60: UInt64) -> MessageRecord {
        decoded(pair) { (bytes) throws(DecodingFailure) in
            guard let seq = Tables.seq(atEndOf: pair.key) else { throw .truncated }
            return try StoredMessage.decode(bytes, conversation: id, hash60: hash60, seq: seq)
        }
    }

    func dedup(_ id: ConversationID, _ sender: UserID, _ clientMessageID: ClientMessageID) -> DedupRecord? {
        record(Tables.dedup(id, sender, clientMessageID))
    }
}
