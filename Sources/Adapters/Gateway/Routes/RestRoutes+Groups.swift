import ClientProtocol
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import NIOCore
import Vocabulary

extension RestRoutes {
    func addGroups(to router: Router<RestContext>) {
        router.post("/v1/groups") { _, context in try await create(context) }
        router.get("/v1/groups/:id") { request, context in try await describe(request, context) }
        router.patch("/v1/groups/:id") { request, context in
            Self.json(.ok, RestAnswer.group(try await editGroup(request, context)))
        }
        router.delete("/v1/groups/:id") { request, context in
            Self.json(.ok, RestAnswer.group(try await change(request, context, .close)))
        }
        router.post("/v1/groups/:id/members") { request, context in
            let fields = try context.fields()
            let users = try fields.users(.userIDs, max: limits.groupMembersMax)
            let group = try await change(request, context, .add(users), fields)
            return Self.json(.ok, RestAnswer.group(group, showsMembers: true))
        }
        router.get("/v1/groups/:id/members") { request, context in try await members(request, context) }
        router.delete("/v1/groups/:id/members/:user") { request, context in
            let user = try context.user("user")
            let isOwn = try await context.actor(request) == user
            let group = try await change(request, context, isOwn ? .leave : .remove(user))
            return Self.json(.ok, RestAnswer.group(group))
        }
        router.put("/v1/groups/:id/members/:user/role") { request, context in
            let fields = try context.fields()
            let user = try context.user("user")
            let role = try fields.groupRole()
            return Self.json(
                .ok, RestAnswer.group(try await change(request, context, .setRole(user, role), fields)))
        }
        router.post("/v1/groups/:id/leave") { request, context in
            Self.json(.ok, RestAnswer.group(try await change(request, context, .leave)))
        }
    }

    private func create(_ context: RestContext) async throws(Refusal) -> Response {
        let fields = try context.fields()
        var creation = try fields.groupCreation(limits)
        let body = try context.object()
        let requestID = try body.groupRequestID()
        if context.cluster.allows(.release4) {
            creation.declinesEncryption = try body.optionalBool("encrypted") == false
        }
        creation.data = try Self.groupData(fields, body, context)
        let actor = try await context.actor(try fields.optionalUser(.senderID))
        try context.admit(actor, isSend: true)
        try context.admit(actor, more: Self.cost(ofAdding: creation.members))
        let id: ConversationID
        if !creation.data.externalID.isEmpty {
            id = .group(externalID: creation.data.externalID)
            // So that only the group's partition lists members, whether it creates the group or finds it.
            creation.idempotency = GroupCreation.Idempotency(digest: creation.digest)
        } else if let requestID {
            id = .group(of: actor, requestID: requestID)
            creation.idempotency = GroupCreation.Idempotency(digest: creation.digest)
        } else {
            id = .group(high: .random(in: 0...UInt64.max), low: .random(in: 0...UInt64.max))
        }
        let request = GroupRequest(group: id, actor: actor, change: .create(creation))
        guard case .group(let group) = try await context.cluster.perform(.group(request)) else {
            throw RestCluster.wrongKind
        }
        return Self.json(group.isFound ? .ok : .created, RestAnswer.group(group, showsMembers: true))
    }

    private static func groupData(_ fields: ClientFields, _ body: BodyObject, _ context: RestContext)
        throws(Refusal) -> GroupData
    {
        if try body.optionalText("group_id", bytesMax: 256)?.isEmpty == false {
            throw body.bad(
                "group_id", "is chosen by the server; a backend can give its own key as external_id")
        }
        var data = GroupData()
        data.extras = try fields.extras()
        guard let key = try body.optionalText("external_id", bytesMax: 256) else { return data }
        guard context.caller.isServer else {
            throw Refusal(
                .forbidden, "only a backend may use external_id; use request_id to make retries safe")
        }
        if key.isEmpty { throw body.bad("external_id", "must not be empty") }
        data.externalID = key
        return data
    }

    /// Each new member is asked about and gets a row: about half the work of a request.
    private static func cost(ofAdding members: [UserID]) -> Int { members.count / 2 }

    private func describe(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        guard case .description(let group) = try await ask(request, context, .description) else {
            throw RestCluster.wrongKind
        }
        let details = await context.cluster.details(of: [group.group], for: try await context.actor(request))
        return Self.json(.ok, RestAnswer.description(group, details.found[group.group]))
    }

    private func members(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        let limit = try Self.limit(request, standard: limits.historyPageMax, max: limits.historyPageMax)
        let after = try Self.cursor(request, CursorText.member)
        guard
            case .members(let members, let hasMore) = try await ask(
                request, context, .members(after: after, limit: limit))
        else { throw RestCluster.wrongKind }
        return Self.json(.ok, RestAnswer.members(members, hasMore: hasMore))
    }

    /// Changes the group in the path. The caller makes the change, or the user that a backend names.
    func change(
        _ request: Request, _ context: RestContext, _ change: GroupChange, _ fields: ClientFields? = nil
    ) async throws(Refusal) -> GroupResult {
        let id: ConversationID = try context.identity("id")
        return try await self.change(id, request, context, change, fields)
    }

    func change(
        _ id: ConversationID, _ request: Request, _ context: RestContext, _ change: GroupChange,
        _ fields: ClientFields? = nil
    ) async throws(Refusal) -> GroupResult {
        let named = try fields?.optionalUser(.senderID)
        let actor = named == nil ? try await context.actor(request) : try await context.actor(named)
        // This reaches as many people as a message to the group.
        try context.admit(actor, isSend: true)
        if case .add(let users) = change { try context.admit(actor, more: Self.cost(ofAdding: users)) }
        if change == .leave { await Succession(cluster: context.cluster).prepare(id, without: actor) }
        let operation = Operation.group(GroupRequest(group: id, actor: actor, change: change))
        var attempts = 0
        while true {
            do throws(Refusal) {
                guard case .group(let group) = try await context.cluster.perform(operation) else {
                    throw RestCluster.wrongKind
                }
                return group
            } catch {
                // The feature level has just been raised for this change, and the group's leader learns it shortly.
                attempts += 1
                guard error.neededFeature != nil, attempts < 40,
                    (try? await Task.sleep(for: .milliseconds(50))) != nil
                else { throw error }
            }
        }
    }

    func ask(
        _ request: Request, _ context: RestContext, _ subject: GroupQuery.Subject
    ) async throws(Refusal) -> GroupAnswer {
        let id: ConversationID = try context.identity("id")
        let actor = try await context.actor(request)
        try context.admit(actor)
        let query = GroupQuery(group: id, actor: actor, subject: subject)
        guard case .groupAnswer(let answer) = try await context.cluster.perform(.groupQuery(query)) else {
            throw RestCluster.wrongKind
        }
        return answer
    }
}
