import Model
import Vocabulary

extension ChatReader {
    /// Answers a query about a user's account.
    /// - Parameters:
    ///   - pending: the user's uncommitted inbox rows.
    ///   - connected: fills in the node that each device is connected to.
    package func respond(
        to query: AccountQuery, of user: UserID, pending: [InboxRow], at now: Timestamp,
        connected: ([DeviceState]) -> [DeviceState]
    ) -> OperationResponse {
        if isErased(user), !query.isUnauthenticated { return .refused(.accountErased) }
        if query.isRefusedWhenSuspended, view.isSuspended(user) { return .refused(.suspended) }
        switch query {
        case .devices:
            let signedIn = connected(devices(of: user))
            let signedOut = view.signedOutDevices(of: user)
            return .account(
                signedOut.isEmpty ? .devices(signedIn) : .allDevices(signedIn, signedOut: signedOut))
        case .keyStock(let device):
            guard let keys = view.deviceKeys(user, device) else {
                return .refused(Refusal(.notFound, "this device has uploaded no keys"))
            }
            return .account(.keyStock(keys.stock))
        case .compareDevices(let named): return compareDevices(named, of: user)
        case .row(let id):
            let later = pending.first { $0.conversation == id }
            guard let row = view.inboxRow(user, id)?.merged(with: later) ?? later, row.isListed else {
                return .refused(.noSuchConversation)
            }
            return .account(.row(row))
        case .rows(let after, let limit):
            return .account(.rows(rows(of: user, after: after, limit: limit, pending: pending)))
        case .deviceToken(let device, let issued):
            let isRevoked = view.user(user)?.isRevoked(device, issued: issued) == true
            return isRevoked ? .refused(.tokenRevoked) : .account(.done)
        case .signedIn(let device):
            guard isSignedUp(user) else {
                return .refused(userExists(user) ? .wrongIssuer : .noSuchUser)
            }
            let holds = device.map { view.signIn(user, $0) != nil } ?? true
            return holds ? .account(.done) : .refused(.signedOut)
        case .login(let query): return respond(to: query, of: user)
        case .credentials: return .account(.credentials(view.account(user)?.password))
        case .signUp(let id):
            if view.isReservedForAnother(user) { return .refused(.userExists) }
            guard view.user(user)?.isTaken == true else { return .account(.done) }
            return view.grant(of: id, user: user, at: now).map { .account(.signedIn($0)) }
                ?? .refused(.userExists)
        }
    }

    func rows(
        of user: UserID, after: ConversationID?, limit: Int, pending: [InboxRow]
    ) -> ConversationsPage {
        let pairs = view.pairs(in: Tables.inbox(user, after: after), limit: limit + 1)
        var ids = Set(pairs.compactMap { Tables.conversation(atEndOf: $0.key) })
        for row in pending where after.map({ row.conversation > $0 }) ?? true { ids.insert(row.conversation) }
        let rows = ids.sorted().prefix(limit).compactMap { id in
            let later = pending.first { $0.conversation == id }
            return view.inboxRow(user, id)?.merged(with: later) ?? later
        }
        return ConversationsPage(rows: rows, hasMore: ids.count > limit)
    }

    /// Whether the user has connected or was created by a backend, and is not erased.
    package func userExists(_ user: UserID) -> Bool { view.user(user)?.isActive == true }

    package func user(_ user: UserID) -> UserRecord? { view.user(user) }
}

extension ChatReader {
    /// Whether the user signed up with Martlet. A backend's tokens are not valid for such a user.
    package func isSignedUp(_ user: UserID) -> Bool { view.account(user) != nil }

    /// Whether this address has signed the user in before.
    func isKnown(_ address: UInt64, to user: UserID) -> Bool {
        view.account(user)?.addresses.contains(address) == true
    }
}

extension AccountQuery {
    /// Whether the caller is unauthenticated. The response must then reveal nothing about the user.
    fileprivate var isUnauthenticated: Bool {
        switch self {
        case .credentials, .signUp: true
        case .login(let query): query == .alias
        case .devices, .keyStock, .compareDevices, .row, .rows, .deviceToken, .signedIn: false
        }
    }
}

extension InboxRow {
    fileprivate func merged(with update: InboxRow?) -> InboxRow {
        update.map { merged(with: $0) } ?? self
    }
}

extension AccountCommand {
    /// Builds the command for a requested change, with the proposing leader's time.
    ///
    /// - Parameter pending: returns a conversation's inbox row if the leader has merged but not yet committed
    ///   it.
    package init(
        _ requested: AccountChange, of user: UserID, at now: Moment, pending: (ConversationID) -> InboxRow?
    ) {
        var change = requested
        switch change {
        case .revokeDevice(let device): change = .removeDevice(device)
        case .setPush(let device, var registration):
            registration.registeredAt = now.wall
            change = .setPush(device, registration)
        case .claimPush(let device, var registration):
            registration.registeredAt = now.wall
            change = .claimPush(device, registration)
        case .settings(let id, let settings, _):
            change = .settings(id, settings, pending: pending(id))
        // Recomputes the name index keys, because a node of another release may compute them differently.
        case .setProfile(let profile): change = .setProfile(profile.indexed)
        case .signUp(var signUp):
            signUp.profile = signUp.profile.indexed
            change = .signUp(signUp)
        case .renameDevice, .revokeTokens, .removePush, .uploadKeys, .takeKeys, .erase,
            .login, .forgotten, .claim, .signIn, .refresh, .setPassword, .reserveSpelling, .approveLink,
            .completeLink, .eraseKeepingImports, .removeDevice:
            break
        }
        self.init(user: user, change: change, at: now.wall)
    }
}
