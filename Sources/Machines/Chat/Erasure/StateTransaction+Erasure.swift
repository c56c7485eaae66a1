import Model
import Vocabulary

/// Deletes an account. On the user's partition, everything is removed except the inbox rows. These name the
/// conversations that must still remove the user's messages, which each does step by step.
extension StateTransaction {
    mutating func erase(_ command: AccountCommand, _ outcome: inout AccountOutcome) {
        guard var record = user(command.user), record.erased == nil else { return }
        // Entries from before `SweepCommand.begin` must write the same rows in the same order as they always have.
        let isAtOnce = stepRows == nil || Mutant.plants(.erasureInOneEntry)
        outcome.revoked = record.devices.map(\.id)
        outcome.isErased = true
        record.erase(at: command.at)
        record.keepsImports = command.change == .eraseKeepingImports
        put(command.user, record)
        for device in outcome.revoked { removeEverything(of: device, command.user) }
        if isAtOnce {
            removeRows(in: Tables.bookkeeping(of: command.user))
        } else {
            _ = changePicture(of: command.user, to: "")
        }
        remove(Tables.privacy(command.user))
        removeProfile(of: command.user)
        reindex(from: PeopleIndex.rows(ofID: command.user), to: [:])
        removeLogin(of: command.user)
        removeAccess(of: command.user)
        removeRecovery(of: command.user)
        if isAtOnce { removeFiles(of: command.user, keepsImports: record.keepsImports) }
        removeSignedOutDevices(of: command.user) { _ in true }
        removeMLSKeys(of: .standby, command.user)
        if isAtOnce { removeRows(in: Tables.accountKeyAndArchive(of: command.user)) }
        removeSuspension(of: command.user)
        removeNewcomer(command.user)
        removeImportListing(of: command.user)
        if isAtOnce {
            for pair in pairs(in: Tables.personalAudit(of: command.user)) {
                removeAuditDetail(indexedAt: pair.key, of: command.user)
            }
        }
        removeBot(command.user)
        if account(command.user) != nil { remove(Tables.account(command.user)) }
        guard isAtOnce else { return sweepAccount(command.user, from: []) }
        for pair in pairs(in: Tables.inbox(command.user, after: nil)) {
            beginErasure(inboxKey: pair.key, of: command.user)
        }
    }

    /// Removes some of the rows of which a user can have any number, and stores where to continue.
    mutating func sweepAccount(_ id: UserID, from cursor: [UInt8]) {
        guard let rows = stepRows, let record = user(id) else { return }
        let next = sweep(Tables.swept(of: id), from: cursor, limit: rows) { state, pair in
            switch pair.key.first.flatMap(Tables.Table.init) {
            case .inbox?: state.beginErasure(inboxKey: pair.key, of: id)
            case .personalAudit?: state.removeAuditDetail(indexedAt: pair.key, of: id)
            case .files?:
                let file: MediaFile = state.decoded(pair)
                state.remove(file, ofErased: id, keepsImports: record.keepsImports)
                return 1 + file.received / MediaChunk.sizeMax
            default: state.remove(pair.key)
            }
            return 1
        }
        if let next { set(Tables.accountSweep(id), next) } else { remove(Tables.accountSweep(id)) }
    }

    private mutating func removeRows(in ranges: [KeyRange]) {
        for range in ranges { for pair in pairs(in: range) { remove(pair.key) } }
    }

    private mutating func beginErasure(inboxKey key: [UInt8], of user: UserID) {
        guard let id = Tables.conversation(atEndOf: key), let row = inboxRow(user, id) else { return }
        set(Tables.erasure(user, id), [])
        remove(Tables.activity(user, row.place))
        var blank = row.blank
        blank.version = row.version
        put(user, blank)
    }

    mutating func completeErasure(in conversation: ConversationID, of user: UserID) {
        remove(Tables.erasure(user, conversation))
    }

    /// Applies one step of an erasure: turns the user's messages into tombstones, and removes the user's
    /// reactions. The user leaves a group before the first step. A direct conversation is closed after the
    /// last one.
    mutating func apply(_ command: EraseMemberCommand) -> MemberErasure {
        let request = command.request
        var outcome = MemberErasure(next: nil)
        if let change = leaveGroup(command) { outcome.changes.append(change) }
        removePicture(of: request.conversation, ownedBy: request.user)

        if command.marksMember { markErased(request) }
        guard let record = conversation(request.conversation) else { return outcome }
        let keepsImports = request.keepsImports && record.kind == .group && record.memberCount > 0
        func visit(_ state: inout Self, _ seq: Seq) {
            outcome.changes += state.erase(
                request.user, seq, in: request.conversation, keepsImports: keepsImports, at: command.at)
        }
        if let rows = stepRows {
            let isDone = sweepMember(request, record, limit: min(rows, ChatRules.erasureStep), visit)
            outcome.next = isDone ? nil : request.from.next
        } else {
            if request.from == Seq(1) {
                removeReports(of: request.user, in: request.conversation, limit: .max)
            }
            let last = min(record.head, request.from.advanced(by: ChatRules.erasureStep - 1))
            if request.from <= last { for seq in request.from.raw...last.raw { visit(&self, Seq(seq)) } }
            outcome.next = last < record.head ? last.next : nil
        }
        if outcome.next == nil, let change = closeDirect(request) { outcome.changes.append(change) }
        return outcome
    }

    private mutating func markErased(_ request: EraseMemberRequest) {
        guard var record = conversation(request.conversation),
            var member = member(request.user, of: request.conversation, record), !member.isErased
        else { return }
        member.isErased = true
        store(member, of: request.conversation, in: &record)
        put(request.conversation, record)
    }

    private mutating func leaveGroup(_ command: EraseMemberCommand) -> ConversationChange? {
        let request = command.request
        guard let record = conversation(request.conversation), record.kind == .group,
            member(request.user, of: request.conversation, record)?.isMember == true
        else { return nil }
        let leave = GroupCommand(
            group: request.conversation, actor: request.user, change: .leave, membersMax: 0, at: command.at)
        return apply(leave).change
    }

    /// Closes a direct conversation for writing, and changes its title to show that the user was deleted.
    private mutating func closeDirect(_ request: EraseMemberRequest) -> ConversationChange? {
        guard var record = conversation(request.conversation), record.kind == .direct, !record.isClosed else {
            return nil
        }
        record.isClosed = true
        forgetCommitsIfEnded(of: request.conversation, &record)
        record.name = ChatRules.erasedTitle
        record.memberEpoch += 1
        record.rev = record.rev.next
        markDirty(request.conversation, &record)
        put(request.conversation, record)
        return ConversationChange(
            request.conversation, record, members: record.sides, audience: .everyone)
    }
}

package struct MemberErasure: Hashable, Sendable {
    /// Where to continue; `nil` if nothing is left.
    package var next: Seq?
    package var changes: [ConversationChange] = []
}

extension InboxRow {
    /// The row without personal data. It is kept, because a late update would otherwise create a new one.
    var blank: InboxRow {
        var row = self
        row.title = ""
        row.preview = ""
        row.settings = RowSettings()
        return row
    }
}

extension ChatRules {
    /// The most messages that one step of deleting an account checks.
    package static let erasureStep = 64
    static let erasedTitle = "Deleted user"
}
