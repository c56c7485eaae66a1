import Vocabulary

/// One connection of one device, unique across nodes and restarts.
package struct SessionKey: Hashable, Sendable, Comparable {
    package var node: NodeID
    /// Assigned by the node that holds the socket: its boot epoch in the upper bits, a counter in the lower ones.
    package var number: UInt64
    package init(node: NodeID, number: UInt64) {
        self.node = node
        self.number = number
    }
    package static func < (a: Self, b: Self) -> Bool { (a.node, a.number) < (b.node, b.number) }
}

/// How much a device has of its user's conversations. Clients get it as opaque text (base64url of the binary form).
package struct SyncCursor: Hashable, Sendable {
    package struct Mark: Hashable, Sendable {
        package var conversation: ConversationID
        package var position: ConversationPosition
        package init(conversation: ConversationID, position: ConversationPosition) {
            self.conversation = conversation
            self.position = position
        }
    }
    /// Apart from `marks`, the device has everything of rows up to this version.
    package var version: InboxVersion
    /// Positions in single conversations. For all others, the position that the server has stored for the device
    /// counts.
    package var marks: [Mark]
    package init(version: InboxVersion, marks: [Mark]) {
        self.version = version
        self.marks = marks
    }
}

/// Registers a session with the leader of its user's partition, and asks for changes that the device has missed.
package struct OpenSession: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var session: SessionKey
    /// `nil`: continue from the positions that the server has stored for the device.
    package var cursor: SyncCursor?
    /// True if the session was registered before, but the leader has changed or forgotten it. It then replaces no
    /// other session of the device.
    package var isRenewal: Bool
    /// Sessions in the background do not count as online.
    package var foreground: Bool
    /// When the token was issued, if it is bound to this device. Revoking the device after that ends the session.
    package var boundSince: Timestamp?

    package init(
        user: UserID, device: DeviceID, session: SessionKey, cursor: SyncCursor?, isRenewal: Bool,
        foreground: Bool, boundSince: Timestamp? = nil
    ) {
        self.boundSince = boundSince
        self.user = user
        self.device = device
        self.session = session
        self.cursor = cursor
        self.isRenewal = isRenewal
        self.foreground = foreground
    }
}

/// The session gets all changes from now on. `missed` lists the conversations that it must catch up with first.
package struct SessionOpened: Hashable, Sendable {
    package struct Missed: Hashable, Sendable {
        package var conversation: ConversationID
        /// The device's position.
        package var position: ConversationPosition
        /// The conversation's last position, as far as the inbox knows it.
        package var head: ConversationPosition
        package init(conversation: ConversationID, position: ConversationPosition, head: ConversationPosition)
        {
            self.conversation = conversation
            self.position = position
            self.head = head
        }
    }
    /// `missed` is complete up to this version of the user's inbox.
    package var version: InboxVersion
    /// Oldest activity first.
    package var missed: [Missed]
    /// Rows whose settings may be new to the device.
    package var settings: [InboxRow]
    /// If the device's cursor is from before a restore: how much of what it knows its conversations still have.
    package var kept: [Kept] = []

    package struct Kept: Hashable, Sendable {
        package var conversation: ConversationID
        package var through: Seq
        package init(conversation: ConversationID, through: Seq) {
            self.conversation = conversation
            self.through = through
        }
    }

    /// More conversations have changed after `version`. Open the session again with a cursor of that version to get
    /// them.
    package var hasMore: Bool
    package init(
        version: InboxVersion, missed: [Missed], settings: [InboxRow] = [], hasMore: Bool = false
    ) {
        self.version = version
        self.missed = missed
        self.settings = settings
        self.hasMore = hasMore
    }
}

package struct SessionRefresh: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var session: SessionKey
    package var foreground: Bool
    package init(user: UserID, device: DeviceID, session: SessionKey, foreground: Bool) {
        self.user = user
        self.device = device
        self.session = session
        self.foreground = foreground
    }
}

/// A device has acknowledged a conversation up to a position.
package struct DeviceAck: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var conversation: ConversationID
    package var position: ConversationPosition
    package init(user: UserID, device: DeviceID, conversation: ConversationID, position: ConversationPosition)
    {
        self.user = user
        self.device = device
        self.conversation = conversation
        self.position = position
    }
}

package enum ConversationKind: UInt8, Hashable, Sendable {
    case direct = 0
    case group = 1
    /// The word of the client protocol.
    package var word: String { self == .direct ? "direct" : "group" }
}

/// A user's view of one conversation: one small row on the user's partition.
package struct InboxRow: Hashable, Sendable {
    package var conversation: ConversationID
    package var kind: ConversationKind
    /// The other user of a direct conversation.
    package var peer: UserID?
    /// A group's name; empty for direct conversations.
    package var title: String
    package var head: Seq
    package var rev: Rev
    package var lastAt: Timestamp
    /// At most 100 characters of the last message.
    package var preview: String
    /// The number of user messages up to the last one, and up to the user's last read or sent message. The difference
    /// is the unread count.
    package var headOrdinal: Ordinal
    package var markOrdinal: Ordinal
    /// The last message that the user has read.
    package var read: Seq
    package var memberEpoch: UInt64
    /// False if the user has left the group or was removed. `head` is then the last seq that it may see.
    package var isMember: Bool
    package var version: InboxVersion
    /// The rev in which `preview` last changed.
    package var previewRev = Rev.zero
    package var settings: RowSettings
    /// The user has removed everything up to here from its list. The row is hidden until a later message arrives.
    package var cleared = Seq.zero
    /// The restores that the row went through. Never sent to other nodes.
    package var restores: [RestoreMark] = []

    package init(
        conversation: ConversationID, kind: ConversationKind, peer: UserID?, title: String, head: Seq,
        rev: Rev,
        lastAt: Timestamp, preview: String, headOrdinal: Ordinal, markOrdinal: Ordinal, read: Seq,
        memberEpoch: UInt64, isMember: Bool, version: InboxVersion, settings: RowSettings = RowSettings()
    ) {
        self.conversation = conversation
        self.kind = kind
        self.peer = peer
        self.title = title
        self.head = head
        self.rev = rev
        self.lastAt = lastAt
        self.preview = preview
        self.headOrdinal = headOrdinal
        self.markOrdinal = markOrdinal
        self.read = read
        self.memberEpoch = memberEpoch
        self.isMember = isMember
        self.version = version
        self.settings = settings
    }

    package var unread: Int { headOrdinal.distance(after: markOrdinal) }

    package var isListed: Bool { cleared == .zero || head > cleared }

    /// The row's place in the conversation list.
    package var place: ConversationsCursor {
        ConversationsCursor(isPinned: settings.isPinned, lastAt: lastAt, conversation: conversation)
    }
}

package struct ConversationsQuery: Hashable, Sendable {
    package var user: UserID
    /// Returns rows that come after this place in the list; `nil` starts at the first.
    package var before: ConversationsCursor?
    package var limit: Int
    package init(user: UserID, before: ConversationsCursor?, limit: Int) {
        self.user = user
        self.before = before
        self.limit = limit
    }
}

/// A place in the conversation list, which begins with the highest.
package struct ConversationsCursor: Hashable, Sendable, Comparable {
    package var isPinned: Bool
    package var lastAt: Timestamp
    package var conversation: ConversationID
    package init(isPinned: Bool = false, lastAt: Timestamp, conversation: ConversationID) {
        self.isPinned = isPinned
        self.lastAt = lastAt
        self.conversation = conversation
    }

    package static func < (a: Self, b: Self) -> Bool {
        if a.isPinned != b.isPinned { return b.isPinned }
        return (a.lastAt, a.conversation) < (b.lastAt, b.conversation)
    }
}

package struct ConversationsPage: Hashable, Sendable {
    package var rows: [InboxRow]
    package var hasMore: Bool
    package init(rows: [InboxRow], hasMore: Bool) {
        self.rows = rows
        self.hasMore = hasMore
    }
}

package struct PresenceState: Hashable, Sendable {
    package var user: UserID
    package var online: Bool
    /// `nil` if the user was never online, or hides it.
    package var lastSeen: Timestamp?
    package init(user: UserID, online: Bool, lastSeen: Timestamp?) {
        self.user = user
        self.online = online
        self.lastSeen = lastSeen
    }
}

/// A device of a user, and the node that holds its live session.
package struct DeviceLocation: Hashable, Sendable {
    package var device: DeviceID
    /// `nil` when it is not connected.
    package var node: NodeID?
    package init(device: DeviceID, node: NodeID?) {
        self.device = device
        self.node = node
    }
}
