import Codec
import Vocabulary

/// One bounded step of erasure by age (rule B3). It needs `FeatureLevel.boundedWork`.
///
/// The step ends when its budget is used up, and the leader proposes the rest again.
package struct AgeErasure: Hashable, Sendable {
    /// Removes a conversation's messages with a date before `before`, oldest first.
    package struct Cut: Hashable, Sendable {
        package var conversation: ConversationID
        package var before: Timestamp

        package init(conversation: ConversationID, before: Timestamp) {
            self.conversation = conversation
            self.before = before
        }
    }

    package enum Work: Hashable, Sendable {
        case retention([Cut])
        /// Deletes disappearing messages.
        case timers(ExpiryCommand)
        /// Does the part of retention whose cost grows with the members, once for many removed messages.
        case sweep([ConversationID])
    }

    package var work: Work
    package var rowsMax: Int
    package var bytesMax: Int

    package init(_ work: Work, rowsMax: Int, bytesMax: Int) {
        self.work = work
        self.rowsMax = rowsMax
        self.bytesMax = bytesMax
    }
}

extension AgeErasure.Cut: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, before) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), before: reader.read())
    }
}

extension AgeErasure.Work: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .retention(let cuts): writer.write(tag: 0, cuts)
        case .timers(let command): writer.write(tag: 1, command)
        case .sweep(let conversations): writer.write(tag: 2, conversations)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .retention(reader.read())
        case 1: self = try .timers(reader.read())
        case 2: self = try .sweep(reader.read())
        case let tag: throw .unknown(field: "erasure by age", value: UInt64(tag))
        }
    }
}

extension AgeErasure: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(work, rowsMax, bytesMax) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(reader.read(), rowsMax: reader.read(), bytesMax: reader.read())
    }
}
