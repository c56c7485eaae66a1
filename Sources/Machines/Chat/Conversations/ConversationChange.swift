import Model
import Vocabulary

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
    /// Retention has removed the messages up to here, so no member has them unread.
    var goneOrdinal: Ordinal
    /// The date of the last message. If the change wrote no message, this is zero and the preview is empty.
    package var lastAt: Timestamp
    package var preview: String
    package var message: MessageRecord?
    /// One member's receipts, for the members in `audience`.
    package var statuses: [StatusEvent]
    /// The complete records of the members whose own data has changed.
    package var members: [ConversationMember]
    package var audience: Audience
    /// The rev of a new `preview`; zero if the preview has not changed.
    package var previewRev = Rev.zero
    /// Edits, deletions, reactions and other changes to existing messages.
    package var updates: [UpdateEvent] = []
    /// For a change caused by a receipt: the member who has received or read the messages.
    package var receiver: ConversationMember?
    /// The bot accounts among a group's members.
    var bots: [UserID]

    /// The members who get a change, in addition to `members`.
    package enum Audience: Hashable, Sendable {
        case none
        case everyone
        /// Members who sent a message after this seq. The new receipts cover only such messages.
        case sendersAfter(Seq)
        /// Like `sendersAfter`, in a large group, whose senders later get counts instead of receipts.
        case countedAfter(Seq)
        /// Members whose preview or unread count may include a message that retention has removed.
        case affectedByRetention
    }

    init(
        _ id: ConversationID, _ conversation: ConversationRecord, message: MessageRecord? = nil,
        statuses: [StatusEvent] = [], members: [ConversationMember], audience: Audience
    ) {
        self.conversation = id
        kind = conversation.kind
        pair = conversation.pair
        title = conversation.name
        bots = conversation.bots
        memberEpoch = conversation.memberEpoch
        memberCount = conversation.memberCount
        head = conversation.head
        rev = conversation.rev
        headOrdinal = conversation.ordinal
        goneOrdinal = conversation.goneOrdinal
        lastAt = message.map { conversation.countedTime(of: $0) } ?? .zero
        preview = message?.preview ?? ""
        if message != nil { previewRev = conversation.previewRev }
        self.message = message
        self.statuses = statuses
        self.members = members
        self.audience = audience
    }
}
