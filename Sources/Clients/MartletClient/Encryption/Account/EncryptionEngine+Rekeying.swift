import EncryptionRules
import NIOHTTP1

/// The work that remains after the account's secret was replaced.
struct Rekeying: Codable, Equatable {
    /// Proofs that the earlier secrets were replaced, which lock the devices that still use those secrets.
    /// They are uploaded only after the server has accepted the new key.
    var farewells: [JSON] = []
    /// The conversations that still need a commit; `nil` until they are listed.
    var chats: Set<String>?
    var isArchived = false
    /// Changes whenever the work starts again, for another secret or after a restore of the server.
    var round = randomID()
}

/// Rekeys the groups and the key archive after the account's secret was replaced.
extension EncryptionEngine {
    private static let historyTime = Duration.seconds(4)
    private static let listPagesMax = 1_000
    /// How long a chat's commit may delay the next chat's, and how long slow commits are awaited at the end.
    private static let (headStart, slowChatsTime) = (Duration.seconds(1), Duration.seconds(30))

    /// Throws while something is left to do. One conversation's failure does not hold up the others.
    func rekey() async throws {
        guard let secret = unlocked?.secret, var rest = device.rekeying else { return }
        let round = rest.round
        var failure: (any Error)?
        do {
            while let farewell = rest.farewells.last.flatMap(ArchiveRecord.init(json:)) {
                try await leave(farewell, under: secret)
                rest.farewells.removeLast()
            }
        } catch { failure = error }
        // Locally known chats come first, because the server can delay its list indefinitely.
        let known = rest.chats ?? Set(device.encrypted.keys)
        do {
            var failed = try await retireOldKey(in: known)
            if rest.chats == nil {
                failed.merge(try await retireOldKey(in: encryptedChats().subtracting(known))) { $1 }
            }
            rest.chats = Set(failed.keys)
            failure = failed.values.first ?? failure
        } catch { failure = error }
        do {
            if !rest.isArchived {
                try await archiveChoices(under: secret)
                try await archiveKeys(under: secret)
                rest.isArchived = true
            }
        } catch { failure = error }
        if device.rekeying?.round == round { device.rekeying = failure == nil ? nil : rest }
        try await save()
        guard device.rekeying != nil else { return }
        if let error = failure,
            (error as? ClientError).map({ $0.code == .storage || $0.code == .closed }) != false
        {
            throw error
        }
        let reason = (failure as? ClientError)?.message ?? "the secret has changed again"
        throw ClientError.encryption(
            "rekeying_pending",
            "the account has a new recovery code, but not all chats use the new keys yet (\(reason)); "
                + "the client keeps trying", as: .unavailable)
    }

    /// Spends a few seconds collecting history's message keys under the old secret, for the new archive.
    func collectHistory() async {
        guard device.isUnlocked else { return }
        let end = ContinuousClock.now + Self.historyTime
        let reading = Task {
            let chats = (try? await encryptedChats()) ?? Set(device.encrypted.keys)
            for id in chats where .now < end { try? await withChat(id) { try await follow($0) } }
            for id in chats where .now < end {
                let history = api.messages(of: id, around: "1")
                var cursor: String?
                repeat {
                    guard let page = try? await history.page(after: cursor) else { break }
                    _ = try? await open(page.items.filter { $0.conversationID == id })
                    cursor = page.nextCursor
                } while cursor != nil && .now < end
            }
        }
        _ = try? await reading.value(within: Self.historyTime)
    }

    /// Includes locally known chats, because the server's list omits cleared ones and may hide others.
    func encryptedChats() async throws -> Set<String> {
        let list: Paged<Conversation> = api.paged("conversations") {
            APIRequest(.GET, "/v1/conversations", query: ["limit": 100, "cursor": $0])
        }
        var cursor: String?
        for _ in 0..<Self.listPagesMax {
            let page = try await list.completePage(after: cursor)
            _ = try await check(page.items)
            cursor = page.nextCursor
            if cursor == nil { return Set(device.encrypted.keys) }
        }
        throw ClientError(.unavailable, "the list of chats has over \(Self.listPagesMax) pages")
    }

    /// Updates a group's leaves to the current devices, and throws if the server refuses. Skips groups that
    /// are gone, or to which the user is not admitted.
    func commit(in id: String) async throws {
        try await withChat(id) { chat in
            do {
                let page = try await readLog(chat)
                guard page.epoch.number > 0, chat.view?.isActive == true else { return }
            } catch let error as ClientError where ["not_member", "not_found"].contains(error.refusal?.code) {
                return
            }
            chat.preparation = nil
            do {
                _ = try await prepare(chat)
            } catch let error as ClientError
                where error.refusal?.code == "not_admitted" && !chat.record.readers.contains(me)
            {}
        }
    }

    /// Uploads the local message keys that did not come from this secret's archive.
    func archiveKeys(under secret: AccountSecret) async throws {
        try await archiveKeys(under: secret) { $0.fetchedUnder != secret.accountKey }
    }

    /// Uploads the chosen local message keys, except those whose messages retention has removed. Returns
    /// false if the archive is full.
    @discardableResult
    func archiveKeys(under secret: AccountSecret, where isChosen: (BodyKey) -> Bool) async throws -> Bool {
        for page in 0..<(try await table.pageCount) {
            let keys = try await table.values(of: BodyKey.self, onPage: page).filter {
                isChosen($0) && $0.position ?? .max >= archivedFrom($0.conversationID)
            }
            guard try await archive(keys, under: secret) else { return false }
        }
        return true
    }

    /// Uploads message keys to the archive. Returns false if it is full. Upkeep then retries the keys that
    /// others shared, and later devices must recover the rest from the encryption log.
    @discardableResult
    func archive(_ keys: [BodyKey], under secret: AccountSecret) async throws -> Bool {
        try requireCurrent(secret)
        let keys = keys.filter(\.mayBeArchived)
        do {
            var upload = ArchiveUpload(keys, secret: secret)
            var stored = try await api.archived(upload.blockIDs)
            while let records = try upload.nextWrites(stored: stored, using: &random) {
                stored = try await api.archive(keys: records)
            }
        } catch let error as ClientError where error.refusal?.code == "storage_full" {
            device.sharedKeysCluster = nil
            return false
        }
        // If a message was deleted during the upload, its key must be removed from the archive again.
        for key in keys where try await table.bytes(BodyKey.tag + key.conversationID + key.name.text) == nil {
            device.archiveDeletions[key.conversationID, default: []].append(key.place.json)
            scheduleUpkeep()
        }
        return true
    }

    /// The server can delay an upload until its secret is replaced. Later keys must not go under that one (T8).
    func requireCurrent(_ secret: AccountSecret) throws {
        guard unlocked?.secret == secret else {
            throw ClientError(.unavailable, "the account's secret has changed meanwhile")
        }
    }

    /// Commits in each conversation, and returns the errors by ID. A slow one continues alongside the next,
    /// because the server can delay any log. Throws if one is still running at the end.
    private func retireOldKey(in ids: Set<String>) async throws -> [String: any Error] {
        var tasks: [String: Task<Void, any Error>] = [:]
        for id in ids.sorted() {
            tasks[id] = Task { try await retireOldKey(inChat: id) }
            _ = try? await tasks[id]?.value(within: Self.headStart)
            try Task.checkCancellation()
        }
        var failed: [String: any Error] = [:]
        let end = ContinuousClock.now + Self.slowChatsTime
        for (id, task) in tasks {
            let result = try await Task { await task.result }.value(within: max(end - .now, Self.headStart))
            guard let result else {
                throw ClientError(.unavailable, "updating the chat \(id) takes too long")
            }
            if case .failure(let error) = result { failed[id] = error }
        }
        return failed
    }

    private func retireOldKey(inChat id: String) async throws {
        var failure: (any Error)?
        do { try await commit(in: id) } catch { failure = error }
        // Stops trusting the old key even if the commit failed, as the server may withhold the log.
        try await withChat(id) { chat in try await decide(in: chat) { $0.settle(trust: &$1) } }
        if let failure { throw failure }
    }

    private func archiveChoices(under secret: AccountSecret) async throws {
        let choices: [AccountChoice] =
            device.encrypted.keys.map { .encrypted(conversationID: $0) }
            + device.plaintextAllowed.map { .plaintext(conversationID: $0) }
            + (device.hasSeenDefault ? [.encryptedByDefault] : [])
        _ = try await api.archive(all: choices.map { try $0.record(under: secret, using: &random) })
    }
}
