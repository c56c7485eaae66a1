import Model
import NIOCore
import Requests
import Vocabulary

/// The admin port's access to the partitions, implemented by the node. All methods throw `unavailable` before the node has
/// joined, and while some member runs a release without these operations.
package protocol AdministrationSource: ProvisioningSource {
    /// Sends an operation to the leader of its partition.
    func request<Response>(_ request: ClusterRequest<Response>) async throws(Refusal) -> Response
    /// One page of a list. Throws if any partition does not respond.
    func list(_ kind: ListKind, text: String, after: [UInt8], limit: Int) async throws(Refusal) -> ListPage
    /// Returns a single-use link that signs the user in.
    func resetLink(for user: UserID, audit: AuditEntry) async throws(Refusal) -> String
    /// Makes an invite that lets people sign up; `nil` sets no limit.
    func invite(usesMax: Int?, lastsSeconds: Int?, by creator: UserID) async throws(AdminRefusal)
        -> InviteView
    /// The web chat's URL, without a trailing slash.
    var clientURL: String? { get }

    /// A new entry, stamped with this node's name and time.
    func auditEntry(_ action: String, target: String, detail: String, source: String) -> AuditEntry
    /// Audits an action outside the partitions. Waits at most 1 s.
    func record(_ entry: AuditEntry) async
}

extension AdminSource {
    package var administration: (any AdministrationSource)? { nil }
}

extension AdministrationSource {
    package func perform(_ operation: Operation) async throws(Refusal) {
        try await request(.perform(operation))
    }

    func auditEntry(
        _ action: String, _ target: some CustomStringConvertible, detail: String = "", _ context: AdminContext
    )
        -> AuditEntry
    {
        var entry = auditEntry(
            action, target: target.description, detail: detail, source: context.peer?.ipAddress ?? "unknown")
        entry.actor = context.actor
        return entry
    }
}
