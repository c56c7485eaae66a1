import Accounts
import GatewayCore
import Model
import Requests
import Vocabulary

/// Resolves the groups that an import's rows name, and their new members. It changes nothing.
struct ImportGroupPlanner {
    private static let groupsMax = 10_000

    private let cluster: RestCluster
    private let list: Provisioner.Lister
    private let isSync: Bool
    /// The groups that each label has resolved to in earlier imports.
    private var listed: [String: Set<ConversationID>] = [:]
    private var dropped: [String: Set<ConversationID>] = [:]
    /// The groups from which a sync has removed somebody. Only these are reused when they are empty.
    private var left = Set<ConversationID>()
    /// All groups, listed when a name first needs them; `.some(nil)` if there are too many.
    private var byName: [String: [GroupSummary]]??

    init(
        _ people: [ImportPlan.Person], isSync: Bool, _ cluster: RestCluster,
        _ list: @escaping Provisioner.Lister
    ) {
        self.cluster = cluster
        self.list = list
        self.isSync = isSync
        for person in people {
            for group in person.listing?.groups ?? [] { listed[group.label, default: []].insert(group.id) }
            for group in person.record?.droppedGroups ?? [] {
                dropped[group.label, default: []].insert(group.id)
            }
            left.formUnion(person.listing?.dropped ?? [])
        }
    }

    mutating func groups(of everybody: inout [ImportPlan.Person], _ problems: inout ImportProblems)
        async throws
        -> [ImportPlan.Group]
    {
        let people = everybody.filter { $0.state != .suspended }
        var wanted: [ImportPlan.Group] = []
        var places: [String: Int] = [:]
        for (index, person) in everybody.enumerated() where person.state != .suspended {
            for name in person.row.groups {
                let key = ImportRow.comparable(name)
                if places[key] == nil {
                    guard places.count < Self.groupsMax else {
                        throw Refusal(.invalidRequest, "an import can name at most \(Self.groupsMax) groups")
                    }
                    let group = try await group(named: name, line: person.row.line, &problems)
                    places[key] = wanted.firstIndex { $0.id == group.id } ?? wanted.count
                    if places[key] == wanted.count { wanted.append(group) }
                }
                guard let place = places[key] else { continue }
                let id = wanted[place].id
                wanted[place].members.append(person.user)
                if person.listing?.dropped.contains(id) == true {
                    wanted[place].returning.append(person.user)
                }
                everybody[index].listed.append(ImportListing.Group(label: key, id: id))
            }
        }
        // Adds everyone who has not signed in yet to the auto-join groups, which completes an interrupted
        // run.
        let newcomers = people.filter { $0.state != .active }
        if let first = newcomers.first {
            for id in try await cluster.request(.autoJoinGroups) {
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
    /// The group that the name resolved to in earlier imports takes precedence, so that renaming a group does
    /// not move its people to another one.
    private mutating func group(named name: String, line: Int, _ problems: inout ImportProblems) async throws
        -> ImportPlan.Group
    {
        if let id = ConversationID(name) {
            return ImportPlan.Group(id: id, name: name, line: line, isNew: false)
        }
        let key = ImportRow.comparable(name)
        for earlier in [listed[key], dropped[key]] {
            let open = try await Array(earlier ?? []).concurrentMap { [cluster] in
                try await cluster.find(.groupStatus($0))?.summary
            }
            .compactMap(\.self).filter(isUsable)
            if open.count == 1 {
                return ImportPlan.Group(id: open[0].group, name: name, line: line, isNew: false)
            }
            if open.count > 1 { break }
        }
        if case .none = byName { byName = .some(try await list(.groups, "").map(Self.groupedByName)) }
        var known = byName ?? nil
        if known == nil { known = try await list(.groups, name).map(Self.groupedByName) }
        let matches = (known?[key] ?? []).filter(isUsable).map(\.group)
        if known == nil || matches.count > 1 {
            problems.add(
                line, "several groups match '\(name)'; give the ID from 'martlet group list' instead")
        }
        let id =
            matches.first
            ?? ConversationID.group(high: .random(in: 0...UInt64.max), low: .random(in: 0...UInt64.max))
        return ImportPlan.Group(id: id, name: name, line: line, isNew: matches.isEmpty)
    }

    private func isUsable(_ group: GroupSummary) -> Bool {
        !group.isClosed && (group.memberCount > 0 || left.contains(group.group))
    }

    private static func groupedByName(_ items: [ListItem]) -> [String: [GroupSummary]] {
        var groups: [String: [GroupSummary]] = [:]
        for case .group(let group) in items {
            groups[ImportRow.comparable(group.name), default: []].append(group)
        }
        return groups
    }

    /// Validates the group, and drops current and former members from the people to add.
    private func check(_ wanted: ImportPlan.Group, _ problems: inout ImportProblems) async throws
        -> ImportPlan.Group?
    {
        var group = wanted
        var seen = Set<UserID>()
        group.members = wanted.members.filter { seen.insert($0).inserted }
        var count = 0
        if !group.isNew {
            guard let status = try await cluster.find(.groupStatus(group.id)), isUsable(status.summary),
                status.summary.memberCount > 0 || !group.isOptional
            else {
                if !group.isOptional { problems.add(group.line, "there is no open group \(group.id)") }
                return nil
            }
            group.name = status.summary.name
            group.creator = status.summary.creator
            group.members = try await group.members.batches(of: ImportPlan.membersPerRequest).concurrentMap {
                [cluster] in
                try await cluster.find(.groupStatus(wanted.id, candidates: $0))?.newcomers ?? []
            }.flatMap(\.self)
            group.isEncrypted = status.isEncrypted
            count = status.summary.memberCount
            group.isEmpty = count == 0
            if !isSync, !group.isEmpty { group.returning = [] }
            if !group.returning.isEmpty {
                var known = Set(try await cluster.members(of: group.id).map(\.user) + group.members)
                group.returning = group.returning.filter { known.insert($0).inserted }
            }
        }
        let membersMax = cluster.services.limits.groupMembersMax
        let added = group.members.count + group.returning.count
        if added > 0, count + added > membersMax {
            problems.add(
                group.line,
                "the group '\(group.name)' would have more than \(membersMax) members; raise limits.group_members_max"
            )
        }
        return group
    }
}
