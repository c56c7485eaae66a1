import Model
import Vocabulary

/// Decides which account a row of an import is about.
///
/// The account gets the row's groups, so only what a member cannot choose counts: what an earlier import has set, an
/// address that the identity provider has verified, or the operator's word in the column `account`. Any other resemblance
/// refuses the row, because a new account might be the person's second one.
struct ImportMatcher: Sendable {
    enum Match {
        /// The account may not exist yet.
        case account(UserID, PersonStatus)
        case problem(String)
    }

    let usernames: Usernames
    private let cluster: RestCluster
    private let list: Provisioner.Lister
    /// By the provider's e-mail address in lower case; `nil` if there are too many users to list.
    private let byEmail: [String: [UserSummary]]?

    init(cluster: RestCluster, list: @escaping Provisioner.Lister) async throws {
        // Listing everybody once is much faster than asking all partitions about each row.
        let items = try await list(.users, "")
        var everyone: [UserID: [UserProfile]] = [:]
        for case .user(let user) in items ?? [] {
            everyone[user.profile.user.lowercased, default: []].append(user.profile)
            if let username = user.profile.username.flatMap({ Username($0) }) {
                everyone[username.alias, default: []].append(user.profile)
            }
        }
        self.usernames = Usernames(cluster: cluster, everyone: items == nil ? nil : everyone)
        self.byEmail = items.map(Self.groupedByEmail)
        self.cluster = cluster
        self.list = list
    }

    func match(_ row: ImportRow) async throws -> Match {
        let (user, status) = try await cluster.imported(row.identity)
        if case .existing(let named) = row.account {
            if status.profile != nil, named != user {
                return .problem("was imported before as the user \(user), not \(named)")
            }
            let other = try await cluster.personStatus(named)
            return other.profile == nil ? .problem("there is no user \(named)") : .account(named, other)
        }
        if let profile = status.profile {
            // A username alone may have been meant for somebody else in another file.
            if row.email == nil, status.offer != nil, !row.hasName(of: profile), !row.hadName(of: profile) {
                return .problem(
                    "the user \(user) was imported with this username, but is called '\(profile.name)'")
            }
        } else if row.account != .new {
            if let match = try await matchAsEarlier(row) { return match }
            if let match = try await matchByEmail(row) { return match }
            if let match = try await matchByUsername(row) { return match }
        }
        return .account(user, status)
    }

    /// A file that is now read more fully must not give its people second accounts.
    private func matchAsEarlier(_ row: ImportRow) async throws -> Match? {
        guard let identity = row.earlier?.identity, identity != row.identity else { return nil }
        let (user, status) = try await cluster.imported(identity)
        guard let profile = status.profile else { return nil }
        if row.isEarlierAmbiguous {
            return .problem(
                "the user \(user) was imported as '\(row.earlier?.name ?? "")', and may be somebody else; "
                    + Self.advice(user, otherwise: "write 'new' there"))
        }
        if status.offer != nil, !row.hasName(of: profile), !row.hadName(of: profile) {
            return .problem(
                "the user \(user) was imported with these cells, but is called '\(profile.name)'; "
                    + Self.advice(user, otherwise: "write 'new' there"))
        }
        return .account(user, status)
    }

    private func matchByEmail(_ row: ImportRow) async throws -> Match? {
        guard let email = row.email?.lowercased() else { return nil }
        var known = byEmail
        if known == nil { known = Self.groupedByEmail(try await list(.users, email) ?? []) }
        let users = known?[email] ?? []
        let verified = users.filter { $0.access?.providerNames?.isEmailVerified == true }
        guard let profile = (verified.first ?? users.first)?.profile else { return nil }
        let doubt: String
        if verified.isEmpty {
            doubt = "the identity provider has not verified it"
        } else if verified.count > 1 {
            doubt = "so does the user \(verified[1].profile.user)"
        } else if !row.hasName(of: profile) {
            doubt = "is called '\(profile.name)'"
        } else {
            return .account(profile.user, try await cluster.personStatus(profile.user))
        }
        return .problem(
            "the user \(profile.user) signs in with this e-mail address, but \(doubt); "
                + Self.advice(profile.user, otherwise: "write 'new' there"))
    }

    private func matchByUsername(_ row: ImportRow) async throws -> Match? {
        guard let username = row.username, let identity = row.usernameIdentity,
            let holder = try await usernames.owner(of: username)
        else { return nil }
        let status = try await cluster.personStatus(holder)
        let name = status.profile?.name ?? ""
        if let profile = status.profile, row.hasName(of: profile),
            try await cluster.imported(identity).user == holder
        {
            return .account(holder, status)
        }
        return .problem(
            "the username \(username.text) belongs to the user \(holder), '\(name)', who may be somebody else; "
                + Self.advice(holder, otherwise: "choose another username"))
    }

    private static func advice(_ user: UserID, otherwise: String) -> String {
        "if that is this person, write \(user) in a column 'account', and otherwise \(otherwise)"
    }

    private static func groupedByEmail(_ items: [ListItem]) -> [String: [UserSummary]] {
        var users: [String: [UserSummary]] = [:]
        for case .user(let user) in items {
            if let email = user.access?.providerNames?.email {
                users[email.lowercased(), default: []].append(user)
            }
        }
        return users
    }
}

extension ImportRow {
    fileprivate func hasName(of profile: UserProfile) -> Bool {
        Self.comparable(profile.name) == Self.comparable(name)
    }

    fileprivate func hadName(of profile: UserProfile) -> Bool {
        earlier.map { Self.comparable($0.name) } == Self.comparable(profile.name)
    }
}
