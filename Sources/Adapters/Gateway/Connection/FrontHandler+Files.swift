import GatewayCore
import NIOCore
import NIOHTTP1
import Vocabulary

/// Requests and answers with files: neither is ever in memory as a whole.
extension FrontHandler {
    /// Answers while the body comes: a file is never in memory as a whole.
    func exchange(
        _ intake: RequestIntake, _ route: MediaRoute, _ caller: Caller, _ claim: InFlight.Claim,
        context: ChannelHandlerContext
    ) {
        let loop = schedule.loop
        let bound = NIOLoopBound((self, context), eventLoop: loop)
        let waits = intake.head.expectsContinue
        let body = BodyStream(now: GatewayClock.tick) { isFirst in
            guard waits || !isFirst else { return }
            loop.execute { bound.value.0.readOn(isFirst: isFirst, context: bound.value.1) }
        }
        self.intake?.purpose = .media(body)
        let exchange = MediaExchange(
            head: intake.head, target: intake.target, route: route, body: body, loop: loop, caller: caller)
        let staysOpen = intake.staysOpen
        Task { [media = rest.media] in
            let answer = await media.answer(exchange)
            loop.execute {
                let (front, context) = bound.value
                front.exchanged(answer, staysOpen: staysOpen, claim, context: context)
            }
        }
    }

    /// Somebody takes the body: the client is told to send it, or the socket is read again.
    private func readOn(isFirst: Bool, context: ChannelHandlerContext) {
        if isFirst, case .receiving = state { writeContinue(context: context) }
        if isReadHeld {
            isReadHeld = false
            context.read()
        }
    }

    private func exchanged(
        _ answer: HTTPAnswer, staysOpen: Bool, _ claim: InFlight.Claim, context: ChannelHandlerContext
    ) {
        guard case .receiving = state else {
            return self.answer(answer, staysOpen: staysOpen, claim, context: context)
        }
        // The rest of the body is of no use to anybody.
        state = .answering
        intake = nil
        self.answer(answer, staysOpen: false, claim, isEarly: true, context: context)
        readOn(isFirst: false, context: context)
    }

    /// Writes a body that is made meanwhile, one piece at a time.
    func write(
        _ source: any AnswerSource, staysOpen: Bool, _ claim: InFlight.Claim?, context: ChannelHandlerContext
    ) {
        let loop = schedule.loop
        let bound = NIOLoopBound((self, context), eventLoop: loop)
        Task {
            do {
                while let piece = try await source.next() {
                    let written = loop.makePromise(of: Void.self)
                    loop.execute { bound.value.0.write(piece, written, context: bound.value.1) }
                    try await written.futureResult.get()
                }
                loop.execute {
                    bound.value.0.wrote(staysOpen: staysOpen, isEarly: false, context: bound.value.1)
                }
            } catch {
                // The client sees by the length that something is missing.
                loop.execute { bound.value.1.close(promise: nil) }
            }
            withExtendedLifetime(claim) {}
        }
    }

    private func write(
        _ piece: ByteBuffer, _ written: EventLoopPromise<Void>, context: ChannelHandlerContext
    ) {
        guard case .writing = state, context.channel.isActive else {
            return written.fail(ChannelError.ioOnClosedChannel)
        }
        state = .writing(until: deadline(bytes: piece.readableBytes))
        context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(piece))), promise: written)
    }

    /// When the client must have read so many bytes.
    func deadline(bytes: Int) -> Tick {
        let rate = UInt64(services.limits.bodyBytesPerSecondMin)
        return GatewayClock.tick + services.limits.strangerMilliseconds + UInt64(bytes) * 1_000 / rate
    }
}
