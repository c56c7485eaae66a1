import ClientProtocol
import GatewayCore
import HummingbirdCore
import Model
import NIOCore
import NIOHTTP1
import Sealing
import Vocabulary

/// A media request. Its response can be sent while its body is still arriving.
struct StreamingMediaRequest: Sendable {
    let head: HTTPRequestHead
    let target: RequestTarget
    let route: MediaRoute
    let body: BodyStream
    let loop: any EventLoop
    let caller: Caller

    func header(_ name: String) -> String? { head.headers.first(name: name) }

    /// The request's media type in lower case, without parameters.
    var contentType: String { ContentType(header("content-type") ?? "").essence }
}

/// Handles uploads and downloads, in a single request or by tus 1.0 (tus.io).
struct MediaResponder: Sendable {
    /// The size limit of a file that is uploaded in one request.
    static let singleBytesMax = 16 << 20

    let services: GatewayServices
    let address: PublicAddress

    func response(to exchange: StreamingMediaRequest) async -> GatewayResponse {
        var response: GatewayResponse
        do throws(Refusal) {
            response = try await respond(to: exchange)
        } catch {
            response = .refusal(error)
        }
        if let source = response.source, !exchange.caller.isServer {
            response.source = PacedDownload(
                source: source, user: exchange.caller.user, pacing: services.shared.pacing)
        }
        if exchange.route.isTus { response.headers += MediaHeaders.tus }
        if !response.headers.contains(where: { $0.0 == MediaHeaders.exposed.0 }) {
            response.headers.append(MediaHeaders.exposed)
        }
        return response
    }

    private func respond(to exchange: StreamingMediaRequest) async throws(Refusal) -> GatewayResponse {
        guard let store = services.media else {
            throw Refusal(
                .unavailable, "file storage is not available on this node", retryAfterMilliseconds: 1_000)
        }
        if exchange.route.isTus, let version = exchange.header("tus-resumable"),
            version != MediaHeaders.tusVersion
        {
            var response = GatewayResponse.invalid(
                status: 412, "unsupported tus version: send Tus-Resumable: \(MediaHeaders.tusVersion)")
            response.headers.append(("tus-version", MediaHeaders.tusVersion))
            return response
        }
        if let refusal = exchange.head.encodingRefusal { return refusal }
        let cluster = RestCluster(services: services.shared, loop: exchange.loop, chargingTo: exchange.caller)
        let caller = exchange.caller
        if !caller.isAccount { try await cluster.ensure(caller.user) }
        try await cluster.admit(caller)
        let user = try await user(of: exchange, cluster)
        if !caller.isServer,
            let refusal = services.shared.buckets.refusalOfRequest(user, cost: 4, now: GatewayClock.tick)
        {
            throw refusal
        }
        let handler = MediaRequestHandler(
            exchange: exchange, user: user, limits: services.limits, address: address, store: store,
            cluster: cluster)
        switch exchange.route {
        case .create: return try await handler.create()
        case .file(let media): return try await handler.download(try known(media))
        case .copy(let media): return try await handler.copy(try known(media))
        case .link(let media): return try await handler.link(try known(media))
        case .begin: return try await handler.begin()
        case .offset(let media): return try await handler.offset(try known(media))
        case .append(let media): return try await handler.append(try known(media))
        case .terminate(let media): return try await handler.terminate(try known(media))
        }
    }

    private func known(_ media: MediaID?) throws(Refusal) -> MediaID {
        guard let media else { throw MediaRequestHandler.unknown }
        return media
    }

    /// The user that the request acts for. A backend may name another one with `?sender_id=`.
    private func user(of exchange: StreamingMediaRequest, _ cluster: RestCluster) async throws(Refusal)
        -> UserID
    {
        let caller = exchange.caller
        guard let text = URI(exchange.head.uri).queryParameters["sender_id"], text != caller.user.text else {
            return caller.user
        }
        guard let user = UserID(String(text)) else {
            throw ClientFields.bad(.senderID, "is not a valid user ID")
        }
        guard caller.isServer else {
            throw Refusal(.senderMismatch, "sender_id is not the user of the token")
        }
        try await cluster.ensure(user)
        try await cluster.admit(Caller(actingFor: user))
        return user
    }

    /// The user for whom a signed link was made; `nil` if the URL has no signature.
    static func callerOfSignedLink(
        _ head: HTTPRequestHead, uri: URI, cluster: any ClusterAccess
    ) throws(Refusal) -> Caller? {
        guard case .file(let media?)? = MediaRoute(head), let text = uri.queryParameters["link"] else {
            return nil
        }
        guard let link = cluster.accountTokens?.mediaLink(String(text)), link.media == media
        else { throw TokenVerifier.refusal("the link's signature is not valid for this file") }
        guard link.expires > GatewayClock.wall else {
            throw TokenVerifier.refusal("the link has expired: request a new one from /v1/media/{id}/link")
        }
        var caller = Caller(
            user: link.user, device: nil, issued: .zero, isServer: false, expires: link.expires)
        caller.isAccount = link.isAccount
        return caller
    }
}
