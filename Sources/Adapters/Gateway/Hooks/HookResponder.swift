import ClientProtocol
import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import Requests
import Sealing
import Vocabulary

/// `POST /hooks/KEY`: posts a Slack payload to the hook's group. Responses are plain text with Slack's codes, because
/// senders compare them byte by byte. The header `martlet-error` explains a failure.
struct HookResponder: Sendable {
    static let prefix = "/hooks/"

    let services: GatewayServices

    /// Verifies the key before the body is buffered.
    func classify(_ method: HTTPMethod, path: String) -> RestResponder.HeadVerdict {
        if method == .OPTIONS { return .response(.preflight) }
        guard method == .POST else {
            var response = Self.failure(405, "invalid_method", "a hook accepts only POST")
            response.headers.append(("allow", "POST"))
            return .response(response)
        }
        guard services.cluster.isReady else {
            let refusal = Refusal(.unavailable, "this node is not ready yet", retryAfterMilliseconds: 1_000)
            return .response(Self.response(to: refusal))
        }
        guard let key = key(in: path) else { return .response(Self.noService) }
        return .caller(Caller(user: key.hook.bot, issued: .zero, isServer: false, expires: Timestamp(.max)))
    }

    /// Responds with `ok` once the whole text is durable.
    func response(to request: RestRequest, caller: Caller) async -> GatewayResponse {
        guard let key = key(in: request.head.uri) else { return Self.noService }
        let (buckets, now) = (services.shared.buckets, GatewayClock.tick)
        let cost = ClientSession.cost(ofBytes: request.body.readableBytes)
        if let refusal = buckets.refusalOfSend(key.hook.bot, now: now)
            ?? buckets.refusalOfRequest(key.hook.bot, cost: cost, now: now)
        {
            return Self.response(to: refusal)
        }
        let payload: SlackPayload
        do {
            let body = Array(request.body.readableBytesView)
            payload = try SlackPayload(
                HookBody.payload(body, type: request.head.headers["content-type"].first))
        } catch {
            return Self.failure(400, error.code, error.reason, .invalidRequest)
        }
        let parts = payload.parts(scalarsMax: services.limits.textScalarsMax)
        guard parts.count <= Self.partsMax else {
            return Self.failure(
                400, "msg_too_long", "text needs more than \(Self.partsMax) messages", .messageTooLong)
        }
        do {
            let cluster = RestCluster(services: services.shared, loop: request.loop, chargingTo: caller)
            try await post(parts, cluster.members(payload.mentions, of: key), key, cluster)
            return Self.text(200, "ok")
        } catch {
            return Self.response(to: error)
        }
    }

    /// Enough messages for the largest body under the default limits.
    private static let partsMax = 32

    private func post(_ parts: [String], _ mentions: [UserID], _ key: HookKey, _ cluster: RestCluster)
        async throws(Refusal)
    {
        // Webhook requests carry no message ID, so a random one makes the node's own retries idempotent.
        let id = UInt128ID(high: .random(in: 0...UInt64.max), low: .random(in: 0...UInt64.max))
        for (number, part) in parts.enumerated() {
            var send = SendRequest(
                sender: key.hook.bot, device: nil,
                clientMessageID: ClientMessageID(unchecked: "\(id)/\(number)"),
                recipient: .group(key.group), type: .text, content: part, clientTimestamp: nil,
                mentions: number == 0 ? mentions : [])
            // Later parts are exempt from the group's rate limit, so that a long text is never cut short.
            send.isUnlimited = number > 0
            _ = try await cluster.request(.send(send))
        }
    }

    private func key(in uri: String) -> HookKey? {
        let text = uri.dropFirst(Self.prefix.count).prefix { $0 != "?" }
        return services.cluster.accountKeys?.all.compactMap {
            HookKey(text.hasSuffix("/") ? text.dropLast() : text, accountKey: $0)
        }.first
    }

    // MARK: Responses

    private static let noService = failure(
        404, "no_service", "this hook does not exist or was revoked", .notFound)

    private static func response(to refusal: Refusal) -> GatewayResponse {
        switch refusal.code {
        case .notMember, .recipientUnknown: return noService
        case .gone: return failure(410, "channel_is_archived", refusal.message, .gone)
        default:
            // Caps the status at 503, because not all senders retry after 504 or 507.
            var response = failure(
                min(refusal.code.status, 503), refusal.code.word, refusal.message, refusal.code)
            if let wait = refusal.retryAfterMilliseconds {
                response.headers.append(("retry-after", String((wait + 999) / 1_000)))
            }
            return response
        }
    }

    private static func failure(
        _ status: Int, _ code: String, _ reason: String, _ refusalCode: RefusalCode? = nil
    ) -> GatewayResponse {
        var response = text(status, code)
        response.headers.append(("martlet-error", reason))
        response.refusalCode = refusalCode
        return response
    }

    private static func text(_ status: Int, _ text: String) -> GatewayResponse {
        GatewayResponse(
            status: status,
            headers: [
                ("content-type", "text/plain"), ("cache-control", "no-store"), GatewayResponse.anyOrigin,
            ],
            body: ByteBuffer(string: text))
    }
}
