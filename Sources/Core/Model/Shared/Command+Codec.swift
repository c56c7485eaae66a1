import Codec
import Vocabulary

extension Command {
    /// One log entry's payload: a format byte, a count, then the commands.
    package static func encode(_ commands: [Command]) -> [UInt8] {
        var writer = ByteWriter(capacity: 280)
        writer.write(tag: bundleFormat, commands)
        return writer.bytes
    }

    /// Reads what `encode` wrote. A format or command of a later version is an error: the replica halts (rule A1).
    package static func decode(_ bytes: [UInt8]) throws(DecodingFailure) -> [Command] {
        var reader = ByteReader(bytes)
        let format = try reader.u8()
        guard format == bundleFormat else { throw .unknown(field: "bundle format", value: UInt64(format)) }
        let commands: [Command] = try reader.read()
        try reader.finish()
        return commands
    }

    private static let bundleFormat: UInt8 = 1
}

// Commands live in logs: a tag never gets a second meaning.

extension Command: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .sendMessage(let send) where send.request.media.isEmpty:
            if let seq = send.checkedThrough {
                writer.write(tag: 5, send, seq)
            } else {
                writer.write(tag: 1, send)
            }
        case .sendMessage(let send): writer.write(tag: 231, send, send.request.media, send.request.claim)
        case .receipts(let batch): writer.write(tag: 2, batch)
        case .changeGroup(let change): writer.write(tag: change.tracksMembership ? 6 : 3, change)
        case .fanoutProgress(let marks): writer.write(tag: 4, marks)
        case .ensureUsers(let users, let at): writer.write(tag: 16, at, users)
        case .registerDevice(let device): writer.write(tag: 17, device)
        case .inboxBatch(let updates): writer.write(tag: 18, updates)
        case .deviceAcks(let batch): writer.write(tag: 19, batch)
        case .lastSeen(let marks): writer.write(tag: 20, marks)
        case .changeMessage(let change): writer.write(tag: change.isSeenByMembersOnly ? 43 : 40, change)
        case .expireMessages(let expiry): writer.write(tag: 41, expiry)
        case .setDisappearing(let request, let at): writer.write(tag: 42, at, request)
        case .privacy(let command): writer.write(tag: 80, command)
        case .memberFlags(let updates): writer.write(tag: 81, updates)
        case .account(let command): writer.write(tag: 90, command)
        case .eraseMember(let command): writer.write(tag: 91, command)
        case .pushed(let marks): writer.write(tag: 120, marks)
        case .admin(let command): writer.write(tag: 140, command)
        case .webhook(let command): writer.write(tag: 160, command)
        case .encryption(let change, let at): writer.write(tag: 180, change, at)
        case .clear(let command): writer.write(tag: 220, command)
        case .retention(let command): writer.write(tag: 221, command)
        case .redate(let command): writer.write(tag: 222, command)
        case .media(let command): writer.write(tag: 230, command)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .sendMessage(reader.read())
        case 2: self = try .receipts(reader.read())
        case 3: self = try .changeGroup(reader.read())
        case 4: self = try .fanoutProgress(reader.read())
        case 5:
            var send: SendCommand = try reader.read()
            send.checkedThrough = try reader.read(Seq.self)
            self = .sendMessage(send)
        case 6:
            var change: GroupCommand = try reader.read()
            change.tracksMembership = true
            self = .changeGroup(change)
        case 16:
            let at: Timestamp = try reader.read()
            self = try .ensureUsers(reader.read(), at: at)
        case 17: self = try .registerDevice(reader.read())
        case 18: self = try .inboxBatch(reader.read())
        case 19: self = try .deviceAcks(reader.read())
        case 20: self = try .lastSeen(reader.read())
        case 40: self = try .changeMessage(reader.read())
        case 41: self = try .expireMessages(reader.read())
        case 42:
            let at: Timestamp = try reader.read()
            self = try .setDisappearing(reader.read(), at: at)
        case 43:
            var change: MessageChangeCommand = try reader.read()
            change.isSeenByMembersOnly = true
            self = .changeMessage(change)
        case 80: self = try .privacy(reader.read())
        case 81: self = try .memberFlags(reader.read())
        case 90: self = try .account(reader.read())
        case 91: self = try .eraseMember(reader.read())
        case 120: self = try .pushed(reader.read())
        case 140: self = try .admin(reader.read())
        case 160: self = try .webhook(reader.read())
        case 180: self = try .encryption(reader.read(), at: reader.read())
        case 220: self = try .clear(reader.read())
        case 221: self = try .retention(reader.read())
        case 222: self = try .redate(reader.read())
        case 230: self = try .media(reader.read())
        case 231:
            var send: SendCommand = try reader.read()
            send.request.media = try reader.read()
            send.request.claim = try reader.read()
            self = .sendMessage(send)
        case let tag: throw .unknown(field: "command", value: UInt64(tag))
        }
    }
}

/// The files are missing here, because only some messages have them: see `Command`.
extension SendCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation)
        writer.u64(digest)
        writer.write(at, request.sender, request.device, request.clientMessageID, request.recipient)
        writer.write(StoredType(request.type, isForwarded: request.isForwarded))
        writer.write(request.content, request.clientTimestamp, request.replyTo)
        writer.write(request.mentions, request.expiresInMilliseconds, request.recipientDevices)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        let conversation: ConversationID = try reader.read()
        let digest = try reader.u64()
        let at: Timestamp = try reader.read()
        let (sender, device): (UserID, DeviceID?) = try (reader.read(), reader.read())
        let (id, recipient, stored): (ClientMessageID, Recipient, StoredType) = try (
            reader.read(), reader.read(), reader.read()
        )
        var request = try SendRequest(
            sender: sender, device: device, clientMessageID: id, recipient: recipient, type: stored.type,
            content: reader.read(),
            clientTimestamp: reader.read(), replyTo: reader.read(), mentions: reader.read(),
            expiresInMilliseconds: reader.read())
        request.isForwarded = stored.isForwarded
        request.recipientDevices = try reader.read()
        self.init(conversation: conversation, request: request, digest: digest, at: at)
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

extension GroupCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(group, actor, membersMax, at, change) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        group = try reader.read()
        self.actor = try reader.read()
        membersMax = try reader.read()
        at = try reader.read()
        change = try reader.read()
    }
}

extension FanoutMark: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, rev) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), rev: reader.read())
    }
}

extension RegisterDevice: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, device, devicesMax, at) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), device: reader.read(), devicesMax: reader.read(), at: reader.read())
    }
}

extension InboxUpdate: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, UnversionedRow(row)) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), row: reader.read(UnversionedRow.self).row)
    }
}

/// An inbox row without its version, as commands and the inbox table contain it.
package struct UnversionedRow: BinaryCodable {
    package var row: InboxRow
    package init(_ row: InboxRow) { self.row = row }

    package func write(into writer: inout ByteWriter) {
        writer.write(row.conversation, row.kind, row.peer, row.title, row.head, row.rev)
        writer.write(row.lastAt, row.preview, row.headOrdinal, row.markOrdinal, row.read)
        writer.write(row.memberEpoch, row.isMember, row.previewRev, row.settings, row.cleared)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        row = try InboxRow(
            conversation: reader.read(), kind: reader.read(), peer: reader.read(), title: reader.read(),
            head: reader.read(), rev: reader.read(), lastAt: reader.read(), preview: reader.read(),
            headOrdinal: reader.read(), markOrdinal: reader.read(), read: reader.read(),
            memberEpoch: reader.read(), isMember: reader.read(), version: .zero)
        row.previewRev = try reader.read()
        row.settings = try reader.read()
        row.cleared = try reader.read()
    }
}

extension DeviceVersion: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, device, version) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), device: reader.read(), version: reader.read())
    }
}

extension DeviceAckBatch: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(at, acks, versions) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(at: reader.read(), acks: reader.read(), versions: reader.read())
    }
}

extension LastSeenMark: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, at) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), at: reader.read())
    }
}
