import Codec
import Model
import Vocabulary

/// Keys of incoming webhooks and outgoing events.
extension Tables {
    static func hook(_ group: ConversationID, _ hook: HookID) -> [UInt8] {
        webhookKey(.hooks, group) + hook.encoded(capacity: 16)
    }

    static func hooks(_ group: ConversationID) -> KeyRange { KeyRange(prefix: webhookKey(.hooks, group)) }
    static func botName(_ hook: HookID) -> [UInt8] { webhookKey(.botNames, hook) }

    static let eventRecording = [Table.eventRecording.rawValue]
    static let allEventRecording = KeyRange(prefix: eventRecording)

    static func eventBacklog(_ conversation: ConversationID) -> [UInt8] {
        webhookKey(.eventBacklog, conversation)
    }

    /// The backlog's rows after a conversation, or all of them.
    static func eventBacklog(after conversation: ConversationID?) -> KeyRange {
        var range = KeyRange(prefix: [Table.eventBacklog.rawValue])
        if let conversation { range.lower = eventBacklog(conversation) + [0] }
        return range
    }

    private static func webhookKey(_ table: Table, _ id: some Identity128) -> [UInt8] {
        var writer = ByteWriter(capacity: 33)
        writer.u8(table.rawValue)
        writer.identity(id)
        return writer.bytes
    }
}
