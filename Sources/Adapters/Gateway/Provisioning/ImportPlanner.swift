import Model
import Vocabulary

/// Compares the rows of an import with the cluster. It only reads.
struct ImportPlanner: Sendable {
    private static let groupsMax = 500

    private let key: [UInt8]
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
        self.key = try cluster.services.accounts.key()
        self.cluster = cluster
        self.list = list
        self.actor = actor
        self.isSync = isSync
        self.now = GatewayClock.wall
    }

    /// Throws one refusal that names all rows which cannot be imported.
    func plan(_ rows: [ImportRow]) async throws -> ImportPlan {
        var problems = ImportProblems()
        let matches = try await rows.concurrentMap { try await self.matcher.match($0) }
        var found: [(row: ImportRow, user: UserID, status: PersonStatus)] = []
        var firstLines: [UserID: Int] = [:]
        for (row, match) in zip(rows, matches) {
            switch match {
            case .problem(let problem): problems.add(row.line, problem)
            case .account(let user, let status):
                found.append((row, user, status))
                if let first = firstLines.updateValue(row.line, forKey: user) {
                    problems.add(row.line, "is the same person as line \(first)")
                }
            }
        }
        var people = try await found.concurrentMap { row, user, status in
            var planned = try await self.person(row, user, status)
            if planned.lacksUsername, let username = row.username {
                planned.problem = try await self.obstacle(to: username, for: user)
            }
            return planned
        }
        for person in people {
            if let problem = person.problem { problems.add(person.row.line, problem) }
        }
        let groups = try await groups(of: &people, &problems)
        try problems.check()
        // Only a sync raises the feature level.
        for index in people.indices where isSync || cluster.allows(.release5) {
            let (person, old) = (people[index], people[index].listing ?? ImportListing())
            let follows = isSync && person.row.namesGroups && person.state != .suspended
            people[index].nextListing = follows ? old.replaced(by: person.listed) : old.adding(person.listed)
        }
        let departures = isSync ? try await ImportDepartures(people, actor: actor, cluster, list) : nil
        return ImportPlan(people: people, groups: groups, departures: departures)
    }

    // MARK: People

    private func obstacle(to username: Username, for user: UserID) async throws -> String? {
        if let holder = try await usernames.owner(of: username) {
            return holder == user
                ? nil : "the username \(username.text) belongs to somebody else, the user \(holder)"
        }
        guard try await cluster.personStatus(username.alias).isTaken else { return nil }
        return "the username \(username.text) was the ID of an erased user; choose another one"
    }

    private func person(_ row: ImportRow, _ user: UserID, _ status: PersonStatus) async throws
        -> ImportPlan.Person
    {
        var planned = ImportPlan.Person(row: row, user: user, state: .active)
        if status.profile != nil { planned.listing = try await cluster.listing(of: user) }
        if status.isSuspended, isSync, let summary = try await cluster.detail(of: user)?.summary {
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
            // An administrator must not get another one's link.
            if !isOperator, case .admin(.access(let access)) = try await cluster.perform(.access(of: user)),
                access.isAdministrator
            {
                planned.state = .waiting
                return planned
            }
            let own = [false, true]
                .map { WelcomeLink(user: user, expires: offer.expires, key: key, isForOperator: $0) }
                .first { $0.digest == offer.digest }
            // A reset link that is still valid stays, but cannot be shown again.
            let isOver = offer.expires <= now || offer.digest.isEmpty
            planned.state = isOver ? .renewed : .waiting
            // Showing a link again leaves no entry in the audit log.
            if let own, !isOver, isOperator { planned.link = (own, offer.expires) }
        } else {
            return planned
        }
        if planned.state != .waiting {
            let expires = now.advanced(by: WelcomeLink.lifetimeMilliseconds)
            let link = WelcomeLink(user: user, expires: expires, key: key, isForOperator: isOperator)
            planned.link = (link, expires)
        }
        planned.lacksUsername = row.username != nil && status.profile?.username == nil
        return planned
    }

    // MARK: Groups

    private func groups(of everybody: inout [ImportPlan.Person], _ problems: inout ImportProblems)
        async throws
        -> [ImportPlan.Group]
    {
        let people = everybody.filter { $0.state != .suspended }
        var earlier: [String: Set<ConversationID>] = [:]
        for group in everybody.flatMap({ $0.listing?.groups ?? [] }) {
            earlier[group.label, default: []].insert(group.id)
        }
        let all: [ListItem]? = people.allSatisfy { $0.row.groups.isEmpty } ? [] : try await list(.groups, "")
        var wanted: [ImportPlan.Group] = []
        var places: [String: Int] = [:]
        for (index, person) in everybody.enumerated() where person.state != .suspended {
            for name in person.row.groups {
                let key = ImportRow.comparable(name)
                if places[key] == nil {
                    guard places.count < Self.groupsMax else {
                        throw Refusal(.invalidRequest, "an import can name at most \(Self.groupsMax) groups")
                    }
                    let group = try await group(
                        named: name, line: person.row.line, earlier: earlier[key] ?? [], among: all, &problems
                    )
                    places[key] = wanted.firstIndex { $0.id == group.id } ?? wanted.count
                    if places[key] == wanted.count { wanted.append(group) }
                }
                guard let place = places[key] else { continue }
                let id = wanted[place].id
                wanted[place].members.append(person.user)
                if isSync, person.listing?.dropped.contains(id) == true {
                    wanted[place].returning.append(person.user)
                }
                everybody[index].listed.append(ImportListing.Group(label: key, id: id))
            }
        }
        // Those who are still waiting count too, so that the next run completes an interrupted one.
        let newcomers = people.filter { $0.state != .active }
        if let first = newcomers.first {
            for id in try await cluster.autoJoinGroups() {
                if !wanted.contains(where: { $0.id == id }) {
                    var group = ImportPlan.Group(id: id, name: "", line: first.row.line, isNew: false)
                    group.isOptional = true
                    wanted.append(group)
                }
                for index in wanted.indices where wanted[index].id == id {
                    wanted[index].members += newcomers.map(\.user)
                }
            }
        }
        var groups: [ImportPlan.Group] = []
        for group in wanted {
            if let checked = try await check(group, &problems) { groups.append(checked) }
        }
        return groups
    }

    /// The open group with this name or ID, or else a new one.
    ///
    /// - Parameter earlier: what the name has meant in earlier imports. That counts first, so that renaming a group does
    ///   not move its people to another one.
    private func group(
        named name: String, line: Int, earlier: Set<ConversationID>, among all: [ListItem]?,
        _ problems: inout ImportProblems
    )
        async throws -> ImportPlan.Group
    {
        if let id = ConversationID(name) {
            return ImportPlan.Group(id: id, name: name, line: line, isNew: false)
        }
        let open = try await Array(earlier).concurrentMap { try await cluster.groupStatus($0)?.summary }
            .compactMap(\.self).filter { !$0.isClosed && $0.memberCount > 0 }
        if open.count == 1 {
            return ImportPlan.Group(id: open[0].group, name: name, line: line, isNew: false)
        }
        var items = all
        if items == nil { items = try await list(.groups, name) }
        let key = ImportRow.comparable(name)
        var matches: [ConversationID] = []
        for case .group(let group) in items ?? [] {
            if !group.isClosed, group.memberCount > 0, ImportRow.comparable(group.name) == key {
                matches.append(group.group)
            }
        }
        if items == nil || matches.count > 1 {
            problems.add(
                line, "several groups match '\(name)'; give the ID from 'martlet group list' instead")
        }
        let id =
            matches.first
            ?? ConversationID.group(high: .random(in: 0...UInt64.max), low: .random(in: 0...UInt64.max))
        return ImportPlan.Group(id: id, name: name, line: line, isNew: matches.isEmpty)
    }

    /// Leaves out those who are or were members.
    private func check(_ wanted: ImportPlan.Group, _ problems: inout ImportProblems) async throws
        -> ImportPlan.Group?
    {
        var group = wanted
        var seen = Set<UserID>()
        group.members = wanted.members.filter { seen.insert($0).inserted }
        var count = 0
        if !group.isNew {
            guard let status = try await cluster.groupStatus(group.id, candidates: group.members),
                !status.summary.isClosed, status.summary.memberCount > 0
            else {
                if !group.isOptional { problems.add(group.line, "there is no open group \(group.id)") }
                return nil
            }
            group.name = status.summary.name
            group.creator = status.summary.creator
            group.members = status.newcomers
            group.isEncrypted = status.isEncrypted
            count = status.summary.memberCount
            if !group.returning.isEmpty {
                var known = Set(try await cluster.members(of: group.id).map(\.user) + group.members)
                group.returning = group.returning.filter { known.insert($0).inserted }
            }
        }
        let membersMax = cluster.services.limits.groupMembersMax
        let added = group.members.count + group.returning.count
        if added > 0, count + added > membersMax {
            problems.add(
                group.line, "the group '\(group.name)' would have more than \(membersMax) members")
        }
        return group
    }
}
