import Vocabulary

/// A query about the ways to sign in to an account.
package enum LoginQuery: Hashable, Sendable {
    case state
    /// Reads an alias's claim. It is addressed to the alias instead of a user.
    case alias
    case recoveryState
}

/// A change to the ways to sign in to an account. Each is idempotent.
package enum LoginChange: Hashable, Sendable {
    /// A compare-and-swap of the addressed alias's claim. The response is the resulting claim.
    case swapAlias(from: AliasClaim?, to: AliasClaim?)
    /// Sets or removes the username, unless `epoch` is stale. The result is the profile either way. `words`
    /// are the username's keys in the search index.
    case setUsername(Username?, words: [String], epoch: UInt64)
    /// Invalidates the user's claim to this username, so that it can be replaced. Refused with `user_exists`
    /// if the user has the username, or is about to get it.
    case abandon(Username, AliasClaim)
    /// Sets the password unconditionally, and notifies the other devices.
    case setPassword(PasswordHash, by: DeviceID?)
    /// Stores the digest of a reset link's secret, in place of any earlier one.
    case offerReset(digest: [UInt8])
    case useReset(digest: [UInt8], NewDevice)
    /// Signs a device in for the identity provider, and creates the account if the user ID is free. Refused with
    /// `user_exists` if the ID belongs to somebody else.
    case signOn(SignOnProof, ProfileChange, NewDevice)
    /// Links an existing account to the provider's identity.
    case link(SignOnProof, name: String?)
    case setProviderNames(ProviderNames)
    /// Enforces the maximum session age. If a token refresh is due, gives the caller a lease to do it.
    case takeRenewal(ageMaxMilliseconds: UInt64)
    /// Ends the lease from `takeRenewal`. `token` replaces the provider's refresh token.
    case renewed(lease: UInt64, token: [UInt8]?, renewAt: Timestamp)
    /// The provider has rejected the refresh token: signs all devices out.
    case lapse(lease: UInt64)
    case recovery(RecoveryChange)
    case sessions(ProviderSessionChange)
    /// Ends all sessions and cancels the reset or welcome link. Devices keep their encryption keys.
    case endSessions
}

package enum LoginResponse: Hashable, Sendable {
    case state(LoginState)
    case alias(AliasClaim?)
    /// `token` is the provider's refresh token, encrypted.
    case renewal(lease: UInt64, token: [UInt8]?)
    case recovery(RecoveryState)
    /// The encrypted refresh tokens of all of the user's sessions at the provider.
    case renewals(lease: Timestamp, tokens: [[UInt8]])
}

/// How the owner of an account can sign in.
package struct LoginState: Hashable, Sendable {
    package var username: Username?
    /// Increases with each change of the username, and with each abandoned claim.
    package var usernameEpoch: UInt64 = 0
    package var hasPassword = false
    /// A reset link was used, and no password has been set since.
    package var needsPassword = false
    package var passwordChange: PasswordChange?
    /// The alias of the linked single sign-on identity.
    package var identity: UserID?
    /// The provider no longer vouches for the user, who must sign in there again.
    package var isLapsed = false

    package init() {}
}

package struct PasswordChange: Hashable, Sendable {
    package var at: Timestamp
    /// `nil` for a token without a device.
    package var device: DeviceID?

    package init(at: Timestamp, device: DeviceID?) {
        self.at = at
        self.device = device
    }
}

/// A sign-in that a node has verified with the identity provider.
package struct SignOnProof: Hashable, Sendable {
    /// An alias derived from the OpenID Connect issuer and subject.
    package var identity: UserID
    /// The provider's refresh token, encrypted; `nil` if it issued none.
    package var token: [UInt8]?
    package var renewAt: Timestamp
    package var ageMaxMilliseconds: UInt64

    package init(identity: UserID, token: [UInt8]?, renewAt: Timestamp, ageMaxMilliseconds: UInt64) {
        self.identity = identity
        self.token = token
        self.renewAt = renewAt
        self.ageMaxMilliseconds = ageMaxMilliseconds
    }
}

extension Operation {
    package static func login(_ user: UserID, _ query: LoginQuery) -> Operation {
        .account(user, AccountQuery.login(query))
    }

    package static func login(_ user: UserID, _ change: LoginChange) -> Operation {
        .account(user, AccountChange.login(change))
    }
}

extension Refusal {
    package static let usernameTaken = Refusal(
        .userExists, "this username is taken; choose another one",
        details: [RefusalDetail("field", .text("username"))])
    package static let resetLinkOver = Refusal(
        .gone, "this reset link has been used or has expired; ask the operator for a new one")
}
