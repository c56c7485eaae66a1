import Codec
import Vocabulary

/// Where the operator's retention begins to look.
extension Tables {
    static func oldestMessage(_ at: Timestamp, _ conversation: ConversationID) -> [UInt8] {
        var writer = ByteWriter(capacity: 25)
        writer.u8(Table.oldestMessages.rawValue)
        writer.u64BigEndian(UInt64(bitPattern: at.milliseconds) ^ (1 << 63))
        writer.identity(conversation)
        return writer.bytes
    }

    static let allOldestMessages = KeyRange(prefix: [Table.oldestMessages.rawValue])

    /// What a key of the oldest messages says.
    static func oldestMessage(of key: [UInt8]) -> (at: Timestamp, conversation: ConversationID)? {
        var reader = ByteReader(key.dropFirst())
        guard let time = try? reader.u64BigEndian(), let id = try? reader.identity(ConversationID.self) else {
            return nil
        }
        return (Timestamp(Int64(bitPattern: time ^ (1 << 63))), id)
    }
}
