import EncryptionRules
import NIOHTTP1

extension EncryptionEngine {
    /// Runs `rule`, and repeats it after fetching any data that it asks for with `LookupNeeded`.
    func decide<Value>(in chat: EncryptedChat, _ rule: (inout GroupRecord, inout Trust) throws -> Value)
        async throws -> Value
    {
        while true {
            do {
                (chat.trust.pins, chat.trust.keys, chat.trust.certificates) = (
                    device.pins, chat.state.keys, certificates
                )
                defer {
                    (device.pins, chat.state.keys, certificates) = (
                        chat.trust.pins, chat.trust.keys, chat.trust.certificates
                    )
                    for notice in chat.trust.notices { raise(EncryptionNotice(notice, in: chat.id)) }
                    chat.trust.notices = []
                }
                return try rule(&chat.state.record, &chat.trust)
            } catch LookupNeeded.directory(let users) {
                for batch in users.batches(of: 200).map(Array.init) {
                    let response = try await api.send(
                        .POST, "/v1/encryption/devices", ["user_ids": JSON(exact: batch)])
                    guard (try? chat.trust.record(directory: response, for: batch)) != nil else {
                        throw ClientError.unexpectedResponse
                    }
                }
            } catch LookupNeeded.proofs {
                let commits = try await api.commits(of: chat.id).entries.compactMap(\.commit)
                chat.trust.record(proofs: commits, conversationID: chat.id)
            } catch let refusal as GroupRefusal {
                if refusal == .locked { accountChanged() }
                if refusal == .locked, isChangingSecret {
                    throw ClientError(.unavailable, "the account's secret is being replaced; retry later")
                }
                throw ClientError(refusal)
            }
        }
    }

    func raise(_ notice: EncryptionNotice) {
        guard !device.notices.contains(notice) else { return }
        device.notices.append(notice)
        let event = Event(local: Event.noticeType, notice)
        core.run { $0.deliver(event) }
    }

    func notices() async throws -> [EncryptionNotice] {
        try await load()
        device.notices = device.notices.filter { $0.kind != .keyOffered || isOpenOffer($0) }
        return device.notices
    }

    func acknowledge(_ notice: EncryptionNotice) async throws {
        guard try await notices().contains(notice), notice.kind != .keyOffered else { return }
        device.notices.removeAll { $0 == notice }
        if let key = notice.accountKey, let user = notice.userIDs.first {
            device.pins.acknowledged(key, of: user)
        }
        if notice.kind == .rollback, let id = notice.conversationID {
            try await withChat(id) { $0.record.acknowledgeRollback() }
        }
        try await save()
    }

    func acceptKey(of notice: EncryptionNotice) async throws {
        try await load()
        guard isOpenOffer(notice), let key = notice.accountKey, let user = notice.userIDs.first else {
            throw ClientError(.invalid, "this key is not waiting for a decision")
        }
        device.pins.accepted(key, of: user, isVerified: false)
        _ = try await notices()
        try await save()
        scheduleUpkeep(seeksKeys: true)
    }

    /// Uses the pinned key or the one that awaits acceptance, because the server could list a different one.
    func safetyNumber(with user: String) async throws -> String {
        guard try await currentStatus() == .ready, let own = unlocked?.secret.accountKey else {
            throw ClientError.locked
        }
        if let pin = device.pins[user] {
            if status.state == .connected { try await followChange(from: pin.offered ?? pin.key, of: user) }
        } else if IDs.isUser(user), let key = try await api.listing(of: user)?["account_key"].exactName {
            device.pins.met(key, of: user)
            try await save()
        }
        guard let pin = device.pins[user] else { throw ClientError.peerWithoutKeys }
        return SafetyNumbers.between((me, own), (user, pin.offered ?? pin.key))
    }

    func describe(_ id: String) async throws -> EncryptedConversation {
        guard try await isEncrypted(id) else { return EncryptedConversation() }
        return try await withChat(id) { chat in
            try await follow(chat, withMembers: !chat.record.scope.isDirect)
            let readers = chat.state.peer.map { Set([me, $0]).sorted() } ?? chat.record.readers
            return EncryptedConversation(
                isEncrypted: true, readers: readers,
                waiting: device.isUnlocked ? chat.view.map(chat.record.waiting) ?? [] : [],
                historyRecipients: chat.record.historyRecipients ?? [],
                disappearingMilliseconds: Int64(chat.record.state?.timer ?? 0),
                notices: try await notices().filter { $0.conversationID == id })
        }
    }

    /// The directory alone changes no pin. If it lists another key, the chats' logs show whether that is true.
    private func followChange(from known: String, of user: String) async throws {
        guard let listed = try? await api.listing(of: user)?["account_key"].exactName, listed != known
        else { return }
        for id in device.encrypted.keys {
            try await withChat(id) { chat in
                if chat.record.roster?.users[user] != nil { try await follow(chat) }
            }
        }
    }

    private func isOpenOffer(_ notice: EncryptionNotice) -> Bool {
        notice.userIDs.contains { device.pins[$0]?.offered == notice.accountKey }
    }
}
