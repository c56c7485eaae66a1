import Codec
import Model
import Vocabulary

/// Every key of a partition's chat state. The first byte is the table; numbers are big-endian, so keys sort
/// by value; a zero byte ends a user id (user ids have no zero byte). `Table` lists the tables, and each
/// feature builds its keys in an extension.
enum Tables {
    /// The table of a key, as people read it: `members (0x05)`.
    static func name(ofKey key: [UInt8]) -> String {
        guard let number = key.first else { return "none" }
        let name = Table(rawValue: number).map { "\($0)" }
        return
            "\(name ?? "unknown") (0x\(number < 16 ? "0" : "")\(String(number, radix: 16, uppercase: true)))"
    }

    static func conversation(_ id: ConversationID) -> [UInt8] { key(.conversations, id) }

    static func byMessage(hash60: UInt64) -> [UInt8] {
        var writer = start(.byMessage, 8)
        writer.u64BigEndian(hash60)
        return writer.bytes
    }

    static func message(_ conversation: ConversationID, _ seq: Seq) -> [UInt8] {
        var writer = start(.messages, 24)
        writer.identity(conversation)
        writer.u64BigEndian(seq.raw)
        return writer.bytes
    }

    static func chain(_ conversation: ConversationID, _ seq: Seq) -> [UInt8] {
        var writer = start(.chain, 24)
        writer.identity(conversation)
        writer.u64BigEndian(seq.raw)
        return writer.bytes
    }

    static func dedup(_ conversation: ConversationID, _ sender: UserID, _ id: ClientMessageID) -> [UInt8] {
        var writer = start(.dedup, 96)
        writer.identity(conversation)
        writer.text(sender)
        writer.raw(id.text.utf8)
        return writer.bytes
    }

    static func member(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        var writer = start(.members, 16 + user.text.utf8.count)
        writer.identity(conversation)
        writer.raw(user.text.utf8)
        return writer.bytes
    }

    static func members(_ conversation: ConversationID) -> KeyRange {
        KeyRange(prefix: key(.members, conversation))
    }

    static func dirty(_ conversation: ConversationID) -> [UInt8] { key(.dirty, conversation) }
    static let allDirty = KeyRange(prefix: [Table.dirty.rawValue])

    static func user(_ user: UserID) -> [UInt8] {
        var writer = start(.users, user.text.utf8.count)
        writer.raw(user.text.utf8)
        return writer.bytes
    }

    static func positions(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        key(.positions, user, conversation)
    }

    static func inbox(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        key(.inbox, user, conversation)
    }

    /// How all inbox keys of a user begin.
    static func inboxPrefix(_ user: UserID) -> [UInt8] { start(.inbox, user).bytes }

    static func inboxVersion(_ user: UserID, _ version: InboxVersion) -> [UInt8] {
        var writer = start(.inboxVersions, user)
        writer.u64BigEndian(version.raw)
        return writer.bytes
    }

    static func inboxVersion(ofKey key: [UInt8]) -> InboxVersion {
        InboxVersion(key.suffix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }

    /// Versions after `version`, ascending.
    static func inboxVersions(_ user: UserID, after version: InboxVersion) -> KeyRange {
        let all = KeyRange(prefix: start(.inboxVersions, user).bytes)
        return KeyRange(lower: inboxVersion(user, version.next), upper: all.upper)
    }

    static func activity(_ user: UserID, _ place: ConversationsCursor) -> [UInt8] {
        var writer = start(.activity, user)
        writer.bool(place.isPinned)
        // The sign bit turned round, so that times before 1970 sort first.
        writer.u64BigEndian(UInt64(bitPattern: place.lastAt.milliseconds) ^ (1 << 63))
        writer.identity(place.conversation)
        return writer.bytes
    }

    /// All activity of `user` before `cursor`.
    static func activity(_ user: UserID, before cursor: ConversationsCursor?) -> KeyRange {
        var range = KeyRange(prefix: start(.activity, user).bytes)
        if let cursor { range.upper = activity(user, cursor) }
        return range
    }

    /// A conversation as the value of an index.
    static func value(of conversation: ConversationID) -> [UInt8] {
        var writer = ByteWriter(capacity: 16)
        writer.identity(conversation)
        return writer.bytes
    }

    /// The conversation that ends a key of the positions, inbox and activity tables, or is a whole value.
    static func conversation(atEndOf bytes: [UInt8]) -> ConversationID? {
        var reader = ByteReader(bytes.suffix(16))
        return try? reader.identity(ConversationID.self)
    }

    /// The seq that ends a key of the messages table.
    static func seq(atEndOf key: [UInt8]) -> Seq? {
        var reader = ByteReader(key.suffix(8))
        return (try? reader.u64BigEndian()).map { Seq($0) }
    }

    static func start(_ table: Table, _ capacity: Int) -> ByteWriter {
        var writer = ByteWriter(capacity: capacity + 1)
        writer.u8(table.rawValue)
        return writer
    }

    static func start(_ table: Table, _ user: UserID) -> ByteWriter {
        var writer = start(table, user.text.utf8.count + 25)
        writer.raw(user.text.utf8)
        writer.u8(0)
        return writer
    }

    static func key(_ table: Table, _ conversation: ConversationID) -> [UInt8] {
        var writer = start(table, 16)
        writer.identity(conversation)
        return writer.bytes
    }

    private static func key(_ table: Table, _ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        var writer = start(table, user)
        writer.identity(conversation)
        return writer.bytes
    }
}

/// Keys from `lower` up to, not including, `upper`.
struct KeyRange {
    var lower: [UInt8]
    var upper: [UInt8]

    init(lower: [UInt8], upper: [UInt8]) {
        self.lower = lower
        self.upper = upper
    }

    /// All keys that begin with `prefix`.
    init(prefix: [UInt8]) {
        lower = prefix
        upper = prefix
        while let last = upper.last {
            if last < 0xFF {
                upper[upper.count - 1] = last + 1
                return
            }
            upper.removeLast()
        }
    }
}

extension StateView {
    func pairs(in range: KeyRange, limit: Int = .max, reverse: Bool = false) -> [StatePair] {
        pairs(from: range.lower, to: range.upper, limit: limit, reverse: reverse)
    }
}
