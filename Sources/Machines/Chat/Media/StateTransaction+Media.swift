import Codec
import Model
import Vocabulary

/// The result of a `MediaCommand`; `nil` for a success without data.
package typealias MediaOutcome = Result<MediaResponse?, Refusal>

/// The owners, chunks and uses of uploaded files. The chunks' bytes are stored outside the log.
extension StateTransaction {
    mutating func apply(_ command: MediaCommand) -> MediaOutcome {
        let now = command.at
        switch command.change {
        case .begin(let file): return begin(file, at: now)
        case .append(let part): return append(part, at: now)
        case .waste(let media, let owner, let bytes, let max):
            return waste(media, by: owner, bytes: bytes, max: max)
        case .remove(let media, let owner):
            guard let file = file(media), file.owner == owner else { return .failure(.mediaUnknown) }
            guard file.use == .nothing else { return .failure(.mediaInUse) }
            replace(file, by: nil)
        case .claim(let files, let owner, let message):
            return claim(files, by: owner, for: message, at: now)
        case .settle(let files, let owner, let message, let isThere):
            for media in files { settle(media, owner, message, isThere: isThere, at: now) }
        case .release(let files):
            for file in files.compactMap({ self.file($0) }) {
                if case .message = file.use { replace(file, by: nil) }
            }
        case .expire(let files):
            for file in files.compactMap({ self.file($0) }) where file.use == .nothing {
                if let due = file.expires, due <= now { replace(file, by: nil) }
            }
        case .void(let media, let message, let sender):
            return .success(.isThere(void(media, message, by: sender, at: now)))
        case .released(let files): for media in files { remove(Tables.fileRelease(media)) }
        case .advance(let media, let location): return advance(media, from: location)
        case .discard(let list): for objects in list { discard(objects) }
        case .cleaned(let list): for cleanup in list { cleaned(cleanup) }
        }
        return .success(nil)
    }

    // MARK: Uploading

    private mutating func begin(
        _ new: NewUpload, at now: Timestamp
    ) -> Result<MediaResponse?, Refusal> {
        let id = MediaID(hash60: new.owner.placementHash >> 4, salt: new.salt)
        if let known = file(id) {
            return known.owner == new.owner
                ? .success(.file(known, chunks: [])) : .failure(.mediaUnknown)
        }
        if user(new.owner)?.erased != nil { return .failure(.accountErased) }
        var file = MediaFile(id: id, owner: new.owner, size: new.size, type: new.type, name: new.name)
        if new.isInBucket { file.location = .bucket }
        let used = number(Tables.fileBytes(new.owner)).addingSaturated(file.chargedBytes)
        guard used <= UInt64(clamping: new.bytesPerUser) else {
            return .failure(.mediaQuota(new.bytesPerUser))
        }
        file.expires = now.advanced(by: ChatRules.mediaUnusedMilliseconds)
        replace(nil, by: file)
        return .success(.file(file, chunks: []))
    }

    /// Appends a part if it starts at the upload's current offset. Returns the upload's offset and last
    /// chunk.
    private mutating func append(
        _ part: MediaAppend, at now: Timestamp
    ) -> Result<MediaResponse?, Refusal> {
        guard var file = file(part.id), file.owner == part.owner else { return .failure(.mediaUnknown) }
        let first = part.offset / MediaChunk.sizeMax
        if file.received == part.offset, !file.isComplete, let end = part.end, end <= file.size {
            for (place, chunk) in part.chunks.enumerated() {
                set(Tables.fileChunk(part.id, first + place), chunk.encoded())
            }
            let before = file
            file.received = end
            if part.isEnd { file.size = end }
            if file.isComplete { file.hash = part.hash }
            file.expires = now.advanced(by: ChatRules.mediaUnusedMilliseconds)
            replace(before, by: file)
        }
        let last = max(0, file.received - 1) / MediaChunk.sizeMax
        return .success(.file(file, chunks: chunks(of: part.id, from: last, limit: 1)))
    }

    /// Charges the owner's quota for uploaded bytes that did not become part of the file, or many short parts
    /// could fill the disks. Replicas keep such bytes until the upload ends, because the log may still refer
    /// to them.
    private mutating func waste(
        _ media: MediaID, by owner: UserID, bytes: Int, max: Int
    ) -> Result<MediaResponse?, Refusal> {
        guard let file = file(media), file.owner == owner else { return .failure(.mediaUnknown) }
        if file.isComplete { return .success(nil) }
        let used = number(Tables.fileBytes(owner))
        // Allows 50% over the quota, so that a user at the quota can still finish an interrupted upload.
        let limit = UInt64(clamping: max)
        guard used <= limit.addingSaturated(limit / 2) else { return .failure(.mediaWaste(max)) }
        if bytes > 0 {
            set(number: used.addingSaturated(UInt64(bytes)), Tables.fileBytes(owner))
            let wasted = number(Tables.fileWaste(media)).addingSaturated(UInt64(bytes))
            set(number: wasted, Tables.fileWaste(media))
        }
        return .success(nil)
    }

    // MARK: Using

    private mutating func claim(
        _ files: [MediaID], by owner: UserID, for message: MediaMessage, at now: Timestamp
    ) -> Result<MediaResponse?, Refusal> {
        var found: [MediaFile] = []
        var claims: Set<UInt64> = []
        for media in files {
            guard let file = file(media), file.owner == owner, file.isComplete else {
                return .failure(.mediaUnknown)
            }
            switch file.use {
            case .nothing: claims.insert(0)
            case .message(let earlier) where earlier.isSame(as: message): claims.insert(earlier.claim)
            case .message, .profile: return .failure(.mediaUnknown)
            }
            found.append(file)
        }
        if claims.count == 1, let earlier = claims.first, earlier > 0 { return .success(.claimed(earlier)) }
        var message = message
        message.claim = number(Tables.fileRevision) + 1
        message.isConfirmed = false
        for file in found {
            var claimed = file
            claimed.use = .message(message)
            claimed.expires = now.advanced(by: ChatRules.mediaClaimMilliseconds)
            replace(file, by: claimed)
        }
        return .success(.claimed(message.claim))
    }

    private mutating func settle(
        _ media: MediaID, _ owner: UserID, _ message: MediaMessage, isThere: Bool, at now: Timestamp
    ) {
        guard let file = file(media), file.owner == owner, case .message(var claim) = file.use,
            claim.isSame(as: message), claim.claim == message.claim, !claim.isConfirmed
        else { return }
        var settled = file
        if isThere {
            claim.isConfirmed = true
            settled.use = .message(claim)
            settled.expires = nil
        } else {
            settled.use = .nothing
            settled.expires = now.advanced(by: ChatRules.mediaUnusedMilliseconds)
        }
        replace(file, by: settled)
    }

    /// Sets the profile picture, which is one of the user's files on the same partition, and deletes the
    /// previous one.
    ///
    /// - Parameter avatar: empty for none.
    mutating func changePicture(of user: UserID, to avatar: String) -> Refusal? {
        let before = profile(user)?.avatar ?? ""
        if avatar == before { return nil }
        if !avatar.isEmpty {
            guard let file = MediaID(avatar).flatMap({ file($0) }), file.owner == user, file.isComplete,
                file.use == .nothing
            else { return .mediaUnknown }
            var worn = file
            worn.use = .profile
            worn.expires = nil
            replace(file, by: worn)
        }
        if let file = MediaID(before).flatMap({ file($0) }), file.owner == user, file.use == .profile {
            replace(file, by: nil)
        }
        return nil
    }

    /// Removes up to `mediaErasedMax` of an erased user's files. The rest are removed with their messages, or
    /// after a day if unused.
    mutating func removeFiles(of user: UserID, keepsImports: Bool) {
        let all = files(
            in: Tables.files(hash60: user.placementHash >> 4), limit: ChatRules.mediaErasedMax)
        for file in all { remove(file, ofErased: user, keepsImports: keepsImports) }
    }

    mutating func remove(_ file: MediaFile, ofErased user: UserID, keepsImports: Bool) {
        if file.owner == user, !(keepsImports && file.importedInto != nil) { replace(file, by: nil) }
    }

    // MARK: The conversation's side

    mutating func release(_ files: [MediaID]) {
        for media in files { set(Tables.fileRelease(media), []) }
    }

    /// Returns whether a stored message has the file. If not, voids the claim, so that late sends fail.
    private mutating func void(
        _ media: MediaID, _ message: MediaMessage, by sender: UserID, at now: Timestamp
    ) -> Bool {
        if ChatReader(self).has(media, in: message, by: sender) { return true }
        for pair in pairs(in: Tables.voidSends(message.conversation), limit: ChatRules.voidSendsMax) {
            let old: VoidSend = decoded(pair)
            if now.since(old.at) > Int64(ChatRules.mediaUnusedMilliseconds) { remove(pair.key) }
        }
        let claim = max(message.claim, voidSend(message, by: sender)?.claim ?? 0)
        set(Tables.voidSend(message, by: sender), VoidSend(claim: claim, at: now).encoded())
        return false
    }

    /// Why a message with files cannot be stored; `nil` when it can, or has none.
    func mediaRefusal(to request: SendRequest, in conversation: ConversationID) -> Refusal? {
        if request.media.isEmpty { return nil }
        guard let claim = request.claim else { return .mediaNotSendable }
        let message = MediaMessage(
            conversation: conversation, clientMessageID: request.clientMessageID, claim: claim)
        let void = voidSend(message, by: request.sender)?.claim ?? 0
        return claim > void ? nil : .mediaUnknown
    }

    // MARK: Rows

    /// Every change to a file's row goes through here, which keeps the derived rows in step.
    mutating func replace(_ old: MediaFile?, by new: MediaFile?) {
        guard let id = (new ?? old)?.id, let owner = (new ?? old)?.owner else { return }
        if old?.expires != new?.expires {
            if let due = old?.expires { remove(Tables.fileDue(due, id)) }
            if let due = new?.expires { set(Tables.fileDue(due, id), []) }
        }
        let charged = new?.chargedBytes ?? 0
        var freed = old?.chargedBytes ?? 0
        if old?.isComplete == false, new?.isComplete != false {
            let wasted = number(Tables.fileWaste(id))
            if wasted > 0 { remove(Tables.fileWaste(id)) }
            freed = freed.addingSaturated(wasted)
            if wasted > 0, let new, new.location.isInBucket { set(Tables.fileCleanup(new.objects), []) }
        }
        if let old, old.location.isInBucket, new?.location.isInBucket != true {
            set(Tables.fileCleanup(old.objects), [])
        }
        if charged != freed {
            let used = number(Tables.fileBytes(owner)).addingSaturated(charged)
            let left = used - min(used, freed)
            if left > 0 {
                set(number: left, Tables.fileBytes(owner))
            } else {
                remove(Tables.fileBytes(owner))
            }
        }
        if let new {
            set(Tables.file(id), new.encoded())
        } else {
            for pair in pairs(in: Tables.fileChunks(id)) { remove(pair.key) }
            remove(Tables.file(id))
        }
        set(number: number(Tables.fileRevision) + 1, Tables.fileRevision)
    }

    private mutating func set(number: UInt64, _ key: [UInt8]) {
        set(key, number.encoded())
    }
}

extension MediaFile {
    /// The bytes that count towards the owner's quota. Even an empty file takes a row.
    fileprivate var chargedBytes: UInt64 { UInt64(max(size, 4_096)) }
}

extension MediaMessage {
    /// Compares messages, ignoring the send attempt.
    fileprivate func isSame(as other: MediaMessage) -> Bool {
        conversation == other.conversation && clientMessageID == other.clientMessageID
    }
}

extension MediaAppend {
    /// The upload's offset after this part; `nil` if the chunk sizes are invalid.
    fileprivate var end: Int? {
        if chunks.isEmpty { return isEnd ? offset : nil }
        guard chunks.dropLast().allSatisfy({ $0.size == MediaChunk.sizeMax }) else { return nil }
        let start = offset / MediaChunk.sizeMax * MediaChunk.sizeMax
        let end = start + chunks.reduce(0) { $0 + $1.size }
        return end > offset ? end : nil
    }
}

extension ChatRules {
    /// Files that no message or profile uses are removed after this time. So are `VoidSend` records.
    static let mediaUnusedMilliseconds: UInt64 = 24 * 3_600_000
    /// How long after a send has claimed a file to check that its message was stored.
    static let mediaClaimMilliseconds: UInt64 = 60_000
    /// How many files an erasure from before `SweepCommand.begin` removes at once.
    static let mediaErasedMax = 1_000
    /// How many `VoidSend` records are checked for expiry when a new one is written.
    static let voidSendsMax = 16
}
