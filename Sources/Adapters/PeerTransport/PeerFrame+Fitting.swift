import Model
import PeerFrames
import PeerProtocol
import Vocabulary

/// Splits or shortens frames that do not fit (rule H4).
extension PeerFrame {
    /// Splits the frame's content into two frames; `nil` if it cannot be divided.
    var halves: (PeerFrame, PeerFrame)? {
        switch self {
        case .raft(let messages): divide(messages) { .raft($0) }
        case .leading(let groups): divide(groups) { .leading($0) }
        case .fanout(let items): divide(items) { .fanout($0) }
        case .fanoutAcks(let acks): divide(acks) { .fanoutAcks($0) }
        case .push(let pushes): divide(pushes) { .push($0) }
        case .memberQueries(let queries): divide(queries) { .memberQueries($0) }
        case .memberSnapshots(let snapshots): divide(snapshots) { .memberSnapshots($0) }
        case .typing(let items): divide(items) { .typing($0) }
        case .calls(let items): divide(items) { .calls($0) }
        default: nil
        }
    }

    private func divide<Element>(
        _ elements: [Element], _ frame: ([Element]) -> PeerFrame
    ) -> (PeerFrame, PeerFrame)? {
        guard elements.count > 1 else { return nil }
        let middle = elements.count / 2
        return (frame(Array(elements[..<middle])), frame(Array(elements[middle...])))
    }

    /// A shorter frame for a peer that reads too slowly; `nil` to send nothing, because the sender
    /// retransmits it.
    ///
    /// Only message texts are left out, never updates about leaders, members and commits.
    var shortened: PeerFrame? {
        switch self {
        // The group's leader retransmits entries, and the router retransmits requests, both in order.
        case .raft(let messages):
            .raft(messages.filter { !$0.hasEntries })
        case .request, .fanout, .memberQueries, .memberSnapshots, .typing, .calls: nil
        // The sender repeats the chunk, or the whole transfer if it is not resumable.
        case .snapshot(.packed), .snapshot(.table): nil
        case .push(let pushes): .push(pushes.map(\.shortened))
        case .response(let id, .result(.history)), .response(let id, .result(.caughtUp)):
            .response(id: id, .result(.refused(Self.busy)))
        default: self
        }
    }

    private static let busy = Refusal(
        .overloaded, "The link between two nodes is congested; retry the request.",
        retryAfterMilliseconds: 500)
}

extension RaftMessage {
    fileprivate var hasEntries: Bool {
        if case .appendEntries(_, let entries, _) = body { !entries.isEmpty } else { false }
    }
}

extension SessionPush {
    /// The push without the message's text, which sessions then fetch from the conversation.
    fileprivate var shortened: SessionPush {
        switch event {
        case .message(let record, let rev):
            let head = ConversationPosition(seq: record.seq, rev: rev)
            return SessionPush(addressees: addressees, event: .advanced(record.conversation, head: head))
        case .update(let update):
            let head = ConversationPosition(seq: update.seq, rev: update.rev)
            return SessionPush(addressees: addressees, event: .advanced(update.conversation, head: head))
        default: return self
        }
    }
}
