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
        let members = view.members(of: message.conversation, record).filter {
            $0.user != message.sender && $0.wasMember(at: message.seq, head: record.head)
        }
        return .success(
            MessageInfo(
                message: query.message,
                members: members.map { member in
                    let (delivered, read) = times(of: member, message)
                    return MessageInfo.Member(
                        user: member.user, deliveredAt: delivered, readAt: read,
                        leftAt: member.isMember
                            ? nil
                            : view.message(message.conversation, member.leftSeq, hash60: record.hash60)?
                                .timestamp)
                }))
    }

    private func times(
        of member: ConversationMember, _ message: MessageRecord
    ) -> (delivered: Timestamp?, read: Timestamp?) {
        func time(_ status: ReceiptStatus, _ watermark: Seq) -> Timestamp? {
            guard watermark >= message.seq else { return nil }
            let range = Tables.receiptTimes(message.conversation, member.user, status, from: message.seq)
            return view.pairs(in: range, limit: 1).first.map { view.decoded($0) }
        }
        return (time(.delivered, member.delivered), time(.read, member.read))
    }
}
