import Vocabulary

/// A request from a node to a partition's leader, on behalf of a client. Each is safe to retry.
///
/// The case names the owner, and so the partition. A `read` changes nothing permanently, and its response
/// reflects everything committed before it. If the response to a `write` is lost, its outcome is unknown.
package indirect enum Operation: Hashable, Sendable {
    case conversation(ConversationID, ConversationRequest)
    /// A request about a message. The partition's leader looks up the message's conversation.
    case message(MessageID, MessageRequest)
    case user(UserID, UserRequest)
    /// For several users or conversations of one partition. With `nil`, they may be in any partitions, and
    /// the client's node queries the leader of each.
    case batch(PartitionID?, BatchRequest)
    case media(MediaTarget, FileRequest)
    case admin(AdminRequest)
    case encryption(EncryptionRequest)
    case index(PartitionID, IndexCommand)
    case restore(PartitionID, RestoreStep)
}

package indirect enum OperationResponse: Hashable, Sendable {
    case sent(SendResponse)
    case ok
    case history(HistoryPage)
    case caughtUp(CatchUpPage)
    case group(GroupChangeResponse)
    case usersExist([Bool])
    case opened(SessionOpened)
    case conversationID(ConversationID)
    case unknownSessions([SessionKey])
    case conversations(ConversationsPage)
    case presence([PresenceState])
    case devices([DeviceLocation])
    case privacy(PrivacyResponse)
    case refused(Refusal)
    case messageChanged(UpdateEvent)
    case messageInfo(MessageInfo)
    case groupQueryResponse(GroupQueryResponse)
    case hooks([Hook])
    /// One entry for each requested user; `added` means that the user may be added.
    case mayAdd([MemberResult])
    case account(AccountResponse)
    case people([UserProfile])
    case link(LinkState)
    case conversationSettings(ConversationSettings)
    case media(MediaResponse)
    case admin(AdminOperationResponse)
    case encryption(EncryptionResponse)
    /// The call's state, and the leader's current time.
    case call(Call, at: Timestamp)
    /// The work has advanced. Repeat the request to continue it.
    case incomplete
    case restored(RestoreProgress)
}
