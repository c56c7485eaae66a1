import Model
import Vocabulary

extension ChatReader {
    /// The most chunks in one response, which is then about 300 KB.
    private static var chunksMax: Int { 8_192 }

    package func respond(to query: MediaQuery, now: Timestamp, sizes: Sizes = .usual) -> OperationResponse
    where View: ClientView {
        switch query {
        case .find(let media, let chunk, let limit):
            guard let file = view.file(media) else { return .refused(.mediaUnknown) }
            let chunks = view.chunks(of: media, from: chunk, limit: min(limit, Self.chunksMax))
            return .media(.file(file, chunks: chunks))
        case .isShown(let media, let owner, let message, let viewer):
            return .media(.isThere(shows(media, in: message, by: owner, to: viewer)))
        case .inventory(let after): return .media(.inventory(inventory(after: after, sizes: sizes)))
        case .pendingWork: return .media(.pendingWork(pendingTasks(at: now, sizes)))
        case .imports(let user, let after): return .media(imports(of: user, after: after, sizes))
        case .stored(let after):
            let page = storedFiles(after: after, sizes) { _ in true }
            return .media(.stored(page.files, hasMore: page.hasMore))
        case .cleanups:
            let pairs = view.pairs(in: Tables.allFileCleanups, limit: sizes.fileTasks)
            return .media(.cleanups(pairs.compactMap { Tables.objects(ofCleanup: $0.key) }))
        }
    }

    /// Whether the message is stored here with this file, or the file's release is still pending. A group's
    /// picture counts too.
    func has(_ media: MediaID, in message: MediaMessage, by sender: UserID) -> Bool {
        if view.value(of: Tables.fileRelease(media)) != nil { return true }
        if view.groupProfile(message.conversation)?.picture?.media == media { return true }
        guard let (stored, _) = self.message(message, by: sender) else { return false }
        return stored.media.contains(media)
    }

    private func shows(
        _ media: MediaID, in message: MediaMessage, by sender: UserID, to viewer: UserID
    ) -> Bool where View: ClientView {
        if view.groupProfile(message.conversation)?.picture?.media == media {
            return member(viewer, of: message.conversation)?.isMember == true
        }
        guard let (stored, record) = self.message(message, by: sender),
            let member = view.member(viewer, of: message.conversation, record),
            record.shows(stored.messageID, to: member)
        else { return false }
        return shown(stored, to: member, record).media.contains(media)
    }

    private func message(
        _ message: MediaMessage, by sender: UserID
    ) -> (MessageRecord, ConversationRecord)? {
        let id = message.conversation
        guard let record = view.conversation(id),
            let dedup = view.dedup(id, sender, message.clientMessageID),
            let stored = view.message(id, dedup.seq, hash60: record.hash60)
        else { return nil }
        return (stored, record)
    }

    package var hasFiles: Bool { !view.files(in: Tables.files(after: nil), limit: 1).isEmpty }

    /// Whether this partition has ever stored a file, or has yet to release one on another partition.
    package var hasFileHistory: Bool {
        view.number(Tables.fileRevision) > 0 || !view.pairs(in: Tables.allFileReleases, limit: 1).isEmpty
    }

    /// A page of the partition's files, with the chunks that belong on the disks.
    package func inventory(after: MediaID?, sizes: Sizes = .usual) -> MediaInventory {
        let page = storedFiles(after: after, sizes, withChunks: \.location.isOnDisks)
        return MediaInventory(
            revision: view.number(Tables.fileRevision), items: page.files.map { .init($0) },
            hasMore: page.hasMore)
    }

    private func storedFiles(after: MediaID?, _ sizes: Sizes, withChunks: (MediaFile) -> Bool) -> (
        files: [StoredFile], hasMore: Bool
    ) {
        var page: [StoredFile] = []
        var left = Self.chunksMax
        for file in view.files(in: Tables.files(after: after), limit: sizes.filePage + 1) {
            guard page.count < sizes.filePage, left > 0 else { return (page, true) }
            let chunks = withChunks(file) ? view.chunks(of: file.id, from: 0, limit: .max) : []
            left -= chunks.count
            page.append(StoredFile(file, chunks: chunks))
        }
        return (page, false)
    }

    private func imports(of user: UserID, after: MediaID?, _ sizes: Sizes) -> MediaResponse {
        var range = Tables.files(hash60: user.placementHash >> 4)
        if let after { range.lower = Tables.files(after: after).lower }
        let files = view.files(in: range, limit: sizes.filePage)
        let conversations = Set(files.filter { $0.owner == user }.compactMap(\.importedInto))
        return .imports(conversations.sorted(), next: files.count < sizes.filePage ? nil : files.last?.id)
    }

    private func pendingTasks(at now: Timestamp, _ sizes: Sizes) -> PendingMediaWork {
        let releases = view.pairs(in: Tables.allFileReleases, limit: sizes.fileTasks)
            .compactMap { Tables.media(atEndOf: $0.key) }
        var requests = PendingMediaWork(
            revision: view.number(Tables.fileRevision), releases: releases, claims: [], hasExpired: false)
        for file in dueFiles(at: now, sizes) {
            if case .message(let message) = file.use {
                requests.claims.append(.init(file: file.id, owner: file.owner, message: message))
            } else {
                requests.hasExpired = true
            }
        }
        return requests
    }

    package func expiredFiles(at now: Timestamp, sizes: Sizes = .usual) -> [MediaID] {
        dueFiles(at: now, sizes).filter { $0.use == .nothing }.map(\.id)
    }

    private func dueFiles(at now: Timestamp, _ sizes: Sizes) -> [MediaFile] {
        view.pairs(in: Tables.filesDue(at: now), limit: 4 * sizes.fileTasks).compactMap { pair in
            Tables.media(atEndOf: pair.key).flatMap { view.file($0) }
        }
    }
}

extension MediaFile {
    /// The conversation whose imported history this file is a part of.
    var importedInto: ConversationID? {
        guard case .message(let message) = use, message.clientMessageID.isImport else { return nil }
        return message.conversation
    }

    /// A label for statistics, from a fixed set, whatever media type the uploader declared.
    var kind: String {
        let kind = String(type.prefix { $0 != "/" })
        return ["image", "video", "audio", "text", "application"].contains(kind) ? kind : "other"
    }
}

extension Sizes {
    fileprivate var filePage: Int { size(512) }
    fileprivate var fileTasks: Int { size(64) }
}
