import ClientProtocol
import Codec
import Model
import Sealing
import Vocabulary

/// The operator's jobs that need the rules of the client port: importing people, and exporting an account.
package struct Provisioner: Sendable {
    /// All items of one of the operator's lists that match a text; `nil` if there are too many.
    package typealias Lister = @Sendable (ListKind, String) async throws -> [ListItem]?

    /// Marks the audit entry of an import that only renews a link.
    package static let renewalDetail = "new link"
    private static let exportMilliseconds: UInt64 = 6 * 3_600_000

    let cluster: RestCluster

    package var limits: Limits { cluster.services.limits }

    /// Checks all rows, and then makes the changes unless it is a dry run. Returns the JSON response.
    ///
    /// - Parameters:
    ///   - base: the address of the web chat.
    ///   - audit: the pattern for the audit entries.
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
            try await plan.carryOut(cluster, usernames: planner.usernames, audit: audit, progress)
        }
        return plan.json(base: base, isDryRun: isDryRun)
    }

    package func groupsWithImports(by user: UserID) async throws(Refusal) -> [GroupSummary] {
        try await cluster.groupsWithImports(by: user)
    }

    /// One page of everything that is stored about a user. Returns the JSON response.
    ///
    /// The first page commits the audit entry. Cursors are signed, so that nobody can start at a later page.
    package func export(_ user: UserID, cursor: String?, audit: AuditEntry) async throws -> [UInt8] {
        guard case .admin(.user(let detail)) = try await cluster.perform(.admin(.read(.user(user)))) else {
            throw RestCluster.wrongKind
        }
        var expires = GatewayClock.wall.advanced(by: Self.exportMilliseconds)
        var place: ExportCursor?
        if let cursor {
            let parts = cursor.split(separator: ".", maxSplits: 2).map { String($0) }
            guard parts.count == 3, let time = Int64(parts[0]), GatewayClock.wall < Timestamp(time),
                let code = Base64.decode(canonicalURL: parts[1]),
                HMACSHA256.isValid(
                    code, for: Self.ticket(user, Timestamp(time), parts[2]),
                    key: try cluster.services.accounts.key())
            else { throw Refusal(.badCursor, "cursor is not valid or has expired; start the export again") }
            expires = Timestamp(time)
            place = try CursorText.export(parts[2])
        } else {
            _ = try await cluster.perform(.admin(.write(.audit, audit)))
        }
        let export = AccountExport(user: user, cluster: cluster, devicesIfSuspended: detail.devices)
        let (lines, next) = try await export.page(after: place)
        var json = JSONWriter()
        json.beginObject()
        json.field("lines", String(decoding: lines.bytes, as: UTF8.self))
        json.key("next_cursor")
        if let next {
            let text = CursorText.text(next)
            let code = HMACSHA256.code(
                for: Self.ticket(user, expires, text), key: try cluster.services.accounts.key())
            json.string("\(expires.milliseconds).\(Base64.url(code)).\(text)")
        } else {
            json.null()
        }
        json.endObject()
        return json.bytes
    }

    private static func ticket(_ user: UserID, _ expires: Timestamp, _ cursor: String) -> [UInt8] {
        Array("martlet export\n\(user.text)\n\(expires.milliseconds)\n\(cursor)".utf8)
    }
}
