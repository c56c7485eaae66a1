import Codec
import Vocabulary

extension Tables {
    static func dirty(_ conversation: ConversationID) -> [UInt8] { key(.dirty, conversation) }
    static let allDirty = KeyRange(prefix: [Table.dirty.rawValue])
}
