import Model
import Vocabulary

/// The result of applying one command. The leader uses it to answer requests and to inform members; followers ignore
/// it.
package indirect enum CommandOutcome: Hashable, Sendable {
    case message(MessageOutcome)
    case receipts([ReceiptOutcome])
    case group(GroupOutcome)
    case fanoutProgressed
    case usersEnsured([UserID])
    /// The `evicted` devices were removed to make room for this one.
    case deviceRegistered(user: UserID, device: DeviceID, evicted: [DeviceID])
    /// The users whose rows have changed, with their new inbox versions.
    case inbox([InboxOutcome])
    case deviceAcks
    case lastSeen
    case messageChanged(MessageChangeOutcome)
    case messagesExpired([ConversationChange])
    case account(AccountOutcome)
    case disappearingSet(DisappearingOutcome)
    /// Rows of the push outbox that were completed. `left` are those of them with further messages.
    case pushed([PushKey], left: [PushKey])
    case privacy(PrivacyOutcome)
    case memberFlags([MemberFlagsUpdate])
    case memberErased(MemberErasure)
    case cleared(ClearOutcome)
    case webhook(WebhookOutcome)
    case encryption(EncryptionOutcome)
    /// Conversations that the operator's retention has changed for their members.
    case forgotten([ConversationChange])
    /// Conversations whose last message had a date in the future.
    case redated([ConversationChange])
    case media(MediaOutcome)
    /// The response to an `AdminCommand` that concerns neither sessions nor members.
    case admin(OperationResult)
}

/// The result of a send: a new message, an earlier one that was repeated, or a refusal.
package struct MessageOutcome: Hashable, Sendable {
    package var conversation: ConversationID
    package var sender: UserID
    package var clientMessageID: ClientMessageID
    package var result: Result<SentResult, Refusal>
    /// The change for the members; `nil` for a duplicate or a refusal.
    package var change: ConversationChange?
}

/// The result of one member's receipt.
package struct ReceiptOutcome: Hashable, Sendable {
    package var conversation: ConversationID
    package var user: UserID
    /// `nil` if the receipt was accepted, even if it changed nothing.
    package var refusal: Refusal?
    package var change: ConversationChange?
}

/// The result of a group change.
package struct GroupOutcome: Hashable, Sendable {
    package var command: GroupCommand
    package var result: Result<GroupResult, Refusal>
    /// The members that the command has changed, as they are now.
    package var members: [ConversationMember]
    package var change: ConversationChange?
}

package struct InboxOutcome: Hashable, Sendable {
    package var user: UserID
    package var version: InboxVersion
    /// Rows whose settings the batch has changed: a new message moves a conversation out of the archive.
    package var changed: [InboxRow] = []
    /// Conversations about which the user's devices may need a notification.
    package var pushes: [ConversationID] = []
    /// New direct conversations that must be told the user's privacy settings.
    package var flagsDue: [FlagsDue] = []
}

/// A committed change, as inboxes and live sessions need it.
package struct ConversationChange: Hashable, Sendable {
    package var conversation: ConversationID
    package var kind: ConversationKind
    package var pair: [UserID]
    package var title: String
    package var memberEpoch: UInt64
    package var memberCount: Int
    package var head: Seq
    package var rev: Rev
    package var headOrdinal: Ordinal
    /// The date of the last message. If the change wrote no message, this is zero and the preview is empty.
    package var lastAt: Timestamp
    package var preview: String
    package var message: MessageRecord?
    /// Receipts of one member. `audience` says whom they concern.
    package var statuses: [StatusEvent]
    /// The members whose own data has changed, with all fields.
    package var members: [ConversationMember]
    package var audience: Audience
    /// The rev of a new `preview`; zero if the preview has not changed.
    package var previewRev = Rev.zero
    /// Changes of messages.
    package var updates: [UpdateEvent] = []
    /// The member whose receipt this is.
    package var receiver: ConversationMember?

    /// Who should learn of a change, in addition to `members`.
    package enum Audience: Hashable, Sendable {
        /// Nobody else.
        case none
        /// All members.
        case everyone
        /// Members who sent something after this seq, because the receipts are new for them.
        case sendersAfter(Seq)
        /// The same in a large group. These members get counts, later and combined.
        case countedAfter(Seq)
    }

    init(
        _ id: ConversationID, _ conversation: ConversationRecord, message: MessageRecord? = nil,
        statuses: [StatusEvent] = [], members: [ConversationMember], audience: Audience
    ) {
        self.conversation = id
        kind = conversation.kind
        pair = conversation.pair
        title = conversation.name
        memberEpoch = conversation.memberEpoch
        memberCount = conversation.memberCount
        head = conversation.head
        rev = conversation.rev
        headOrdinal = conversation.ordinal
        lastAt = message.map { conversation.countedTime(of: $0) } ?? .zero
        preview = message?.preview ?? ""
        if message != nil { previewRev = conversation.previewRev }
        self.message = message
        self.statuses = statuses
        self.members = members
        self.audience = audience
    }
}

extension MessageRecord {
    /// At most 100 characters for the conversation list. For files and the like, their kind.
    package var preview: String {
        if amendments.deletedAt != nil { return "" }
        return switch type {
        case .text where content.utf8.count <= 100: content
        case .text: content.prefix(scalars: 100)
        case .system: ""
        default: "[\(type.rawValue)]"
        }
    }
}

extension String {
    /// Cuts the bytes: building a string scalar by scalar took a tenth of a busy node's time.
    fileprivate func prefix(scalars count: Int) -> String {
        var text = self
        return text.withUTF8 { bytes in
            var end = Swift.min(count, bytes.count)
            if UnsafeBufferPointer(rebasing: bytes[..<end]).reduce(0, |) >= 0x80 {
                end = 0
                // The first byte of a scalar tells its length.
                for _ in 0..<count where end < bytes.count {
                    end += Swift.max(1, (~bytes[end]).leadingZeroBitCount)
                }
            }
            return String(decoding: UnsafeBufferPointer(rebasing: bytes[..<end]), as: UTF8.self)
        }
    }
}
