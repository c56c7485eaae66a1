import Accounts
import Admin
import ClientProtocol
import Consensus
import Gateway
import Imports
import Model
import NodeCore
import Vocabulary

extension NodeAdmin: ProvisioningSource {
    /// An import prefetches at most this many users or groups, plus ten per row. Beyond that, it looks each one up.
    private static let importListMax = 20_000
    /// The most audit entries about earlier imports that a directory sync reads.
    private static let importEntriesMax = 500_000

    func provisioningLimits() throws(Refusal) -> Limits {
        try requireCluster().gateway.provisioner.limits
    }

    func importPeople(_ body: BodyObject, audit: AuditEntry, progress: @escaping ImportReporter) async throws
        -> [UInt8]
    {
        let provisioner = try requireCluster().gateway.provisioner
        guard let base = clientURL else {
            throw Refusal(.unavailable, "no node accepts clients at the moment")
        }
        let rows = (try? body.objects("people", max: .max).count) ?? 0
        return try await provisioner.importPeople(
            body, base: base, audit: audit, progress: ImportProgress(progress)
        ) { kind, text in
            guard let max = try self.itemsMax(kind, text: text, rows: rows) else { return nil }
            return try await self.all(kind, text: text, max: max) { item in
                // Skip the audit entries of renewed sign-in links, which could exceed `max` on their own.
                guard case .audit(let entry) = item else { return true }
                return entry.detail != Provisioner.renewalDetail
            }
        }
    }

    /// The most items of a list that an import of `rows` people reads; `nil` if it does without that list.
    private func itemsMax(_ kind: ListKind, text: String, rows: Int) throws(Refusal) -> Int? {
        let (state, most) = (try requireCluster().state, Self.importListMax + 10 * rows)
        switch kind {
        case .audit: return Self.importEntriesMax
        case .usersByProviderName, .personalAudit:
            return state.featureLevel >= FeatureLevel.boundedWork ? most : nil
        case .users where text.isEmpty:
            // Looking up a row asks every partition, which costs about as much as listing this many users.
            let worthwhile = rows * max(10, state.partitionCount / 4)
            return worthwhile < ListQuery.limitMax ? nil : min(worthwhile, most)
        default: return most
        }
    }

    func export(_ user: UserID, cursor: String?, audit: AuditEntry) async throws -> [UInt8] {
        try await requireCluster().gateway.provisioner.export(user, cursor: cursor, audit: audit)
    }

    func rename(_ user: UserID, name: String?, username: Username??, audit: AuditEntry)
        async throws(Refusal) -> UserProfile
    {
        try await requireCluster().gateway.provisioner.rename(
            user, name: name, username: username, audit: audit)
    }

    func nameAdministrator(_ user: UserID, audit: AuditEntry) async throws(Refusal) -> String? {
        try await requireCluster().gateway.provisioner.nameAdministrator(user, base: clientURL, audit: audit)
    }

    func ownedGroups(of user: UserDetail) async throws -> [(group: GroupSummary, heir: UserID?)] {
        let succession = try requireCluster().gateway.provisioner.succession
        var owned: [(group: GroupSummary, heir: UserID?)] = []
        for status in try await succession.groups(ownedBy: user) {
            owned.append((status.summary, await succession.heir(of: status)))
        }
        return owned
    }

    func fittestOwner(among users: [UserID]) async -> UserID? {
        try? await requireCluster().gateway.provisioner.succession.fittest(in: users)
    }

    func prepareDeparture(of user: UserID, from group: ConversationID?, audit: AuditEntry) async {
        guard let succession = try? requireCluster().gateway.provisioner.succession else { return }
        guard let group else { return await succession.prepare(groupsOf: user, audit: audit) }
        await succession.prepare(group, without: user, audit: audit)
    }

    func groupsWithImports(by user: UserID) async throws(Refusal) -> [GroupSummary] {
        try await requireCluster().gateway.provisioner.groupsWithImports(by: user)
    }
}
