import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import PortSecurity
import Vocabulary

/// Receives one HTTP request at a time on a client channel, and either opens a session or passes the request
/// to the router. After an upgrade it removes itself and forwards any buffered bytes to the WebSocket
/// handlers.
///
/// The token is verified as soon as the request head arrives, and the socket is not read meanwhile (rule H2).
/// If the token is refused, the body is discarded as it arrives.
final class FrontHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    /// Unwraps raw bytes, because NIO unwraps only a handler's own `InboundIn` type.
    private final class Bytes: ChannelInboundHandler { typealias InboundIn = ByteBuffer }

    enum State {
        case idle
        /// Reading from the socket is paused until the token has been verified.
        case verifyingToken
        case receiving
        /// The response is being computed. NIO's pipelining handler holds back further requests.
        case responding
        /// The client is reading the response, and must finish by the deadline.
        case writing(until: Tick)
        /// A long poll waits for an event.
        case polling(ClientConnection)
        /// The HTTP handlers are being removed. Inbound data is buffered for the session's handlers.
        case upgrading([NIOAny])
        /// The WebSocket is open, and its first frame must contain the token.
        case awaitingToken(SessionRequest, TokenFrameReader)
        /// The token from the first frame is being verified.
        case verifyingFrameToken(TokenFrameReader)
        /// The response was sent before the whole request arrived. The rest is read and discarded, because
        /// closing at once could lose the response.
        case lingering(bytes: Int)
        case closed
    }

    var state = State.idle
    var intake: IncomingRequest?
    /// Set from the end of a request until its response is ready.
    var bill: ResponseBill?
    /// Body parts that arrived while the token was being verified.
    private var earlyParts: [HTTPServerRequestPart] = []
    var isReadHeld = false
    /// The HTTP handlers have been removed, so this handler receives raw bytes.
    var hasLeftHTTP = false
    /// The current request is `HEAD`, so its response has no body.
    var isHead = false
    /// The current request is HTTP/1.0, where a connection stays open only if the response says so.
    var isHTTP10 = false
    /// The client sent invalid HTTP, so reading has stopped.
    private var hasInvalidHTTP = false
    /// A valid token has been presented on this connection.
    var isAuthenticated = false {
        didSet { if isAuthenticated, !oldValue { services.connectionLimiter.markAuthenticated(slot) } }
    }
    let slot: ConnectionLimiter.Slot

    let services: GatewayServices
    let schedule: LoopSchedule
    let rest: RestResponder
    let httpHandlers: UpgradePipeline
    /// The most bytes of a refused body that are read and discarded before the connection is closed.
    private static let discardMax = 16 << 20
    /// The idle timeout of an authenticated connection.
    private static let idleMilliseconds: UInt64 = 60_000
    /// How long a client has to read the response to invalid HTTP.
    private static let invalidHTTPTimeout = TimeAmount.seconds(1)
    /// When the connection was opened or the last response was written.
    var quietSince = GatewayClock.tick
    private var timeoutCheck: Scheduled<Void>?

    init(
        services: GatewayServices, schedule: LoopSchedule, rest: RestResponder, httpHandlers: UpgradePipeline,
        slot place: ConnectionLimiter.Slot
    ) {
        self.services = services
        self.schedule = schedule
        self.rest = rest
        self.httpHandlers = httpHandlers
        self.slot = place
    }

    func handlerAdded(context: ChannelHandlerContext) {
        scheduleTimeoutCheck(NIOLoopBound(context, eventLoop: context.eventLoop))
    }

    func channelInactive(context: ChannelHandlerContext) {
        timeoutCheck?.cancel()
        if case .polling(let connection) = state {
            state = .closed
            connection.assumeIsolated { $0.channelInactive() }
        }
        if case .media(let body)? = intake?.purpose { body.end(.broken) }
        state = .closed
        intake = nil
        earlyParts = []
        context.fireChannelInactive()
    }

    // MARK: - Timeouts

    private func scheduleTimeoutCheck(_ context: NIOLoopBound<ChannelHandlerContext>) {
        let delay = TimeAmount.milliseconds(Int64(services.limits.strangerMilliseconds))
        timeoutCheck = schedule.loop.assumeIsolated().scheduleTask(in: delay) { [self] in
            if isOverdue(now: GatewayClock.tick) {
                services.metrics.connectionTimedOut()
                context.value.close(promise: nil)
            } else {
                scheduleTimeoutCheck(context)
            }
        }
    }

    /// Whether the client has exceeded the timeout of the current state.
    private func isOverdue(now: Tick) -> Bool {
        let limits = services.limits
        switch state {
        case .lingering, .awaitingToken, .closed: return now.since(quietSince) >= limits.strangerMilliseconds
        case .idle:
            let timeout = isAuthenticated ? Self.idleMilliseconds : limits.strangerMilliseconds
            return now.since(quietSince) >= timeout
        case .receiving: return intake?.isTooSlow(now: now, limits: limits) ?? true
        case .writing(let until): return now >= until
        case .verifyingToken, .responding, .polling, .upgrading, .verifyingFrameToken: return false
        }
    }

    func read(context: ChannelHandlerContext) {
        if case .verifyingToken = state {
            isReadHeld = true
        } else if case .media(let body)? = intake?.purpose, body.isFull {
            isReadHeld = true
        } else if intake?.isAwaitingRoom == true {
            isReadHeld = true
        } else if !hasInvalidHTTP {
            context.read()
        }
    }

    // MARK: - Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if case .upgrading(let held) = state {
            state = .upgrading(held + [data])
            return
        }
        if hasLeftHTTP { return receivedBeforeWelcome(Bytes.unwrapInboundIn(data), context: context) }
        let part = unwrapInboundIn(data)
        if case .verifyingToken = state { earlyParts.append(part) } else { handle(part, context: context) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        checkTokenOfUnfinishedRequest(context: context)
        context.fireChannelReadComplete()
    }

    private func handle(_ part: HTTPServerRequestPart, context: ChannelHandlerContext) {
        switch part {
        case .head(let head): receivedHead(head, context: context)
        case .body(let part): receivedBody(part, context: context)
        case .end: receivedEnd(context: context)
        }
    }

    private func receivedHead(_ head: HTTPRequestHead, context: ChannelHandlerContext) {
        guard case .idle = state else { return }
        state = .receiving
        isHead = head.method == .HEAD
        isHTTP10 = head.version == .http1_0
        var head = head
        let target = rest.normalize(&head)
        var intake = IncomingRequest(head: head, target: target, began: GatewayClock.tick)
        if slot.isProxy, !services.connectionLimiter.reassign(slot, forwardedFor: head.forwardedFor) {
            services.metrics.connectionRejected(.address)
            let refusal = Refusal(.overloaded, "too many connections", retryAfterMilliseconds: 1_000)
            state = .responding
            return writeResponse(
                SessionRequest(head)?.response(refusing: refusal) ?? .refusal(refusal), staysOpen: false,
                isEarly: true, context: context)
        }
        if head.contentLength ?? 0 > Self.discardMax, MediaRoute(head) == nil {
            return refuse(
                IncomingRequest.tooLarge(max: intake.bodyBytesMax(services.limits)), context: context)
        }
        if let session = SessionRequest(head) {
            intake.purpose = .session(session)
            return proceed(with: intake, context: context)
        }
        switch rest.classify(head, target: target) {
        case .response(let response): intake.purpose = .decided(response)
        case .caller(let caller): authenticate(caller, for: &intake, on: context.channel)
        case .token(let token): verify(token, context: context)
        case .anonymous: intake.purpose = .anonymous
        }
        proceed(with: intake, context: context)
    }

    /// Prepares to receive the body, once the head has been checked. A refused request gets its response at
    /// once if the body is long or the client expects `100 Continue`.
    private func proceed(with intake: IncomingRequest, context: ChannelHandlerContext) {
        self.intake = intake
        guard case .receiving = state else { return }
        if case .caller(let caller, let claim) = intake.purpose, let route = MediaRoute(intake.head) {
            return startMediaRequest(intake, route: route, caller: caller, claim: claim, context: context)
        }
        self.intake?.checkAnnouncedBody(limits: services.limits)
        let expectsContinue = intake.head.expectsContinue
        if case .decided(let response)? = self.intake?.purpose {
            guard intake.isLong || expectsContinue else { return }
            state = .responding
            self.intake = nil
            self.writeResponse(response, staysOpen: false, isEarly: true, context: context)
        } else if expectsContinue {
            writeContinue(context: context)
        }
    }

    func writeContinue(context: ChannelHandlerContext) {
        let head = HTTPResponseHead(version: .http1_1, status: .continue)
        context.writeAndFlush(wrapOutboundOut(.head(head)), promise: nil)
    }

    private func verify(_ token: String, context: ChannelHandlerContext) {
        state = .verifyingToken
        let bound = NIOLoopBound((self, context), eventLoop: schedule.loop)
        Task { [services, loop = schedule.loop] in
            let result: Result<Caller, Refusal>
            do throws(Refusal) {
                result = .success(try await services.shared.tokens.verify(token))
            } catch {
                result = .failure(error)
            }
            loop.execute {
                let (front, context) = bound.value
                front.tokenVerified(result, context: context)
            }
        }
    }

    private func tokenVerified(_ result: Result<Caller, Refusal>, context: ChannelHandlerContext) {
        guard case .verifyingToken = state, var intake = intake.take() else { return }
        state = .receiving
        switch result {
        case .success(let caller): authenticate(caller, for: &intake, on: context.channel)
        case .failure(let refusal): intake.purpose = .decided(.refusal(refusal))
        }
        proceed(with: intake, context: context)
        let parts = earlyParts
        earlyParts = []
        for part in parts { handle(part, context: context) }
        checkTokenOfUnfinishedRequest(context: context)
        if isReadHeld {
            isReadHeld = false
            context.read()
        }
    }

    private func authenticate(_ caller: Caller, for intake: inout IncomingRequest, on channel: any Channel) {
        isAuthenticated = true
        do throws(Refusal) {
            let claim = try services.inFlight.begin(
                services.shared.devices.shareholder(for: caller), isServer: caller.isServer,
                remedy: .close(channel))
            intake.purpose = .caller(caller, claim)
        } catch {
            intake.purpose = .decided(.refusal(error))
        }
    }

    private func receivedBody(_ part: ByteBuffer, context: ChannelHandlerContext) {
        if case .lingering(let bytes) = state {
            state = .lingering(bytes: bytes + part.readableBytes)
            if bytes > Self.discardMax { context.close(promise: nil) }
            return
        }
        guard case .receiving = state else { return }
        let old = intake?.bytes ?? 0
        intake?.receive(part, limits: services.limits)
        if case .media? = intake?.purpose { return }
        chargeBody(after: old, context: context)
        if intake?.bytes ?? 0 > Self.discardMax, let max = intake?.bodyBytesMax(services.limits) {
            refuse(IncomingRequest.tooLarge(max: max), context: context)
        }
    }

    private func receivedEnd(context: ChannelHandlerContext) {
        if case .lingering = state { return context.close(promise: nil) }
        guard case .receiving = state, let intake = intake.take() else { return }
        state = .responding
        bill = ResponseBill(intake, address: clientAddress(of: intake, context: context))
        let staysOpen = intake.staysOpen
        switch intake.purpose {
        case .session(let request): open(request, staysOpen: staysOpen, context: context)
        case .decided(let response):
            // An unauthenticated client has no reason to keep the socket.
            let staysOpen = staysOpen && response.refusalCode != .unauthenticated
            // The write is deferred, because thousands of pipelined requests would otherwise overflow the
            // stack.
            schedule.loop.assumeIsolated().execute { [self] in
                self.writeResponse(response, staysOpen: staysOpen, context: context)
            }
        case .caller(let caller, let claim):
            respond(to: intake, claim, context: context) { await $0.respond(to: $1, caller: caller) }
        case .anonymous: respond(to: intake, nil, context: context) { await $0.respondToAnonymous($1) }
        case .media(let body): body.end(.end)
        }
    }

    func removeHandler(context: ChannelHandlerContext, removalToken: ChannelHandlerContext.RemovalToken) {
        if case .upgrading(let held) = state {
            for data in held { context.fireChannelRead(data) }
            if !held.isEmpty { context.fireChannelReadComplete() }
        }
        state = .closed
        timeoutCheck?.cancel()
        context.leavePipeline(removalToken: removalToken)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if case .upgrading = state { return context.fireErrorCaught(error) }
        guard let error = error as? HTTPParserError, case .idle = state else {
            return context.close(promise: nil)
        }
        let limits = services.limits
        let reason =
            error == .headerOverflow
            ? "the headers have more than \(limits.headerBytesMax) bytes"
            : "the request is not valid HTTP/1.1; percent-encode any spaces and non-ASCII characters in the URL"
        hasInvalidHTTP = true
        refuse(Refusal(.invalidRequest, reason), context: context)
        let channel = context.channel
        schedule.loop.assumeIsolated().scheduleTask(in: Self.invalidHTTPTimeout) {
            channel.close(promise: nil)
        }
    }
}
