import Model
import Vocabulary

/// Keeps usernames unique across partitions.
///
/// A user first claims the alias with a compare-and-swap, then confirms it in its own record. A claim that was never
/// confirmed, or whose user was renamed or erased, is removed by the next person who wants the username.
struct Usernames {
    let cluster: RestCluster
    /// All users, by their IDs in lower case and by the aliases of their usernames. It replaces searches.
    var everyone: [UserID: [UserProfile]]?

    private static let attemptsMax = 3

    /// The account with this username. Does not raise the feature level.
    func holder(of username: Username) async throws(Refusal) -> UserID? {
        guard cluster.allows(.release3) else { return nil }
        if let user = try await cluster.claim(to: username.alias)?.user {
            do throws(Refusal) {
                if try await cluster.loginState(of: user).username?.alias == username.alias { return user }
            } catch {
                guard error.meansNoAccount else { throw error }
            }
        }
        // A backup reads each partition at another moment, so a restored cluster may have a username without its claim.
        return try await lookalikes(of: username, mayLack: true).first { $0.has(username) }?.user
    }

    /// Like `holder`, but also a user whose ID the username would shadow.
    func owner(of username: Username) async throws(Refusal) -> UserID? {
        if let user = try await holder(of: username) { return user }
        let others = try await lookalikes(of: username, mayLack: false)
        return others.first { $0.user.lowercased == username.alias }?.user
    }

    /// Sets, changes or removes the username.
    ///
    /// - Throws: `user_exists` if it is somebody else's username or user ID.
    func set(_ username: Username?, for user: UserID, onlyFirst: Bool = false, audit: AuditEntry? = nil)
        async throws(Refusal)
    {
        for _ in 0..<Self.attemptsMax {
            let state = try await cluster.loginState(of: user)
            if state.username == username || onlyFirst && state.username != nil { return }
            if let username {
                let claim = AliasClaim(user: user, epoch: state.usernameEpoch, at: GatewayClock.wall)
                guard try await reserve(username, claim) else { continue }
            }
            let words = username.map { NameKeys.of($0.text) } ?? []
            let change = LoginChange.setUsername(username, words: words, epoch: state.usernameEpoch)
            var operation = Operation.login(user, change)
            if let audit {
                // Each attempt has its own entry, or it would be taken for a retry of the first.
                operation = cluster.audited(
                    .login(change), of: user, audit.step(audit.action, audit.target, ""),
                    names: AuditEntry.change(from: state.username?.text, to: username?.text))
            }
            let profile = try await cluster.profile(of: user, after: operation)
            guard profile.username == username?.text else { continue }
            if let old = state.username, old.alias != username?.alias { try? await release(old) }
            return
        }
        throw Refusal(
            .unavailable, "the username is being changed by another request; try again",
            retryAfterMilliseconds: 500)
    }

    /// Removes the claim to a username unless it is in use. Does not raise the feature level.
    func release(_ username: Username) async throws(Refusal) {
        guard cluster.allows(.release3), let claim = try await cluster.claim(to: username.alias),
            try await isAbandoned(claim, username)
        else { return }
        _ = try await cluster.swap(username.alias, from: claim, to: nil)
    }

    /// Returns false if another request changed the claim meanwhile.
    private func reserve(_ username: Username, _ claim: AliasClaim) async throws(Refusal) -> Bool {
        // The alias's partition knows most IDs that the username would shadow, but not a backend's IDs with capitals.
        for other in try await lookalikes(of: username, mayLack: false) where other.user != claim.user {
            if other.user.lowercased == username.alias || other.has(username) { throw .usernameTaken }
        }
        let current = try await cluster.claim(to: username.alias)
        if let current, current.user != claim.user, try await !isAbandoned(current, username) {
            throw .usernameTaken
        }
        return try await cluster.swap(username.alias, from: current, to: claim) == claim
    }

    private func isAbandoned(_ claim: AliasClaim, _ username: Username) async throws(Refusal) -> Bool {
        do throws(Refusal) {
            _ = try await cluster.perform(.login(claim.user, .abandon(username, claim)))
            return true
        } catch {
            if error.code == .userExists { return false }
            guard error.meansNoAccount else { throw error }
            return true
        }
    }

    private func lookalikes(of username: Username, mayLack: Bool) async throws(Refusal) -> [UserProfile] {
        if let everyone { return everyone[username.alias] ?? [] }
        var query = PeopleQuery(
            viewer: AccountSpellings.nobody, text: NameKeys.query(username.text),
            id: UserID(username.key)?.text ?? "", limit: 16)
        query.mayLack = mayLack
        return try await cluster.find(query)
    }
}

extension UserProfile {
    fileprivate func has(_ wanted: Username) -> Bool { username.flatMap(Username.init)?.key == wanted.key }
}

extension Refusal {
    /// Whether a login operation was refused because its user is unknown, erased or a backend's.
    var meansNoAccount: Bool { [.notFound, .gone, .forbidden].contains(code) }
}

extension RestCluster {
    func loginState(of user: UserID) async throws(Refusal) -> LoginState {
        guard case .account(.login(.state(let state))) = try await perform(.login(user, .state)) else {
            throw Self.wrongKind
        }
        return state
    }

    func claim(to alias: UserID) async throws(Refusal) -> AliasClaim? {
        try await claim(.login(alias, .alias))
    }

    /// Returns the claim that holds afterwards.
    func swap(_ alias: UserID, from old: AliasClaim?, to new: AliasClaim?) async throws(Refusal)
        -> AliasClaim?
    {
        try await claim(.login(alias, .swapAlias(from: old, to: new)))
    }

    private func claim(_ operation: Operation) async throws(Refusal) -> AliasClaim? {
        guard case .account(.login(.alias(let claim))) = try await perform(operation) else {
            throw Self.wrongKind
        }
        return claim
    }
}
