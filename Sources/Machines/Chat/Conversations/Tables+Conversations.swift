import Codec
import Vocabulary

extension Tables {
    static func conversation(_ id: ConversationID) -> [UInt8] { key(.conversations, id) }

    static func member(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        var writer = start(.members, 16 + user.text.utf8.count)
        writer.identity(conversation)
        writer.raw(user.text.utf8)
        return writer.bytes
    }

    static func members(_ conversation: ConversationID) -> KeyRange {
        KeyRange(prefix: key(.members, conversation))
    }
}
