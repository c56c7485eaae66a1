import Codec
import Vocabulary

extension SessionKey: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(node, number) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(node: reader.read(), number: reader.read())
    }
}

extension SyncCursor: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(version, marks) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(version: reader.read(), marks: reader.read())
    }
}

extension SyncCursor.Mark: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, position) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), position: reader.read())
    }
}

extension OpenSession: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(user, device, session, cursor)
        writer.write(isRenewal, foreground, boundSince)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), device: reader.read(), session: reader.read(), cursor: reader.read(),
            isRenewal: reader.read(), foreground: reader.read(), boundSince: reader.read())
    }
}

/// `hasMore` and `kept` are missing here: only some answers have them (see `OperationResult`).
extension SessionOpened: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(version, missed, settings) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(version: reader.read(), missed: reader.read(), settings: reader.read())
    }
}

extension SessionOpened.Missed: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, position, head) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), position: reader.read(), head: reader.read())
    }
}

extension SessionOpened.Kept: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, through) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), through: reader.read())
    }
}

extension SessionRefresh: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, device, session, foreground) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), device: reader.read(), session: reader.read(), foreground: reader.read())
    }
}

extension DeviceAck: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, device, conversation, position) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), device: reader.read(), conversation: reader.read(), position: reader.read())
    }
}

extension ConversationKind: BinaryCodable {}

extension InboxRow: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation, kind, peer, title, head, rev)
        writer.write(lastAt, preview, headOrdinal, markOrdinal, read, memberEpoch)
        writer.write(isMember, version, settings, previewRev, cleared)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), kind: reader.read(), peer: reader.read(), title: reader.read(),
            head: reader.read(), rev: reader.read(), lastAt: reader.read(), preview: reader.read(),
            headOrdinal: reader.read(), markOrdinal: reader.read(), read: reader.read(),
            memberEpoch: reader.read(), isMember: reader.read(), version: reader.read(),
            settings: reader.read())
        previewRev = try reader.read()
        cleared = try reader.read()
    }
}

extension ConversationsQuery: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, before, limit) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), before: reader.read(), limit: reader.read())
    }
}

extension ConversationsCursor: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(isPinned, lastAt, conversation) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(isPinned: reader.read(), lastAt: reader.read(), conversation: reader.read())
    }
}

extension ConversationsPage: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(rows, hasMore) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(rows: reader.read(), hasMore: reader.read())
    }
}

extension PresenceState: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, online, lastSeen) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), online: reader.read(), lastSeen: reader.read())
    }
}

extension DeviceLocation: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(device, node) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(device: reader.read(), node: reader.read())
    }
}
