import ClientProtocol
import ClientSession
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Requests
import Vocabulary

extension RestRoutes {
    func addMessages(to router: Router<RestContext>) {
        router.post("/v1/messages") { request, context in try await send(request, context) }
        router.post("/v1/messages/:id/status") { request, context in try await acknowledge(request, context) }
        router.get("/v1/conversations") { request, context in try await conversations(request, context) }
        router.get("/v1/conversations/:id/messages") { request, context in try await history(request, context)
        }
    }

    /// Responds with 201 for a new message, and with 200 for a duplicate.
    private func send(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        let fields = try context.fields()
        let body = try SendBody(fields, limits: limits)
        let ref = try fields.optionalString(.ref)
        let sender = try await context.actor(body.sender)
        try context.admit(sender, isSend: true)
        let device = sender == context.caller.user ? context.caller.device : nil
        let sent = try await context.cluster.request(
            .send(body.request(sender: sender, device: device, isUnlimited: context.caller.isServer)))
        let response = RestResponse.sent(ref: ref, clientMessageID: body.clientMessageID, sent)
        return Response.json(sent.duplicate ? .ok : .created, response)
    }

    /// Receipts only move forward. Repeated and older ones change nothing.
    private func acknowledge(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        let message: MessageID = try context.identity("id")
        let fields = try context.fields()
        let status = try fields.receiptStatus()
        _ = try fields.optionalInteger(.timestamp)
        let user = try await context.actor(try fields.optionalUser(.senderID))
        try context.admit(user)
        let device = try request.uri.device(pinned: user == context.caller.user ? context.caller.device : nil)
        let receipt = ReceiptRequest(user: user, status: status, target: .message(message))
        try await context.cluster.perform(.receipt(receipt))
        // As on a WebSocket, the receipt also advances the device's position.
        if let device, context.cluster.services.cluster.featureLevel >= FeatureLevel.boundedWork,
            let conversation = try await context.cluster.find(.conversationID(of: message, for: user))
        {
            let position = ConversationPosition(seq: ClientSession.seq(of: message), rev: .zero)
            let ack = DeviceAck(user: user, device: device, conversation: conversation, position: position)
            try await context.cluster.perform(.user(user, .write(.deviceAcks([ack]))))
        }
        return Response.json(.ok, RestResponse.status(message, status))
    }

    private func conversations(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        let limit = try request.limit(standard: limits.historyPageDefault, max: limits.historyPageMax)
        let before = try request.cursor(CursorText.conversations)
        let user = try await context.chargedUser(request)
        let query = ConversationsQuery(user: user, before: before, limit: limit)
        let page = try await context.cluster.request(.conversations(query))
        // Only a conversation's own partition knows whether it is encrypted, and whether its preview has expired.
        async let details = context.cluster.listedDetails(of: page.rows.map(\.conversation), for: user)
        let titled = await context.cluster.titled(page.rows).map {
            ConversationsPage(rows: $0, hasMore: page.hasMore)
        }
        return Response.json(.ok, RestResponse.conversations(titled, await details))
    }

    private func history(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        var body = HistoryBody(
            conversation: try context.identity("id"),
            limit: try request.limit(standard: limits.historyPageDefault, max: limits.historyPageMax))
        let parameters = request.uri.queryParameters
        body.bound = try request.cursor(CursorText.history)
        body.order = try HistoryBody.order(parameters["order"].map { String($0) })
        if let around = parameters["around"] { body.around = try HistoryBody.around(String(around)) }
        body.proof = try request.flag("proof")
        body.isStaleAllowed = try request.flag("stale_ok")
        if let text = parameters["min_seq"] { body.minSeq = try ClientFields.seq(text, of: .minSeq) }
        let user = try await context.chargedUser(request)
        let page = try await context.cluster.request(.history(body.query(by: user)))
        return Response.json(.ok, RestResponse.history(page))
    }

}
