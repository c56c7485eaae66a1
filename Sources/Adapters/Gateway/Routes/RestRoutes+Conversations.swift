import ClientProtocol
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Requests
import Vocabulary

extension RestRoutes {
    func addConversationSettings(to router: Router<RestContext>) {
        router.get("/v1/conversations/:id") { request, context in
            let id: ConversationID = try context.identity("id")
            let user = try await context.chargedUser(request)
            return try await conversation(id, of: user, .row(id, of: user), context.cluster)
        }
        router.delete("/v1/conversations/:id") { request, context in
            let id: ConversationID = try context.identity("id")
            let upTo = try request.upToSeq()
            let user = try await context.chargedUser(request)
            let clear = ClearRequest(conversation: id, user: user, upTo: upTo)
            try await context.cluster.perform(.clear(clear))
            return Response.json(.ok, RestResponse.cleared(id))
        }
        router.patch("/v1/conversations/:id/settings") { request, context in
            let id: ConversationID = try context.identity("id")
            let object = try context.object()
            let change = try object.rowSettings()
            let disappearing = try object.disappearing()
            guard !change.isEmpty || disappearing != nil else {
                throw Refusal(
                    .invalidRequest,
                    "give muted_until, pinned, archived, marked_unread or disappearing_ms")
            }
            let user = try await context.chargedUser(request)
            if let disappearing {
                // It writes a system message, so it counts as a send.
                try context.admit(user, isSend: true)
                // This setting belongs to the conversation and applies to all of its members.
                let request = DisappearingRequest(conversation: id, actor: user, milliseconds: disappearing)
                try await context.cluster.perform(.setDisappearing(request))
            }
            if change.isEmpty {
                return try await conversation(id, of: user, .row(id, of: user), context.cluster)
            }
            // Checks first that the conversation's partition is up, so that a failed request changes nothing.
            _ = try await context.cluster.sharedState(of: id, for: user)
            return try await conversation(id, of: user, .changeRow(id, of: user, change), context.cluster)
        }
    }

    /// Responds with the inbox row and the conversation's shared state. Fails if the conversation's partition
    /// is unavailable, because clients treat a missing `encrypted` as false.
    private func conversation(
        _ id: ConversationID, of user: UserID, _ request: ClusterRequest<InboxRow>, _ cluster: RestCluster
    ) async throws(Refusal) -> Response {
        let row = try await cluster.request(request)
        let shared = try await cluster.sharedState(of: id, for: user)
        let titled = await cluster.titled([row]).map { $0[0] }
        return Response.json(.ok, RestResponse.conversation(titled, shared.settings, shared.details))
    }
}

extension Request {
    fileprivate func upToSeq() throws(Refusal) -> Seq? {
        guard let text = uri.queryParameters["up_to_seq"] else { return nil }
        let seq = try ClientFields.seq(text, of: .upToSeq)
        guard seq > .zero else { throw ClientFields.bad(.upToSeq, "must be a seq") }
        return seq
    }
}
