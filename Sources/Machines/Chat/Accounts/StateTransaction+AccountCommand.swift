import Codec
import Model
import Vocabulary

/// Applies changes to a user's account, devices, push registrations and conversation settings.
extension StateTransaction {
    mutating func apply(_ command: AccountCommand) -> AccountOutcome {
        var outcome = AccountOutcome(user: command.user)
        // These changes do not need an existing user.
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
        case .erase, .eraseKeepingImports: erase(command, &outcome)
        case .forgotten(let conversation):
            completeErasure(in: conversation, of: command.user)
            outcome.forgottenIn = conversation
        case _ where record.erased != nil: outcome.result = .failure(.accountErased)
        case .renameDevice(let device, let name):
            outcome.result = changeDetails(command, device) { $0.name = name }
        case .setPush(let device, let registration): setPush(registration, of: device, command, &outcome)
        case .claimPush(let device, let registration):
            beginPushTokens()
            setPush(registration, of: device, command, &outcome)
        case .removePush(let device, let time):
            outcome.result = changeDetails(command, device) { details in
                if let time, let push = details.push, push.registeredAt > time { return }
                details.push = nil
            }
            if deviceDetails(command.user, device)?.push == nil { releasePushToken(of: device, command.user) }
        case .revokeDevice(let device): revoke(device, command, &outcome)
        case .revokeTokens(let device): revoke(device, command, &outcome, isLasting: true)
        case .removeDevice(let device): revoke(device, command, &outcome, isLasting: true, isRemoval: true)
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
        case .approveLink(let device):
            signIn(device, command, &outcome)
            if outcome.hasNewDevice { _ = changeDetails(command, device.id) { $0.isPending = true } }
        case .completeLink(let device): _ = changeDetails(command, device) { $0.isPending = false }
        case .refresh(let device, let number): refresh(device, number, command, &outcome)
        case .setPassword(let password, let replaced):
            outcome.result = setPassword(password, replacing: replaced, command)
        case .signUp, .login, .claim, .reserveSpelling: preconditionFailure("handled above")
        }
        return outcome
    }

    private mutating func setPush(
        _ registration: PushRegistration, of device: DeviceID, _ command: AccountCommand,
        _ outcome: inout AccountOutcome
    ) {
        outcome.result = changeDetails(command, device) { $0.push = registration }
        guard case .success = outcome.result else { return }
        outcome.pushClaim = claim(PushToken(registration), for: device, of: command.user)
        guard var record = user(command.user), !record.hasPush else { return }
        record.hasPush = true
        outcome.isFirstPush = true
        put(command.user, record)
    }

    mutating func ensureUser(_ user: UserID, at: Timestamp) {
        var record = self.user(user) ?? newUser
        guard record.created == nil else { return }
        record.created = at
        put(user, record)
        if record.erased == nil { reindex(from: [:], to: PeopleIndex.rows(ofID: user)) }
    }
}

package struct AccountOutcome: Hashable, Sendable {
    package var user: UserID
    package var result: Result<AccountResponse, Refusal> = .success(.done)
    /// Devices that were removed. Their sessions must end.
    package var revoked: [DeviceID] = []
    var removal = DeviceRemoval.revoked
    var hasNewDevice = false
    /// The account is new and has yet to be added to the auto-join groups.
    var isNewcomer = false
    var isFirstPush = false
    /// The index queue position of the device's claim to its push token. The response waits until it is
    /// delivered.
    var pushClaim: IndexPosition?
    /// The inbox rows whose settings changed.
    package var changed: [InboxRow] = []
    /// The user's new inbox version, if a row changed.
    package var version: InboxVersion?
    /// Conversations that may now need a push notification.
    package var pushes: [ConversationID] = []
    package var isErased = false
    /// The conversation that has finished erasing the user.
    var forgottenIn: ConversationID?
    /// The user was suspended: all sessions end.
    package var isSuspended = false
    /// The user's public profile, if it changed.
    package var profile: UserProfile?
    /// Set if the password changed, so that the other devices are notified.
    package var passwordChange: PasswordChange?

    init(user: UserID) { self.user = user }
}
