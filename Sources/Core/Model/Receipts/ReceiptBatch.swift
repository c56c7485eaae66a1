import Codec
import Vocabulary

/// How much of a conversation one member has received and read. Zero: unchanged.
package struct ReceiptMark: Hashable, Sendable {
    package var conversation: ConversationID
    package var user: UserID
    package var delivered: Seq
    package var read: Seq

    package init(conversation: ConversationID, user: UserID, delivered: Seq, read: Seq) {
        self.conversation = conversation
        self.user = user
        self.delivered = delivered
        self.read = read
    }
}

/// Receipts in any conversations of one partition, with a common time.
package struct ReceiptBatch: Hashable, Sendable {
    package var at: Timestamp
    package var marks: [ReceiptMark]

    package init(at: Timestamp, marks: [ReceiptMark]) {
        self.at = at
        self.marks = marks
    }
}

extension ReceiptBatch: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(at, marks) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(at: reader.read(), marks: reader.read())
    }
}

extension ReceiptMark: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, user, delivered, read) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), user: reader.read(), delivered: reader.read(), read: reader.read())
    }
}
