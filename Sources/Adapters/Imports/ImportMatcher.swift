import Accounts
import GatewayCore
import Model
import Requests
import Vocabulary

/// Matches a row of an import to an account.
///
/// The account gets the row's groups, so only evidence that a user cannot choose counts: an earlier import's
/// data, an address that the identity provider has verified, or the operator's choice in the column
/// `account`. Any other resemblance rejects the row, because a new account might be a duplicate.
struct ImportMatcher: Sendable {
    enum Match {
        /// The account may not exist yet. `aliases` are the index entries that must be pointed at it.
        case account(ImportCandidate, aliases: [UserID] = [])
        case problem(String)
    }

    let usernames: Usernames
    let marks: ImportMarks
    private let originalNames: OriginalNames
    private let cluster: RestCluster
    private let list: Provisioner.Lister
    /// Users by their lower-case address at the identity provider; `nil` if each row is looked up.
    private let byEmail: [String: [UserSummary]]?

    init(cluster: RestCluster, list: @escaping Provisioner.Lister) async throws {
        // For a large import, listing everybody once is faster than asking all partitions about each row.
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
        self.marks = ImportMarks(key: try cluster.accountKey())
        self.originalNames = OriginalNames(list: list, looksUpEach: items == nil)
    }

    func match(_ row: ImportRow) async throws -> Match {
        let holder = try await cluster.holder(of: row.identity)
        let byIdentity = try await candidate(holder.user, holder.status, for: row, identity: row.identity)
        let byID = try await candidate(withIDOf: row, likely: byIdentity)
        let match = try await choose(row, byID: byID, byIdentity: byIdentity)
        guard case .account(let chosen, _) = match else { return match }
        var identities: [String] = []
        if let id = row.directoryID, chosen.user != byID?.user { identities.append(id.identity) }
        // Only matches by the `account` column or a directory ID are stored. Others are rechecked in each
        // import.
        let isLasting = row.account != nil || row.directoryID != nil
        if chosen.user != holder.user, isLasting { identities.append(row.identity) }
        // Overwrites an index entry that still points to an erased account.
        if chosen.user == holder.user, holder.status.profile == nil,
            try await cluster.assignee(of: row.identity) != nil
        {
            identities.append(row.identity)
        }
        return .account(chosen, aliases: identities.map(marks.alias))
    }

    private func choose(_ row: ImportRow, byID: ImportCandidate?, byIdentity: ImportCandidate) async throws
        -> Match
    {
        let isHeld = byIdentity.status.profile != nil
        if case .existing(let named) = row.account {
            if isHeld, named != byIdentity.user, !byIdentity.status.isSuspended,
                byIdentity.verdict(on: row, sharesIdentity: true, marks) == .same,
                try await cluster.imported(row.identity).user == byIdentity.user
            {
                return .problem("was imported before as the user \(byIdentity.user), not \(named)")
            }
            let other = try await candidate(named, cluster.request(.personStatus(named)), for: row)
            return other.status.profile == nil ? .problem("there is no user \(named)") : .account(other)
        }
        if let byID,
            let match = judge(byID, row, by: "directory ID", sharesIdentity: byID.user == byIdentity.user)
        {
            return match
        }
        let cell = row.email != nil ? "e-mail address" : row.username != nil ? "username" : "name"
        if isHeld, let match = judge(byIdentity, row, by: cell) { return match }
        if row.account != .new {
            if let match = try await matchAsEarlier(row) { return match }
            if let match = try await matchByEmail(row) { return match }
            if let match = try await matchByUsername(row) { return match }
        }
        guard isHeld else { return .account(byIdentity) }
        let free = try await cluster.imported(row.identity, isNew: true)
        return .account(ImportCandidate(user: free.user, status: free.status))
    }

    /// The match between a row and a candidate account; `nil` if they are different people.
    private func judge(
        _ candidate: ImportCandidate, _ row: ImportRow, by cell: String, sharesIdentity: Bool = true
    ) -> Match? {
        switch candidate.verdict(on: row, sharesIdentity: sharesIdentity, marks) {
        case .same: .account(candidate)
        case .different: nil
        case .doubtful(let reason):
            .problem(
                "the user \(candidate.user), '\(candidate.name)', has the \(cell) of '\(row.name)', but \(reason); "
                    + Self.advice(candidate.user, otherwise: "write 'new' there"))
        }
    }

    /// - Parameter identity: the identity by which the account was found.
    private func candidate(
        _ user: UserID, _ status: PersonStatus, for row: ImportRow, identity: String? = nil
    )
        async throws -> ImportCandidate
    {
        var candidate = ImportCandidate(user: user, status: status)
        guard let profile = status.profile else { return candidate }
        candidate.record = try await cluster.importRecord(of: user)
        if status.isSuspended {
            candidate.hasLeft =
                try await cluster.find(.detail(of: user))?.summary.suspension?.reason
                == ImportDepartures.reason
        }
        if identity == ImportRow.identity(name: row.name) {
            candidate.originalName = row.name
        } else if candidate.record == nil, identity != nil || status.isSuspended || !row.hasName(of: profile)
        {
            candidate.originalName = try await originalNames.name(of: user)
        }
        return candidate
    }

    /// Looks up the row's directory ID in the index, and confirms it against the account's own record.
    private func candidate(withIDOf row: ImportRow, likely: ImportCandidate) async throws -> ImportCandidate?
    {
        guard let id = row.directoryID,
            let user = try await cluster.request(.claim(to: marks.alias(id.identity)))?.user
        else { return nil }
        let found =
            user == likely.user
            ? likely : try await candidate(user, cluster.request(.personStatus(user)), for: row)
        return found.record?.directoryID == marks.mark(id.identity) ? found : nil
    }

    /// Matches the row as earlier releases read it, so that newly supported columns cause no duplicate
    /// accounts.
    private func matchAsEarlier(_ row: ImportRow) async throws -> Match? {
        guard let identity = row.earlier?.identity, identity != row.identity else { return nil }
        let (user, status) = try await cluster.holder(of: identity)
        guard status.profile != nil else { return nil }
        if row.isEarlierAmbiguous {
            return .problem(
                "the user \(user) was imported as '\(row.earlier?.name ?? "")', and may be somebody else; "
                    + Self.advice(user, otherwise: "write 'new' there"))
        }
        return try await judge(
            candidate(user, status, for: row, identity: identity), row, by: "cells")
    }

    private func matchByEmail(_ row: ImportRow) async throws -> Match? {
        guard let email = row.email?.lowercased() else { return nil }
        var known = byEmail
        if known == nil { known = try await list(.usersByProviderName, email).map(Self.groupedByEmail) }
        if known == nil { known = try await list(.users, email).map(Self.groupedByEmail) }
        var users: [UserSummary] = []
        var candidates: [UserID: ImportCandidate] = [:]
        for summary in known?[email] ?? [] {
            let user = summary.profile.user
            let found = try await candidate(user, cluster.request(.personStatus(user)), for: row)
            // Skips a former member who still has this address.
            if found.verdict(on: row, sharesIdentity: true, marks) == .different { continue }
            users.append(summary)
            candidates[user] = found
        }
        let verified = users.filter { $0.access?.providerNames?.isEmailVerified == true }
        guard let profile = (verified.first ?? users.first)?.profile, let found = candidates[profile.user]
        else { return nil }
        let doubt: String
        if verified.isEmpty {
            doubt = "the identity provider has not verified it"
        } else if verified.count > 1 {
            doubt = "so does the user \(verified[1].profile.user)"
        } else if found.record == nil, !row.hasName(of: profile) {
            doubt = "is called '\(profile.name)'"
        } else {
            return judge(found, row, by: "e-mail address")
        }
        return .problem(
            "the user \(profile.user) signs in with this e-mail address, but \(doubt); "
                + Self.advice(profile.user, otherwise: "write 'new' there"))
    }

    private func matchByUsername(_ row: ImportRow) async throws -> Match? {
        guard let username = row.username, let identity = row.usernameIdentity,
            let holder = try await usernames.owner(of: username)
        else { return nil }
        let found = try await candidate(holder, cluster.request(.personStatus(holder)), for: row)
        if found.verdict(on: row, sharesIdentity: true, marks) == .different { return nil }
        if try await cluster.holder(of: identity).user == holder {
            return judge(found, row, by: "username")
        }
        return .problem(
            "the username \(username.text) belongs to the user \(holder), '\(found.name)', who may be somebody else; "
                + Self.advice(holder, otherwise: "choose another username"))
    }

    static func advice(_ user: UserID, otherwise: String) -> String {
        "if that is this person, write \(user) in a column 'account', and otherwise \(otherwise)"
    }

    private static func groupedByEmail(_ items: [ListItem]) -> [String: [UserSummary]] {
        var users: [String: [UserSummary]] = [:]
        for case .user(let user) in items {
            if let email = user.access?.providerNames?.email {
                users[email.lowercased(), default: []].append(user)
            }
        }
        // The order decides whom a problem names, so it must not depend on the list.
        return users.mapValues { $0.sorted { $0.profile.user < $1.profile.user } }
    }
}

extension ImportRow {
    fileprivate func hasName(of profile: UserProfile) -> Bool {
        Self.comparable(profile.name) == Self.comparable(name)
    }
}
