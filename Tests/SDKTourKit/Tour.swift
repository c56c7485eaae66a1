import Foundation
import MartletClient
import Synchronization

/// Runs the calls that the shared scenario omits against a real node, and prints the list of checks that failed.
///
/// Usage: `SDKTourKit ADDRESS`. It sees only the SDK's public API.
@main final class Tour {
    private let url: String
    private let ann: MartletClient
    private let bob: MartletClient
    private var failures: [String] = []

    static func main() async throws { print(try await run(url: CommandLine.arguments[1])) }

    private static func run(url: String) async throws -> [String] {
        let tour = try await Tour(url: url)
        let parts = [
            ("messages", tour.messages), ("groups", tour.groups), ("files", tour.files), ("mls", tour.mls),
            ("changes", tour.changes), ("polls", tour.polls), ("calls", tour.calls),
            ("account", tour.account),
        ]
        for (name, part) in parts {
            do { try await part() } catch { tour.failures.append("\(name): \(error)") }
        }
        return tour.failures
    }

    private init(url: String) async throws {
        self.url = url
        ann = try await MartletClient.connect(url, as: .signUp(name: "Ann"))
        bob = try await MartletClient.connect(url, as: .signUp(name: "Bob", username: "Bøb.tour"))
    }

    private func check(_ condition: Bool, line: Int = #line) {
        if !condition { failures.append("Tour.swift:\(line)") }
    }

    private func refusal(_ call: () async throws -> Void) async -> String? {
        do { try await call() } catch { return (error as? ClientError)?.refusal?.code ?? "\(error)" }
        return nil
    }

    private func messages() async throws {
        let first = try await ann.send(Draft(content: "one", mentions: [bob.userID]), to: .user(bob.userID))
        let id = first.conversationID
        check(id == bob.conversationID(with: .user(ann.userID)))
        guard let received = try await bob.history(of: id).collect().first else { return check(false) }
        check(received.mentions == [bob.userID])
        bob.markRead(received)
        _ = await ann.updates.first {
            if case .receipt(let receipt) = $0 { receipt.status == .read } else { false }
        }
        for text in ["two", "three"] { try await ann.send(to: .user(bob.userID), text: text) }
        let history = try await ann.history(of: id, order: .oldestFirst).collect()
        let statuses = try await ann.deliveryStatuses(of: history)
        check(history.map { statuses[$0.id] } == [.read, .sent, .sent])
        check(try await ann.info(of: first.messageID).members.contains { $0.readAt != nil })
        try await bob.reply(to: received, text: "four")
        check(try await ann.history(of: id).page().items.first?.replyTo == first.messageID)
        check(try await ann.history(of: id, around: 2, pageSize: 1).page().items.map(\.seq) == [2])
        let around = try await ann.history(of: id, aroundMessage: history[2].id, pageSize: 1).page()
        check(around.items.map(\.seq) == [3] && around.newestSeq == 4)
        check(try await ann.info(of: first.messageID).readCount == 1)
        var verifier = ChainVerifier(conversationID: id)
        for try await message in ann.provenHistory(of: id) { try verifier.add(message) }
        check(verifier.seq == 4)
        check(try await ann.setPinned(true, messageID: first.messageID, in: id).kind == .pinned)
        check(try await ann.conversation(id).pins == [first.messageID])
        check(try await bob.react(to: first.messageID, with: nil).kind == .reaction(emoji: nil))
        check(try await !bob.report(first.messageID, reason: "spam").isEmpty)
        check(
            try await ann.updateConversation(id, mutedUntil: .set(1 << 42), isPinned: true).mutedUntil == 1
                << 42)
        check(try await ann.updateConversation(id, mutedUntil: .remove).mutedUntil ?? 0 == 0)
        check(try await bob.delete(first.messageID, forEveryone: false).kind == .deleted(forEveryone: false))
        try await bob.clearConversation(id)
        check(try await bob.history(of: id).collect().isEmpty)
        check(
            await refusal { try await ann.send(Draft(content: "x", replyTo: "no ID"), to: .user(bob.userID)) }
                == "invalid_request")
        check(await refusal { _ = try await ann.conversation("../users/me") } != nil)
    }

    /// Each change must arrive once, although the server's cursor lags behind it.
    private func changes() async throws {
        let cat = try await MartletClient.connect(url, as: .signUp(name: "Cat"))
        let sent = try await ann.send(to: .user(cat.userID), text: "zero")
        _ = await cat.updates.first { if case .message = $0 { true } else { false } }
        let steps: [() async throws -> MessageChange] = [
            { try await self.ann.edit(sent.messageID, text: "one") },
            { try await self.ann.react(to: sent.messageID, with: "👍") },
            { try await self.ann.react(to: sent.messageID, with: nil) },
            { try await self.ann.setPinned(true, messageID: sent.messageID, in: sent.conversationID) },
            { try await self.ann.setPinned(false, messageID: sent.messageID, in: sent.conversationID) },
            { try await self.ann.delete(sent.messageID, forEveryone: true) },
        ]
        for step in steps {
            let made = try await step()
            for await case .change(let change) in cat.updates {
                check(change.kind == made.kind)
                break
            }
            await cat.suspend()
            await cat.resume()
            _ = await cat.states.contains(.connected)
        }
    }

    private func polls() async throws {
        let id = try await ann.createGroup(name: "Vote", members: [bob.userID]).id
        try await ann.send(
            .poll(question: "When?", options: ["Mon", "Tue"], allowsMultiple: true), to: .group(id))
        guard var message = try await bob.history(of: id).page().items.first else { return check(false) }
        try await bob.vote(on: message, for: [1, 0])
        try await ann.vote(on: message, for: [1])
        try await bob.setStarred(true, messageID: message.id)
        try await ann.closePoll(message)
        for await case .annotation(let change) in bob.updates {
            message.apply(change)
            if message.poll?.isClosed == true { break }
        }
        check(message.poll?.counts == [1, 2] && message.isStarred)
        check(await refusal { try await bob.vote(on: message, for: []) } == "annotation_closed")
        check(try await bob.starred().collect().map(\.poll) == [message.poll])
        check(try await ann.starred(in: id).collect().isEmpty)
        try await bob.forward(message, to: .group(id))
        check(try await ann.history(of: id).page().items.first?.poll?.counts == [0, 0])
    }

    private func calls() async throws {
        let id = try await ann.createGroup(name: "Call", members: [bob.userID]).id
        check(try await bob.call(in: id) == nil)
        let first = CallSession(conversationID: id)
        check(try await ann.joinCall(first, video: true, hello: "key").iceServers == [])
        for await case .call(let call) in bob.updates where call.shouldRing { break }
        check(await refusal { try await bob.joinCall(CallSession(conversationID: id)) } == "call_active")
        let second = CallSession(conversationID: id, callID: try await bob.call(in: id)?.callID)
        check(try await bob.joinCall(second).seats.map(\.hello) == ["key", ""])
        try await ann.keepCallAlive(first)
        try await ann.sendCallSignal(first, to: second.sessionID, number: 1, acknowledged: 0, box: "offer")
        for await case .callSignal(let signal) in bob.updates {
            check(signal.box == "offer" && signal.fromSession == first.sessionID)
            break
        }
        try await ann.leaveCall(first)
        try await bob.leaveCall(second)
        for await case .group(let event) in bob.updates where event.event == "call_ended" {
            check(event.callID == first.callID && event.durationMilliseconds != nil)
            break
        }
        let declined = try await ann.joinCall(CallSession(conversationID: id))
        try await bob.declineCall(declined)
        check(try await bob.call(in: id)?.version == declined.version + 1)
    }

    private func groups() async throws {
        let settings = GroupSettings(approvesJoins: true, history: .hidden)
        let id = try await ann.createGroup(name: "Hike", settings: settings, requestID: "once").id
        check(try await ann.createGroup(name: "Hike", settings: settings, requestID: "once").id == id)
        let invite = try await ann.createInvite(to: id, usesMax: 5)
        check(try await ann.invites(to: id).map(\.code) == [invite.code])
        check(try await bob.joinGroup(code: invite.code + "#key=secret").status == .pending)
        check(try await ann.joinRequests(of: id).collect().map(\.userID) == [bob.userID])
        try await ann.answerJoinRequest(of: bob.userID, in: id, approve: true)
        try await ann.revokeInvite(code: invite.code, to: id)
        try await ann.setRole(.admin, of: bob.userID, in: id)
        try await bob.updateGroup(id, description: "Saturday", settings: GroupSettings(send: .admins))
        let group = try await bob.group(id)
        check(group.role == .admin && group.memberCount == 2 && group.description == "Saturday")
        check(group.settings.send == .admins && group.settings.history == .hidden)
        let events = try await ann.history(of: id, order: .oldestFirst).collect()
        if case .system(let event) = events.first?.body {
            check(event.event == "created")
        } else {
            check(false)
        }
        let hook = try await ann.createHook(name: "CI", in: id)
        check(try await ann.hooks(in: id).map(\.id) == [hook.id] && hook.url != nil)
        try await ann.revokeHook(hook.id, in: id)
        try await ann.removeMember(bob.userID, from: id)
        check(try await ann.addMembers([bob.userID], to: id).members.map(\.result) == ["added"])
        try await bob.leaveGroup(id)
        try await ann.deleteGroup(id)
        check(await refusal { try await ann.send(to: .group(id), text: "late") } == "gone")
    }

    private func files() async throws {
        let data = Data(repeating: 7, count: 4 << 20) + Data("end".utf8)
        let file = FileUpload(data: data, name: "größe.bin")
        let interrupted = Task { [ann] in
            try await ann.upload(file, resumeID: "big") { part in
                if part > 0.4 { withUnsafeCurrentTask { $0?.cancel() } }
            }
        }
        check((try? await interrupted.value) == nil)
        let progress = Mutex<[Double]>([])
        let media = try await ann.upload(file, resumeID: "big") { part in
            progress.withLock { $0.append(part) }
        }
        check(progress.withLock { $0.first ?? 0 > 0.4 && $0.last == 1 })
        check(try await ann.download(media.id) == data)
        check(try await ann.link(to: media.id).url.path == "/v1/media/\(media.id)")
        check(await refusal { _ = try await bob.download(media.id) } != nil)
        let sent = try await ann.send(.file(FileUpload(data: Data(), name: "empty")), to: .user(bob.userID))
        try await ann.edit(sent.messageID, caption: "Nothing")
        guard let message = try await bob.attachments(in: sent.conversationID).collect().first else {
            return check(false)
        }
        check(try await bob.download(message.files[0]).isEmpty && message.caption == "Nothing")
        check(message.fileName == "empty")
    }

    /// The server does not parse the MLS bytes. These are chosen to differ between the two base64 alphabets.
    private func mls() async throws {
        let bytes = Data([0xFB, 0xFF, 0xFE, 0x01])
        check(try await bob.mls.setAccountKey(bytes, backup: bytes).backup == bytes)
        try await bob.mls.publishKeyPackages([bytes], signatureKey: bytes)
        check(try await ann.mls.keys(of: [bob.userID]).first?.devices.first?.signatureKey == bytes)
        check(
            try await ann.mls.claimKeyPackages(for: [(bob.userID, bob.deviceID)]).map(\.keyPackage) == [bytes]
        )
        let id = try await ann.createGroup(name: "Secret", members: [bob.userID]).id
        let position = try await ann.mls.commit(
            bytes, to: .group(id), generation: 1, epoch: 0, welcome: bytes, groupInfo: bytes, proofs: "p")
        check(
            await refusal {
                _ = try await bob.mls.commit(bytes + [1], to: .group(id), generation: 1, epoch: 0)
            } == "stale_epoch")
        check(try await bob.mls.welcome(in: id, at: position).message == bytes)
        check(try await bob.mls.groupInfo(of: id).position == position)
        check(try await bob.mls.proofs(in: id).entries.map(\.proofs) == ["p"])
        let state = try await bob.mls.state(of: id, after: 0, includesMembers: true)
        check(state.isEncrypted && state.entries.map(\.message) == [bytes] && state.memberIDs.count == 2)
        let envelope = MLSEnvelope(
            generation: 1, epoch: state.epoch, memberEpoch: state.memberEpoch, message: bytes, body: bytes)
        let sent = try await bob.mls.send(envelope, to: .group(id))
        check(try await MLSEnvelope(content: ann.history(of: id).page().items[0].content).body == bytes)
        check(try await ann.history(of: id).page().items[0].body == .encrypted)
        check(try await ann.conversation(id).isEncrypted)
        check(await refusal { try await ann.send(to: .group(id), text: "plain") } == "encryption_required")
        let file = try Draft.file(FileUpload(data: bytes, name: "plain"), clientMessageID: "plain")
        try await ann.enqueue(file, to: .group(id))
        for await case .outgoing(let queued) in ann.updates where queued.id == "plain" {
            guard case .failed(let error) = queued.status else { continue }
            check(error.refusal?.code == "encryption_required" && queued.draft.files.isEmpty)
            break
        }
        check(try await ann.mls.conversationID(ofMessage: sent.messageID) == id)
        check(try await ann.mls.react(to: sent.messageID, envelope: envelope).seq == sent.seq)
        check(try await bob.mls.edit(sent.messageID, envelope: envelope).seq == sent.seq)
        check(
            try await ann.mls.annotate(sent.messageID, kind: "vote", envelope: envelope).annotation
                .isEncrypted)
        try await ann.mls.archive([bytes: bytes])
        check(try await ann.mls.archivedRecords([bytes, Data([1])]) == [bytes: bytes])
    }

    private func account() async throws {
        check(try await MartletClient.serverInfo(at: [ann.endpoint]).signUp == .open)
        check(try await ann.updateProfile(name: "Anna", about: .set("Hi")).about == "Hi")
        check(try await ann.me().name == "Anna")
        check(try await ann.profile(username: "BØB.Tour")?.userID == bob.userID)
        check(try await ann.profile(username: "bøb") == nil)
        check(try await ann.updateProfile(about: .remove).about == nil)
        check(
            try await bob.profiles(of: [ann.userID, "nobody-at-all"]).mapValues(\.name) == [
                ann.userID: "Anna"
            ])
        check(try await bob.presence(of: ann.userID).userID == ann.userID)
        let night = UserSettings.QuietHours(start: "22:00", end: "07:00", timeZone: "UTC")
        try await ann.updateSettings(sendsReadReceipts: false, quietHours: .set(night))
        check(try await ann.settings() == UserSettings(sendsReadReceipts: false, quietHours: night))
        try await ann.block(bob.userID)
        check(try await ann.blockedUsers().collect().map(\.userID) == [bob.userID])
        try await ann.unblock(bob.userID)
        try await ann.renameDevice(ann.deviceID, to: "Phone")
        try await ann.registerPush(.webhook(url: "https://\(url)/push", content: .silent))
        check(try await ann.devices().map { [$0.name, $0.push?.provider] } == [["Phone", "webhook"]])
        try await ann.unregisterPush()
        try await ann.setPassword("correct horse")
        check(try await ann.account().hasPassword)
        let laptop = try await MartletClient.connect(
            url, as: .password(username: ann.userID, password: "correct horse"))
        try await ann.revokeDevice(laptop.deviceID)
        check(await laptop.states.contains { if case .signedOut = $0 { true } else { false } })
        check(try await ann.exportData().contains { $0.contains("\"three\"") })
        check(try await !ann.request("GET", "/v1/users/me").isEmpty)
        try await bob.deleteAccount()
        check(bob.state.isFinal)
    }
}
