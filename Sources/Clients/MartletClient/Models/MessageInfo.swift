/// How far a message has come for all of its recipients.
public enum DeliveryStatus: String, Codable, Hashable, Sendable {
    /// The cluster has stored it.
    case sent
    /// Every recipient has received it.
    case delivered
    /// Every recipient has read it.
    case read
}

/// Who has received and read a message.
public struct MessageInfo: Codable, Hashable, Sendable {
    /// One member's receipts, in milliseconds since 1970.
    public struct Member: Codable, Hashable, Sendable {
        /// The member.
        public var userID: String
        /// When a device of the member received it.
        public var deliveredAt: Int64?
        /// When the member read it.
        public var readAt: Int64?
        /// When the member left the group.
        public var leftAt: Int64?

        /// Creates a value from its parts.
        public init(userID: String, deliveredAt: Int64? = nil, readAt: Int64? = nil, leftAt: Int64? = nil) {
            self.userID = userID
            self.deliveredAt = deliveredAt
            self.readAt = readAt
            self.leftAt = leftAt
        }

        private enum CodingKeys: String, CodingKey {
            case userID = "user_id"
            case deliveredAt = "delivered_at"
            case readAt = "read_at"
            case leftAt = "left_at"
        }
    }

    /// The message.
    public var messageID: String
    /// The state that all members have reached.
    public var status: DeliveryStatus
    /// Everyone who was a member when it was sent.
    public var members: [Member]

    /// How many of the ``members`` have received it.
    public var deliveredCount: Int { members.count { $0.deliveredAt != nil || $0.readAt != nil } }
    /// How many of the ``members`` have read it.
    public var readCount: Int { members.count { $0.readAt != nil } }

    /// Creates a value from its parts.
    public init(messageID: String, status: DeliveryStatus = .sent, members: [Member] = []) {
        self.messageID = messageID
        self.status = status
        self.members = members
    }

    /// Decodes the JSON of the API.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        messageID = try fields[.messageID]
        status = try fields[.status, default: .sent]
        members = try fields[.members, default: []]
    }

    private enum CodingKeys: String, CodingKey {
        case status, members
        case messageID = "message_id"
    }
}

/// Receipts for the user's latest message in a group of more than 64 members.
public struct ReceiptCounts: Codable, Hashable, Sendable {
    /// The group.
    public var conversationID: String
    /// The message.
    public var messageID: String
    /// The message's sequence number.
    public var seq: UInt64
    /// How many members have received it.
    public var deliveredCount: Int
    /// How many members have read it.
    public var readCount: Int
    /// How many members it was sent to.
    public var memberCount: Int

    /// Creates a value from its parts.
    public init(
        conversationID: String, messageID: String, seq: UInt64, deliveredCount: Int, readCount: Int,
        memberCount: Int
    ) {
        self.conversationID = conversationID
        self.messageID = messageID
        self.seq = seq
        self.deliveredCount = deliveredCount
        self.readCount = readCount
        self.memberCount = memberCount
    }

    private enum CodingKeys: String, CodingKey {
        case seq
        case conversationID = "conversation_id"
        case messageID = "message_id"
        case deliveredCount = "delivered_count"
        case readCount = "read_count"
        case memberCount = "member_count"
    }
}
