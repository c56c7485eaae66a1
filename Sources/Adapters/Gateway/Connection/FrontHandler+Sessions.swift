import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import Vocabulary

/// Opens sessions: long polls, WebSockets and event streams.
extension FrontHandler {
    func open(_ request: SessionRequest, staysOpen: Bool, context: ChannelHandlerContext) {
        let context = NIOLoopBound(context, eventLoop: context.eventLoop)
        let bound = NIOLoopBound(self, eventLoop: schedule.loop)
        let gate = UpgradeGate(services: services, loop: schedule.loop)
        if request.hasTokenInFrame {
            return gate.admitWithoutToken(request, channel: context.value.channel) { result in
                switch result {
                case .success(let headers):
                    bound.value.awaitToken(for: request, headers: headers, context: context.value)
                case .failure(let refusal):
                    bound.value.writeResponse(.refusal(refusal), staysOpen: false, context: context.value)
                }
            }
        }
        let token = BearerToken.find(in: request.head, request.uri)
        gate.admit(request, token: token, channel: context.value.channel) { result in
            let front = bound.value
            switch (result, request.kind) {
            case (.success(let admission), .poll):
                front.poll(admission, staysOpen: staysOpen, context: context.value)
            case (.success(let admission), _):
                front.swapHandlers(admission, for: request, context: context.value)
            // After a refused upgrade the HTTP decoder cannot be reused, so the connection closes.
            case (.failure(let refusal), _):
                front.writeResponse(
                    request.response(refusing: refusal), staysOpen: false, context: context.value)
            }
        }
    }

    private func poll(
        _ admission: UpgradeGate.Admission, staysOpen: Bool, context: ChannelHandlerContext
    ) {
        guard case .responding = state, context.channel.isActive else { return }
        isAuthenticated = true
        let claim: InFlightLimiter.Claim
        do throws(Refusal) {
            claim = try services.inFlight.begin(
                admission.identity.user, isServer: admission.identity.isServer,
                remedy: .close(context.channel))
        } catch {
            return writeResponse(.refusal(error), staysOpen: false, context: context)
        }
        let bound = NIOLoopBound((self, context), eventLoop: schedule.loop)
        let collector = PollCollector(sizes: services.limits.sizes) { result in
            let (front, context) = bound.value
            guard case .polling = front.state else { return }
            front.state = .responding
            switch result {
            case .success(let body):
                front.writeResponse(.json(200, body), staysOpen: staysOpen, claim: claim, context: context)
            case .failure(let refusal):
                front.writeResponse(.refusal(refusal), staysOpen: staysOpen, context: context)
            }
        }
        let connection = ClientConnection(
            channel: context.channel, schedule: schedule, services: services, identity: admission.identity,
            signer: admission.signer, cursor: admission.cursor, outlet: .poll(collector))
        state = .polling(connection)
        let wait = TimeAmount.milliseconds(Int64(admission.waitMilliseconds))
        collector.timer = schedule.loop.assumeIsolated().scheduleTask(in: wait) {
            connection.assumeIsolated { $0.pollTimedOut() }
        }
        connection.assumeIsolated { $0.opened() }
    }

    /// Replaces the HTTP handlers with those of a WebSocket or an event stream.
    private func swapHandlers(
        _ admission: UpgradeGate.Admission, for request: SessionRequest, context: ChannelHandlerContext
    ) {
        guard case .responding = state, context.channel.isActive else { return }
        isAuthenticated = true
        state = .upgrading([])
        let bound = NIOLoopBound((self, context), eventLoop: schedule.loop)
        httpHandlers.removeDecoders(from: context.pipeline).whenComplete { _ in
            let (front, context) = bound.value
            guard context.channel.isActive else { return }
            // Drops requests pipelined behind this one: the session's handlers accept only raw bytes.
            if !request.endsHTTP { front.state = .upgrading([]) }
            let isWebSocket = request.kind == .webSocket
            let head = HTTPResponseHead(
                version: !isWebSocket && admission.version == .http1_0 ? .http1_0 : .http1_1,
                status: isWebSocket ? .switchingProtocols : .ok,
                headers: isWebSocket ? admission.responseHeaders : Self.eventStreamHeaders)
            context.write(front.wrapOutboundOut(.head(head)), promise: nil)
            if isWebSocket {
                context.writeAndFlush(front.wrapOutboundOut(.end(nil)), promise: nil)
                front.httpHandlers.removeEncoder(from: context.pipeline)
            }
            front.startSession(admission, isWebSocket: isWebSocket, context: context)
        }
    }

    /// Hands the channel over to a new `ClientConnection`. Call this after writing the response head.
    func startSession(_ admission: UpgradeGate.Admission, isWebSocket: Bool, context: ChannelHandlerContext) {
        let connection = ClientConnection(
            channel: context.channel, schedule: schedule, services: services, identity: admission.identity,
            signer: admission.signer, cursor: admission.cursor, outlet: isWebSocket ? .webSocket : .events)
        do {
            if isWebSocket {
                try httpHandlers.addWebSocket(
                    connection: connection, schedule: schedule,
                    unfinished: PartialMessageLimiter(
                        connection: connection, identity: admission.identity, services: services),
                    bytesMax: services.limits.frameBytesMax, to: context.pipeline)
            } else {
                try httpHandlers.addEventStream(connection: connection, to: context.pipeline)
            }
        } catch {
            return context.close(promise: nil)
        }
        connection.assumeIsolated { $0.opened() }
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    private static let eventStreamHeaders = HTTPHeaders(SessionRequest.eventStreamHeaders)
}
