import CommandKit
import Foundation
import MartletClient
import NodeConfig

/// A chat on a terminal: keys and events change a ``ChatScreen``, and the screen is drawn again.
struct ChatWindow {
    let client: MartletClient
    let peer: String?
    /// `nil` if the chat runs without keys.
    let encryption: ChatEncryption?
    private let drafts = AsyncStream.makeStream(of: (Draft, key: String, Recipient).self)
    /// Asks for the notices to be read again.
    let encryptionChanges = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private var user: String { client.userID }

    enum News: Sendable {
        case typed([UInt8])
        case heard(Event)
        case listed([Conversation], isPartial: Bool)
        case loaded(String, [Message])
        case notLoaded(String)
        case named([String: Profile])
        /// What the text after `/with` means.
        case matched(String, ChatDirectory.Match)
        case met(Conversation)
        case sent(String, in: String, Sent)
        case refused(String, in: String, String)
        /// The response to a command.
        case notice(String)
        case found(ChatSearch)
        case performed(ChatEncryption.Outcome)
        case encryptionChanged(ChatEncryption.State)
        case checked(String, hasLock: Bool)
        case tick
        case ended
    }

    func run() async throws {
        let terminal = try TerminalMode()
        defer { terminal.restore() }
        let (news, sink) = AsyncStream.makeStream(of: News.self)
        let sources: [Task<Void, Never>] = [
            Task {
                for await bytes in StandardInput.bytes() { sink.yield(.typed(bytes)) }
                sink.yield(.ended)
            },
            Task {
                for await event in client.events { sink.yield(.heard(event)) }
                sink.yield(.ended)
            },
            Task {
                // Ends a `typing`, and follows a window that changes its size.
                while (try? await Task.sleep(for: .seconds(1))) != nil { sink.yield(.tick) }
            },
            Task { await submitDrafts(sink) },
            Task { await loadList(sink) },
            Task { await followEncryption(sink) },
        ]
        defer { for source in sources { source.cancel() } }
        var screen = ChatScreen(user: user)
        if encryption != nil { screen.encryption = ChatEncryption.State() }
        var keys = KeyReader()
        var drawn: [String] = []
        var requestedNames: Set<String> = []
        if let peer { open(named: peer, &screen, sink) }
        screen.notice = TerminalText.clean(await client.damagedOutgoing().first?.message ?? "")
        for await item in news {
            switch item {
            case .typed(let bytes):
                for key in keys.keys(in: bytes) where !press(key, &screen, sink) {
                    return try Self.reportHeldDrafts(of: screen)
                }
            case .heard(.disconnected(let reason, true)): throw CommandFailure(.failed, reason)
            case .heard(let event):
                // Profiles that changed or failed to load are requested again; the others come from the cache.
                if case .other("profile", _) = event { requestedNames = [] }
                if case .connected = event { requestedNames = [] }
                hear(event, &screen, sink)
            case .named(let profiles): screen.names.merge(profiles.mapValues(\.name)) { $1 }
            case .matched(let typed, let match): resolve(typed, to: match, &screen, sink)
            case .met(let row):
                let key = screen.meet(row)
                if key == screen.open { load(key, &screen, sink) }
            case .listed(let rows, let isPartial):
                screen.isListPartial = isPartial
                for row in rows.reversed() {
                    let key = screen.meet(row)
                    screen.order.removeAll { $0 == key }
                    screen.order.insert(key, at: 0)
                    if key != screen.open { screen.talks[key]?.unread = row.unreadCount }
                }
                if let open = screen.open { load(open, &screen, sink) }
            case .loaded(let key, let entries): fill(key, entries, &screen)
            case .notLoaded(let key):
                screen.talks[key]?.isLoaded = false
                if key == screen.open {
                    screen.notice = "earlier messages could not be loaded; open the chat again"
                }
            case .sent(let id, let key, let sent):
                screen.talks[key]?.conversationID = sent.conversationID
                screen.settle(id, in: key, seq: sent.seq, refusal: nil)
                checkLock(screen, sink)
            case .refused(let id, let key, let reason):
                screen.settle(id, in: key, seq: nil, refusal: TerminalText.clean(reason))
            case .notice(let text): screen.notice = TerminalText.clean(text)
            case .found(let search):
                (screen.open, screen.found, screen.notice) = (nil, search, search.summary)
            case .performed(let outcome): show(outcome, &screen, sink)
            case .encryptionChanged(let state): show(state, &screen, sink)
            case .checked(let key, let hasLock): showLock(hasLock, of: key, &screen, sink)
            case .tick: screen.removeExpired(now: Self.now)
            case .ended: return try Self.reportHeldDrafts(of: screen)
            }
            let unnamed = screen.visibleUsers.subtracting(requestedNames)
            requestedNames.formUnion(unnamed)
            loadNames(of: unnamed, sink)
            let size = TerminalMode.size
            let lines = screen.lines(rows: size.rows, columns: size.columns, now: Self.now)
            if lines != drawn { TerminalMode.draw(lines) }
            drawn = lines
        }
    }

    /// Drafts whose recipient is not known yet are not in the outbox, so they end with the program.
    private static func reportHeldDrafts(of screen: ChatScreen) throws {
        let lines = screen.talks.flatMap { name, talk in
            (talk.held ?? []).map { TerminalText.clean("\(name): \($0.content)") }
        }
        if lines.isEmpty { return }
        throw CommandFailure(
            .failed, "not sent, because the name was not resolved:\n" + lines.joined(separator: "\n"))
    }

    private static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1_000) }

    /// Shows what is available, and retries until the list is complete.
    private func loadList(_ sink: AsyncStream<News>.Continuation) async {
        var hasRows = false
        repeat {
            let page = (try? await client.conversations().page()) ?? Page(items: [], isPartial: true)
            if !page.isPartial || !hasRows { sink.yield(.listed(page.items, isPartial: page.isPartial)) }
            guard page.isPartial else { return }
            hasRows = hasRows || !page.items.isEmpty
        } while (try? await Task.sleep(for: .seconds(2))) != nil
    }

    private func loadNames(of users: Set<String>, _ sink: AsyncStream<News>.Continuation) {
        // What was typed after `/with` may be no ID, and one invalid ID would fail the whole request.
        let ids = users.filter {
            $0.count <= 64
                && $0.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._@-|+:='~".contains($0)) }
        }
        guard !ids.isEmpty else { return }
        Task { sink.yield(.named((try? await client.profiles(of: Array(ids))) ?? [:])) }
    }

    /// Opens a conversation by an ID, a username or an unambiguous name. The user can type during the lookup.
    private func open(named text: String, _ screen: inout ChatScreen, _ sink: AsyncStream<News>.Continuation)
    {
        let isKnown = screen.talks[text] != nil
        if !isKnown {
            screen.meet(text)
            screen.talks[text]?.held = []
        }
        open(text, &screen, sink)
        guard !isKnown else { return }
        Task {
            // During a partial outage, messages are held until the name is resolved.
            var isOutage = false
            repeat {
                if let match = try? await ChatDirectory(client: client).match(text) {
                    sink.yield(.matched(text, match))
                    return
                }
                sink.yield(.notice(ChatScreen.lookupDelayed))
                try? await Task.sleep(for: .seconds(2))
                isOutage = isOutage || client.state == .connected
            } while isOutage
            // Without a connection it is taken for an ID, so that messages can wait in the outbox.
            sink.yield(.matched(text, .user(text)))
        }
    }

    /// Replaces the conversation that stood for a typed name.
    private func resolve(
        _ typed: String, to match: ChatDirectory.Match, _ screen: inout ChatScreen,
        _ sink: AsyncStream<News>.Continuation
    ) {
        guard let held = screen.talks[typed]?.held else { return }
        if screen.notice == ChatScreen.lookupDelayed { screen.notice = "" }
        let wasOpen = screen.open == typed
        screen.talks[typed]?.held = nil
        screen.talks[typed]?.entries.removeAll { $0.seq == nil }
        if screen.talks[typed]?.conversationID == nil { screen.remove(typed) }
        let key: String
        switch match {
        case .failure(let reason):
            screen.notice = TerminalText.clean(reason + (held.isEmpty ? "" : "; nothing was sent"))
            return
        case .group(let row): key = screen.meet(row)
        case .user(let id):
            key = id
            screen.meet(id, conversationID: client.conversationID(with: .user(id)))
        }
        if wasOpen { open(key, &screen, sink) }
        for draft in held { send(draft, to: key, &screen) }
    }

    private func hear(_ event: Event, _ screen: inout ChatScreen, _ sink: AsyncStream<News>.Continuation) {
        if case .message(let message) = event { client.markDelivered(message) }
        if case .group(let change) = event {
            client.mark(.delivered, conversationID: change.groupID, upTo: change.seq)
            if screen.key(ofConversation: change.groupID) == nil {
                Task { if let row = try? await client.conversation(change.groupID) { sink.yield(.met(row)) } }
            }
        }
        if case .connected = event, let open = screen.open { watch(open, screen) }
        if let read = screen.take(event, now: Self.now) { client.markRead(read) }
        checkEncryption(after: event, screen, sink)
    }

    /// False when the chat is over.
    private func press(
        _ key: KeyReader.Key, _ screen: inout ChatScreen, _ sink: AsyncStream<News>.Continuation
    ) -> Bool {
        (screen.notice, screen.panel) = ("", nil)
        switch key {
        case .end: return false
        case .character(let character):
            if screen.draft.isEmpty, !screen.isAskingForCode { type(true, screen) }
            screen.draft.append(character)
        case .back: _ = screen.draft.popLast()
        case .clear: screen.draft = ""
        case .next:
            guard !screen.order.isEmpty else { break }
            let place = screen.open.flatMap { screen.order.firstIndex(of: $0) } ?? -1
            open(screen.order[(place + 1) % screen.order.count], &screen, sink)
        case .enter where screen.isAskingForCode:
            if !screen.draft.isEmpty { perform(.unlock(code: screen.draft), &screen, sink) }
            (screen.draft, screen.isAskingForCode) = ("", false)
        case .enter:
            let input = ChatInput(screen.draft)
            screen.draft = ""
            switch input {
            case .empty: break
            case .quit: return false
            case .list: (screen.open, screen.found) = (nil, nil)
            case .search(let text): search(text, &screen, sink)
            case .open(let name): open(named: name, &screen, sink)
            case .sendFile(let path): send(&screen) { try ChatFiles.draft(path, id: $0) }
            case .saveFile(let path): save(to: path, &screen, sink)
            case .encryption(let command): perform(command, &screen, sink)
            case .askForCode: screen.isAskingForCode = true
            case .listCommands: screen.panel = .help
            case .help: screen.notice = ChatInput.helpText
            case .message(let text): send(&screen) { Draft(content: text, clientMessageID: $0) }
            }
        }
        return true
    }

    private func type(_ hasStarted: Bool, _ screen: ChatScreen) {
        guard let conversation = screen.open.flatMap({ screen.talks[$0]?.conversationID }) else { return }
        client.setTyping(hasStarted, in: conversation)
    }

    private func open(_ key: String, _ screen: inout ChatScreen, _ sink: AsyncStream<News>.Continuation) {
        if let old = screen.open { client.unsubscribePresence(of: [old]) }
        screen.meet(key)
        (screen.open, screen.found) = (key, nil)
        screen.talks[key]?.unread = 0
        watch(key, screen)
        checkLock(screen, sink)
        load(key, &screen, sink)
    }

    private func watch(_ key: String, _ screen: ChatScreen) {
        guard let talk = screen.talks[key], !talk.isGroup, talk.held == nil else { return }
        client.subscribePresence(of: [key])
    }

    func load(_ key: String, _ screen: inout ChatScreen, _ sink: AsyncStream<News>.Continuation) {
        guard let talk = screen.talks[key], !talk.isLoaded, let conversation = talk.conversationID else {
            return
        }
        screen.talks[key]?.isLoaded = true
        Task {
            do {
                let page = try await client.history(of: conversation, pageSize: 100).page()
                sink.yield(.loaded(key, page.items.reversed()))
            } catch let error as ClientError where error.refusal?.code == "not_found" {
                sink.yield(.loaded(key, []))
            } catch {
                sink.yield(.notLoaded(key))
            }
        }
    }

    /// Puts what was written before in front of what came meanwhile.
    private func fill(_ key: String, _ entries: [Message], _ screen: inout ChatScreen) {
        guard let talk = screen.talks[key] else { return }
        let old = entries.filter { $0.messageType != "system" }.map(ChatScreen.Entry.init)
        if entries.contains(where: \.isEncrypted) { screen.talks[key]?.isEncrypted = true }
        let known = Set(old.compactMap(\.seq))
        let others = talk.entries.filter { $0.seq.map { !known.contains($0) } ?? true }
        let first = known.min() ?? 0
        let earlier = others.filter { $0.seq ?? .max < first }
        screen.talks[key]?.entries = earlier + old + others.filter { $0.seq ?? .max >= first }
        // With keys, the SDK knows which unreadable messages may still arrive, and stops the receipt there.
        let readable = entries.prefix { encryption != nil || !$0.isUnreadable }
        if let last = readable.last(where: { !$0.isUnreadable }), let conversation = talk.conversationID,
            key == screen.open
        {
            client.mark(.read, conversationID: conversation, upTo: last.seq)
        }
    }
}

extension ChatWindow {
    private func send(_ screen: inout ChatScreen, _ draft: (_ id: String) throws -> Draft) {
        guard let key = screen.open else {
            screen.notice = "open a conversation first: /with NAME"
            return
        }
        do {
            send(try draft(UUID().uuidString), to: key, &screen)
        } catch {
            screen.notice = TerminalText.clean(ChatFiles.reason(error))
        }
    }

    private func send(_ draft: Draft, to key: String, _ screen: inout ChatScreen) {
        guard let talk = screen.talks[key] else { return }
        var entry = ChatScreen.Entry(draft, from: user, at: Self.now)
        if talk.isEncrypted, encryption == nil {
            // The server would refuse it too, but would have seen it.
            entry.refusal = ChatScreen.encryptionRequired
        } else if talk.held != nil {
            screen.talks[key]?.held?.append(draft)
        } else {
            drafts.continuation.yield((draft, key, talk.isGroup ? .group(key) : .user(key)))
        }
        screen.add(entry, to: key)
    }

    /// Queues texts one by one, so that pasted lines keep their order. `send` then only waits for the result.
    private func submitDrafts(_ sink: AsyncStream<News>.Continuation) async {
        for await (draft, key, recipient) in drafts.stream {
            if draft.uploads.isEmpty { _ = try? await client.enqueue(draft, to: recipient) }
            let id = draft.clientMessageID ?? ""
            Task {
                do {
                    sink.yield(.sent(id, in: key, try await client.send(draft, to: recipient)))
                } catch {
                    sink.yield(.refused(id, in: key, Self.advice(for: error)))
                }
            }
        }
    }

    private func search(_ text: String, _ screen: inout ChatScreen, _ sink: AsyncStream<News>.Continuation) {
        screen.notice = "searching ..."
        Task { [client] in
            do {
                sink.yield(
                    .found(try await ChatSearch(text, client: client, skipsEncrypted: encryption != nil)))
            } catch {
                sink.yield(.notice("search failed: \(ChatFiles.reason(error))"))
            }
        }
    }

    /// Saves the latest file of the open conversation.
    private func save(
        to path: String?, _ screen: inout ChatScreen, _ sink: AsyncStream<News>.Continuation
    ) {
        let entries = screen.open.flatMap { screen.talks[$0]?.entries } ?? []
        guard let file = entries.last(where: { $0.file != nil })?.file else {
            screen.notice = "there is no file in this conversation"
            return
        }
        screen.notice = "saving ..."
        Task { [client] in
            do {
                let place = try await ChatFiles.download(file.mediaID, as: file.name, to: path, with: client)
                sink.yield(.notice("saved as \(place)"))
            } catch {
                sink.yield(.notice("not saved: \(ChatFiles.reason(error))"))
            }
        }
    }
}
