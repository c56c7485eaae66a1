/// What the server says about an encrypted message, besides its ID and conversation.
package struct MessageClaims: Sendable, Equatable {
    package var seq: Int
    package var sender: String
    package var recipient: String?
    package var mediaIDs: [String]

    package init(seq: Int, sender: String, recipient: String? = nil, mediaIDs: [String] = []) {
        self.seq = seq
        self.sender = sender
        self.recipient = recipient
        self.mediaIDs = mediaIDs
    }
}

/// The other stored records that a body is checked against. Load them after opening it.
package struct RelatedRecords: Sendable, Equatable {
    /// The record of the first message that had the same `fingerprint`.
    package var first: MessageRecord?
    /// The record of the message that this one replies to.
    package var quoted: MessageRecord?
    /// The stored records of the message's files.
    package var files: [KnownFile]

    package init(first: MessageRecord? = nil, quoted: MessageRecord? = nil, files: [KnownFile] = []) {
        self.first = first
        self.quoted = quoted
        self.files = files
    }
}

/// A message that has passed all checks, and what to store together with its record.
package struct ShownMessage: Sendable, Equatable {
    /// The content, without any reply reference or files that failed their checks.
    package var content: Payload.Content
    package var doubt: KeyDoubt?
    package var sharedBy: String?
    package var isEdited: Bool
    /// The device saw a later version before the cluster was restored.
    package var isOutdated: Bool
    /// If set, the caller must store the message's ID under this fingerprint.
    package var fingerprintToStore: String?
    /// The files to store, each under its media ID.
    package var filesToStore: [KnownFile]
}

extension MessageRecord {
    /// Call this for each plaintext message of an encrypted conversation, except system messages. Unless it
    /// throws, the message predates encryption and may be shown. Set `followsEncryptedFrame` for a live frame
    /// that arrives after an encrypted one.
    package mutating func showPlaintext(
        seq: Int, start: EncryptionStart, followsEncryptedFrame: Bool, in chat: ChatFacts
    ) throws(Hidden) {
        guard !followsEncryptedFrame, let start = start.seq, seq < start,
            form == .unseen || form == .plaintext
        else { throw .plaintext }
        guard self.seq == seq else { throw .wrongSeq }
        try checkPresent(in: chat)
        form = .plaintext
    }

    /// Checks an encrypted message from a frame, history, a preview or a search. Also call it for this
    /// device's own message after `sent`; `wrongSeq` or `otherMessage` then means that the server's
    /// confirmation was false.
    package mutating func show(
        _ body: OpenedBody, claims: MessageClaims, related: RelatedRecords, in chat: ChatFacts
    ) throws(Hidden) -> ShownMessage {
        guard var content = body.payload.content, (body.payload.target ?? id) == id else {
            throw .wrongPayload
        }
        try checkIdentity(of: body, claims: claims, first: related.first, in: chat)
        try checkPresent(in: chat)
        if let end = body.expiresAt, end <= chat.now { throw .expired }
        if body.key.origin.contains(.earlierArchive), claims.seq > chat.deviceJoinSeq { throw .doubted }
        let isOutdated = hasLaterEdit(than: body)
        let isRestored = editCluster != nil && chat.clusterID != nil && editCluster != chat.clusterID
        guard !isOutdated || isRestored else { throw .outdated }

        if related.quoted?.contradicts(replyFingerprint: content.replyFingerprint, in: chat) == true {
            content.replyTo = nil
            content.replyFingerprint = nil
        }
        let files = KnownFile.updates(
            for: content.files, of: id, listed: claims.mediaIDs, known: related.files)
        if files == nil { content.files = [] }
        remember(body, files: content.files, isOutdated: isOutdated, in: chat)
        return ShownMessage(
            content: content, doubt: body.doubt, sharedBy: body.key.sharedBy,
            isEdited: body.payload.target != nil, isOutdated: isOutdated,
            fingerprintToStore: related.first?.id == id ? nil : body.fingerprint, filesToStore: files ?? [])
    }

    /// Checks a live edit by `userID`. An edit may keep the message's files, but not add any.
    package mutating func showLiveEdit(
        _ body: OpenedBody, seq: Int, userID: String, related: RelatedRecords, in chat: ChatFacts
    ) throws(Hidden) -> ShownMessage {
        guard case .edit = body.payload else { throw .wrongPayload }
        guard body.doubt == nil else { throw .doubted }
        try checkPresent(in: chat)
        guard form == .opened else { throw .unknownTarget }
        return try show(
            body, claims: MessageClaims(seq: seq, sender: userID, mediaIDs: fileIDs), related: related,
            in: chat)
    }

    func checkPresent(in chat: ChatFacts) throws(Hidden) {
        guard conversationID == chat.conversationID else { throw .otherMessage }
        guard ending != .deleted else { throw .deleted }
        guard !isGone(now: chat.now) else { throw .expired }
    }

    /// Whether `key` is from an earlier epoch than this message, and so cannot be meant for it.
    func isLater(than key: BodyKey) -> Bool {
        guard epoch.number > 0, let sentIn = key.epoch else { return false }
        return sentIn < epoch
    }

    private func checkIdentity(
        of body: OpenedBody, claims: MessageClaims, first: MessageRecord?, in chat: ChatFacts
    ) throws(Hidden) {
        guard body.key.name.sender == claims.sender,
            chat.fits(sender: claims.sender, recipient: claims.recipient)
        else { throw .wrongUsers }
        guard seq == claims.seq else { throw .wrongSeq }
        guard body.key.conversationID == conversationID, (sender ?? claims.sender) == claims.sender else {
            throw .otherMessage
        }
        guard let named = body.fingerprint else {
            if isLater(than: body.key) { throw .otherMessage }
            return
        }
        guard (fingerprint ?? named) == named else { throw .otherMessage }
        if let first, first.id != id,
            !first.mayBeSentAgain(as: id, generation: body.key.generation, now: chat.now)
        {
            throw .replayed
        }
    }

    private func mayBeSentAgain(as newID: String, generation: Int, now: Int) -> Bool {
        guard let old = IDs.parts(ofMessage: id), let new = IDs.parts(ofMessage: newID) else { return false }
        return new.restoreNumber > old.restoreNumber && generation > epoch.generation
            && versions[ChangeSlot.edit.key] == nil && !isGone(now: now)
    }

    package func hasLaterEdit(than body: OpenedBody) -> Bool {
        guard let edits = versions[ChangeSlot.edit.key] else { return false }
        guard case .edit = body.payload else { return edits.trusted != nil || body.doubt != nil }
        return edits.outdate(body.version, isDoubted: body.doubt != nil)
    }

    private func contradicts(replyFingerprint named: String?, in chat: ChatFacts) -> Bool {
        guard conversationID == chat.conversationID else { return true }
        guard let named, let known = replyFingerprint else { return false }
        return named != known
    }

    private mutating func remember(
        _ body: OpenedBody, files: [FileEntry], isOutdated: Bool, in chat: ChatFacts
    ) {
        let sentIn = Epoch(generation: body.key.generation, number: body.key.epochNumber ?? 0)
        epoch = form == .opened ? min(epoch, sentIn) : sentIn
        form = .opened
        sender = body.key.name.sender
        fingerprint = fingerprint ?? body.fingerprint
        doubt = body.doubt
        sharedBy = body.key.sharedBy
        timer = timer ?? body.payload.expiresIn
        expiresAt = expiresAt ?? body.expiresAt ?? timer.map { Milliseconds.sum(chat.now, $0) }
        track(KeyPlace(body.key.name, position: body.position))
        for file in files where !fileIDs.contains(file.mediaID) && fileIDs.count < Self.changeLimit {
            fileIDs.append(file.mediaID)
        }
        if case .edit = body.payload, !isOutdated {
            versions[ChangeSlot.edit.key, default: LatestVersions()].note(
                body.version, isDoubted: body.doubt != nil, now: chat.now)
            editCluster = chat.clusterID ?? editCluster
        }
    }
}
