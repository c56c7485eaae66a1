import Chat
import Codec
import Model
import Vocabulary

extension ChatLedger {
    /// Applies retention independently of the machines: deletes expired messages, oldest first.
    mutating func committed(_ command: RetentionCommand) {
        for id in command.conversations {
            var left = command.step
            while left > 0, let known = conversations[id], let oldest = known.oldest,
                known.countedTime(of: oldest) < command.before
            {
                left -= 1
                conversations[id]?.gone = oldest.seq
                // Resending a deleted message creates a new one.
                let key = SendKey(conversation: id, sender: oldest.sender, id: oldest.id)
                if seqs[key] == oldest.seq { seqs[key] = nil }
                forgotten += 1
            }
        }
    }

    /// Whether retention has deleted a message with this client ID.
    func hasForgotten(_ id: ClientMessageID, by sender: UserID, in conversation: ConversationID) -> Bool {
        guard let known = conversations[conversation], known.gone > .zero else { return false }
        return known.messages.prefix(Int(known.gone.raw)).contains { $0.id == id && $0.sender == sender }
    }
}

extension ChatLedger.Conversation {
    fileprivate var oldest: ChatLedger.Message? { message(gone.next) }
    var isHeadGone: Bool { gone == head }

    /// The message's timestamp after corrections for wrong clocks.
    func countedTime(of message: ChatLedger.Message) -> Timestamp {
        let time = postdated.reduce(message.timestamp) { $1.contains($0) ? $1.upperBound : $0 }
        guard let redated, message.seq <= redated.through else { return time }
        return min(time, redated.at)
    }

    /// The conversation's date in its members' inboxes.
    var listedAt: Timestamp? { relisted?.head == head ? relisted?.at : messages.last?.timestamp }

    mutating func redate(through head: Seq, _ command: RedateCommand) {
        if case .postdate(let since)? = command.step {
            relisted = (head, max(listedAt ?? command.at, command.at))
            return postdated.append(since..<command.at)
        }
        relisted = (head, command.at)
        redated = (head, command.at)
        postdated = postdated.map { $0.clamped(to: Timestamp(.min)..<command.at) }
    }
}

extension ChatChecker {
    /// Checks that a `gone` frame names expired messages, and arrives in order and without a gap.
    func gone(_ object: JSONObject, to viewer: Viewer, on connection: UInt64) {
        let name = "\(viewer.user)/\(viewer.device)"
        guard let id = object.conversation, let first = object.number("from_seq"),
            let last = object.number("up_to_seq"), first > 0, first <= last
        else { return fail("\(name): a gone lacks fields: \(object)") }
        guard let known = ledger[id], last <= known.gone.raw || mayHide(Seq(last), of: id) else {
            return fail("\(name) is told that \(first) to \(last) of \(id) are gone, which are there")
        }
        guard known.shows(Seq(first), to: viewer.user), known.shows(Seq(last), to: viewer.user) else {
            return fail("\(name) is told what is gone of \(id), of which it is no member then")
        }
        checkOrder(
            from: first, upTo: last, of: id, known: known, to: viewer, on: connection,
            description: "told that \(first) is gone")
        screens[viewer.number]?[id]?.gone.insert(contentsOf: first..<last + 1)
        toldGone[viewer.user, default: [:]][id] = max(toldGone[viewer.user]?[id] ?? .zero, Seq(last))
    }
}
