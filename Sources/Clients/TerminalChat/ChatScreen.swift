import Foundation
import MartletClient

/// What the terminal shows, as a value: conversations, what is being written, and the lines that make one screen.
struct ChatScreen {
    struct Entry {
        /// Of own messages until they have their place.
        var id: String?
        var seq: UInt64?
        var sender: String
        var text: String
        var timestamp: Int64
        var file: File?
        /// Why it was refused.
        var refusal: String?
        /// What edits and deletions apply to.
        var message: Message?
    }

    /// The file of a message, for `/save`.
    struct File {
        var mediaID: String
        var name: String
    }

    /// One conversation, by the id of the other person or of the group.
    struct Talk {
        var title: String
        var conversationID: String?
        var isGroup = false
        /// The server's claim, which keeps a chat without keys from sending.
        var isEncrypted = false
        /// Whether the SDK encrypts what is sent here; `nil` until it has said so.
        var hasLock: Bool?
        /// While the key is a typed name that is being looked up: the messages written meanwhile.
        var held: [Draft]?
        var entries: [Entry] = []
        var isLoaded = false
        var unread = 0
        var isOnline = false
        /// Up to where the other person has received and read your messages.
        var delivered: UInt64 = 0
        var read: UInt64 = 0
        /// Who writes, and until when that is believed.
        var typing: (user: String, until: Int64)?
    }

    let user: String
    var talks: [String: Talk] = [:]
    /// The names of the users whose profiles have arrived.
    var names: [String: String] = [:]
    /// The order of the list.
    var order: [String] = []
    var isListPartial = false
    var open: String?
    /// Shown in place of the list, until a conversation or the list is opened.
    var found: ChatSearch?
    var draft = ""
    var isConnected = true
    /// An answer to a command, until the next key.
    var notice = ""
    var panel: Panel?
    /// `nil` if the chat runs without keys.
    var encryption: ChatEncryption.State?
    /// Whether the draft is the recovery code, which is neither shown nor sent.
    var isAskingForCode = false

    static let encryptionRequired =
        "encryption_required: this conversation is end-to-end encrypted; \(ChatEncryption.howToStart)"
    static let lookupDelayed = "the name cannot be looked up right now; retrying"
    private static let entriesMax = 1_000

    init(user: String) { self.user = user }

    /// A user's name, made safe for the terminal; the ID until the profile has arrived.
    func name(of userID: String) -> String { TerminalText.clean(names[userID] ?? userID) }

    func title(of key: String) -> String { TerminalText.clean(names[key] ?? talks[key]?.title ?? key) }

    /// The users whose names the screen can show.
    var visibleUsers: Set<String> {
        let talk = open.flatMap { talks[$0] }
        let senders = (talk?.entries.map(\.sender) ?? []) + (found?.messages.map(\.senderID) ?? [])
        let sharers = talk?.entries.compactMap { $0.message?.sharerID } ?? []
        return Set([user, talk?.typing?.user ?? user] + senders + talks.filter { !$0.value.isGroup }.keys)
            .union(sharers).union(shownNotice?.userIDs ?? []).union(panel?.userIDs ?? [])
    }

    /// `nil` while the key is a name that is being looked up.
    func recipient(_ key: String) -> Recipient? {
        guard let talk = talks[key], talk.held == nil else { return nil }
        return talk.isGroup ? .group(key) : .user(key)
    }

    mutating func meet(
        _ key: String, title: String? = nil, conversationID: String? = nil, isGroup: Bool = false
    ) {
        if talks[key] == nil {
            talks[key] = Talk(title: title ?? key, isGroup: isGroup)
            order.append(key)
        }
        if let title, !title.isEmpty { talks[key]?.title = title }
        if isGroup { talks[key]?.isGroup = true }
        if let conversationID { talks[key]?.conversationID = conversationID }
    }

    mutating func add(_ entry: Entry, to key: String) {
        if let seq = entry.seq, talks[key]?.entries.contains(where: { $0.seq == seq }) == true { return }
        talks[key]?.entries.append(entry)
        if let count = talks[key]?.entries.count, count > Self.entriesMax {
            talks[key]?.entries.removeFirst(count - Self.entriesMax)
        }
        order.removeAll { $0 == key }
        order.insert(key, at: 0)
    }

    /// Takes over what a row of the conversation list says, and returns its key.
    @discardableResult
    mutating func meet(_ row: Conversation) -> String {
        let key = row.peerID ?? row.conversationID
        meet(key, title: row.title, conversationID: row.conversationID, isGroup: row.kind == .group)
        if row.isEncrypted { talks[key]?.isEncrypted = true }
        return key
    }

    func key(ofConversation id: String) -> String? { order.first { talks[$0]?.conversationID == id } }

    mutating func remove(_ key: String) {
        talks[key] = nil
        order.removeAll { $0 == key }
        if open == key { open = nil }
    }

    /// A message has its place now, or was refused.
    mutating func settle(_ id: String, in key: String, seq: UInt64?, refusal: String?) {
        // History may have brought it before the confirmation.
        talks[key]?.entries.removeAll { seq != nil && $0.seq == seq && $0.id != id }
        guard let place = talks[key]?.entries.lastIndex(where: { $0.id == id }) else { return }
        talks[key]?.entries[place].seq = seq
        talks[key]?.entries[place].refusal = refusal
    }

    /// Takes what the cluster says. Answers the message that was read by being shown.
    mutating func take(_ event: Event, now: Int64) -> Message? {
        switch event {
        case .connected: isConnected = true
        case .disconnected: isConnected = false
        case .message(let message):
            let other = message.senderID == user ? message.recipientID : message.senderID
            let key = message.isGroup ? message.recipientID : other
            meet(key, conversationID: message.conversationID, isGroup: message.isGroup)
            add(Entry(message), to: key)
            if message.isEncrypted { talks[key]?.isEncrypted = true }
            talks[key]?.typing = nil
            guard message.senderID != user else { break }
            // The sender must not be told that a message was read if it could not be shown.
            if key == open { return message.isUnreadable ? nil : message }
            talks[key]?.unread += 1
        case .receipt(let receipt) where receipt.userID != user:
            // In groups, ticks would need the receipts of all members.
            guard talks[receipt.userID]?.conversationID == receipt.conversationID else { break }
            let delivered = talks[receipt.userID]?.delivered ?? 0
            talks[receipt.userID]?.delivered = max(delivered, receipt.seq)
            if receipt.status == .read { talks[receipt.userID]?.read = receipt.seq }
        case .presence(let presence): talks[presence.userID]?.isOnline = presence.isOnline
        case .typing(let typing):
            guard let key = key(ofConversation: typing.conversationID) else { break }
            talks[key]?.typing = typing.hasStarted ? (typing.userID, now + 6_000) : nil
        case .group(let change):
            let name = (try? JSONDecoder().decode(GroupEvent.self, from: Data(change.json.utf8)))?.name
            // Direct conversations have such events too, so an unknown ID need not be a group's.
            guard let key = key(ofConversation: change.groupID) else { break }
            meet(key, title: name)
            if change.event == "encrypted" { talks[key]?.isEncrypted = true }
        case .other("update", let json):
            guard let change = try? JSONDecoder().decode(MessageChange.self, from: Data(json.utf8)),
                let key = key(ofConversation: change.conversationID),
                let place = talks[key]?.entries.lastIndex(where: { $0.seq == change.seq })
            else { break }
            talks[key]?.entries[place].apply(change)
        case .other("decrypted", let json) where encryption != nil:
            guard let message = try? JSONDecoder().decode(Message.self, from: Data(json.utf8)),
                let key = key(ofConversation: message.conversationID),
                let place = talks[key]?.entries.lastIndex(where: { $0.seq == message.seq })
            else { break }
            talks[key]?.entries[place] = Entry(message)
            if key == open, message.senderID != user { return message }
        case .restored(let conversation, let last):
            for key in order where talks[key]?.conversationID == conversation {
                guard var talk = talks[key] else { continue }
                let lost = talk.entries.count { $0.sender != user && ($0.seq ?? 0) > last }
                talk.entries.removeAll { $0.seq.map { $0 > last } ?? false }
                talk.unread = max(0, talk.unread - lost)
                // New messages reuse the seqs, and nobody has received those yet.
                (talk.delivered, talk.read) = (min(talk.delivered, last), min(talk.read, last))
                talks[key] = talk
            }
        default: break
        }
        return nil
    }

    // MARK: Drawing

    /// One screen: a title, the end of the conversation or the list, and what is being written.
    func lines(rows: Int, columns: Int, now: Int64) -> [String] {
        let body = self.body(columns: columns)
        let warning = (banner.map { TerminalText.wrapped($0, to: columns) } ?? []).prefix(max(0, rows - 4))
            .map { "\u{1B}[33m\($0)\u{1B}[0m" }
        let room = max(1, rows - 3 - warning.count)
        let shown = open == nil || panel != nil ? Array(body.prefix(room)) : Array(body.suffix(room))
        let empty = Array(repeating: "", count: room - shown.count)
        let title = TerminalText.cut(self.title(now: now), to: columns)
        let typed = isAskingForCode ? "Recovery code: " + String(repeating: "*", count: draft.count) : draft
        let prompt = TerminalText.end(of: typed, within: max(1, columns - 3))
        let top = "\u{1B}[7m" + TerminalText.padded(title, to: columns) + "\u{1B}[0m"
        let bottom = [TerminalText.cut(notice, to: columns), "> " + prompt]
        return [top] + warning + shown + empty + bottom
    }

    private func body(columns: Int) -> [String] {
        if let panel { return lines(of: panel, columns: columns) }
        if let open { return conversation(open, columns: columns) }
        return found.map { lines(of: $0, columns: columns) } ?? list(columns: columns)
    }

    private func title(now: Int64) -> String {
        guard isConnected else { return " connecting ..." }
        guard let open, let talk = talks[open] else {
            if isListPartial, found == nil { return " \(name(of: user)): the list is incomplete; retrying" }
            return " \(name(of: user)): Tab or /with NAME opens a conversation"
        }
        let others = talks.values.reduce(0) { $0 + $1.unread }
        var text = " " + heading(of: open)
        if let typing = talk.typing, typing.until > now {
            text += talk.isGroup ? ": \(name(of: typing.user)) is typing" : " is typing"
        } else if talk.isOnline {
            text += ", online"
        }
        return others > 0 ? text + "  (\(others) unread in other chats)" : text
    }

    private func list(columns: Int) -> [String] {
        order.compactMap { key in
            guard let talk = talks[key] else { return nil }
            let last =
                talk.entries.last.map { "  " + mark(of: $0, in: talk) + TerminalText.clean($0.text) } ?? ""
            let news = talk.unread > 0 ? " (\(talk.unread))" : ""
            return TerminalText.cut(title(of: key) + news + last, to: columns)
        }
    }

    private func conversation(_ key: String, columns: Int) -> [String] {
        guard let talk = talks[key] else { return [] }
        return talk.entries.flatMap { entry in
            let isOwn = entry.sender == user
            let sender = isOwn ? "" : name(of: entry.sender) + ": "
            let head = TerminalText.time(entry.timestamp) + " " + mark(of: entry, in: talk) + sender
            var lines = TerminalText.wrapped(
                head + TerminalText.clean(entry.text, keepsLines: true), to: columns - 4)
            if isOwn, let last = lines.popLast() { lines.append(last + " " + tick(entry, talk)) }
            if let refusal = entry.refusal {
                lines += TerminalText.wrapped(refusal, to: columns - 4).map { "  \u{1B}[31m\($0)\u{1B}[0m" }
            }
            return lines
        }
    }

    private func tick(_ entry: Entry, _ talk: Talk) -> String {
        if entry.refusal != nil { return "\u{1B}[31m!\u{1B}[0m" }
        guard let seq = entry.seq else { return "…" }
        if seq <= talk.read { return "\u{1B}[36m✓✓\u{1B}[0m" }
        return seq <= talk.delivered ? "✓✓" : "✓"
    }
}
