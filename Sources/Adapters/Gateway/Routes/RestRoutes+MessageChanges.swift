import ClientProtocol
import Codec
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Requests
import Vocabulary

extension RestRoutes {
    func addMessageChanges(to router: Router<RestContext>) {
        router.patch("/v1/messages/:id") { request, context in
            let fields = try context.fields()
            if fields[.content] == nil, let caption = try fields.optionalString(.caption) {
                return try await change(
                    request, context, .caption(caption, bytesMax: limits.metadataBytesMax), fields)
            }
            let content = try SendBody.content(fields, type: .text, limits: limits)
            return try await change(request, context, .edit(content), fields)
        }
        router.delete("/v1/messages/:id") { request, context in
            try await change(request, context, try Self.deletion(request))
        }
        router.put("/v1/messages/:id/reaction") { request, context in
            let fields = try context.fields()
            return try await change(request, context, .react(try emoji(fields)), fields)
        }
        router.post("/v1/messages/:id/encrypted") { request, context in
            try await change(
                request, context, context.object().encryptedChange(limits: limits), context.fields())
        }
        router.delete("/v1/messages/:id/reaction") { request, context in
            try await change(request, context, .unreact)
        }
        router.put("/v1/conversations/:id/pins/:message") { request, context in
            try await change(
                request, context, .pin(in: context.identity("id")), of: context.identity("message"))
        }
        router.delete("/v1/conversations/:id/pins/:message") { request, context in
            try await change(
                request, context, .unpin(in: context.identity("id")), of: context.identity("message"))
        }
        router.get("/v1/messages/:id/info") { request, context in try await info(request, context) }
    }

    func change(
        _ request: Request, _ context: RestContext, _ change: MessageChangeRequest.Change,
        _ fields: ClientFields? = nil, of pinned: MessageID? = nil
    ) async throws(Refusal) -> Response {
        let message: MessageID = if let pinned { pinned } else { try context.identity("id") }
        let actor = try await context.actor(request, fields)
        try context.admit(actor, isSend: true)
        var wanted = MessageChangeRequest(message: message, actor: actor, change: change)
        switch change {
        case .edit, .caption, .encrypted(_, isEdit: true):
            wanted.mentions = try fields?.optionalUsers(.mentions, max: limits.mentionsMax)
        default: break
        }
        let event = try await context.cluster.request(.changeMessage(wanted))
        return Response.json(.ok, RestResponse.update(event))
    }

    private static func deletion(_ request: Request) throws(Refusal) -> MessageChangeRequest.Change {
        switch request.uri.queryParameters["for"] {
        case "everyone": return .deleteForEveryone
        case nil, "me": return .deleteForMe
        default:
            throw Refusal(
                .invalidRequest, "for must be everyone or me", details: [.init("field", .text("for"))])
        }
    }

    /// An emoji may consist of several scalars, but never contains a space or a control character.
    private func emoji(_ fields: ClientFields) throws(Refusal) -> String {
        let emoji = try fields.string(.emoji)
        guard !emoji.isEmpty else { throw ClientFields.bad(.emoji, "must not be empty") }
        guard emoji.utf8.count <= limits.reactionBytesMax else {
            throw Refusal(
                .invalidRequest, "emoji has more than \(limits.reactionBytesMax) bytes",
                details: [
                    .init("field", .text("emoji")), .init("max", .number(Int64(limits.reactionBytesMax))),
                ])
        }
        guard emoji.unicodeScalars.allSatisfy({ $0.value > 0x20 && !(0x7F...0x9F).contains($0.value) }) else {
            throw ClientFields.bad(.emoji, "must be one emoji")
        }
        return Emoji.fullyQualified(emoji)
    }

    private func info(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        let message: MessageID = try context.identity("id")
        let user = try await context.chargedUser(request)
        var query = InfoQuery(message: message, user: user)
        // Pages keep the leader's turns short (rule B3).
        if services.cluster.featureLevel >= FeatureLevel.boundedWork {
            query.page = InfoQuery.Page(limit: limits.sizes.infoPage)
        }
        var info = MessageInfo(message: message, members: [])
        while true {
            let members = try await context.cluster.request(.messageInfo(query)).members
            info.members += members
            guard members.count == query.page?.limit else { break }
            query.page?.after = members.last?.user
        }
        return Response.json(.ok, RestResponse.info(info))
    }
}
