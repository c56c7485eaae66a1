import Codec
import Model
import Vocabulary

extension ChatReader where View: ClientView {
    /// When each member received and read a message. Only its sender or group members may see this.
    package func info(_ query: InfoQuery) -> Result<MessageInfo, Refusal> {
        guard let message = message(query.message, for: query.user),
            let record = view.conversation(message.conversation)
        else { return .failure(.noSuchMessage) }
        guard record.kind == .group || message.sender == query.user else { return .failure(.notOwnMessage) }
        // Former members may not see receipts.
        guard view.member(query.user, of: message.conversation, record)?.isMember == true else {
            return .failure(.notMember)
        }
        let members = view.members(
            of: message.conversation, record, after: query.page?.after, limit: query.page?.limit ?? .max
        ) { $0.user != message.sender && $0.wasMember(at: message.seq, head: record.head) }
        var times = ReceiptTimes(of: message, in: view)
        return .success(
            MessageInfo(
                message: query.message,
                members: members.map { member in
                    MessageInfo.Member(
                        user: member.user, deliveredAt: times.next(.delivered, of: member),
                        readAt: times.next(.read, of: member),
                        leftAt: member.isMember
                            ? nil
                            : view.message(message.conversation, member.leftSeq, hash60: record.hash60)?
                                .timestamp)
                }))
    }
}
