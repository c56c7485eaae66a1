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

// Commands are stored in logs. Never reuse a tag.

extension Command: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .sendMessage(let send) where send.storesCompactly:
            writer.write(tag: 181, send, send.checkedThrough, send.request.media, send.request.claim)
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
        case .sweep(let command): writer.write(tag: 10, command)
        case .ensureUsers(let users, let at): writer.write(tag: 16, at, users)
        case .registerDevice(let device): writer.write(tag: 17, device)
        case .inboxBatch(let updates, let dropsIndexes): writer.write(tag: dropsIndexes ? 23 : 18, updates)
        case .deviceAcks(let batch): writer.write(tag: 19, batch)
        case .lastSeen(let marks): writer.write(tag: 20, marks)
        case .attendance(let attendance): writer.write(tag: attendance.isAgreed ? 22 : 21, attendance)
        case .changeMessage(let change): writer.write(tag: change.isSeenByMembersOnly ? 43 : 40, change)
        case .expireMessages(let expiry): writer.write(tag: 41, expiry)
        case .setDisappearing(let request, let at): writer.write(tag: 42, at, request)
        case .privacy(let command): writer.write(tag: 80, command)
        case .memberFlags(let updates): writer.write(tag: 81, updates)
        case .account(let command): writer.write(tag: 90, command)
        case .eraseMember(let command):
            writer.write(
                tag: (command.marksMember ? 93 : 91) + (command.request.keepsImports ? 1 : 0), command)
        case .pushed(let marks): writer.write(tag: 120, marks)
        case .countUnread(let user, let at): writer.write(tag: 121, user, at)
        case .admin(let command): writer.write(tag: 140, command)
        case .webhook(let command): writer.write(tag: 160, command)
        case .encryption(let change, let at): writer.write(tag: 180, change, at)
        case .call(let command): writer.write(tag: 200, command)
        case .clear(let command): writer.write(tag: 220, command)
        case .retention(let command): writer.write(tag: command.keepsCommits ? 223 : 221, command)
        case .eraseByAge(let step): writer.write(tag: 225, step)
        case .redate(let command):
            if let step = command.step {
                writer.write(tag: 224, command, step)
            } else {
                writer.write(tag: 222, command)
            }
        case .media(let command): writer.write(tag: 230, command)
        case .index(let command): writer.write(tag: 240, command)
        case .restore(let step): writer.write(tag: 241, step)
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
        case 10: self = try .sweep(reader.read())
        case 16:
            let at: Timestamp = try reader.read()
            self = try .ensureUsers(reader.read(), at: at)
        case 17: self = try .registerDevice(reader.read())
        case 18: self = try .inboxBatch(reader.read())
        case 19: self = try .deviceAcks(reader.read())
        case 20: self = try .lastSeen(reader.read())
        case 21: self = try .attendance(reader.read())
        case 22:
            var attendance: PresenceChanges = try reader.read()
            attendance.isAgreed = true
            self = .attendance(attendance)
        case 23: self = try .inboxBatch(reader.read(), dropsIndexes: true)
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
        case let tag where (91...94).contains(tag):
            var step: EraseMemberCommand = try reader.read()
            step.request.keepsImports = tag == 92 || tag == 94
            step.marksMember = tag >= 93
            self = .eraseMember(step)
        case 120: self = try .pushed(reader.read())
        case 121: self = try .countUnread(reader.read(), at: reader.read())
        case 140: self = try .admin(reader.read())
        case 160: self = try .webhook(reader.read())
        case 180: self = try .encryption(reader.read(), at: reader.read())
        case 181:
            var send: SendCommand = try reader.read()
            send.storesCompactly = true
            send.checkedThrough = try reader.read(Seq?.self)
            send.request.media = try reader.read()
            send.request.claim = try reader.read()
            self = .sendMessage(send)
        case 200: self = try .call(reader.read())
        case 220: self = try .clear(reader.read())
        case 221: self = try .retention(reader.read())
        case 222: self = try .redate(reader.read())
        case 223:
            var command: RetentionCommand = try reader.read()
            command.keepsCommits = true
            self = .retention(command)
        case 224:
            var command = try reader.read(RedateCommand.self)
            command.step = try reader.read(RedateCommand.Step.self)
            self = .redate(command)
        case 225: self = try .eraseByAge(reader.read())
        case 230: self = try .media(reader.read())
        case 231:
            var send: SendCommand = try reader.read()
            send.request.media = try reader.read()
            send.request.claim = try reader.read()
            self = .sendMessage(send)
        case 240: self = try .index(reader.read())
        case 241: self = try .restore(reader.read())
        case let tag: throw .unknown(field: "command", value: UInt64(tag))
        }
    }
}
