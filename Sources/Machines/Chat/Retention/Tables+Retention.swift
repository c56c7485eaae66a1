import Codec
import Model
import Vocabulary

/// Keys of the pending sweeps, and of two indexes by time: conversations' oldest messages, and disappearing
/// messages' expiries.
extension Tables {
    static func sweep(_ conversation: ConversationID) -> [UInt8] { key(.sweeps, conversation) }

    static let allSweeps = KeyRange(prefix: [Table.sweeps.rawValue])
    static let allGroupRetentions = KeyRange(prefix: [Table.groupRetentions.rawValue])

    static func oldestMessage(_ at: Timestamp, _ conversation: ConversationID) -> [UInt8] {
        var writer = ByteWriter(capacity: 25)
        writer.u8(Table.oldestMessages.rawValue)
        writer.u64BigEndian(UInt64(bitPattern: at.milliseconds) ^ (1 << 63))
        writer.identity(conversation)
        return writer.bytes
    }

    static let allOldestMessages = KeyRange(prefix: [Table.oldestMessages.rawValue])

    static func oldestMessage(of key: [UInt8]) -> (at: Timestamp, conversation: ConversationID)? {
        var reader = ByteReader(key.dropFirst())
        guard let time = try? reader.u64BigEndian(), let id = try? reader.identity(ConversationID.self) else {
            return nil
        }
        return (Timestamp(Int64(bitPattern: time ^ (1 << 63))), id)
    }

    static func expiry(_ at: Timestamp, _ conversation: ConversationID, _ seq: Seq) -> [UInt8] {
        var writer = start(.expiries, 32)
        writer.u64BigEndian(UInt64(bitPattern: at.milliseconds) ^ (1 << 63))
        writer.identity(conversation)
        writer.u64BigEndian(seq.raw)
        return writer.bytes
    }

    static let allExpiries = KeyRange(prefix: [Table.expiries.rawValue])

    static func expiry(of key: [UInt8]) -> (at: Timestamp, place: ExpiryCommand.Place)? {
        var reader = ByteReader(key.dropFirst())
        guard let time = try? reader.u64BigEndian(), let id = try? reader.identity(ConversationID.self),
            let seq = try? reader.u64BigEndian()
        else { return nil }
        let at = Timestamp(Int64(bitPattern: time ^ (1 << 63)))
        return (at, ExpiryCommand.Place(conversation: id, seq: Seq(seq)))
    }
}
