/// Constants of the replicated state machine. They cannot be configured, because every replica must use the same.
/// Changing one needs a new kind of command.
package enum ChatRules {
    /// In groups up to this size, senders get each member's receipts. In larger ones, these are read on demand.
    package static let statusMembersMax = 64
    /// The use of a device is recorded at most this often.
    static let deviceUseMilliseconds: Int64 = 60_000
    /// The most valid invites of one group.
    package static let groupInvitesMax = 64
    /// The most people who can wait to be accepted into one group.
    package static let groupRequestsMax = 1_024
    /// The periods of membership that are kept for one user in one group, including the latest. Older ones are no longer
    /// readable.
    package static let membershipPeriodsMax = 256
    /// A system message names at most this many users, and otherwise says how many there are.
    static let eventUsersMax = 100
    /// Conversations that a user may pin.
    package static let pinsMax = 20
    /// One-time keys that a device may have in store.
    package static let oneTimePrekeysMax = 200
    /// How long, and for how many requests for one user's keys, a retry gets the same keys.
    static let keyFetchMilliseconds: Int64 = 60_000
    static let keyFetchesMax = 128
    /// How many messages one step of deleting an account checks.
    package static let erasureStep = 64
    /// The title of a direct conversation with a deleted user.
    static let erasedTitle = "Deleted user"
    /// A date this far ahead of the voters' clocks is wrong.
    static let clockToleranceMilliseconds: UInt64 = 60_000
    /// Revocations that a user's row remembers.
    static let revocationsMax = 32
    /// How long a refresh token stays valid after its successor was first used.
    static let refreshGraceMilliseconds: Int64 = 60_000
    /// Files that no message or profile uses are removed after this time. So are records of sends that must not
    /// succeed any more.
    static let mediaUnusedMilliseconds: UInt64 = 24 * 3_600_000
    /// How long after a claim its conversation is asked whether the message exists.
    static let mediaClaimMilliseconds: UInt64 = 60_000
    /// How many files are removed at once when their owner's account is deleted.
    static let mediaErasedMax = 1_000
    /// How many old records of this kind are checked when a new one is written.
    static let voidSendsMax = 16
    /// How long repeating a sign-up returns the same account.
    static let signUpRepeatMilliseconds: Int64 = 24 * 3_600_000
}
