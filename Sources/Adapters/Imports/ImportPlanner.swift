import Accounts
import GatewayCore
import Model
import Requests
import Vocabulary

/// Compares the rows of an import with the cluster. It changes nothing.
struct ImportPlanner: Sendable {
    private let keys: AccountKeys
    private let matcher: ImportMatcher
    private let cluster: RestCluster
    private let list: Provisioner.Lister
    private let now: Timestamp
    /// The administrator who imports; `nil` for the operator.
    private let actor: UserID?
    private let isSync: Bool

    private var isOperator: Bool { actor == nil }
    var usernames: Usernames { matcher.usernames }

    init(cluster: RestCluster, actor: UserID?, isSync: Bool, list: @escaping Provisioner.Lister) async throws
    {
        self.matcher = try await ImportMatcher(cluster: cluster, list: list)
        self.keys = try cluster.accountKeys()
        self.cluster = cluster
        self.list = list
        self.actor = actor
        self.isSync = isSync
        self.now = GatewayClock.wall
    }

    /// Throws one refusal that names all rows which cannot be imported.
    func plan(_ rows: [ImportRow], _ progress: ImportProgress) async throws -> ImportPlan {
        var problems = ImportProblems()
        let matches = try await progress.map("matching rows", rows) { try await self.matcher.match($0) }
        var found: [(row: ImportRow, account: ImportCandidate, aliases: [UserID])] = []
        var firstLines: [UserID: Int] = [:]
        for (row, match) in zip(rows, matches) {
            switch match {
            case .problem(let problem): problems.add(row.line, problem)
            case .account(let account, let aliases):
                found.append((row, account, aliases))
                if let first = firstLines.updateValue(row.line, forKey: account.user) {
                    problems.add(row.line, "is the same person as line \(first)")
                }
            }
        }
        var people = try await progress.map("checking accounts", found) { row, account, aliases in
            var planned = try await self.person(row, account.user, account.status)
            (planned.record, planned.aliases) = (account.record, aliases)
            if planned.needsUsername, let username = row.username {
                planned.problem = try await self.obstacle(to: username, for: account.user)
            }
            return planned
        }
        for person in people {
            if let problem = person.problem { problems.add(person.row.line, problem) }
        }
        var groupPlanner = ImportGroupPlanner(people, isSync: isSync, cluster, list)
        let groups = try await groupPlanner.groups(of: &people, &problems)
        try problems.check()
        for index in people.indices {
            let (person, old) = (people[index], people[index].listing ?? ImportListing())
            let follows = isSync && person.row.namesGroups && person.state != .suspended
            people[index].nextListing = follows ? old.replaced(by: person.listed) : old.adding(person.listed)
        }
        addRecords(to: &people)
        let departures = isSync ? try await ImportDepartures(people, actor: actor, cluster, list) : nil
        try await checkNamesakes(people, leavers: departures?.leavers ?? [])
        return ImportPlan(people: people, groups: groups, departures: departures)
    }

    private func addRecords(to people: inout [ImportPlan.Person]) {
        for index in people.indices {
            let person = people[index]
            var record = matcher.marks.record(of: person.row, after: person.record)
            let labelled = (person.listing?.groups ?? []) + record.droppedGroups
            record.droppedGroups = (person.nextListing?.dropped ?? []).compactMap { id in
                labelled.first { $0.id == id }
            }
            people[index].nextRecord = record
        }
    }

    /// Detects a new person with the same name as a departing one. They may be one person with a new address.
    private func checkNamesakes(_ people: [ImportPlan.Person], leavers: [UserProfile]) async throws {
        let rows = people.filter { $0.state == .new && $0.row.account == nil }.map(\.row)
        if rows.isEmpty { return }
        let marks = matcher.marks
        let records = try await leavers.concurrentMap { try await cluster.importRecord(of: $0.user) }
        let byName = Dictionary(grouping: zip(leavers, records)) { $1?.name ?? marks.mark(name: $0.name) }
        var problems = ImportProblems()
        for row in rows {
            let namesake = byName[marks.mark(name: row.name)]?.first { _, record in
                record?.directoryID == nil || record?.directoryIDKind != row.directoryID?.kind
            }
            guard let user = namesake?.0.user else { continue }
            problems.add(
                row.line,
                "'\(row.name)' would get a new account while the user \(user) of the same name is suspended; "
                    + ImportMatcher.advice(user, otherwise: "write 'new' there"))
        }
        try problems.check()
    }

    private func obstacle(to username: Username, for user: UserID) async throws -> String? {
        if let holder = try await usernames.owner(of: username) {
            return holder == user
                ? nil
                : "the username \(username.text) belongs to somebody else, the user \(holder); choose another, "
                    + "or free it with: martlet user rename \(holder) --username ''"
        }
        guard try await cluster.request(.personStatus(username.alias)).isTaken else { return nil }
        return "the username \(username.text) was the ID of an erased user; choose another one"
    }

    private func person(_ row: ImportRow, _ user: UserID, _ status: PersonStatus) async throws
        -> ImportPlan.Person
    {
        var planned = ImportPlan.Person(row: row, user: user, state: .active)
        if status.profile != nil { planned.listing = try await cluster.request(.listing(of: user)) }
        if status.isSuspended, isSync, !row.keepsSuspension,
            let summary = try await cluster.find(.detail(of: user))?.summary
        {
            planned.returns =
                summary.suspension?.reason == ImportDepartures.reason
                && (isOperator || summary.access?.isAdministrator != true)
        }
        if status.isSuspended, !planned.returns {
            planned.state = .suspended
            return planned
        }
        if status.profile == nil {
            planned.state = .new
        } else if let offer = status.offer {
            // An administrator must not see another administrator's link.
            if !isOperator, try await cluster.request(.access(of: user)).isAdministrator {
                planned.state = .waiting
                return planned
            }
            let own = keys.all.flatMap { key in
                [false, true].map {
                    WelcomeLink(user: user, expires: offer.expires, key: key, isForOperator: $0)
                }
            }.first { $0.digest == offer.digest }
            // Replaces only an expired or revoked link. A valid one stays, even if it cannot be shown again.
            let isOver = offer.expires <= now || offer.digest.isEmpty
            planned.state = isOver ? .renewed : .waiting
            // Showing an existing link is not audited, so only the operator may see it.
            if let own, !isOver, isOperator { planned.link = (own, offer.expires) }
        } else {
            return planned
        }
        if planned.state != .waiting {
            let expires = now.advanced(by: WelcomeLink.lifetimeMilliseconds)
            let link = WelcomeLink(user: user, expires: expires, key: keys.current, isForOperator: isOperator)
            planned.link = (link, expires)
        }
        planned.needsUsername = row.username != nil && status.profile?.username == nil
        return planned
    }
}
