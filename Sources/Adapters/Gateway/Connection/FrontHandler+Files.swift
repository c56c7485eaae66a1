import GatewayCore
import NIOCore
import NIOHTTP1
import Vocabulary

/// Streams uploads and downloads, so that no file is ever held in memory as a whole.
extension FrontHandler {
    /// Starts handling a media request while its body is still arriving.
    func startMediaRequest(
        _ intake: IncomingRequest, route: MediaRoute, caller: Caller, claim: InFlightLimiter.Claim,
        context: ChannelHandlerContext
    ) {
        let loop = schedule.loop
        let bound = NIOLoopBound((self, context), eventLoop: loop)
        let waits = intake.head.expectsContinue
        let body = BodyStream(now: GatewayClock.tick) { isFirst in
            guard waits || !isFirst else { return }
            loop.execute { bound.value.0.resumeReading(isFirst: isFirst, context: bound.value.1) }
        }
        self.intake?.purpose = .media(body)
        let exchange = StreamingMediaRequest(
            head: intake.head, target: intake.target, route: route, body: body, loop: loop, caller: caller)
        let staysOpen = intake.staysOpen
        Task { [media = rest.media] in
            let response = await media.response(to: exchange)
            loop.execute {
                let (front, context) = bound.value
                front.finishMediaRequest(response, staysOpen: staysOpen, claim: claim, context: context)
            }
        }
    }

    /// Resumes reading for the body's consumer. The first call sends `100 Continue`.
    func resumeReading(isFirst: Bool, context: ChannelHandlerContext) {
        if isFirst, case .receiving = state { writeContinue(context: context) }
        if isReadHeld {
            isReadHeld = false
            context.read()
        }
    }

    private func finishMediaRequest(
        _ response: GatewayResponse, staysOpen: Bool, claim: InFlightLimiter.Claim,
        context: ChannelHandlerContext
    ) {
        guard case .receiving = state else {
            return self.writeResponse(response, staysOpen: staysOpen, claim: claim, context: context)
        }
        // The response is ready before the body has ended, so the rest of the body is discarded.
        state = .responding
        intake = nil
        self.writeResponse(response, staysOpen: false, claim: claim, isEarly: true, context: context)
        resumeReading(isFirst: false, context: context)
    }

    /// Streams a response body. Each piece is fetched only after the previous one has been written.
    func streamBody(
        _ source: any ResponseBodySource, bytes: Int, staysOpen: Bool, claim: InFlightLimiter.Claim?,
        context: ChannelHandlerContext
    ) {
        let loop = schedule.loop
        let bound = NIOLoopBound((self, context), eventLoop: loop)
        Task {
            do {
                var left = bytes
                while true {
                    await claim?.waitForPage(of: min(left, MediaDownload.pieceBytes))
                    guard let piece = try await source.next() else { break }
                    left -= piece.readableBytes
                    let written = loop.makePromise(of: Void.self)
                    loop.execute { bound.value.0.write(piece, written, claim: claim, context: bound.value.1) }
                    try await written.futureResult.get()
                }
                loop.execute {
                    bound.value.0.responseWritten(
                        staysOpen: staysOpen, isEarly: false, context: bound.value.1)
                }
            } catch {
                // The client detects the truncation from `Content-Length`.
                loop.execute { bound.value.1.close(promise: nil) }
            }
            withExtendedLifetime(claim) {}
        }
    }

    private func write(
        _ piece: ByteBuffer, _ written: EventLoopPromise<Void>, claim: InFlightLimiter.Claim?,
        context: ChannelHandlerContext
    ) {
        guard case .writing = state, context.channel.isActive else {
            return written.fail(ChannelError.ioOnClosedChannel)
        }
        state = .writing(until: deadline(bytes: piece.readableBytes))
        writeBody(piece, claim: claim, context: context).cascade(to: written)
    }

    /// The deadline for the client to read `bytes` bytes.
    func deadline(bytes: Int) -> Tick {
        let rate = UInt64(services.limits.bodyBytesPerSecondMin)
        return GatewayClock.tick + services.limits.strangerMilliseconds + UInt64(bytes) * 1_000 / rate
    }
}
