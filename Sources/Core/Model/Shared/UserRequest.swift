import Vocabulary

package enum UserRequest: Hashable, Sendable {
    case read(Read)
    case write(Write)

    package enum Read: Hashable, Sendable {
        /// Registers a session. The leader keeps it until it closes or is no longer renewed by a refresh or a
        /// lease.
        case openSession(OpenSession)
        case conversations(ConversationsQuery)
        /// The user's devices, and where each is connected.
        case devices
        case account(AccountQuery)
        case privacy(PrivacyQuery)
        case link(LinkQuery)
    }

    package enum Write: Hashable, Sendable {
        /// Creates the user if it does not exist: a user begins with its first authenticated request.
        case ensure
        case closeSession(SessionKey)
        /// Advances the devices' positions. The leader responds at once, and commits them later in a batch.
        case deviceAcks([DeviceAck])
        /// Confirms that the device has the inbox rows up to this version.
        case confirmVersion(SessionKey, InboxVersion)
        case account(AccountChange)
        /// Like `AccountChange.takeKeys`, for a person who wants to write to the user. People who are blocked or have
        /// fetched too often get no one-time keys.
        case fetchKeys(KeyFetchID, by: UserID)
        case privacy(PrivacyChange)
        case link(LinkChange)
    }
}

/// An operation on several users or conversations at once.
package enum BatchRequest: Hashable, Sendable {
    case read(Read)
    case write(Write)

    package enum Read: Hashable, Sendable {
        case usersExist([UserID])
        /// Which of these users `actor` may add to a group.
        case mayAdd(actor: UserID, users: [UserID])
        /// Presence as the viewer may see it. Leaders of other partitions are queried with `presenceOf`.
        case presence(viewer: UserID, users: [UserID])
        case presenceOf([PresenceQuery], viewer: UserID)
        case people(PeopleRequest)
        case list(ListQuery)
    }

    package enum Write: Hashable, Sendable {
        /// Keeps sessions alive. The response lists those that the leader does not know.
        case refreshSessions([SessionRefresh])
        /// Handled by the node that holds the session, which sends `watchPresence` to the leaders.
        case subscribePresence(PresenceSubscription)
        /// The leader pushes the current presence for each new watch.
        case watchPresence([PresenceWatch])
        /// Copies members' privacy settings to their direct conversations. The response waits for the commit.
        case memberFlags([MemberFlagsUpdate])
    }
}

extension Operation {
    package static func openSession(_ request: OpenSession) -> Operation {
        .user(request.user, .read(.openSession(request)))
    }

    package static func conversations(_ query: ConversationsQuery) -> Operation {
        .user(query.user, .read(.conversations(query)))
    }

    package static func account(_ user: UserID, _ query: AccountQuery) -> Operation {
        .user(user, .read(.account(query)))
    }

    package static func account(_ user: UserID, _ change: AccountChange) -> Operation {
        .user(user, .write(.account(change)))
    }

    package static func privacy(_ user: UserID, _ query: PrivacyQuery) -> Operation {
        .user(user, .read(.privacy(query)))
    }

    package static func privacy(_ user: UserID, _ change: PrivacyChange) -> Operation {
        .user(user, .write(.privacy(change)))
    }

    package static func link(_ query: LinkQuery) -> Operation {
        .user(query.code.owner, .read(.link(query)))
    }

    package static func link(_ change: LinkChange) -> Operation {
        .user(change.code.owner, .write(.link(change)))
    }
}

extension LinkCode {
    /// A pseudo user ID whose hash selects the partition that stores this link code.
    fileprivate var owner: UserID { UserID(unchecked: text) }
}
