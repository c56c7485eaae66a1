import Chat
import Model
import PeerProtocol
import Vocabulary

/// Checks every frame and response that a device receives against the `ChatLedger` (guarantees G1 to G11,
/// invariants I15 to I22).
final class ChatChecker {
    /// One device's view of one conversation.
    struct Screen {
        /// The device has received or sent every message that it should have, up to this seq.
        var shown: UInt64 = 0
        var isStarted = false
        /// The connection that `last` and `connectionStatuses` refer to. Within it, seqs never repeat or go
        /// back.
        var connection: UInt64 = 0
        var last: UInt64 = 0
        var connectionStatuses: [StatusKey: UInt64] = [:]
        /// The highest status received on any connection.
        var statuses: [StatusKey: UInt64] = [:]
        var messages: [UInt64: ShownState] = [:]
        /// The seqs that `gone` frames have named.
        var gone = RangeSet<UInt64>()

        mutating func enter(_ connection: UInt64) {
            guard self.connection != connection else { return }
            self.connection = connection
            last = 0
            connectionStatuses = [:]
        }
    }

    struct StatusKey: Hashable {
        var user: UserID
        var isRead: Bool
    }

    /// Identifies a device. One that registered late (`isLate`) may start in the middle of a conversation.
    struct Viewer {
        var number: Int
        var user: UserID
        var device: DeviceID
        var isLate: Bool
    }

    var ledger = ChatLedger()
    private(set) var violations: [String] = []
    var screens: [Int: [ConversationID: Screen]] = [:]
    private var acknowledgedHead: [ConversationID: Seq] = [:]
    /// The last seq that a `gone` frame has named to any device of each user.
    var toldGone: [UserID: [ConversationID: Seq]] = [:]
    /// How often each user's inbox rows were committed.
    var inboxCommits: [UserID: Int] = [:]
    var annotationsReceived = 0
    var callsReceived = 0
    var signalsReceived = 0
    var pushLedger = PushLedger()
    var typed: [Typing: UInt64] = [:]
    /// Turned off once a leader has had to guess the time.
    var checksTimestamps = true
    var times = TimeLedger()
    var presence = PresenceLedger()
    var registrations = RegistrationLedger()
    var bots = BotLedger()
    var pushTokens = PushTokenLedger()
    /// The virtual time of the current event.
    var now: UInt64 = 0
    /// The retention period in milliseconds; zero keeps messages forever.
    var retention: UInt64 = 0
    /// Samples of the ledger's command count over time.
    var counts: [(at: UInt64, commands: Int)] = []
    /// When each message was stored.
    private var storedAt: [MessageID: UInt64] = [:]
    var receivedRows: [Int: [ConversationID: ReceivedRow]] = [:]
    /// Sends that were refused on a retry. An earlier attempt may still have stored them.
    private(set) var refusedAgain: Set<RefusedSend> = []
    /// The acknowledged deletions for everyone, in order.
    var acknowledgedDeletions: [(conversation: ConversationID, seq: Seq)] = []

    func fail(_ text: String) { violations.append(text) }

    /// Records an entry when the first replica applies it.
    func committed(_ entry: LogEntry, _ outcomes: [CommandOutcome]) {
        guard case .command(let bytes) = entry.payload else { return }
        guard let commands = try? Command.decode(bytes), commands.count == outcomes.count else {
            return fail("entry \(entry.index) has not one outcome for each command")
        }
        for (command, outcome) in zip(commands, outcomes) {
            checkTrueAge(command)
            if let wrong = ledger.committed(command, outcome, at: entry.index) { fail(wrong) }
            erased(command, outcome)
            if let wrong = registrations.committed(command, outcome) { fail(wrong) }
            if let wrong = bots.committed(outcome, in: entry.term) { fail(wrong) }
            pushTokens.committed(command, outcome, at: now)
            if case .message(let sent) = outcome, let message = sent.change?.message {
                storedAt[message.messageID] = now
            }
            if case .inbox(let rows) = outcome { for row in rows { inboxCommits[row.user, default: 0] += 1 } }
            noteTrueTime(of: outcome, in: bytes)
            checkTimes(command, outcome)
            if case .privacy(let privacy) = outcome, case .success = privacy.result {
                presence.committed(command, at: now)
            }
        }
    }

    /// The highest seq that any client has seen in a response. Later operations must see it (G5, G9).
    func head(_ conversation: ConversationID) -> Seq { acknowledgedHead[conversation] ?? .zero }

    private func advanceHead(to seq: Seq, of conversation: ConversationID) {
        acknowledgedHead[conversation] = max(head(conversation), seq)
    }

    // MARK: Responses

    /// Checks that an acknowledged send is stored at `seq`, after all earlier acknowledged ones (G1, G4, G5).
    func acknowledged(_ send: SimulatedSend, by viewer: Viewer, seq: Seq, in conversation: ConversationID) {
        guard conversation == send.conversation else {
            return fail("\(send.id) was acknowledged in \(conversation)")
        }
        guard let message = ledger[conversation]?.message(seq), message.id == send.id,
            message.sender == viewer.user, message.content == send.content
        else { return fail("\(send.id) was acknowledged at \(seq) of \(conversation), which is not it") }
        if seq <= send.floor {
            fail("\(send.id) began after \(send.floor) was told of and has seq \(seq)")
        }
        advanceHead(to: seq, of: conversation)
    }

    /// Checks that a `not_member` refusal was true at some moment since the request began (G8, G11).
    func refused(_ code: String, user: UserID, in conversation: ConversationID, floor: Seq) {
        guard code == "not_member" else { return }
        let known = ledger[conversation]
        let head = known?.head ?? .zero
        let wasOut = (floor.raw...max(floor.raw, head.raw)).contains {
            known?.isMember(user, after: Seq($0)) != true
        }
        if !wasOut { fail("\(user) was refused as no member of \(conversation), of which it always was one") }
    }

    func wasMember(_ user: UserID, of conversation: ConversationID, from first: Seq, to last: Seq) -> Bool {
        let known = ledger[conversation]
        return known?.isGroup == false
            || (max(first.raw, 1)...max(first.raw, last.raw, 1)).allSatisfy {
                known?.isMember(user, after: Seq($0)) ?? false
            }
    }

    /// Checks that a definitely refused send was not stored.
    func refused(_ send: SimulatedSend, _ code: String, user: UserID) {
        refused(code, user: user, in: send.conversation, floor: send.floor)
        if code == "blocked", !ledger.privacy.everBlocked.contains(send.conversation) {
            fail("\(send.id) was refused as blocked, and nobody ever blocked anybody there")
        }
        if code == "gone", !ledger.erasures.closed.contains(send.conversation) {
            fail("\(send.id) was refused as gone, and nobody there is")
        }
        // The refusal covers only the last attempt. An attempt from an earlier connection may still be in
        // flight.
        if let seq = ledger.place(of: send.id, by: user, in: send.conversation),
            let message = ledger[send.conversation]?.message(seq),
            send.attempts == 1 || storedAt[message.messageID] ?? 0 < send.writtenAt
        {
            fail("\(send.id) was refused with \(code) and is stored at \(seq)")
        }
        if send.attempts > 1 { refusedAgain.insert(RefusedSend(user: user, id: send.id)) }
    }

    struct RefusedSend: Hashable {
        var user: UserID
        var id: ClientMessageID
    }

    /// Checks that an acknowledged group change has added or removed its members (G8).
    func changed(_ request: GroupRequest, _ result: GroupChangeResponse, floor: Seq) {
        guard let known = ledger[request.group], result.seq <= known.head else {
            return fail("a change of \(request.group) was acknowledged at \(result.seq), which is not there")
        }
        switch request.change {
        case .remove(let user) where known.isMember(user, after: result.seq):
            fail("\(user) was removed from \(request.group) at \(result.seq) and is a member")
        case .leave where known.isMember(request.actor, after: result.seq):
            fail("\(request.actor) left \(request.group) at \(result.seq) and is a member")
        case .join where !known.isMember(request.actor, after: result.seq):
            fail("\(request.actor) joined \(request.group) at \(result.seq) and is no member")
        case .add:
            for member in result.members where member.result == .added || member.result == .already {
                if !known.isMember(member.user, after: result.seq) {
                    fail("\(member.user) was added to \(request.group) at \(result.seq) and is no member")
                }
            }
        default: break
        }
        if case .create = request.change {
        } else if result.seq < floor {
            fail("a change of \(request.group) has seq \(result.seq) after \(floor) was told of")
        }
        advanceHead(to: result.seq, of: request.group)
    }

    /// Checks that an acknowledged receipt is in the log (G7).
    func acknowledgedReceipt(_ seq: Seq, isRead: Bool, by user: UserID, in conversation: ConversationID) {
        let marks = ledger[conversation]?.watermarks[user]
        let reached = (isRead ? marks?.read : marks?.delivered) ?? .zero
        let last = ledger[conversation]?.visible(to: user)?.upperBound ?? 0
        // Receipts for messages that retention has deleted, or that were reported as gone, need not be stored.
        let gone = max(ledger[conversation]?.gone ?? .zero, toldGone[user]?[conversation] ?? .zero)
        if reached.raw < min(seq.raw, last), seq > gone {
            fail("\(user)'s receipt \(seq) in \(conversation) was acknowledged; the log has \(reached)")
        }
    }

    // MARK: Delivery

    /// Checks that a delivered message is intact, in order, and visible to the user (G3, G6, I21).
    func shown(_ message: ShownMessage, to viewer: Viewer, on connection: UInt64) {
        let id = message.conversation
        let seq = message.seq
        let name = "\(viewer.user)/\(viewer.device)"
        guard let known = ledger[id], let stored = known.message(Seq(seq)),
            message.isSame(as: stored, for: viewer.user, mayHaveDisappeared: mayHaveDisappeared(stored))
        else {
            return fail("\(name) is shown something at \(seq) of \(id) that is not there: \(message)")
        }
        guard known.shows(Seq(seq), to: viewer.user) else {
            return fail("\(name) is shown \(seq) of \(id), of which it is no member then")
        }
        if !message.isDeleted { checkNotExpired(stored.seq, of: id, on: connection) }
        checkOrder(
            from: seq, upTo: seq, of: id, known: known, to: viewer, on: connection,
            description: "shown \(seq)")
        screens[viewer.number]?[id]?.messages[seq] = ShownState(message)
    }

    /// Checks that a message, or a range that retention has deleted, arrives in order and without a gap.
    func checkOrder(
        from first: UInt64, upTo last: UInt64, of id: ConversationID, known: ChatLedger.Conversation,
        to viewer: Viewer, on connection: UInt64, description what: @autoclosure () -> String
    ) {
        let name = "\(viewer.user)/\(viewer.device)"
        var screen = screens[viewer.number]?[id] ?? Screen()
        if viewer.isLate, !screen.isStarted { screen.shown = first - 1 }
        screen.isStarted = true
        screen.enter(connection)
        if first <= screen.last {
            fail("\(name) is \(what()) of \(id) after \(screen.last) on one connection")
        }
        screen.last = last
        if first > screen.shown,
            let gap = (screen.shown + 1..<first).first(where: {
                isOwed(Seq($0), with: Seq(first), known, viewer)
            })
        {
            fail("\(name) is \(what()) of \(id) without \(gap)")
        }
        screen.shown = max(screen.shown, last)
        screens[viewer.number, default: [:]][id] = screen
    }

    /// Whether skipping `seq` would be a delivery gap for a device that has received the message at `later`.
    private func isOwed(
        _ seq: Seq, with later: Seq, _ known: ChatLedger.Conversation, _ viewer: Viewer
    ) -> Bool {
        guard !isOwn(known.message(seq), viewer) else { return false }
        if known.keeps(seq, for: viewer.user), known.keeps(later, for: viewer.user) { return true }
        return known.stays[viewer.user]?.contains { $0.includes(seq) && $0.includes(later) } ?? false
    }

    private func isOwn(_ message: ChatLedger.Message?, _ viewer: Viewer) -> Bool {
        guard let message, !message.isSystem else { return false }
        return message.sender == viewer.user && message.device == viewer.device
    }

    /// Checks that a status never goes back, and never exceeds the committed watermark (G7).
    func status(
        _ key: StatusKey, seq: UInt64, in id: ConversationID, to viewer: Viewer, on connection: UInt64
    ) {
        let name = "\(viewer.user)/\(viewer.device)"
        let marks = ledger[id]?.watermarks[key.user] ?? ChatLedger.Watermarks()
        if seq > (key.isRead ? marks.read : marks.delivered).raw {
            fail("\(name) is told that \(key) is at \(seq) of \(id); the log has \(marks)")
        }
        var screen = screens[viewer.number]?[id] ?? Screen()
        screen.enter(connection)
        if let last = screen.connectionStatuses[key], seq < last {
            fail("\(name) is told that \(key) goes back from \(last) to \(seq) of \(id)")
        }
        screen.connectionStatuses[key] = seq
        screen.statuses[key] = max(screen.statuses[key] ?? 0, seq)
        screens[viewer.number, default: [:]][id] = screen
    }

    /// Checks a history page (G9): it holds only committed messages, has gaps only between periods of
    /// membership, and reflects everything acknowledged before the request.
    func page(
        _ messages: [ShownMessage], of id: ConversationID, newest: Bool, floor: Seq, deletions: Int,
        to viewer: Viewer, on connection: UInt64? = nil
    ) {
        guard let known = ledger[id] else { return fail("\(viewer.user) reads \(id), which does not exist") }
        for (place, message) in messages.enumerated() {
            guard let stored = known.message(Seq(message.seq)),
                message.isSame(as: stored, for: viewer.user, mayHaveDisappeared: mayHaveDisappeared(stored)),
                known.shows(Seq(message.seq), to: viewer.user)
            else { return fail("\(viewer.user) reads \(message.seq) of \(id), which is not so") }
            if !message.isDeleted { checkNotExpired(stored.seq, of: id, on: connection) }
            if !message.isDeleted, stored.fate.isDeleted,
                acknowledgedDeletions.prefix(deletions).contains(where: { $0 == (id, stored.seq) })
            {
                fail("\(viewer.user) reads \(message.seq) of \(id) after its deletion was told of")
            }
            guard place > 0 else { continue }
            let newer = messages[place - 1].seq
            if newer <= message.seq
                || (message.seq + 1..<newer).contains(where: { known.shows(Seq($0), to: viewer.user) })
            {
                fail("\(viewer.user) reads \(message.seq) of \(id) after \(newer)")
            }
        }
        let mustShow =
            floor > known.gone && known.stays[viewer.user]?.contains { $0.includes(floor) } ?? false
        if newest, mustShow, !mayHide(floor, of: id), (messages.first?.seq ?? 0) < floor.raw {
            fail("\(viewer.user) reads \(id) up to \(messages.first?.seq ?? 0) after \(floor) was told of")
        }
        if newest, let first = messages.first { advanceHead(to: Seq(first.seq), of: id) }
    }

    // MARK: The end

    /// Returns a message, receipt or change that the device is still missing.
    func missingState(of viewer: Viewer) -> String? {
        if let missing = missingMessage(of: viewer) { return missing }
        for (id, known) in ledger.conversations.sorted(by: { $0.key < $1.key })
        where known.visible(to: viewer.user) != nil {
            let screen = screens[viewer.number]?[id]
            if viewer.isLate && screen?.isStarted != true { continue }
            if !viewer.isLate, let missing = missingStatus(of: viewer, in: id, known: known, screen: screen) {
                return missing
            }
            if let wrong = screenMismatch(of: viewer, in: id, expected: known, screen: screen) {
                return "\(wrong) of \(id)"
            }
        }
        return nil
    }

    /// - Parameter heads: the last seq to check in each conversation.
    func missingMessage(of viewer: Viewer, through heads: [ConversationID: UInt64]? = nil) -> String? {
        for (id, known) in ledger.conversations.sorted(by: { $0.key < $1.key }) {
            guard let visible = known.visible(to: viewer.user) else { continue }
            let screen = screens[viewer.number]?[id]
            if viewer.isLate && screen?.isStarted != true { continue }
            let from = max((screen?.shown ?? 0) + 1, visible.lowerBound)
            let last = min(visible.upperBound, heads.map { $0[id] ?? 0 } ?? .max)
            if from <= last,
                let missing = (from...last).first(where: { !isOwn(known.message(Seq($0)), viewer) })
            {
                return "lacks \(missing) of \(visible) of \(id)"
            }
        }
        return nil
    }

    /// Describes a receipt for its user's messages that the device should have but lacks, or returns `nil`.
    private func missingStatus(
        of viewer: Viewer, in id: ConversationID, known: ChatLedger.Conversation, screen: Screen?
    ) -> String? {
        // Statuses are not guaranteed in a conversation that has ever had a block or hidden read receipts.
        if ledger.privacy.everFlagged.contains(id) { return nil }
        // A member who rejoined gets no statuses for messages from before that.
        guard known.isMember(viewer.user), let joined = known.stays[viewer.user]?.last?.from,
            let sent = known.sent[viewer.user]?.filter({ $0 >= joined })
        else { return nil }
        for user in known.users where user != viewer.user && known.isMember(user) {
            guard let marks = known.watermarks[user], let stay = known.stays[user]?.last else { continue }
            for (isRead, mark) in [(false, marks.delivered), (true, marks.read)] {
                let covered = sent.last { $0 <= mark && $0 >= stay.from }
                let told = screen?.statuses[StatusKey(user: user, isRead: isRead)] ?? 0
                if let covered, told < covered.raw {
                    return
                        "knows \(user)'s \(isRead ? "read" : "delivered") up to \(told) of \(id), not \(covered)"
                }
            }
        }
        return nil
    }

    /// Returns how a user's inbox rows differ from the ledger's conversations (C4).
    func inboxMismatch(_ rows: [InboxRow], of user: UserID) -> String? {
        let byID = Dictionary(rows.map { ($0.conversation, $0) }) { first, _ in first }
        if byID.count != rows.count { return "a conversation is listed twice" }
        for (id, known) in ledger.conversations.sorted(by: { $0.key < $1.key }) {
            guard let visible = known.visible(to: user) else {
                if byID[id] != nil { return "\(id) is listed without having been joined" }
                continue
            }
            guard let row = byID[id] else { return "\(id) is not listed" }
            let isMember = known.isMember(user)
            if row.head.raw != visible.upperBound {
                return "\(id) is listed with head \(row.head) of \(visible)"
            }
            if row.isMember != isMember { return "\(id) is listed with isMember \(row.isMember)" }
            if row.read != known.watermarks[user]?.read ?? .zero {
                return "\(id) is listed with read \(row.read)"
            }
            if let own = ledger.rows[user, id]?.settings, own != ChatLedger.Rows.Settings(row.settings) {
                return "\(id) is listed with \(row.settings), not \(own)"
            }
            if ledger.erasures.closed.contains(id), row.title != "Deleted user" {
                return "\(id) is listed as \(row.title)"
            }
            guard isMember else {
                if !row.preview.isEmpty { return "\(id), which was left, is listed with \"\(row.preview)\"" }
                continue
            }
            if row.unread != known.unread(of: user) {
                return "\(id) is listed with \(row.unread) unread, not \(known.unread(of: user))"
            }
            if row.lastAt != known.listedAt {
                return "\(id) is listed with an older activity"
            }
            let preview = known.isHeadGone ? "" : known.messages.last?.preview(for: user) ?? ""
            let isHidden = row.preview.isEmpty && mayHide(known.head, of: id)
            if row.preview != preview, !isHidden {
                return "\(id) is listed with \"\(row.preview)\", not \"\(preview)\""
            }
            if known.isGroup && row.title != known.title { return "\(id) is listed as \(row.title)" }
        }
        return nil
    }
}
