import Model
import Requests
import Vocabulary

/// Creates an account. The account, its username and its invite are in different partitions, so the order
/// matters:
///
/// 1. Choose the ID, and run all read-only checks.
/// 2. Reserve the username. The loser of a race stops here, before anything permanent.
/// 3. Spend the invite and create the account.
/// 4. Store the username, join the auto-join groups, and grant the invite's role.
///
/// Each step is idempotent, so repeating the request completes an interrupted sign-up.
package struct SignUpProcedure {
    /// A sign-up changes the profile twice, for the name and the username.
    private static let profileVersionAfterSignUp: UInt64 = 2

    private let request: SignUpRequest
    private let policy: SignUpPolicy
    private let cluster: ReplayedCluster

    private var usernames: UsernameProcedures { UsernameProcedures(cluster: cluster) }
    private var spellings: SpellingProcedures { SpellingProcedures(cluster: cluster) }
    private var invite: SignUpInvite? {
        request.invite.flatMap { InviteCode($0) }.map {
            SignUpInvite(code: $0, policy: policy, cluster: cluster)
        }
    }

    package init(_ request: SignUpRequest, policy: SignUpPolicy, cluster: ReplayedCluster) {
        self.request = request
        self.policy = policy
        self.cluster = cluster
    }

    package func run() throws(Refusal) -> NewAccount {
        let (user, earlier) = try chooseID()
        let groups = AutoJoinGroups(readFrom: cluster, membersMax: policy.groupMembersMax)
        let grant = if let earlier { earlier } else { try create(user, awaitsGroups: groups.areAwaited) }
        if Mutant.plants(.usernameErrorIgnored) {
            try? storeUsername(of: user, isRepeated: earlier != nil)
        } else {
            try storeUsername(of: user, isRepeated: earlier != nil)
        }
        groups.add(user, in: cluster)
        try invite?.grantRole(to: user, origin: request.origin)
        return NewAccount(user: user, grant: grant)
    }

    /// A free ID, or the ID and the session that an earlier attempt got.
    private func chooseID() throws(Refusal) -> (UserID, earlier: SignInGrant?) {
        if let user = request.userID {
            // An abandoned claim to a username that is spelled like this ID would block the ID.
            if let lookalike = Username(user.text) { try usernames.release(lookalike) }
            return (user, try cluster.ask(.earlierSignUp(request.id, of: user)))
        }
        for user in request.derivedIDs {
            switch try status(of: user) {
            case .free: return (user, nil)
            case .own(let grant): return (user, grant)
            case .taken: continue
            }
        }
        throw .userIDTaken
    }

    private enum IDStatus {
        case free, taken
        case own(SignInGrant)
    }

    private func status(of user: UserID) throws(Refusal) -> IDStatus {
        do throws(Refusal) {
            return try cluster.ask(.earlierSignUp(request.id, of: user)).map(IDStatus.own) ?? .free
        } catch {
            guard error.code == .userExists else { throw error }
            return .taken
        }
    }

    private func create(_ user: UserID, awaitsGroups: Bool) throws(Refusal) -> SignInGrant {
        if request.invite != nil, invite == nil { throw Refusal(.notFound, "no such invite") }
        if request.userID != nil { try spellings.checkUnused(user) }
        if let username = request.username { try usernames.checkUnused(username, except: user) }
        try invite?.check(for: user)
        // Hashing is expensive, so it comes after the checks.
        let password = try cluster.hashPassword()

        if let username = request.username { try usernames.reserve(username, for: user) }
        do throws(Refusal) {
            try invite?.spend(on: user)
            // Reserve the ID's spelling as late as possible, because the reservation is permanent.
            try spellings.reserve(user)
            let signUp = SignUp(
                id: request.id, profile: request.profile, password: password, device: request.device)
            return try cluster.ask(.signUp(signUp, of: user, awaitsGroups: awaitsGroups))
        } catch {
            // Keep the username reserved after a transient failure, because the client will retry.
            if let username = request.username, !error.isTransient {
                try? usernames.cancelReservation(of: username, for: user)
            }
            throw error.code == .userExists && request.userID == nil ? .derivedIDTaken : error
        }
    }

    private func storeUsername(of user: UserID, isRepeated: Bool) throws(Refusal) {
        guard let username = request.username else { return }
        do throws(Refusal) {
            if try usernames.setFirst(username, for: user, isChecked: !isRepeated) == username { return }
        } catch {
            // Somebody took the username: its reservation expired.
            throw error.code == .userExists ? .usernameTakenAfterSignUp : error
        }
        // The account has another username. That is valid only if the user edited the profile since.
        let version = try cluster.ask(.profiles(of: [user])).first?.version ?? 0
        guard version > Self.profileVersionAfterSignUp else { throw .signedUpWithAnotherUsername }
    }
}
