import Model
import Vocabulary

extension RestCluster {
    func profile(of user: UserID) async throws(Refusal) -> UserProfile {
        let query = Operation.batch(nil, .read(.people(.profiles([user], mayLack: false))))
        guard case .people(let found) = try await perform(query) else { throw Self.wrongKind }
        guard let profile = found.first else { throw Refusal(.notFound, "no such user") }
        return profile
    }

    /// Changes a profile, and returns it. A new name commits together with `entry`.
    func change(_ before: UserProfile, _ change: ProfileChange, _ entry: AuditEntry) async throws(Refusal)
        -> UserProfile
    {
        var operation = Operation.account(before.user, .setProfile(indexed(change)))
        if let name = change.name, name != before.name {
            operation = audited(
                .setProfile(indexed(change)), of: before.user, entry,
                names: AuditEntry.change(from: before.name, to: name))
        }
        return try await profile(of: before.user, after: operation)
    }

    /// A retry of an audited change finds its entry, and then returns no profile.
    func profile(of user: UserID, after operation: Operation) async throws(Refusal) -> UserProfile {
        if case .account(.profile(let profile)) = try await perform(operation) { return profile }
        return try await profile(of: user)
    }
}
