import Codec
import Model
import Vocabulary

/// Typed access to the tables. If a value cannot be decoded, the process must not continue: the store has verified
/// the bytes, so another version must have written them.
extension StateView {
    func conversation(_ id: ConversationID) -> ConversationRecord? { record(Tables.conversation(id)) }

    /// The last seq of a conversation; `nil` if it does not exist.
    func head(of id: ConversationID) -> Seq? {
        let key = Tables.conversation(id)
        return value(of: key).map { decoded(StatePair(key: key, value: $0), ConversationRecord.head(in:)) }
    }

    /// A present or former member.
    func member(
        _ user: UserID, of id: ConversationID, _ conversation: ConversationRecord
    ) -> ConversationMember? {
        if conversation.kind == .direct { return conversation.sides.first { $0.user == user } }
        return record(Tables.member(id, user))
    }

    /// All present and former members, ordered by id.
    func members(of id: ConversationID, _ conversation: ConversationRecord) -> [ConversationMember] {
        if conversation.kind == .direct { return conversation.sides }
        return members(in: Tables.members(id), limit: .max)
    }

    /// Rows of a group's members.
    func members(in range: KeyRange, limit: Int) -> [ConversationMember] {
        pairs(in: range, limit: limit).map { decoded($0) }
    }

    func message(_ id: ConversationID, _ seq: Seq, hash60: UInt64) -> MessageRecord? {
        let key = Tables.message(id, seq)
        return value(of: key).map { value in
            decoded(StatePair(key: key, value: value)) { (bytes) throws(DecodingFailure) in
                try StoredMessage.decode(bytes, conversation: id, hash60: hash60, seq: seq)
            }
        }
    }

    func dedup(_ id: ConversationID, _ sender: UserID, _ clientMessageID: ClientMessageID) -> DedupRecord? {
        record(Tables.dedup(id, sender, clientMessageID))
    }

    func user(_ user: UserID) -> UserRecord? { record(Tables.user(user)) }

    func positions(_ user: UserID, _ conversation: ConversationID) -> PositionsRecord? {
        record(Tables.positions(user, conversation))
    }

    func inboxRow(_ user: UserID, _ conversation: ConversationID) -> InboxRow? {
        record(Tables.inbox(user, conversation), StoredRow.self)?.row
    }

    func record<Record: BinaryCodable>(_ key: [UInt8], _: Record.Type = Record.self) -> Record? {
        value(of: key).map { decoded(StatePair(key: key, value: $0)) }
    }

    func decoded<Record: BinaryCodable>(_ pair: StatePair) -> Record {
        decoded(pair) { (bytes) throws(DecodingFailure) in try Record(decoding: bytes) }
    }

    func decoded<T>(_ pair: StatePair, _ decode: ([UInt8]) throws(DecodingFailure) -> T) -> T {
        do { return try decode(pair.value) } catch { unreadable(pair.key, error) }
    }

    private func unreadable(_ key: [UInt8], _ failure: DecodingFailure) -> Never {
        var isOfNewerBuild = false
        if case .unknown = failure { isOfNewerBuild = true }
        unreadable(
            UnreadableRow(
                table: Tables.name(ofKey: key), key: key, reason: "\(failure)", isOfNewerBuild: isOfNewerBuild
            ))
    }
}

extension StateTransaction {
    mutating func put(_ id: ConversationID, _ conversation: ConversationRecord) {
        set(Tables.conversation(id), conversation.encoded(capacity: 256))
    }

    /// Stores a member of a group. The members of a direct conversation are stored with the conversation.
    mutating func put(_ member: ConversationMember, of id: ConversationID) {
        set(Tables.member(id, member.user), member.encoded())
    }

    mutating func put(_ user: UserID, _ record: UserRecord) { set(Tables.user(user), record.encoded()) }

    mutating func put(_ user: UserID, _ row: InboxRow) {
        set(Tables.inbox(user, row.conversation), StoredRow(row: row).encoded(capacity: 256))
    }
}

/// A row of the inbox table.
private struct StoredRow: BinaryCodable {
    var row: InboxRow

    init(row: InboxRow) { self.row = row }

    func write(into writer: inout ByteWriter) {
        writer.write(row.version, UnversionedRow(row))
        // Added later: a row without them keeps its old bytes.
        if !row.restores.isEmpty { writer.write(row.restores) }
    }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        let version: InboxVersion = try reader.read()
        row = try reader.read(UnversionedRow.self).row
        row.version = version
        if !reader.isAtEnd { row.restores = try reader.read() }
    }
}
