import EncryptionRules
import MartletMLS
import NIOHTTP1

/// Exchanges missing message keys with other members.
extension EncryptionEngine {
    private static let notesMax = 20_000

    /// Records which messages have no key, and holds back receipts from the first undelivered one on.
    func noteMissing(among messages: [Message], in chat: EncryptedChat) async throws {
        let unread = messages.filter { $0.protection.awaitsKey && $0.senderID != me }
        guard !unread.isEmpty || device.waiting.keys.contains(chat.id) else { return }
        let before = chat.missing
        if let range = unread.isEmpty ? nil : try await range(in: chat) {
            for message in unread {
                chat.missing.insert(
                    seq: Int(message.seq), sender: message.senderID, me: me, range: range,
                    serverTime: serverTime)
            }
        }
        if chat.missing != before { scheduleUpkeep() }
        let waiting = Set(before.seqs)
        let arrived = messages.filter { waiting.contains(Int($0.seq)) && !$0.protection.awaitsKey }
        guard messages.isEmpty || !unread.isEmpty || !arrived.isEmpty else { return }
        // Stores the newly arrived keys first, because held receipts are sent as soon as the limit rises.
        if !arrived.isEmpty { try await save() }
        let range = try await range(in: chat)
        for message in arrived {
            chat.missing.remove(seq: Int(message.seq))
            let event = Event(local: Event.decryptedType, message)
            if message.messageType != "encrypted" {
                core.run { $0.enqueue(.event(event), in: message.conversationID) }
            }
        }
        let limit = range.flatMap {
            chat.missing.receiptLimit(range: $0, serverTime: serverTime) {
                !device.isUnlocked || chat.record.state == nil || chat.record.admits($0)
            }
        }
        device.waiting[chat.id] = chat.missing == MissingKeys() ? nil : .some(limit)
        core.run { [id = chat.id] in $0.limitReceipts(in: id, to: limit) }
        try await table.set(chat.missing, chat.id)
    }

    /// Fetches the unreadable messages again, in case their keys can now be found.
    func reopenMissing(in chat: EncryptedChat) async throws {
        var done = 0
        for seq in chat.missing.seqs where seq > done {
            let page = try await api.messages(of: chat.id, around: String(seq)).page()
            let missing = Set(chat.missing.seqs)
            _ = try await open(page.items.filter { missing.contains(Int(clamping: $0.seq)) }, in: chat)
            if seq <= page.goneUpToSeq ?? 0 {
                chat.missing.remove(seq: seq)
            } else {
                done = Int(clamping: page.items.last?.seq ?? 0)
            }
        }
        try await noteMissing(among: [], in: chat)
    }

    func askForKeys(in chat: EncryptedChat) async throws {
        guard let range = try await range(in: chat) else { return }
        var asked = try await table.get(chat.id) ?? KeyRequests()
        var requests = asked.askForMissed(chat.missing, range: range, serverTime: serverTime)
        if !chat.record.scope.isDirect, let state = chat.record.state,
            let request = asked.askForHistory(
                chat.missing, range: range, preferred: [state.admittedIn[me]?.by].compactMap(\.self),
                members: state.readers.filter { $0 != me }, now: now)
        {
            requests.append(request)
        }
        for request in requests { try await leave(request.note, for: request.userID, in: chat) }
        try await table.set(asked, chat.id)
    }

    /// Handles the notes from other members. Returns false if one has to wait or has failed.
    func handleNotes(keyring: Keyring) async throws -> Bool {
        var (notes, hasMore) = ([ListedNote](), true)
        while hasMore, notes.count < Self.notesMax {
            let page = try await api.json(.GET, "/v1/users/me/notes", query: ["after": notes.last?.id]) {
                json in
                json["notes"].list(limit: Self.notesMax, of: ListedNote.init(json:)).map {
                    ($0, json["has_more"] == true)
                }
            }
            notes += page.0
            hasMore = page.1 && !page.0.isEmpty
        }
        upkeep.handledNotes.formIntersection(notes.map(\.id))
        let plan = NotePlan(notes, ownAccountKey: keyring.secret.accountKey, serverTime: serverTime)
        var (finished, isComplete) = (plan.deletions, true)
        for (note, share, isOverdue) in plan.shares where !upkeep.handledNotes.contains(note.id) {
            let keepsNote = try? await withChat(note.conversationID) {
                try await take(share, in: $0, keyring: keyring)
            }
            if keepsNote == false || isOverdue { finished.append(note.id) }
            if keepsNote == true { upkeep.handledNotes.insert(note.id) }
            isComplete = isComplete && keepsNote != nil
        }
        for request in plan.requests
        where !upkeep.handledNotes.isSuperset(of: request.noteIDs) && isKnownEncrypted(request.conversationID)
        {
            let ids = try? await withChat(request.conversationID) { try await respond(to: request, in: $0) }
            finished += ids ?? request.overdueNoteIDs
            if let ids { upkeep.handledNotes.formUnion(Set(request.noteIDs).subtracting(ids)) }
            isComplete = isComplete && ids != nil
        }
        for (note, before, isOverdue) in plan.histories {
            var isFinished: Bool? = false
            if !upkeep.handledNotes.contains(note.id), isKnownEncrypted(note.conversationID) {
                isFinished = try? await withChat(note.conversationID) {
                    try await respond(toHistory: note, before: before, in: $0)
                }
                if isFinished == false { upkeep.handledNotes.insert(note.id) }
            }
            if isFinished == true || isOverdue { finished.append(note.id) }
            isComplete = isComplete && isFinished != nil
        }
        try await api.delete(finished, from: "notes")
        return isComplete
    }

    /// Processes a key share. Returns whether to keep its note for the account's other devices; `nil` to
    /// retry later.
    private func take(_ sealed: SealedShare, in chat: EncryptedChat, keyring: Keyring) async throws -> Bool? {
        guard sealed.isAuthentic(conversationID: chat.id, me: me) else { return false }
        guard let parcel = try await parcels([sealed.reference]).first(where: { $0.id == sealed.reference })
        else { return nil }
        guard let share = sealed.open(parcel: parcel.data, conversationID: chat.id, secret: keyring.secret)
        else { return false }
        try await follow(chat)
        let facts = facts(of: chat)
        switch try await decide(
            in: chat, { try $0.judge(share, signer: sealed.signer, in: facts, trust: &$1) })
        {
        case .wait: return nil
        case .drop:
            try await table.set(KeyRequests?.none, chat.id)
            return false
        case .take(let intake):
            var messages: [Message] = []
            for try await page in api.messages(of: chat.id, around: String(share.from)).pages.prefix(
                KeyShare.pageLimit)
            {
                messages += page.items.filter { $0.seq >= share.from && $0.seq <= share.to }
                if page.items.contains(where: { $0.seq >= share.to }) { break }
            }
            var keys: [BodyKey] = []
            for message in messages {
                guard let record = try await record(of: message.id, in: chat) else { continue }
                keys += ([message.ciphertext].compactMap(\.self) + message.attachedCiphertexts).compactMap {
                    intake.key(for: $0.envelope, sender: $0.name.sender, on: record)
                }
            }
            let isArchived = try await keepShared(keys, in: chat, keyring: keyring)
            _ = try await open(messages, in: chat)
            return intake.keepsNote || !isArchived
        }
    }

    /// Repeats the upload of keys that others shared, if it failed or a restore may have undone it. The
    /// standby never had those keys.
    func archiveSharedKeysAgain(under secret: AccountSecret) async throws {
        guard let cluster = clusterID, cluster != device.sharedKeysCluster else { return }
        guard try await archiveKeys(under: secret, where: { $0.epoch == nil }) else { return }
        device.sharedKeysCluster = cluster
        try await save()
    }

    /// Returns false if the archive is full.
    private func keepShared(_ keys: [BodyKey], in chat: EncryptedChat, keyring: Keyring) async throws -> Bool
    {
        let archived = try await searchArchive(
            for: keys.filter { $0.sharedBy != nil }.map(\.place), in: chat, keyring: keyring)
        var kept: [BodyKey] = []
        for shared in keys {
            try await keep(archived[shared.name] ?? shared, in: chat)
            if let key = try await key(shared.name, in: chat) { kept.append(key) }
        }
        // The note cannot be opened again under a new secret, so upkeep must upload these keys.
        if unlocked?.secret != keyring.secret { device.sharedKeysCluster = nil }
        return try await archive(kept, under: keyring.secret)
    }

    /// Returns the notes to delete, or `nil` if the request has to wait.
    private func respond(to request: MissedRequest, in chat: EncryptedChat) async throws -> [String]? {
        chat.preparation = nil
        _ = try await prepare(chat)
        guard var response = try await decide(in: chat, { try $0.response(to: request, trust: &$1) }) else {
            return nil
        }
        var done = 0
        while case let next = request.nextSeq(after: done), next <= chat.view?.lastSeq ?? 0 {
            let messages = try await api.messages(of: chat.id, around: String(next)).page().items.filter {
                $0.seq >= next
            }
            guard let last = messages.last else { break }
            for case let checked? in try await open(
                messages.filter { request.covers(seq: Int(clamping: $0.seq)) }, in: chat)
            {
                for body in checked.bodies { response.add(body, seq: Int(checked.message.seq)) }
                if checked.message.protection.awaitsKey {
                    response.addUnopened(seq: Int(checked.message.seq), sender: checked.message.senderID)
                }
            }
            done = Int(clamping: last.seq)
        }
        guard try await give(response.shares, to: response.standby, in: chat) else { return nil }
        return response.finishedNoteIDs(serverTime: serverTime)
    }

    /// Returns false if any keys could not be encrypted or posted.
    func give(_ shares: [KeyShare], to standby: DeviceProof, in chat: EncryptedChat) async throws -> Bool {
        guard let signer = try ownProof() else { return false }
        for share in shares {
            guard let bytes = try await api.claimPackages(of: [standby])[standby],
                let package = try? MLSValidPackage(message: bytes, now: Int64(serverTime / 1_000)),
                Base64URL.encode(package.signatureKey) == standby.signatureKey
            else { return false }
            let note = try share.sealed(
                conversationID: chat.id, signer: signer, seed: Array(device.seed), recipient: standby.userID,
                reference: package.reference, initKey: package.initKey)
            guard try await leave(note, for: standby.userID, in: chat) else { return false }
        }
        return true
    }

    @discardableResult
    private func leave(_ note: KeyNote, for user: String, in chat: EncryptedChat) async throws -> Bool {
        try await api.send(
            .POST, "/v1/conversations/\(chat.id)/encryption/notes", note.request(to: user, using: &random))[
                "user_ids"] == [JSON(user)]
    }

    /// Returns `nil` if the user is no longer a member.
    private func range(in chat: EncryptedChat) async throws -> MemberRange? {
        do {
            return try await api.json(.GET, "/v1/conversations/\(chat.id)/encryption/range") {
                MemberRange(json: $0)
            }
        } catch let error as ClientError where ["not_member", "not_found"].contains(error.refusal?.code) {
            return nil
        }
    }
}
