import Model
import Sealing
import Vocabulary

extension RestCluster {
    func personStatus(_ user: UserID) async throws(Refusal) -> PersonStatus {
        let result = try await perform(.provision(ProvisionQuery.person(user)))
        guard case .admin(.provision(.person(let status))) = result else { throw Self.wrongKind }
        return status
    }

    /// `nil` if there is no such group.
    func groupStatus(_ group: ConversationID, candidates: [UserID] = []) async throws(Refusal) -> GroupStatus?
    {
        let result: OperationResult
        do throws(Refusal) {
            result = try await perform(.provision(ProvisionQuery.group(group, candidates: candidates)))
        } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
        guard case .admin(.provision(.group(let status))) = result else { throw Self.wrongKind }
        return status
    }

    /// `nil` if the user is erased or unknown.
    func detail(of user: UserID) async throws(Refusal) -> UserDetail? {
        do throws(Refusal) {
            guard case .admin(.user(let detail)) = try await perform(.admin(.read(.user(user)))) else {
                throw Self.wrongKind
            }
            return detail
        } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }

    func members(of group: ConversationID) async throws(Refusal) -> [GroupMember] {
        var members: [GroupMember] = []
        while true {
            let query = AdminQuery.group(group, after: members.last?.user, limit: ListQuery.limitMax)
            guard case .admin(.group(let page)) = try await perform(.admin(.read(query))) else {
                throw Self.wrongKind
            }
            members += page.members
            if !page.hasMoreMembers { return members }
        }
    }

    func listing(of user: UserID) async throws(Refusal) -> ImportListing? {
        guard allows(.release5) else { return nil }
        guard case .admin(.provision(.listing(let listing))) = try await perform(.provision(.listing(user)))
        else { throw Self.wrongKind }
        return listing
    }

    func importRecord(of user: UserID) async throws(Refusal) -> ImportRecord? {
        guard allows(.release6) else { return nil }
        let result = try await perform(.provision(ProvisionQuery.importRecord(user)))
        guard case .admin(.provision(.importRecord(let record))) = result else { throw Self.wrongKind }
        return record
    }

    func autoJoinGroups() async throws(Refusal) -> [ConversationID] {
        let result = try await perform(.provision(ProvisionQuery.autoJoinGroups))
        guard case .admin(.provision(.groups(let groups))) = result else { return [] }
        return groups
    }

    /// Like `imported`, unless a later import has given the identity to another account.
    func holder(of identity: String) async throws(Refusal) -> (user: UserID, status: PersonStatus) {
        guard let user = try await assignee(of: identity) else { return try await imported(identity) }
        let status = try await personStatus(user)
        if status.profile != nil { return (user, status) }
        // An erasure must not give the identity back to its previous holder.
        return try await imported(identity, isNew: true)
    }

    /// The account that an import has given this identity to. It may not exist.
    func assignee(of identity: String) async throws(Refusal) -> UserID? {
        guard allows(.release3) else { return nil }
        return try await claim(to: ImportMarks(key: services.accounts.key()).alias(identity))?.user
    }

    /// The account that an import has made for this identity, or else the free ID that it would get.
    ///
    /// The ID is derived from the identity and the cluster's account key. So nothing has to store an e-mail address, and
    /// concurrent imports make one account.
    ///
    /// - Parameter isNew: skips the accounts of people who had the identity before.
    func imported(_ identity: String, isNew: Bool = false) async throws(Refusal) -> (
        user: UserID, status: PersonStatus
    ) {
        let key = try services.accounts.key()
        var generation = 0
        while true {
            let message = Array("martlet import\n\(generation)\n\(identity)".utf8)
            let user = UserID(opaque: HMACSHA256.code(for: message, key: key))
            let status = try await personStatus(user)
            if status.profile == nil ? !status.isTaken : !isNew { return (user, status) }
            generation += 1
        }
    }
}

extension Array where Element: Sendable {
    func batches(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }

    /// Like `map`, with up to 64 calls at a time.
    func concurrentMap<Value: Sendable>(_ transform: @escaping @Sendable (Element) async throws -> Value)
        async throws -> [Value]
    {
        try await withThrowingTaskGroup(of: (Int, Value).self, returning: [Value].self) { tasks in
            var values: [(Int, Value)] = []
            for (index, element) in self.enumerated() {
                if index >= 64, let value = try await tasks.next() { values.append(value) }
                tasks.addTask { (index, try await transform(element)) }
            }
            while let value = try await tasks.next() { values.append(value) }
            return values.sorted { $0.0 < $1.0 }.map { $0.1 }
        }
    }
}
