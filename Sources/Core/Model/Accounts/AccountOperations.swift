import Vocabulary

package enum AccountQuery: Hashable, Sendable {
    /// The user's devices, with where each is connected.
    case devices
    /// How many of a device's keys are left.
    case keyStock(DeviceID)
    /// Compares a sender's list of the user's devices with the real list.
    case compareDevices([DeviceID])
    case row(ConversationID)
    /// Rows ordered by conversation id. Unlike the conversation list, this order does not change when messages
    /// arrive.
    case rows(after: ConversationID?, limit: Int)
    /// Whether a token that is bound to the device is still valid: the device was not revoked after the token was
    /// issued.
    case deviceToken(DeviceID, issued: Timestamp)
    /// Whether the user signed up with this cluster and, given a device, whether that device is signed in.
    case signedIn(DeviceID?)
    /// The stored password hash. Each query counts as a sign-in attempt from this address.
    case credentials(address: UInt64)
    /// The result of an earlier sign-up with this id; `done` if the user id is free.
    case signUp(SignUpID)
    case login(LoginQuery)
}

/// A change to one user's account. Each is idempotent.
package enum AccountChange: Hashable, Sendable {
    case renameDevice(DeviceID, name: String)
    /// Removes the device with its position, push registration and keys.
    case revokeDevice(DeviceID)
    /// Like `revokeDevice`, but also for a device that never connected, and remembered for as long as a token can be
    /// valid. Since version 0.2.0, leaders propose this instead of `revokeDevice`.
    case revokeTokens(DeviceID)
    /// Like `revokeTokens`, and makes the device delete its keys when it is next online. Leaders
    /// propose this when a user or an operator removes a device. A
    /// restore does not use it, because a restore also revokes sessions that merely ended.
    case removeDevice(DeviceID)
    /// Stores a device's push registration. The leader sets its `registeredAt`.
    case setPush(DeviceID, PushRegistration)
    /// Like `setPush`, but takes the token from every other device in the cluster. Gateways send only this.
    case claimPush(DeviceID, PushRegistration)
    /// Removes a push registration. With a time: only if it was registered at that time or before.
    case removePush(DeviceID, registeredUpTo: Timestamp?)
    case uploadKeys(DeviceID, KeyUpload)
    /// Takes one one-time key of each device.
    case takeKeys(KeyFetchID)
    /// `pending` is the leader's version of the row with changes that are not committed yet.
    case settings(ConversationID, RowSettingsChange, pending: InboxRow?)
    /// Ends the account. Devices, keys and settings are removed at once, the user's messages one conversation after
    /// the other.
    case erase
    /// Like `erase`, but groups keep the messages that carry the user's imports (`ClientMessageID.isImport`).
    case eraseKeepingImports
    /// Records that a conversation has removed the erased user's messages.
    case forgotten(ConversationID)
    case setProfile(ProfileChange)
    case signUp(SignUp)
    /// Creates the user that an operator-issued token names, if it does not exist yet.
    case claim
    case signIn(NewDevice)
    /// Signs in a device whose link was approved. It is pending until it has fetched its session.
    case approveLink(NewDevice)
    case completeLink(DeviceID)
    /// Uses a refresh token of the device, by its number.
    case refresh(DeviceID, number: UInt64)
    case setPassword(PasswordHash, replacing: PasswordHash?)
    case login(LoginChange)
    /// Sent to a lower-case user ID: reserves it for this case variant, so that no other variant can sign up.
    case reserveSpelling(UserID)
}

/// The response to an `AccountQuery` or `AccountChange`.
package enum AccountResponse: Hashable, Sendable {
    case done
    case devices([DeviceState])
    /// Replaces `devices` if the user has signed-out devices.
    case allDevices([DeviceState], signedOut: [SignedOutDevice])
    case keyStock(KeyStock)
    case keys([DeviceKeyBundle])
    /// Devices that are missing from a sender's list, and listed devices that do not exist.
    case deviceDifference(missing: [DeviceID], extra: [DeviceID])
    case rows(ConversationsPage)
    /// A row after its change.
    case row(InboxRow)
    /// The response to an `EraseMemberRequest`: where the next step begins, or `nil` if nothing is left.
    case erased(next: Seq?)
    case profile(UserProfile)
    case signedIn(SignInGrant)
    case login(LoginResponse)
    /// `nil` if the user has no password or does not exist.
    case credentials(PasswordHash?)
}
