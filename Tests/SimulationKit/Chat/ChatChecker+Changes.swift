import Chat
import Codec
import Model
import Vocabulary

/// Checks the edits, deletions and reactions that clients receive.
extension ChatChecker {
    /// Checks that an acknowledged change is in the log.
    func acknowledged(_ request: MessageChangeRequest, _ event: UpdateEvent) {
        let name = "\(request.actor)'s \(request.change) of \(event.seq) of \(event.conversation)"
        guard let message = ledger[event.conversation]?.message(event.seq),
            message.messageID == request.message
        else { return fail("\(name) was acknowledged, and there is no such message") }
        let isThere =
            switch request.change {
            case .edit(let content): message.hasHad(content)
            case .caption, .encrypted: false
            case .deleteForEveryone: message.fate.isDeleted
            case .deleteForMe: message.fate.hiddenBy.contains(request.actor)
            case .react(let emoji): message.fate.hasBeenGiven(emoji, by: request.actor)
            case .pin: message.fate.everPinned.contains(true)
            case .annotate(let content):
                content.value == nil
                    || message.fate.annotations.log.contains {
                        $0.user == request.actor && $0.content == content
                    }
            // Cannot be checked: there may have been nothing to remove, or a later change may have undone the
            // removal.
            case .unreact, .unpin: true
            }
        if !isThere { fail("\(name) was acknowledged and is not in the log") }
        if case .deleteForEveryone = request.change {
            acknowledgedDeletions.append((event.conversation, event.seq))
        }
    }

    /// Checks that the log justifies a definite refusal.
    func refused(
        _ request: MessageChangeRequest, _ refusal: Refusal, of seq: Seq, in id: ConversationID, floor: Seq
    ) {
        let name = "\(request.actor)'s \(request.change) of \(seq) of \(id)"
        guard let known = ledger[id], let message = known.message(seq) else {
            return fail("\(name) is of no message")
        }
        switch refusal.code {
        case .unknown, .unavailable, .overloaded, .draining, .rateLimited, .storageFull: break
        case .notFound where !known.keeps(seq, for: request.actor): break
        case .notFound where seq <= known.gone || mayHide(seq, of: id): break
        case .gone where mayHaveDisappeared(message): break

        case .notFound where ledger.isErased(request.actor): break
        case .notMember: refused("not_member", user: request.actor, in: id, floor: floor)
        case .forbidden where message.isSystem || message.sender != request.actor: break
        case .forbidden where known.isGroup && request.change.isPin: break
        // A change can miss its deadline because of downtime or a wrong clock, so some runs do not check
        // deadlines.
        case .forbidden where !judgesDeadlines: break
        case .blocked where ledger.privacy.everBlocked.contains(id): break
        case .gone where message.fate.isDeleted || ledger.erasures.closed.contains(id): break
        case .gone where request.change.isAnnotation && message.isGone(for: request.actor): break
        // The ledger checked these when the command was applied.
        case .pinsFull, .annotationClosed: break
        case .encryptionRequired where ledger.epochs[id] != nil: break
        default: fail("\(name) was refused: \(refusal)")
        }
    }

    /// Checks that an `update` frame matches a committed change of a message that the device may see.
    func updated(_ object: JSONObject, to viewer: Viewer) {
        let name = "\(viewer.user)/\(viewer.device)"
        guard let id = object.conversation, let seq = object.number("seq"),
            let change = object.text("change"),
            let actor = object.text("user_id").map({ UserID(unchecked: $0) })
        else { return fail("\(name): an update lacks fields: \(object)") }
        guard let known = ledger[id], let stored = known.message(Seq(seq)),
            object.text("message_id") == stored.messageID.description
        else { return fail("\(name) is told of a change of \(seq) of \(id), which is not there") }
        guard known.shows(Seq(seq), to: viewer.user) else {
            return fail("\(name) is told of a change of \(seq) of \(id), of which it is no member then")
        }
        var screen = screens[viewer.number]?[id] ?? Screen()
        var state = screen.messages[seq] ?? ShownState()
        let isTrue: Bool
        switch change {
        case "edited":
            let content = object.text("content") ?? ""
            isTrue = stored.fate.edits.contains(content)
            state.content = content
        case "deleted":
            isTrue =
                object.text("for") == "me"
                ? actor == viewer.user && stored.fate.hiddenBy.contains(actor) : stored.fate.isDeleted
            state.isDeleted = true
        case "reaction":
            let emoji = object.text("emoji")
            isTrue = stored.fate.hasBeenGiven(emoji ?? "", by: actor)
            state.reactions[actor] = emoji
        case "pinned", "unpinned":
            state.isPinned = change == "pinned"
            isTrue = stored.fate.everPinned.contains(state.isPinned)
        default: isTrue = false
        }
        if !isTrue { fail("\(name) is told what is not so: \(object)") }
        screen.messages[seq] = state
        screens[viewer.number, default: [:]][id] = screen
    }

    /// Records a message that a device has sent as displayed on that device.
    func noteSent(_ send: SimulatedSend, seq: UInt64, by viewer: Viewer) {
        let id = send.conversation
        var state = screens[viewer.number]?[id]?.messages[seq] ?? ShownState()
        state.isShown = true
        // An edit may have arrived before the acknowledgement.
        state.content = state.content ?? send.content
        screens[viewer.number, default: [:]][id, default: Screen()].messages[seq] = state
    }

    /// Returns a conversation whose pinned messages, as the device last read them, differ from the ledger's.
    func wrongPins(_ told: [ConversationID: Set<MessageID>], of viewer: Viewer) -> ConversationID? {
        ledger.conversations.keys.sorted().first { id in
            guard let known = ledger[id], known.isMember(viewer.user),
                known.messages.contains(where: { !$0.fate.everPinned.isEmpty })
            else { return false }
            let pins = known.messages.filter {
                $0.fate.isPinned && !$0.isGone(for: viewer.user) && $0.seq > known.gone
                    && known.keeps($0.seq, for: viewer.user)
            }
            return told[id] != Set(pins.map(\.messageID))
        }
    }

    /// Returns how a device's displayed messages differ from the ledger at the end of a run.
    func screenMismatch(
        of viewer: Viewer, in id: ConversationID, expected known: ChatLedger.Conversation, screen: Screen?
    )
        -> String?
    {
        // A former member gets no further updates.
        guard known.isMember(viewer.user), let visible = known.visible(to: viewer.user) else { return nil }
        // A device may keep a stale copy of a message that retention has deleted.
        for seq in known.currentEarlierSeqs(of: viewer.user) + Array(visible) where seq > known.gone.raw {
            guard let stored = known.message(Seq(seq)), !stored.isSystem else { continue }
            guard let state = screen?.messages[seq], state.isShown else {
                // A device that registered late gets no earlier messages.
                if viewer.isLate { continue }
                // The frame was checked when it arrived.
                if screen?.gone.contains(seq) == true { continue }
                let send = RefusedSend(user: viewer.user, id: stored.id)
                if stored.device == viewer.device, refusedAgain.contains(send) { continue }
                return "does not show \(seq)"
            }
            // The same goes for an expired message whose erasure waits for the proven time.
            if period(of: id) > 0, known.countedTime(of: stored).milliseconds + period(of: id) < wall {
                continue
            }
            if stored.lastChange > 0, mayHaveBeenWithheld(command: stored.lastChange, in: id) { continue }
            let isGone = stored.isGone(for: viewer.user)
            if state.isDeleted != isGone { return "shows \(isGone ? "the deleted" : "no more the") \(seq)" }
            if isGone { continue }
            if state.content != stored.currentContent {
                return "shows \"\(state.content ?? "nothing")\", not \"\(stored.currentContent)\" as \(seq)"
            }
            if state.reactions != stored.fate.reactions {
                return "shows reactions \(state.reactions), not \(stored.fate.reactions) at \(seq)"
            }
            let annotations = stored.fate.annotations.current.filter { $0.value.isShown(to: viewer.user) }
            if state.annotations != annotations {
                return
                    "shows \(state.annotations.count) annotations at \(seq) that are not its \(annotations.count)"
            }
            if state.isPinned != stored.fate.isPinned {
                return "shows \(seq) as \(state.isPinned ? "" : "not ")pinned"
            }
        }
        return nil
    }
}

extension MessageChangeRequest.Change {
    /// Pinning and unpinning in a group need the permission to edit it.
    fileprivate var isPin: Bool {
        switch self {
        case .pin, .unpin: true
        case .edit, .caption, .encrypted, .deleteForEveryone, .deleteForMe, .react, .unreact, .annotate: false
        }
    }

    fileprivate var isAnnotation: Bool { if case .annotate = self { true } else { false } }
}

extension ChatLedger.Fate {
    fileprivate func hasBeenGiven(_ emoji: String, by user: UserID) -> Bool {
        everGiven.contains(ChatLedger.GivenReaction(user: user, emoji: emoji))
    }
}
