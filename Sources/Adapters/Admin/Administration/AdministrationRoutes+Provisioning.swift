import ClientProtocol
import Codec
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import NIOCore
import Requests
import Vocabulary

extension AdministrationRoutes {
    private static let importBytesMax = 48 << 20
    private static let membersPerRequestMax = 1_000
    static let retentionMillisecondsMax: Int64 = 1 << 50

    func addProvisioning(to router: Router<AdminContext>) {
        router.post("/users") { request, context in try await importPeople(request, context) }
        router.post("/groups") { request, context in try await createGroup(request, context) }
        let groups = router.group().add(middleware: GroupNameHint(source: source))
        groups.post("/groups/:id/members") { request, context in try await addMembers(request, context) }
        groups.patch("/groups/:id") { request, context in try await setPolicy(request, context) }
        let users = router.group().add(middleware: UsernameHint(source: source))
        users.post("/users/:id/export") { request, context in try await export(request, context) }
        users.get("/users/:id/owned-groups") { _, context in try await ownedGroups(context) }
        users.get("/users/:id/imports") { _, context in try await imports(context) }
    }

    // MARK: People

    private func importPeople(_ request: Request, _ context: AdminContext) async throws -> Response {
        let body = try await request.object(
            allowing: ["people", "file", "dry_run", "sync", "force", "plan"] + ImportFile.options,
            bytesMax: Self.importBytesMax, list: ImportFile.people)
        let audit = source.auditEntry("user.import", "", context)
        if !body.has("file"), let option = ImportFile.options.first(where: body.has) {
            throw body.bad(option, "needs file")
        }
        if try body.optionalBool("headings_only") == true {
            return Self.jsonResponse(try ImportFile.headings(body))
        }
        let run: ImportStream.Job = { progress in
            guard body.has("file") else {
                return try await source.importPeople(body, audit: audit, progress: progress)
            }
            let file = try ImportFile(body)
            return try file.response(
                try await source.importPeople(file.request, audit: audit, progress: progress))
        }
        // Progress is streamed only on the admin port, because the client port cannot stream this response.
        if try request.flag("progress"), context.actor == nil { return ImportStream.response(run) }
        return Self.jsonResponse(try await run { _, _, _ in })
    }

    private func imports(_ context: AdminContext) async throws -> Response {
        let user = try await detail(of: try context.user("id")).summary.profile.user
        let groups = try await source.groupsWithImports(by: user)
        return AdminResponse.object { json in
            json.key("groups")
            json.beginArray()
            for group in groups {
                json.beginObject()
                json.field("group_id", group.group)
                json.field("name", group.name)
                json.endObject()
            }
            json.endArray()
        }
    }

    private func export(_ request: Request, _ context: AdminContext) async throws -> Response {
        let user = try context.user("id")
        let cursor = try await request.object(allowing: ["cursor"]).optionalText("cursor", bytesMax: 1_024)
        let audit = source.auditEntry("user.export", user, context)
        return Self.jsonResponse(try await source.export(user, cursor: cursor, audit: audit))
    }

    // MARK: Groups

    private func createGroup(_ request: Request, _ context: AdminContext) async throws -> Response {
        let limits = try source.provisioningLimits()
        let body = try await request.object(allowing: ["name", "owner_id", "auto_join", "force"])
        let name = try body.text("name", bytesMax: limits.groupNameBytesMax).withoutOuterSpaces
        if let refusal = limits.refusal(ofGroupName: name) { throw refusal }
        let joinsEverybody = try body.optionalBool("auto_join") ?? false
        let owner = try await existing([try body.text("owner_id", bytesMax: 256)])[0]
        if try body.optionalBool("force") != true,
            let others = await GroupNameHint(source: source).groups(named: name)
        {
            throw Refusal(
                .duplicateMismatch,
                "a group with this name exists: \(others); choose another name, or repeat this with force (--force)",
                details: [RefusalDetail("field", .text("force"))])
        }
        let group = ConversationID.group(high: .random(in: 0...UInt64.max), low: .random(in: 0...UInt64.max))
        // Updates the auto-join list first, because it may be full. An entry for a missing group is harmless.
        if joinsEverybody { try await setAutoJoin(true, of: group, context) }
        let audit = source.auditEntry("group.create", group, detail: owner.text, context)
        try await source.perform(.provision(.createGroup(group, name: name, owner: owner), audit: audit))
        return AdminResponse.object { json in
            json.field("group_id", group)
            json.field("encrypted", false)
        }
    }

    private func addMembers(_ request: Request, _ context: AdminContext) async throws -> Response {
        let limits = try source.provisioningLimits()
        let group = try context.group()
        let body = try await request.object(allowing: ["user_ids"], bytesMax: 1 << 17)
        let named = try body.texts("user_ids", max: Self.membersPerRequestMax)
        guard !named.isEmpty else { throw body.bad("user_ids", "must name at least one user") }
        let status = try await source.request(.groupStatus(group))
        var users = try await existing(named)
        // The first user becomes the owner of an empty group.
        if status.owner == nil, let owner = await source.fittestOwner(among: users) {
            users = [owner] + users.filter { $0 != owner }
        }
        let listed = users.count > 10 ? "\(users.count) people" : users.map(\.text).joined(separator: " ")
        let addition = ProvisionChange.addMembers(
            group, users, readmits: true, membersMax: limits.groupMembersMax)
        let audit = source.auditEntry("group.add_members", group, detail: listed, context)
        try await source.perform(.provision(addition, audit: audit))
        return AdminResponse.object { json in
            json.field("status", "done")
            json.field("encrypted", status.isEncrypted)
        }
    }

    private func setPolicy(_ request: Request, _ context: AdminContext) async throws -> Response {
        let group = try context.group()
        let body = try await request.object(allowing: [
            "name", "announcement_only", "auto_join", "retention_ms",
        ])
        let edit = try edit(in: body)
        let joinsEverybody = try body.optionalBool("auto_join")
        let period = try body.optionalInteger("retention_ms", in: 0...Self.retentionMillisecondsMax)
        if let period, (1..<1_000).contains(period) {
            throw body.bad("retention_ms", "must be at least 1000, or 0 to keep messages forever")
        }
        let status = try await source.request(.groupStatus(group))
        if let name = edit.name {
            let audit = source.auditEntry("group.rename", group, detail: name, context)
            try await source.perform(.admin(.write(.editGroup(group, GroupEdit(name: name)), audit)))
        }
        if let send = edit.settings.send {
            let audit = source.auditEntry(
                "group.announcement_only", group, detail: send == .admins ? "on" : "off", context)
            let change = AdminChange.editGroup(group, GroupEdit(settings: edit.settings))
            try await source.perform(.admin(.write(change, audit)))
        }
        if let joinsEverybody {
            if joinsEverybody, status.summary.isClosed { throw Refusal(.forbidden, "the group is closed") }
            try await setAutoJoin(joinsEverybody, of: group, context)
        }
        if body.has("retention_ms") {
            let text = period.map { $0 == 0 ? "forever" : "\($0) ms" } ?? "default"
            let audit = source.auditEntry("group.retention", group, detail: text, context)
            let setting = ProvisionChange.setRetention(group, milliseconds: period.map { UInt64($0) })
            try await source.perform(.provision(setting, audit: audit))
        }
        return AdminResponse.object { json in
            json.field("status", "done")
            json.field("encrypted", status.isEncrypted)
        }
    }

    private func edit(in body: BodyObject) throws(Refusal) -> GroupEdit {
        var edit = GroupEdit()
        edit.settings.send = try body.optionalBool("announcement_only").map { $0 ? .admins : .all }
        guard body.has("name") else { return edit }
        let limits = try source.provisioningLimits()
        let name = try body.text("name", bytesMax: limits.groupNameBytesMax).withoutOuterSpaces
        if let refusal = limits.refusal(ofGroupName: name) { throw refusal }
        edit.name = name
        return edit
    }

    /// Reads the settings in the owner's name, because only members can read them.
    private func settings(of status: GroupStatus?) async -> GroupSettings? {
        guard let status, let owner = status.owner else { return nil }
        return try? await source.request(.description(of: status.summary.group, for: owner)).settings
    }

    private func setAutoJoin(_ isOn: Bool, of group: ConversationID, _ context: AdminContext) async throws {
        let audit = source.auditEntry("group.auto_join", group, detail: isOn ? "on" : "off", context)
        try await source.perform(.provision(.setAutoJoin(group, isOn), audit: audit))
    }

    /// Throws unless all of these are the IDs of existing users.
    private func existing(_ texts: [String]) async throws -> [UserID] {
        let users = texts.compactMap { UserID($0) }
        let known = Set(try await source.request(.profiles(of: Set(users).sorted())).map(\.user.text))
        guard let unknown = texts.first(where: { !known.contains($0) }) else { return users }
        var message = "no such user: '\(unknown.prefix(64))'"
        if let username = Username(unknown.withoutHandleSign),
            let holder = await UsernameHint(source: source).holder(of: username)
        {
            message += " is the username of the user ID \(holder)"
        }
        throw Refusal(.notFound, message + "; nothing was changed")
    }

    /// The group settings that the operator controls. Any that cannot be read now are left out.
    func policy(of group: ConversationID) async -> (
        write: @Sendable (inout JSONWriter) -> Void, isPartial: Bool
    ) {
        let status = try? await source.request(.groupStatus(group))
        let groups = try? await source.request(.autoJoinGroups)
        let settings = await settings(of: status)
        let write: @Sendable (inout JSONWriter) -> Void = { json in
            if let groups { json.field("auto_join", groups.contains(group)) }
            if let settings { json.field("announcement_only", settings.send == .admins) }
            guard let status else { return }
            json.field("encrypted", status.isEncrypted)
            json.key("retention_ms")
            if let period = status.retentionMilliseconds { json.integer(period) } else { json.null() }
        }
        let hasSettings = status?.owner != nil && status?.summary.isClosed == false
        return (write, status == nil || groups == nil || hasSettings && settings == nil)
    }

    private static func jsonResponse(_ json: [UInt8]) -> Response {
        AdminResponse.text(String(decoding: json, as: UTF8.self), type: "application/json")
    }
}
