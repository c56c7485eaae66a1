import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import PortSecurity
import Vocabulary

/// Makes and writes the responses to requests.
extension FrontHandler {
    /// The delay before a 429 response to an unauthenticated client.
    private static let refusalPause = Duration.milliseconds(250)

    func respond(
        to intake: IncomingRequest, _ claim: InFlightLimiter.Claim?, context: ChannelHandlerContext,
        _ makeResponse: @escaping @Sendable (RestResponder, RestRequest) async -> GatewayResponse
    ) {
        let loop = schedule.loop
        let request = RestRequest(
            head: intake.head, body: intake.json, loop: loop,
            clientAddress: clientAddress(of: intake, context: context))
        let staysOpen = intake.staysOpen
        let bound = NIOLoopBound((self, context), eventLoop: loop)
        let pause = isAuthenticated ? Duration.zero : Self.refusalPause
        let isReserved = intake.bytes > InFlightLimiter.freeBytes && !intake.isAwaitingRoom
        // The body is complete, so the client is no longer to blame for the time that its bytes are kept.
        if isReserved { claim?.reserve(0) }
        let payer = isReserved ? nil : intake.payerOfPage(sizes: services.limits.sizes)
        Task { [rest, sizes = services.limits.sizes, pacing = services.shared.pacing] in
            if let payer { await pacing.waitForDebt(of: payer) }
            let response: GatewayResponse
            if let claim, !isReserved {
                response = await claim.response(to: request.head, sizes: sizes) {
                    await makeResponse(rest, request)
                }
            } else {
                response = await makeResponse(rest, request)
            }
            // Slows down a flood of guesses, which would otherwise take CPU time from other clients.
            if response.status == 429 { try? await Task.sleep(for: pause) }
            loop.execute {
                let (front, context) = bound.value
                front.writeResponse(response, staysOpen: staysOpen, claim: claim, context: context)
            }
        }
    }

    /// The address for rate limits: the client that a trusted proxy reports, or else the socket's peer.
    func clientAddress(of intake: IncomingRequest, context: ChannelHandlerContext) -> IPAddress? {
        if slot.isProxy {
            let chain = intake.head.forwardedFor
            // If all forwarded addresses are trusted proxies, the first one is taken as the client.
            let client = services.connectionLimiter.client(forwardedFor: chain) ?? chain.first
            if let address = client.flatMap({ IPAddress(String($0)) }) { return address.clientAddress }
        }
        return context.channel.remoteAddress?.ip?.clientAddress
    }

    /// Responds without waiting for the rest of the request.
    func refuse(_ refusal: Refusal, context: ChannelHandlerContext) {
        state = .responding
        intake = nil
        writeResponse(.refusal(refusal), staysOpen: false, isEarly: true, context: context)
    }

    /// Writes the response. `claim` keeps its memory reserved until the client has read it.
    func writeResponse(
        _ response: GatewayResponse, staysOpen: Bool, claim: InFlightLimiter.Claim? = nil,
        isEarly: Bool = false,
        context: ChannelHandlerContext
    ) {
        guard case .responding = state, context.channel.isActive else { return }
        if let pause = bill.take()?.charge(for: response, services: services.shared), pause > 0 {
            // The claim is dropped, because such a response is short or shared by all connections.
            schedule.loop.assumeIsolated().scheduleTask(in: .milliseconds(Int64(pause))) { [self] in
                writeResponse(response, staysOpen: staysOpen, isEarly: isEarly, context: context)
            }
            return
        }
        var response = response
        if isHead { response.omitBody() }
        // A streamed body has only one piece in memory at a time.
        let bytes = response.source == nil ? response.body.readableBytes : MediaDownload.pieceBytes
        if let code = response.refusalCode { services.metrics.refused(code) }
        var headers = HTTPHeaders(response.headers)
        // Lets clients distinguish this cluster's responses from those of a proxy or another cluster.
        headers.add(name: "martlet-cluster", value: services.cluster.clusterID.description)
        if !headers.contains(name: MediaHeaders.exposed.0) {
            headers.add(name: MediaHeaders.exposed.0, value: "Martlet-Cluster")
        }
        // A 204 response must not have this header (RFC 9110, section 8.6).
        if response.status != 204 {
            headers.add(
                name: "content-length", value: String(response.body.readableBytes + response.bytesLeftOut))
        }
        if !staysOpen || isHTTP10 {
            headers.add(name: "connection", value: staysOpen ? "keep-alive" : "close")
        }
        let status = HTTPResponseStatus(statusCode: response.status)
        state = .writing(until: deadline(bytes: bytes))
        context.write(
            wrapOutboundOut(.head(.init(version: .http1_1, status: status, headers: headers))), promise: nil)
        if let source = response.source {
            return streamBody(
                source, bytes: response.bytesLeftOut, staysOpen: staysOpen, claim: claim, context: context)
        }
        let written = writeBody(response.body, claim: claim, context: context)
        // The next request waits until this response is written. Otherwise a client that pipelines requests
        // and never reads would fill this node's memory with responses.
        written.assumeIsolated().whenComplete { [self] _ in
            withExtendedLifetime(claim) {}
            responseWritten(staysOpen: staysOpen, isEarly: isEarly, context: context)
        }
    }

    func responseWritten(staysOpen: Bool, isEarly: Bool, context: ChannelHandlerContext) {
        guard case .writing = state else { return }
        quietSince = GatewayClock.tick
        isHead = false
        state = staysOpen ? .idle : isEarly ? .lingering(bytes: 0) : .closed
        // Ending the response releases the next pipelined request, if there is one.
        context.write(wrapOutboundOut(.end(nil)), promise: nil)
        if !staysOpen, !isEarly { context.close(promise: nil) }
    }
}
