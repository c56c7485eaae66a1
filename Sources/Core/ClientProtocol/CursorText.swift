import Codec
import Model
import Vocabulary

/// Cursors as clients see them: opaque base64url without padding, `[A-Za-z0-9_-]+`.
///
/// The bytes are a kind, the fields, and a 16-bit checksum. So a truncated cursor, or one of another kind, is refused
/// (`bad_cursor`) instead of being misread.
package enum CursorText {
    package enum Kind: UInt8, Sendable {
        case sync = 0xA1, history = 0xA2, conversations = 0xA3, members = 0xB1
        case blocks = 0xA4
        case export = 0xAD
        case search = 0xAA
        case unfinishedSync = 0xBE
    }

    package static let badCursor = Refusal(
        .badCursor, "the cursor is invalid; pass it exactly as the server returned it",
        details: [.init("field", .text("cursor"))])

    package static func text(_ cursor: SyncCursor) -> String {
        guard let start = cursor.start else { return seal(.sync, cursor) }
        return seal(.unfinishedSync, UnfinishedCursor(cursor: cursor, start: start))
    }

    package static func syncCursor(_ text: String) throws(Refusal) -> SyncCursor {
        if let cursor = try? (open(text, .sync) as SyncCursor) { return cursor }
        let read: UnfinishedCursor = try open(text, .unfinishedSync)
        return SyncCursor(version: read.cursor.version, marks: read.cursor.marks, start: read.start)
    }

    /// The cursor for the next page of history. It holds a seq, so it stays valid after a failover.
    package static func text(history bound: Seq) -> String { seal(.history, bound) }

    package static func history(_ text: String) throws(Refusal) -> Seq {
        try open(text, .history)
    }

    package static func text(_ cursor: ConversationsCursor) -> String { seal(.conversations, cursor) }

    package static func conversations(_ text: String) throws(Refusal) -> ConversationsCursor {
        try open(text, .conversations)
    }

    /// The cursor for the page of a group's members or join requests that follows `user`.
    package static func text(member user: UserID) -> String { seal(.members, user) }

    package static func member(_ text: String) throws(Refusal) -> UserID {
        try user(text, .members)
    }

    package static func text(blocks after: UserID) -> String { seal(.blocks, after) }

    package static func blocks(_ text: String) throws(Refusal) -> UserID {
        try user(text, .blocks)
    }

    private static func user(_ text: String, _ kind: Kind) throws(Refusal) -> UserID {
        let unchecked: UserID = try open(text, kind)
        // A client can forge the checksum, so the ID must be validated.
        guard let user = UserID(unchecked.text) else { throw badCursor }
        return user
    }

    static func seal(_ kind: Kind, _ cursor: some BinaryCodable) -> String {
        var writer = ByteWriter()
        writer.write(tag: kind.rawValue, cursor)
        let sum = checksum(writer.bytes[...])
        writer.u8(UInt8(truncatingIfNeeded: sum))
        writer.u8(UInt8(truncatingIfNeeded: sum >> 8))
        return Base64.url(writer.bytes)
    }

    static func open<Cursor: BinaryCodable>(_ text: String, _ kind: Kind) throws(Refusal) -> Cursor {
        guard let bytes = Base64.decode(canonicalURL: text), bytes.count > 3, bytes[0] == kind.rawValue else {
            throw badCursor
        }
        let fields = bytes[..<(bytes.count - 2)]
        let sum = UInt16(bytes[bytes.count - 2]) | UInt16(bytes[bytes.count - 1]) << 8
        guard checksum(fields) == sum else { throw badCursor }
        var reader = ByteReader(fields.dropFirst(), isOfClient: true)
        do throws(DecodingFailure) {
            let cursor = try Cursor(from: &reader)
            try reader.finish()
            return cursor
        } catch {
            throw badCursor
        }
    }

    /// FNV-1a, folded to 16 bits.
    private static func checksum(_ bytes: ArraySlice<UInt8>) -> UInt16 {
        var hash: UInt32 = 2_166_136_261
        for byte in bytes { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
        return UInt16(truncatingIfNeeded: hash ^ hash >> 16)
    }
}

private struct UnfinishedCursor {
    var cursor: SyncCursor
    var start: SyncCursor.Start
}

extension UnfinishedCursor: BinaryCodable {
    func write(into writer: inout ByteWriter) { writer.write(cursor, start) }
    init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(cursor: reader.read(), start: reader.read())
    }
}
