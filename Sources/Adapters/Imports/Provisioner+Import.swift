import Accounts
import ClientProtocol
import Model

extension Provisioner {
    /// All items of one of the operator's lists that match a text; `nil` if there are too many, or if the
    /// cluster does not have that list yet.
    package typealias Lister = @Sendable (ListKind, String) async throws -> [ListItem]?

    /// Marks the audit entry of an import that only renews a link.
    package static let renewalDetail = "new link"

    /// Checks all rows, and then makes the changes unless it is a dry run. Returns the JSON response.
    ///
    /// - Parameters:
    ///   - base: the address of the web chat.
    ///   - audit: the template for the audit entries.
    package func importPeople(
        _ body: BodyObject, base: String, audit: AuditEntry, progress: ImportProgress, list: @escaping Lister
    )
        async throws -> [UInt8]
    {
        let isDryRun = try body.optionalBool("dry_run") ?? false
        let isSync = try body.optionalBool("sync") ?? false
        let (isForced, shown) = try (
            body.optionalBool("force") ?? false, body.optionalText("plan", bytesMax: 64)
        )
        let rows = try ImportRow.rows(in: body, limits: limits)
        let planner = try await ImportPlanner(
            cluster: cluster, actor: audit.actor, isSync: isSync, list: list)
        let plan = try await planner.plan(rows, progress)
        if !isDryRun {
            try plan.departures?.check(isForced: isForced, shown: shown)
            try await plan.execute(
                on: cluster, usernames: planner.usernames, audit: audit, progress: progress)
        }
        return plan.json(base: base, isDryRun: isDryRun)
    }
}
