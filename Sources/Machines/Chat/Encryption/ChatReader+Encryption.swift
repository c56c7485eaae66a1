import Codec
import Model
import Vocabulary

extension ChatReader {
    package func respond(to query: EncryptionQuery) -> Result<EncryptionResponse, Refusal> {
        switch query {
        case .log(let id, let user, let after, let withMembers):
            return page(of: id, for: user, .encryptionLog, after: after, withMembers: withMembers)
        case .proofs(let id, let user, let after):
            return page(of: id, for: user, .proofs, after: after, withMembers: false)
        case .welcome(let id, let user, let position):
            guard let member = member(user, of: id) else { return .failure(.notMember) }
            guard let entry: EncryptionEntry = view.record(Tables.encryption(.encryptionLog, id, position)),
                member.mayRead(entry),
                let welcome = view.value(of: Tables.encryption(.welcomes, id, position))
            else { return .failure(.noSuchHandshake) }
            return .success(.handshake(welcome, position: position))
        case .groupInfo(let id, let user):
            guard member(user, of: id)?.isMember == true else { return .failure(.notMember) }
            guard let state = view.conversation(id)?.encryption,
                let groupInfo = view.value(of: Tables.encryption(.groupInfos, id))
            else { return .failure(.noSuchHandshake) }
            return .success(.handshake(groupInfo, position: state.commitPosition))
        case .conversation(let id, let user):
            return message(id, for: user).map { .success(.conversation($0.conversation)) }
                ?? .failure(.noSuchMessage)
        case .keys(let user): return view.keyListing(of: user)
        // The rows of an erased user are removed in steps.
        case .archive(let user, _) where isErased(user): return .success(.records([]))
        case .archive(let user, let ids):
            let prefix = Tables.encryption(.archive, user)
            let records = ids.compactMap { id in
                view.value(of: prefix + id).map { ArchiveRecord(id: id, data: $0) }
            }
            return .success(.records(records))
        case .ranges(let id, let user, let others): return view.ranges(in: id, of: others, for: user)
        case .notes(let user, _) where isErased(user): return .success(.notes([], hasMore: false))
        case .notes(let user, let after): return .success(view.notes(of: user, after: after))
        }
    }

    /// Reads a page of the encryption log or the proofs. A missing conversation counts as new and
    /// unencrypted, because a commit can start a direct one.
    private func page(
        of id: ConversationID, for user: UserID, _ table: Tables.Table, after: UInt64?,
        withMembers: Bool
    ) -> Result<EncryptionResponse, Refusal> {
        var page = EncryptionPage.empty
        guard let record = view.conversation(id) else {
            page.state = view.unencryptedState
            return .success(.page(page))
        }
        guard let member = view.member(user, of: id, record) else { return .failure(.notMember) }
        page.state = record.encryption ?? view.unencryptedState
        page.keysGone = record.keysGone
        page.head = member.lastVisible(head: record.head)
        page.isNew = view.isNew(id, record)
        page.isMember = member.isMember && !record.isClosed
        if member.isMember {
            page.memberEpoch = record.memberEpoch
            page.disappearingMilliseconds = record.disappearingMilliseconds
            page.hasHooks = record.kind == .group && record.encryption == nil && view.hasHooks(id)
            if withMembers { page.members = view.members(of: id, record).filter(\.isMember).map(\.user) }
        }
        if let after, after < page.state.position {
            (page.entries, page.hasMore) = entries(
                in: Tables.encryption(table, id, after: after), of: id, record, for: member)
        }
        // A former member must learn nothing about the time after they left.
        if !member.isMember {
            page.state.position = page.entries.last?.position ?? after ?? 0
            page.state.epoch = 0
        }
        return .success(.page(page))
    }

    private func entries(
        in range: KeyRange, of id: ConversationID, _ record: ConversationRecord,
        for member: ConversationMember
    ) -> ([EncryptionEntry], hasMore: Bool) {
        let pairs = view.pairs(
            from: range.lower, to: range.upper, limit: EncryptionLimits.pageEntriesMax,
            bytesMax: EncryptionLimits.pageBytes, reverse: false)
        var entries: [EncryptionEntry] = []
        var bytes = 0
        for pair in pairs {
            let stored: EncryptionEntry = view.decoded(pair)
            guard member.mayRead(stored) else { return (entries, false) }
            guard bytes < EncryptionLimits.pageBytes else { return (entries, true) }
            let entry = view.completed(stored, of: id, hash60: record.hash60)
            bytes += pair.value.count + entry.message.count - stored.message.count
            entries.append(entry)
        }
        guard let last = pairs.last else { return (entries, false) }
        return (
            entries, !view.pairs(in: KeyRange(lower: last.key + [0], upper: range.upper), limit: 1).isEmpty
        )
    }
}

extension ConversationMember {
    /// A former member still needs the keys of the messages from before they left.
    fileprivate func mayRead(_ entry: EncryptionEntry) -> Bool { isMember || entry.head < leftSeq }
}
