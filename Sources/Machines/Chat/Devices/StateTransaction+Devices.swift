import Codec
import Model
import Vocabulary

/// Changes of what belongs to one user: devices, their push registrations, conversation settings.
extension StateTransaction {
    mutating func apply(_ command: AccountCommand) -> AccountOutcome {
        var outcome = AccountOutcome(user: command.user)
        // These make users.
        if case .signUp(let signUp) = command.change {
            self.signUp(signUp, command, &outcome)
            return outcome
        }
        if case .login(let change) = command.change {
            apply(change, command, &outcome)
            return outcome
        }
        if command.change == .claim {
            claim(command, &outcome)
            return outcome
        }
        if case .reserveSpelling(let spelling) = command.change {
            outcome.result = reserve(spelling, of: command.user)
            return outcome
        }
        guard let record = user(command.user), record.created != nil else {
            outcome.result = .failure(.noSuchUser)
            return outcome
        }
        switch command.change {
        case .erase: erase(command, &outcome)
        case .forgotten(let conversation): forgotten(conversation, command.user)
        case _ where record.erased != nil: outcome.result = .failure(.accountErased)
        case .renameDevice(let device, let name):
            outcome.result = changeDetails(command, device) { $0.name = name }
        case .setPush(let device, let registration):
            outcome.result = changeDetails(command, device) { $0.push = registration }
            if case .success = outcome.result, var record = user(command.user), !record.hasPush {
                record.hasPush = true
                put(command.user, record)
            }
        case .removePush(let device, let time):
            outcome.result = changeDetails(command, device) { details in
                if let time, let push = details.push, push.registeredAt > time { return }
                details.push = nil
            }
        case .revokeDevice(let device): revoke(device, command, &outcome)
        case .revokeTokens(let device): revoke(device, command, &outcome, isLasting: true)
        case .uploadKeys(let device, let upload):
            outcome.result = self.upload(upload, device, of: command.user)
        case .takeKeys(let id): outcome.result = .success(.keys(takeKeys(id, command)))
        case .settings(let conversation, let change, let pending):
            set(change, conversation, pending: pending, command, &outcome)
        case .setProfile(let change):
            if let avatar = change.avatar, let refusal = changePicture(of: command.user, to: avatar) {
                outcome.result = .failure(refusal)
                break
            }
            let before = profile(command.user)?.shownVersion ?? 0
            let shown = self.change(change, of: command.user)
            outcome.result = .success(.profile(shown))
            if shown.version != before { outcome.profile = shown }
        case .signIn(let device): signIn(device, command, &outcome)
        case .refresh(let device, let number): refresh(device, number, command, &outcome)
        case .setPassword(let password, let replaced):
            outcome.result = setPassword(password, replacing: replaced, command)
        case .signUp, .login, .claim, .reserveSpelling: preconditionFailure("handled above")
        }
        return outcome
    }

    private mutating func changeDetails(
        _ command: AccountCommand, _ device: DeviceID, _ change: (inout DeviceDetails) -> Void
    ) -> Result<AccountResult, Refusal> {
        guard user(command.user)?.device(device) != nil else { return .failure(.noSuchDevice) }
        var details = deviceDetails(command.user, device) ?? DeviceDetails(createdAt: command.at)
        change(&details)
        set(Tables.device(command.user, device), details.encoded())
        return .success(.done)
    }

    /// Repeating it is fine. For a device that never connected the answer is "not found", but a lasting
    /// revocation still ends the tokens that were made for it.
    mutating func revoke(
        _ device: DeviceID, _ command: AccountCommand, _ outcome: inout AccountOutcome,
        isLasting: Bool = false
    ) {
        guard var record = user(command.user) else { return }
        guard record.device(device) != nil else {
            let wasRevoked = record.revoked.contains { $0.device == device }
            let wasSignedOut = removeSignedOutDevices(of: command.user) { $0 == device }
            outcome.result = wasRevoked || wasSignedOut ? .success(.done) : .failure(.noSuchDevice)
            guard isLasting else { return }
            record.revoke(device, at: command.at, isLasting: true)
            return put(command.user, record)
        }
        record.revoke(device, at: command.at, isLasting: isLasting)
        put(command.user, record)
        removeEverything(of: device, command.user)
        outcome.revoked = [device]
    }

    /// Ends the session of a signed-in device that nobody has removed. Its tokens are revoked, but its keys may stay.
    mutating func endSession(
        of device: DeviceID, _ command: AccountCommand, _ outcome: inout AccountOutcome,
        isLasting: Bool = false
    ) {
        guard var record = user(command.user) else { return }
        record.revoke(device, at: command.at, isLasting: isLasting)
        put(command.user, record)
        sessionEnded(of: device, command.user)
        outcome.revoked.append(device)
        outcome.removal = .sessionEnded
    }

    /// What belongs to a device that is no longer in its user's row. Its positions go too: should the id come
    /// back, it is a new device.
    mutating func removeEverything(of device: DeviceID, _ user: UserID, keepsMLSKeys: Bool = false) {
        remove(Tables.device(user, device))
        remove(Tables.deviceKeys(user, device))
        if !keepsMLSKeys { removeMLSKeys(of: device, user) }
        // Devices of a backend's users have none, and the state's digest counts every removal.
        if signIn(user, device) != nil { remove(Tables.signIn(user, device)) }
        for pair in pairs(in: Tables.oneTimePrekeys(user, device)) { remove(pair.key) }
        for pair in pairs(in: Tables.positions(user)) {
            guard let id = Tables.conversation(atEndOf: pair.key), var positions = positions(user, id),
                positions.forget(device)
            else { continue }
            set(pair.key, positions.encoded())
        }
    }

    /// `pending` is merged first: a message that was there before the user archived must not undo it.
    private mutating func set(
        _ change: RowSettingsChange, _ conversation: ConversationID, pending: InboxRow?,
        _ command: AccountCommand, _ outcome: inout AccountOutcome
    ) {
        let before = inboxRow(command.user, conversation)
        guard var row = before ?? pending, (pending.map { row.merged(with: $0) } ?? row).isListed else {
            outcome.result = .failure(.noSuchConversation)
            return
        }
        if let pending, !Mutant.plants(.pendingRowIgnored) { row.merge(pending) }
        let wasPinned = row.settings.isPinned
        row.settings.apply(change)
        if row.settings.isPinned, !wasPinned,
            pairs(in: Tables.pinned(command.user), limit: ChatRules.pinsMax).count >= ChatRules.pinsMax
        {
            outcome.result = .failure(.tooManyPins)
            return
        }
        if row != before {
            row = store(row, over: before, of: command.user)
            outcome.version = row.version
            if user(command.user)?.hasPush == true, notePush(row, before: before, of: command.user) {
                outcome.pushes = [conversation]
            }
            if row.settings.version == row.version { outcome.changed = [row] }
        }
        outcome.result = .success(.row(row))
    }
}

extension RowSettings {
    /// An archived conversation is not pinned: the later wish wins.
    fileprivate mutating func apply(_ change: RowSettingsChange) {
        switch change.mute {
        case .until(let time): mutedUntil = time
        case .off: mutedUntil = nil
        case nil: break
        }
        if let archived = change.archived {
            isArchived = archived
            if archived { isPinned = false }
        }
        if let pinned = change.pinned {
            isPinned = pinned
            if pinned { isArchived = false }
        }
        if let unread = change.markedUnread { isMarkedUnread = unread }
    }
}

/// What a change of a user's own things did.
package struct AccountOutcome: Hashable, Sendable {
    package var user: UserID
    package var result: Result<AccountResult, Refusal> = .success(.done)
    /// Devices that are no more: their sessions end.
    package var revoked: [DeviceID] = []
    /// Why those devices are gone.
    var removal = DeviceRemoval.revoked
    /// A device has signed in.
    var hasNewDevice = false
    /// Rows with new settings.
    package var changed: [InboxRow] = []
    /// The user's inbox version when a row changed.
    package var version: InboxVersion?
    /// Conversations that the user's devices may have to be woken for.
    package var pushes: [ConversationID] = []
    /// The account is no more.
    package var isErased = false
    /// The user was suspended: all sessions end.
    package var isSuspended = false
    /// The user shows this of itself from now on.
    package var profile: UserProfile?
    /// The other devices are told of it.
    package var passwordChange: PasswordChange?

    init(user: UserID) { self.user = user }
}
