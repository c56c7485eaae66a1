import Codec
import Vocabulary

extension ConversationPosition: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(seq, rev) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(seq: reader.read(), rev: reader.read())
    }
}

extension SendRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(
            sender, device, clientMessageID, recipient,
            MarkedType(type, hasMedia: !media.isEmpty, isForwarded: isForwarded))
        writer.write(content, clientTimestamp, replyTo, mentions, expiresInMilliseconds)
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

extension SentResult: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(messageID, conversation, seq, timestamp, duplicate)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            messageID: reader.read(), conversation: reader.read(), seq: reader.read(),
            timestamp: reader.read(), duplicate: reader.read())
    }
}

extension ReceiptRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, status, target) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), status: reader.read(), target: reader.read())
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

extension HistoryQuery.Order: BinaryCodable {}

extension HistoryQuery: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation, user, bound, order, limit, proof)
        writer.write(isStaleAllowed, minSeq)
        switch around {
        case nil: writer.write(tag: 0)
        case .seq(let seq): writer.write(tag: 1, seq)
        case .message(let message): writer.write(tag: 2, message)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), user: reader.read(), bound: reader.read(), order: reader.read(),
            limit: reader.read(), proof: reader.read())
        isStaleAllowed = try reader.read()
        minSeq = try reader.read()
        switch try reader.u8() {
        case 0: break
        case 1: around = try .seq(reader.read())
        case 2: around = try .message(reader.read())
        case let tag: throw .unknown(field: "history place", value: UInt64(tag))
        }
    }
}

extension HistoryPage: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(messages, hasMore, newest, links, hasPrevious, gone)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            messages: reader.read(), hasMore: reader.read(), newest: reader.read(), links: reader.read())
        hasPrevious = try reader.read()
        gone = try reader.read()
    }
}

extension CatchUpQuery: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, user, after, limit) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), user: reader.read(), after: reader.read(), limit: reader.read())
    }
}

extension CatchUpPage: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(messages, statuses, position, hasMore)
        writer.write(updates, form, counts)
        writer.write(gone != nil)
        if let gone { writer.write(gone.lowerBound, gone.upperBound) }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            messages: reader.read(), statuses: reader.read(), position: reader.read(), hasMore: reader.read())
        updates = try reader.read()
        form = try reader.read()
        counts = try reader.read()
        guard try reader.bool() else { return }
        let (first, last): (Seq, Seq) = try (reader.read(), reader.read())
        guard first <= last else { throw .unknown(field: "range of seqs", value: first.raw) }
        gone = first...last
    }
}

extension GroupRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(group, actor, change) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(group: reader.read(), actor: reader.read(), change: reader.read())
    }
}

extension GroupResult: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(group, name, seq, members, invite, isPending)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            group: reader.read(), name: reader.read(), seq: reader.read(), members: reader.read(),
            invite: reader.read(), isPending: reader.read())
    }
}

extension MemberResult: BinaryCodable {}

extension GroupResult.Member: BinaryCodable {
    /// The role is a word here; everywhere else it is a byte.
    package func write(into writer: inout ByteWriter) { writer.write(user, role.rawValue, result) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        user = try reader.read()
        guard let role = GroupRole(rawValue: try reader.text()) else {
            throw .unknown(field: "group role", value: 0)
        }
        self.role = role
        result = try reader.read()
    }
}
