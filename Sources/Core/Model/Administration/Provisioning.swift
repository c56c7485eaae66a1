import Codec
import Vocabulary

/// A query about people and groups that an operator sets up.
package enum ProvisionQuery: Hashable, Sendable {
    case person(UserID)
    /// A group, and which of these users have never been its members.
    case group(ConversationID, candidates: [UserID])
    /// The groups that every new person joins. The first partition keeps this list.
    case autoJoinGroups
    case listing(UserID)
    case importRecord(UserID)
}

package enum ProvisionChange: Hashable, Sendable {
    /// Creates a deviceless account if needed, and stores its sign-in link if nobody has signed in yet.
    case createPerson(UserID, ProfileChange, WelcomeOffer)
    /// Signs in the first device of an account from `createPerson`, and links it to the identity in `proof`.
    /// `digest` is that of the sign-in link; `nil` if the identity provider confirmed the e-mail address.
    case welcome(UserID, digest: [UInt8]?, NewDevice, proof: SignOnProof?, name: String?)
    case createGroup(ConversationID, name: String, owner: UserID)
    /// Former members return only with `readmits`.
    case addMembers(ConversationID, [UserID], readmits: Bool, membersMax: Int)
    case setAutoJoin(ConversationID, Bool)
    /// Zero keeps messages forever, and `nil` returns to the cluster's period.
    case setRetention(ConversationID, milliseconds: UInt64?)
    /// A sign-up or single sign-on that marks a new account as waiting to join the auto-join groups.
    case createNewcomer(UserID, AccountChange)
    /// Clears the mark from `createNewcomer` after the person has joined the auto-join groups.
    case joined(UserID)
    case setListing(UserID, ImportListing)
    case setImportRecord(UserID, ImportRecord)

    package static let autoJoinGroupsMax = 32
}

package enum ProvisionResponse: Hashable, Sendable {
    case person(PersonStatus)
    case group(GroupStatus)
    case groups([ConversationID])
    /// `nil` unless an import has stored one.
    case listing(ImportListing?)
    case importRecord(ImportRecord?)
}

/// The stored form of an imported person's sign-in link.
package struct WelcomeOffer: Hashable, Sendable {
    package var digest: [UInt8]
    package var expires: Timestamp

    package init(digest: [UInt8], expires: Timestamp) {
        self.digest = digest
        self.expires = expires
    }
}

package struct PersonStatus: Hashable, Sendable {
    /// `nil` unless the user exists.
    package var profile: UserProfile?
    /// The ID is in use, reserved or erased.
    package var isTaken = false
    package var isSuspended = false
    /// The sign-in link, while nobody has signed in to the account yet.
    package var offer: WelcomeOffer?

    package init() {}
}

package struct GroupStatus: Hashable, Sendable {
    package var summary: GroupSummary
    package var owner: UserID?
    /// The next members in line for ownership, in order.
    package var heirs: [UserID] = []
    package var isEncrypted = false
    package var retentionMilliseconds: UInt64?
    /// The candidates who have never been members.
    package var newcomers: [UserID] = []

    package static let heirsMax = 256

    package init(summary: GroupSummary) { self.summary = summary }
}

extension Operation {
    package static func provision(_ query: ProvisionQuery) -> Operation { .admin(.read(.provision(query))) }

    package static func provision(_ change: ProvisionChange, audit: AuditEntry?) -> Operation {
        .admin(.write(.provision(change), audit))
    }
}
