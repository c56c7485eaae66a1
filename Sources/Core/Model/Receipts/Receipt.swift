import Codec
import Vocabulary

/// Advances a member's watermark. An older or repeated receipt succeeds and changes nothing.
package struct ReceiptRequest: Hashable, Sendable {
    package enum Target: Hashable, Sendable {
        case upTo(ConversationID, Seq)
        case message(MessageID)
    }
    package var user: UserID
    package var status: ReceiptStatus
    package var target: Target
    /// No client is waiting, so the leader may delay this to batch it.
    package var mayWait: Bool

    package init(user: UserID, status: ReceiptStatus, target: Target, mayWait: Bool = false) {
        self.mayWait = mayWait
        self.user = user
        self.status = status
        self.target = target
    }
}

extension ReceiptRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(user)
        writer.u8((status == .read ? 1 : 0) | (mayWait ? 2 : 0))
        writer.write(target)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        let (user, flags) = try (reader.read(UserID.self), reader.u8())
        guard flags < 4 else { throw .unknown(field: "receipt flags", value: UInt64(flags)) }
        try self.init(
            user: user, status: flags & 1 == 0 ? .delivered : .read, target: reader.read(),
            mayWait: flags & 2 != 0)
    }
}

extension ReceiptRequest.Target: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .upTo(let conversation, let seq): writer.write(tag: 0, conversation, seq)
        case .message(let message): writer.write(tag: 1, message)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .upTo(reader.read(), reader.read())
        case 1: self = try .message(reader.read())
        case let tag: throw .unknown(field: "receipt target", value: UInt64(tag))
        }
    }
}

/// `delivered` or `read`; the client protocol uses the raw values.
package enum ReceiptStatus: String, Hashable, Sendable {
    case delivered, read
}

/// A member has received or read everything up to `seq`. Sent to the senders' devices; `read` also to the reader's
/// other devices.
package struct StatusEvent: Hashable, Sendable {
    package var conversation: ConversationID
    package var messageID: MessageID
    package var seq: Seq
    /// The member that the receipt is about.
    package var user: UserID
    package var status: ReceiptStatus
    package var timestamp: Timestamp
    /// The conversation's rev after this change.
    package var rev: Rev
    /// Only the member's own devices get it.
    package var isPrivate: Bool

    package init(
        conversation: ConversationID, messageID: MessageID, seq: Seq, user: UserID, status: ReceiptStatus,
        timestamp: Timestamp, rev: Rev, isPrivate: Bool = false
    ) {
        self.conversation = conversation
        self.messageID = messageID
        self.seq = seq
        self.user = user
        self.status = status
        self.timestamp = timestamp
        self.rev = rev
        self.isPrivate = isPrivate
    }
}

extension ReceiptStatus: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.bool(self == .read) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        self = try reader.bool() ? .read : .delivered
    }
}

extension StatusEvent: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation, messageID, seq, user)
        writer.write(status, timestamp, rev, isPrivate)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), messageID: reader.read(), seq: reader.read(), user: reader.read(),
            status: reader.read(), timestamp: reader.read(), rev: reader.read(), isPrivate: reader.read())
    }
}
