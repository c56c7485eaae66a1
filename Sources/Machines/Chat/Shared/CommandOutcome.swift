import Model
import Vocabulary

/// The result of applying one command. The leader uses it for responses and fan-out; followers ignore it.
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
    /// The push outbox rows whose progress was recorded. `left` are those that still have work.
    case pushed([PushKey], left: [PushKey])
    case unreadCounted(UserID, hasMore: Bool)
    case privacy(PrivacyOutcome)
    case memberFlags([MemberFlagsUpdate])
    case memberErased(MemberErasure)
    case cleared(ClearOutcome)
    case webhook(WebhookOutcome)
    case encryption(EncryptionOutcome)
    /// Conversations that the operator's retention has changed for their members.
    case forgotten([ConversationChange], messages: Int)
    case erasedByAge(AgeErasureOutcome)
    /// Conversations whose timestamps from a wrong clock were corrected.
    case redated([ConversationChange])
    case media(MediaOutcome)
    case call(CallOutcome)
    /// The response to an `AdminCommand` that affects neither sessions nor members.
    case admin(OperationResponse)
    case index(IndexCommand)
    case swept(SweepCommand)
    case restore(RestoreOutcome)
}
