/// A row of the conversation list.
public struct Conversation: Codable, Hashable, Identifiable, Sendable {
    /// The two kinds of conversation.
    public enum Kind: String, Codable, Hashable, Sendable {
        /// Between two users.
        case direct
        /// Among the members of a group.
        case group
    }

    /// The ID that history and settings take. For a group, it is also the group's ID.
    public var conversationID: String
    /// Whether it is with one person or a group.
    public var kind: Kind
    /// The name of the other person or of the group.
    public var title: String
    /// The other person of a direct conversation.
    public var peerID: String?
    /// The media ID of a group's picture.
    public var avatar: String?
    /// The sequence number of the latest message.
    public var lastSeq: UInt64
    /// The time of the latest message, in milliseconds since 1970.
    public var lastMessageAt: Int64
    /// The beginning of the latest message.
    public var lastMessagePreview: String
    /// The number of messages that the user has not read.
    public var unreadCount: Int
    /// Whether the user marked it as unread.
    public var isMarkedUnread: Bool
    /// When notifications resume, in milliseconds since 1970.
    public var mutedUntil: Int64?
    /// Whether it stays at the top of the list.
    public var isPinned: Bool
    /// Whether the user archived it.
    public var isArchived: Bool
    /// The user has cleared the messages up to this one.
    public var clearedSeq: UInt64?
    /// Whether the server accepts only MLS messages in it.
    ///
    /// For display only, because it can be false during an outage. Use ``MartletClient/isEncrypted(_:)`` before sending.
    public var isEncrypted: Bool
    /// Whether one of the two people has blocked the other. Always false in lists.
    public var isBlocked: Bool
    /// The lifetime of new messages; 0 means unlimited. Absent in lists.
    public var disappearingMilliseconds: Int64?
    /// The IDs of the pinned messages. Empty in lists.
    public var pins: [String]

    /// The same as ``conversationID``.
    public var id: String { conversationID }

    /// Creates a value from its parts.
    public init(
        conversationID: String, kind: Kind, title: String, peerID: String? = nil, avatar: String? = nil,
        lastSeq: UInt64 = 0, lastMessageAt: Int64 = 0, lastMessagePreview: String = "", unreadCount: Int = 0,
        isMarkedUnread: Bool = false, mutedUntil: Int64? = nil, isPinned: Bool = false,
        isArchived: Bool = false, clearedSeq: UInt64? = nil, isEncrypted: Bool = false,
        isBlocked: Bool = false, disappearingMilliseconds: Int64? = nil, pins: [String] = []
    ) {
        self.conversationID = conversationID
        self.kind = kind
        self.title = title
        self.peerID = peerID
        self.avatar = avatar
        self.lastSeq = lastSeq
        self.lastMessageAt = lastMessageAt
        self.lastMessagePreview = lastMessagePreview
        self.unreadCount = unreadCount
        self.isMarkedUnread = isMarkedUnread
        self.mutedUntil = mutedUntil
        self.isPinned = isPinned
        self.isArchived = isArchived
        self.clearedSeq = clearedSeq
        self.isEncrypted = isEncrypted
        self.isBlocked = isBlocked
        self.disappearingMilliseconds = disappearingMilliseconds
        self.pins = pins
    }

    /// The recipient of messages in this conversation.
    public var recipient: Recipient { peerID.map(Recipient.user) ?? .group(conversationID) }

    /// Decodes the JSON of the API.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        conversationID = try fields[.conversationID]
        kind = try fields[.kind]
        title = try fields[.title]
        peerID = try fields[.peerID, default: nil]
        avatar = try fields[.avatar, default: nil]
        lastSeq = try fields[.lastSeq, default: 0]
        lastMessageAt = try fields[.lastMessageAt, default: 0]
        lastMessagePreview = try fields[.lastMessagePreview, default: ""]
        unreadCount = try fields[.unreadCount, default: 0]
        isMarkedUnread = try fields[.isMarkedUnread, default: false]
        mutedUntil = try fields[.mutedUntil, default: nil]
        isPinned = try fields[.isPinned, default: false]
        isArchived = try fields[.isArchived, default: false]
        clearedSeq = try fields[.clearedSeq, default: nil]
        isEncrypted = try fields[.isEncrypted, default: false]
        isBlocked = try fields[.isBlocked, default: false]
        disappearingMilliseconds = try fields[.disappearingMilliseconds, default: nil]
        pins = try fields[.pins, default: []]
    }

    private enum CodingKeys: String, CodingKey {
        case kind, title, avatar, pins
        case conversationID = "conversation_id"
        case peerID = "peer_id"
        case lastSeq = "last_seq"
        case lastMessageAt = "last_message_at"
        case lastMessagePreview = "last_message_preview"
        case unreadCount = "unread_count"
        case isMarkedUnread = "marked_unread"
        case mutedUntil = "muted_until"
        case isPinned = "pinned"
        case isArchived = "archived"
        case clearedSeq = "cleared_seq"
        case isEncrypted = "encrypted"
        case isBlocked = "blocked"
        case disappearingMilliseconds = "disappearing_ms"
    }
}

/// The user's current settings for a conversation, after a change on any device.
public struct ConversationChange: Codable, Hashable, Sendable {
    /// The conversation that changed.
    public var conversationID: String
    /// The number of unread messages, if it is reported.
    public var unreadCount: Int?
    /// Whether the user marked it as unread.
    public var isMarkedUnread: Bool
    /// When notifications resume, in milliseconds since 1970.
    public var mutedUntil: Int64?
    /// Whether it stays at the top of the list.
    public var isPinned: Bool
    /// Whether the user archived it.
    public var isArchived: Bool
    /// The user has cleared the messages up to this one.
    public var clearedSeq: UInt64?
    /// Whether it has left the list. Drop its messages up to ``clearedSeq``.
    public var isDeleted: Bool

    /// Creates a value from its parts.
    public init(
        conversationID: String, unreadCount: Int? = nil, isMarkedUnread: Bool = false,
        mutedUntil: Int64? = nil, isPinned: Bool = false, isArchived: Bool = false, clearedSeq: UInt64? = nil,
        isDeleted: Bool = false
    ) {
        self.conversationID = conversationID
        self.unreadCount = unreadCount
        self.isMarkedUnread = isMarkedUnread
        self.mutedUntil = mutedUntil
        self.isPinned = isPinned
        self.isArchived = isArchived
        self.clearedSeq = clearedSeq
        self.isDeleted = isDeleted
    }

    /// Decodes the JSON of the API.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        conversationID = try fields[.conversationID]
        unreadCount = try fields[.unreadCount, default: nil]
        isMarkedUnread = try fields[.isMarkedUnread, default: false]
        mutedUntil = try fields[.mutedUntil, default: nil]
        isPinned = try fields[.isPinned, default: false]
        isArchived = try fields[.isArchived, default: false]
        clearedSeq = try fields[.clearedSeq, default: nil]
        isDeleted = try fields[.isDeleted, default: false]
    }

    private enum CodingKeys: String, CodingKey {
        case conversationID = "conversation_id"
        case unreadCount = "unread_count"
        case isMarkedUnread = "marked_unread"
        case mutedUntil = "muted_until"
        case isPinned = "pinned"
        case isArchived = "archived"
        case clearedSeq = "cleared_seq"
        case isDeleted = "deleted"
    }
}
