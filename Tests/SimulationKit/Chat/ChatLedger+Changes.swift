import Chat
import Model
import Vocabulary

extension ChatLedger {
    /// The changes to a message since it was sent.
    struct Fate: Hashable {
        /// The content after each edit, oldest first.
        var edits: [String] = []
        var isDeleted = false
        /// The users who have deleted the message for themselves.
        var hiddenBy: Set<UserID> = []
        var reactions: [UserID: String] = [:]
        /// Every reaction that the message has ever had. An empty emoji records a removal.
        var everGiven: Set<GivenReaction> = []
        var isPinned = false
        /// The values that `isPinned` has had since the message was first pinned.
        var everPinned: Set<Bool> = []
        var annotations = Annotations()
    }

    struct GivenReaction: Hashable {
        var user: UserID
        var emoji: String
    }

    /// Applies a change of a message. Checks that the actor may make it, that it gets a new rev, and that a
    /// change without effect was already in place.
    mutating func committed(_ command: MessageChangeCommand, _ outcome: MessageChangeOutcome) -> String? {
        guard case .success(let event) = outcome.result else {
            if case .failure(let refusal) = outcome.result, refusal.code == .pinsFull,
                conversations[command.conversation]?.pinned != ChatRules.messagePinsMax
            {
                return "\(command.conversation) says that its pins are full"
            }
            if case .failure(let refusal) = outcome.result, refusal.code == .annotationClosed,
                case .annotate(let content) = command.request.change,
                conversations[command.conversation]?.messages.first(where: {
                    $0.messageID == command.request.message
                })?
                .fate.annotations.isClosed(content.kind) != true
            {
                return "\(command.request.message) says that \(content.kind) is closed"
            }
            return outcome.change == nil ? nil : "a refused change of \(command.request.message) changes it"
        }
        let id = command.conversation
        let actor = command.request.actor
        let name = "\(actor)'s \(command.request.change) of \(event.seq) of \(id)"
        guard var conversation = conversations[id], let message = conversation.message(event.seq),
            message.messageID == command.request.message, event.messageID == message.messageID
        else { return "\(name) is of no message" }
        if event.seq <= conversation.gone { return "\(name) changes what is gone" }
        if message.isSystem { return "\(name) changes a system message" }
        if !conversation.shows(event.seq, to: actor) { return "\(name): it cannot see it" }
        let change = command.request.change
        if !event.change.isPrivate && !conversation.isMember(actor) { return "\(name): it is no member" }
        guard let news = outcome.change else {
            return message.reflects(change, by: actor) ? nil : "\(name) says that it is so"
        }
        if news.updates != [event] { return "\(name) tells of \(news.updates)" }
        if case .pin = change, conversation.pinned == ChatRules.messagePinsMax {
            return "\(name) is one too many"
        }
        if event.rev <= conversation.rev { return "\(name) has rev \(event.rev) after \(conversation.rev)" }
        conversation.rev = event.rev
        let head = message.headAtFirstChange ?? conversation.head
        conversation.messages[Int(event.seq.raw) - 1].headAtFirstChange = head
        conversation.messages[Int(event.seq.raw) - 1].lastChange = commands
        switch change {
        case .edit where message.sender != actor || message.fate.isDeleted: return "\(name) is taken"
        case .deleteForEveryone where message.sender != actor && !conversation.isGroup:
            return "\(name) is taken"
        case .react where message.fate.isDeleted: return "\(name) is taken: it is deleted"
        case .annotate(let content):
            if let fault = message.fault(of: content, event, news, isGroup: conversation.isGroup) {
                return "\(name) \(fault)"
            }
        default: break
        }
        conversation.messages[Int(event.seq.raw) - 1].fate = message.fate.after(change, by: actor)
        conversations[id] = conversation
        return news.message.flatMap { committed($0, news) }
    }
}

extension ChatLedger.Conversation {
    fileprivate var pinned: Int { messages.count { $0.fate.isPinned && $0.seq > gone } }
}

extension ChatLedger.Fate {
    func after(_ change: MessageChangeRequest.Change, by actor: UserID) -> Self {
        var next = self
        switch change {
        case .edit(let content): if edits.last != content { next.edits.append(content) }
        case .caption, .encrypted: preconditionFailure("simulated clients make no such change")
        case .deleteForEveryone:
            next.isDeleted = true
            next.reactions = [:]
            next.isPinned = false
            next.annotations.removeAll()
        case .annotate(let content): next.annotations.write(content, by: actor)
        case .deleteForMe: next.hiddenBy.insert(actor)
        case .react(let emoji):
            next.reactions[actor] = emoji
            next.everGiven.insert(ChatLedger.GivenReaction(user: actor, emoji: emoji))
        case .unreact:
            next.reactions[actor] = nil
            next.everGiven.insert(ChatLedger.GivenReaction(user: actor, emoji: ""))
        case .pin, .unpin:
            if case .pin = change { next.isPinned = true } else { next.isPinned = false }
            next.everPinned.insert(next.isPinned)
        }
        return next
    }
}

extension ChatLedger.Message {
    /// Whether the message already reflects the change.
    fileprivate func reflects(_ change: MessageChangeRequest.Change, by actor: UserID) -> Bool {
        switch change {
        case .edit(let content): currentContent == content
        case .caption, .encrypted: false
        case .deleteForEveryone: fate.isDeleted
        case .deleteForMe: fate.hiddenBy.contains(actor)
        case .react(let emoji): fate.reactions[actor] == emoji
        case .unreact: fate.reactions[actor] == nil
        case .pin: fate.isPinned
        case .unpin: !fate.isPinned
        case .annotate(let content): fate.annotations.reflects(content, by: actor)
        }
    }

    var currentContent: String { fate.edits.last ?? content }
    func hasHad(_ content: String) -> Bool { self.content == content || fate.edits.contains(content) }
    func isGone(for user: UserID) -> Bool { fate.isDeleted || fate.hiddenBy.contains(user) }

    /// The preview in a user's inbox when this is the last message.
    func preview(for user: UserID) -> String {
        if isSystem || isGone(for: user) { return "" }
        return content.hasPrefix(#"{"generation""#) ? "[encrypted]" : String(currentContent.prefix(100))
    }
}
