import Codec
import Vocabulary

struct ShownMessage: Hashable {
    var conversation: ConversationID
    var seq: UInt64
    var messageID: String
    /// Empty for a system message.
    var sender: String
    var id: String
    var content: String
    var replyTo: String?
    var isSystem: Bool
    var isDeleted: Bool
    var reactions: [UserID: String]
    var isPinned: Bool
    var annotations: [AnnotationWrite] = []
    /// As JSON; empty if there are none.
    var extras = ""

    func isSame(as stored: ChatLedger.Message, for user: UserID, mayHaveDisappeared: Bool) -> Bool {
        if isSystem != stored.isSystem || messageID != stored.messageID.description { return false }
        if isSystem { return true }
        guard sender == stored.sender.text, id == stored.id.text else { return false }
        if isDeleted {
            return content.isEmpty && extras.isEmpty && annotations.isEmpty && replyTo == nil
                && (stored.isGone(for: user) || mayHaveDisappeared)
        }
        guard extras == stored.extras,
            annotations.allSatisfy({ $0.isShown(to: user) && stored.fate.annotations.log.contains($0) })
        else { return false }
        return stored.hasHad(content) && replyTo == stored.replyTo?.description
    }

    init?(_ object: JSONObject, isSystem: Bool) {
        guard let conversation = object.conversation, let seq = object.number("seq"),
            let messageID = object.text("message_id")
        else { return nil }
        self.conversation = conversation
        self.seq = seq
        self.messageID = messageID
        sender = object.text("sender_id") ?? ""
        id = object.text("client_message_id") ?? ""
        content = object.text("content") ?? ""
        replyTo = object.text("reply_to")
        self.isSystem = isSystem
        isDeleted = object["deleted"] == .bool(true)
        isPinned = object["pinned"] == .bool(true)
        if let value = object["extras"] {
            var json = JSONWriter()
            json.value(value)
            extras = String(decoding: json.bytes, as: UTF8.self)
        }
        if case .array(let values)? = object["annotations"] {
            for case .object(let value) in values {
                guard let write = AnnotationWrite(value) else { return nil }
                annotations.append(write)
            }
        }
        reactions = [:]
        guard case .array(let values)? = object["reactions"] else { return }
        for case .object(let value) in values {
            guard let emoji = value.text("emoji"), case .array(let users)? = value["user_ids"] else {
                return nil
            }
            for case .string(let user) in users { reactions[UserID(unchecked: user)] = emoji }
        }
    }
}

/// One message on a device's screen: as it was shown, with every update since.
struct ShownState: Hashable {
    /// Whether the device has received or sent the message itself. A device that was added later may have
    /// only some updates, and an edit alone does not give it the whole message.
    var isShown = false
    var content: String?
    var isDeleted = false
    var reactions: [UserID: String] = [:]
    var isPinned = false
    var annotations: [AnnotationSlot: AnnotationWrite] = [:]

    init() {}

    init(_ message: ShownMessage) {
        isShown = true
        content = message.content
        isDeleted = message.isDeleted
        reactions = message.reactions
        isPinned = message.isPinned
        for write in message.annotations { annotations[write.slot] = write }
    }
}
