/// A group, as one of its members sees it.
public struct GroupInfo: Codable, Hashable, Identifiable, Sendable {
    /// The group's ID, which is also its conversation ID.
    public var groupID: String
    /// The group's name.
    public var name: String
    /// What the group is about.
    public var description: String?
    /// The media ID of the group's picture.
    public var avatar: String?
    /// Who may do what.
    public var settings: GroupSettings
    /// The latest sequence number of the conversation.
    public var seq: UInt64
    /// The number of members.
    public var memberCount: Int
    /// This user's role.
    public var role: GroupRole?
    /// Who created the group.
    public var creatorID: String?
    /// When it was created, in milliseconds since 1970.
    public var createdAt: Int64?
    /// Whether the owner deleted it, which makes it read-only.
    public var isDeleted: Bool
    /// Whether the server accepts only MLS messages in it.
    ///
    /// For display only, because it can be false during an outage. Use ``MartletClient/isEncrypted(_:)`` before sending.
    public var isEncrypted: Bool

    /// The same as ``groupID``.
    public var id: String { groupID }

    /// Creates a value from its parts.
    public init(
        groupID: String, name: String, description: String? = nil, avatar: String? = nil,
        settings: GroupSettings = GroupSettings(), seq: UInt64 = 0, memberCount: Int = 0,
        role: GroupRole? = nil, creatorID: String? = nil, createdAt: Int64? = nil, isDeleted: Bool = false,
        isEncrypted: Bool = false
    ) {
        self.groupID = groupID
        self.name = name
        self.description = description
        self.avatar = avatar
        self.settings = settings
        self.seq = seq
        self.memberCount = memberCount
        self.role = role
        self.creatorID = creatorID
        self.createdAt = createdAt
        self.isDeleted = isDeleted
        self.isEncrypted = isEncrypted
    }

    /// Decodes the JSON of the API.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        groupID = try fields[.groupID]
        name = try fields[.name]
        description = try fields[.description, default: nil]
        avatar = try fields[.avatar, default: nil]
        settings = try fields[.settings, default: GroupSettings()]
        seq = try fields[.seq, default: 0]
        memberCount = try fields[.memberCount, default: 0]
        role = try fields[.role, default: nil]
        creatorID = try fields[.creatorID, default: nil]
        createdAt = try fields[.createdAt, default: nil]
        isDeleted = try fields[.isDeleted, default: false]
        isEncrypted = try fields[.isEncrypted, default: false]
    }

    private enum CodingKeys: String, CodingKey {
        case name, description, avatar, settings, seq, role
        case groupID = "group_id"
        case memberCount = "member_count"
        case creatorID = "creator_id"
        case createdAt = "created_at"
        case isDeleted = "deleted"
        case isEncrypted = "encrypted"
    }
}

/// A group's permissions. In a request, `nil` leaves a setting as it is.
public struct GroupSettings: Codable, Hashable, Sendable {
    /// The members who have a permission.
    public enum Audience: String, Codable, Hashable, Sendable {
        /// Every member.
        case all
        /// The owner and the admins.
        case admins
    }

    /// How much of the past a new member sees.
    public enum History: String, Codable, Hashable, Sendable {
        /// Nothing.
        case hidden = "none"
        /// The latest ``GroupSettings/historyLast`` messages.
        case last
        /// Everything.
        case all
    }

    /// Who may send. The default is `all`.
    public var send: Audience?
    /// Who may change the name or description and pin messages. The default is `admins`.
    public var editInfo: Audience?
    /// Who may add members and create invites. The default is `admins`.
    public var addMembers: Audience?
    /// Whether an admin must approve those who join by invite.
    public var approvesJoins: Bool?
    /// The earlier messages that new members can read. The default is `hidden`.
    public var history: History?
    /// The number of earlier messages shown when ``history`` is `last`.
    public var historyLast: Int?

    /// Creates a value from its parts.
    public init(
        send: Audience? = nil, editInfo: Audience? = nil, addMembers: Audience? = nil,
        approvesJoins: Bool? = nil, history: History? = nil, historyLast: Int? = nil
    ) {
        self.send = send
        self.editInfo = editInfo
        self.addMembers = addMembers
        self.approvesJoins = approvesJoins
        self.history = history
        self.historyLast = historyLast
    }

    private enum CodingKeys: String, CodingKey {
        case send, history
        case editInfo = "edit_info"
        case addMembers = "add_members"
        case approvesJoins = "approve_joins"
        case historyLast = "history_last"
    }
}
