import Codec
import Vocabulary

/// A query for a message's receipts. Its sender and the members of its group may make it.
package struct InfoQuery: Hashable, Sendable {
    package var message: MessageID
    package var user: UserID
    /// `nil` asks for all members. A page needs `FeatureLevel.boundedWork`, and is encoded by `Operation`.
    package var page: Page?

    /// Up to `limit` members, ordered by ID. Only the last page has fewer.
    package struct Page: Hashable, Sendable {
        package var after: UserID?
        package var limit: Int
        package init(after: UserID? = nil, limit: Int) {
            self.after = after
            self.limit = limit
        }
    }

    package init(message: MessageID, user: UserID, page: Page? = nil) {
        self.message = message
        self.user = user
        self.page = page
    }
}

extension Sizes {
    /// Members in one page of message info. Each can take two scans.
    package var infoPage: Int { size(256) }
}

/// The receipts of everyone who was a member when the message was sent, except its sender.
package struct MessageInfo: Hashable, Sendable {
    package struct Member: Hashable, Sendable {
        package var user: UserID
        package var deliveredAt: Timestamp?
        package var readAt: Timestamp?
        package var leftAt: Timestamp?
        package init(user: UserID, deliveredAt: Timestamp?, readAt: Timestamp?, leftAt: Timestamp?) {
            self.user = user
            self.deliveredAt = deliveredAt
            self.readAt = readAt
            self.leftAt = leftAt
        }
    }
    package var message: MessageID
    package var members: [Member]
    /// The status that all these members have reached; `nil` if some have not received the message.
    package var status: ReceiptStatus? {
        if members.isEmpty { return nil }
        if members.allSatisfy({ $0.readAt != nil }) { return .read }
        return members.allSatisfy { $0.deliveredAt != nil } ? .delivered : nil
    }

    package init(message: MessageID, members: [Member]) {
        self.message = message
        self.members = members
    }
}

extension InfoQuery: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(message, user) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(message: reader.read(), user: reader.read())
    }
}

extension InfoQuery.Page: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(after, UInt32(clamping: limit)) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(after: reader.read(), limit: Int(reader.read() as UInt32))
    }
}

extension MessageInfo: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(message, members) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(message: reader.read(), members: reader.read())
    }
}

extension MessageInfo.Member: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, deliveredAt, readAt, leftAt) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), deliveredAt: reader.read(), readAt: reader.read(), leftAt: reader.read())
    }
}

extension JSONWriter {
    package mutating func infoFields(_ info: MessageInfo) {
        field("message_id", info.message)
        key("members")
        beginArray()
        for member in info.members {
            beginObject()
            field("user_id", member.user)
            if let at = member.deliveredAt { field("delivered_at", at) }
            if let at = member.readAt { field("read_at", at) }
            if let at = member.leftAt { field("left_at", at) }
            endObject()
        }
        endArray()
        field("status", info.status.map(\.rawValue) ?? "sent")
        field("delivered_count", info.members.count { $0.deliveredAt != nil })
        field("read_count", info.members.count { $0.readAt != nil })
    }
}
