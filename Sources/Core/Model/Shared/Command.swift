import Vocabulary

/// One change of the replicated chat state, as a partition's log stores it.
///
/// The command contains everything that is needed to apply it. The leader adds times, limits and digests, so that
/// every replica computes the same result (rule A1).
package indirect enum Command: Hashable, Sendable {
    // On the conversation's partition.
    case sendMessage(SendCommand)
    case receipts(ReceiptBatch)
    case changeGroup(GroupCommand)
    /// All partitions of the members know these conversations up to these revs.
    case fanoutProgress([FanoutMark])
    case changeMessage(MessageChangeCommand)
    case expireMessages(ExpiryCommand)
    case setDisappearing(DisappearingRequest, at: Timestamp)
    case webhook(WebhookCommand)

    // On the user's partition.
    case ensureUsers([UserID], at: Timestamp)
    case registerDevice(RegisterDevice)
    case inboxBatch([InboxUpdate])
    case deviceAcks(DeviceAckBatch)
    case lastSeen([LastSeenMark])
    case account(AccountCommand)
    /// Which notifications have been sent or cleared.
    case pushed([PushedMark])
    case privacy(PrivacyCommand)
    /// On the conversation's partition again.
    case memberFlags([MemberFlagsUpdate])
    case eraseMember(EraseMemberCommand)
    /// Removes the conversation from one member's list.
    case clear(ClearCommand)
    case retention(RetentionCommand)
    /// Proposed from `Feature.release2` on.
    case redate(RedateCommand)
    case media(MediaCommand)
    /// Proposed from `Feature.release3` on.
    case admin(AdminCommand)
    case encryption(EncryptionChange, at: Timestamp)
}

/// A message to store, as the conversation's leader proposes it.
package struct SendCommand: Hashable, Sendable {
    package var conversation: ConversationID
    package var request: SendRequest
    /// The first eight bytes of the SHA-256 of the message. A retry must have the same.
    package var digest: UInt64
    /// The leader's wall clock when it proposed the command.
    package var at: Timestamp
    /// No message up to this seq has the sender's client message id: the leader has looked. Only for sends without files,
    /// from `Feature.checkedSends` on.
    package var checkedThrough: Seq?

    package init(conversation: ConversationID, request: SendRequest, digest: UInt64, at: Timestamp) {
        self.conversation = conversation
        self.request = request
        self.digest = digest
        self.at = at
    }
}

/// How much of a conversation one member has received and read. Zero: unchanged.
package struct ReceiptMark: Hashable, Sendable {
    package var conversation: ConversationID
    package var user: UserID
    package var delivered: Seq
    package var read: Seq

    package init(conversation: ConversationID, user: UserID, delivered: Seq, read: Seq) {
        self.conversation = conversation
        self.user = user
        self.delivered = delivered
        self.read = read
    }
}

/// Receipts in any conversations of one partition, with a common time.
package struct ReceiptBatch: Hashable, Sendable {
    package var at: Timestamp
    package var marks: [ReceiptMark]

    package init(at: Timestamp, marks: [ReceiptMark]) {
        self.at = at
        self.marks = marks
    }
}

/// One change of a group, as its leader proposes it.
package struct GroupCommand: Hashable, Sendable {
    package typealias Change = GroupChange

    package var group: ConversationID
    package var actor: UserID
    package var change: GroupChange
    /// The leader's limit. It is part of the log entry, so that replicas with other settings apply it alike.
    package var membersMax: Int
    package var at: Timestamp
    /// Earlier periods of membership are kept, removed members stay out, and invites end with the last member. Set from
    /// `Feature.release3` on; entries without it are applied as the second release applied them.
    package var tracksMembership = false

    package init(group: ConversationID, actor: UserID, change: GroupChange, membersMax: Int, at: Timestamp) {
        self.group = group
        self.actor = actor
        self.change = change
        self.membersMax = membersMax
        self.at = at
    }
}

/// All partitions of the conversation's members have acknowledged this rev.
package struct FanoutMark: Hashable, Sendable {
    package var conversation: ConversationID
    package var rev: Rev

    package init(conversation: ConversationID, rev: Rev) {
        self.conversation = conversation
        self.rev = rev
    }
}

/// Registers a device that connects for the first time. If the user then has more than `devicesMax`, the device that
/// was unused longest is removed.
package struct RegisterDevice: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var devicesMax: Int
    package var at: Timestamp

    package init(user: UserID, device: DeviceID, devicesMax: Int, at: Timestamp) {
        self.user = user
        self.device = device
        self.devicesMax = devicesMax
        self.at = at
    }
}

/// A change of one inbox row. `row.version` is ignored: applying the command assigns it.
package struct InboxUpdate: Hashable, Sendable {
    package var user: UserID
    package var row: InboxRow

    package init(user: UserID, row: InboxRow) {
        self.user = user
        self.row = row
    }
}

/// The device needs nothing from rows up to `version`, apart from what its positions say.
package struct DeviceVersion: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var version: InboxVersion

    package init(user: UserID, device: DeviceID, version: InboxVersion) {
        self.user = user
        self.device = device
        self.version = version
    }
}

/// New positions of devices, for users of one partition. An older position never replaces a newer one.
package struct DeviceAckBatch: Hashable, Sendable {
    package var at: Timestamp
    package var acks: [DeviceAck]
    package var versions: [DeviceVersion]

    package init(at: Timestamp, acks: [DeviceAck], versions: [DeviceVersion]) {
        self.at = at
        self.acks = acks
        self.versions = versions
    }
}

/// When a user was last online.
package struct LastSeenMark: Hashable, Sendable {
    package var user: UserID
    package var at: Timestamp

    package init(user: UserID, at: Timestamp) {
        self.user = user
        self.at = at
    }
}
