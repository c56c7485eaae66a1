import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import Vocabulary

/// Keeps request bodies and responses within the node's budget of bytes (rule B5).
extension FrontHandler {
    /// Reserves room for a whole body and its response once the body is long, and stops reading until there is some.
    /// If bodies took their room bit by bit, they could all be left waiting with half of it.
    func chargeBody(after old: Int, context: ChannelHandlerContext) {
        guard let bytes = intake?.bytes, bytes > InFlightLimiter.freeBytes,
            case .caller(_, let claim)? = intake?.purpose, let head = intake?.head,
            let bytesMax = intake?.bodyBytesMax(services.limits)
        else { return }
        guard old <= InFlightLimiter.freeBytes else { return claim.received(from: old, to: bytes) }
        let announced = head.contentLength ?? bytesMax
        guard announced <= bytesMax else {
            intake?.refuse(IncomingRequest.tooLarge(max: bytesMax))
            return
        }
        let bound = NIOLoopBound((self, context), eventLoop: schedule.loop)
        let size = announced + head.responseReservation(services.limits.sizes)
        let admission = claim.request(size, for: .input) { [loop = schedule.loop] id in
            loop.execute { bound.value.0.roomGranted(to: id, context: bound.value.1) }
        }
        intake?.isAwaitingRoom = admission == .waiting
        if admission == .refused { intake?.refuse(InFlightLimiter.Claim.userRefusal) }
    }

    private func roomGranted(to id: UInt64, context: ChannelHandlerContext) {
        guard case .caller(_, let claim)? = intake?.purpose, claim.id == id else { return }
        intake?.isAwaitingRoom = false
        resumeReading(isFirst: false, context: context)
    }

    /// Routes check a token only once the body is complete. Until then, one that was signed out would keep a part of
    /// its user's share.
    func checkTokenOfUnfinishedRequest(context: ChannelHandlerContext) {
        guard case .receiving = state, case .caller(let caller, let claim)? = intake?.purpose,
            caller.device != nil, !caller.isServer, intake?.isTokenChecked == false
        else { return }
        intake?.isTokenChecked = true
        let bound = NIOLoopBound((self, context), eventLoop: schedule.loop)
        let id = claim.id
        services.shared.devices.check(caller, on: schedule.loop) { refusal in
            guard let refusal, refusal.code == .unauthenticated else { return }
            bound.value.0.dropBody(of: id, refusal: refusal, context: bound.value.1)
        }
    }

    private func dropBody(of id: UInt64, refusal: Refusal, context: ChannelHandlerContext) {
        guard case .caller(_, let claim)? = intake?.purpose, claim.id == id else { return }
        intake?.refuse(refusal)
        resumeReading(isFirst: false, context: context)
    }

    /// Writes a body or a part of one. `claim` covers the bytes until the kernel has taken them.
    func writeBody(_ body: ByteBuffer, claim: InFlightLimiter.Claim?, context: ChannelHandlerContext)
        -> EventLoopFuture<Void>
    {
        func write(_ piece: ByteBuffer) -> EventLoopFuture<Void> {
            context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(piece))))
        }
        guard body.readableBytes > OutputBacklog.pieceBytes else {
            claim?.release()
            return write(body)
        }
        let written = context.eventLoop.makePromise(of: Void.self)
        func report(_ backlog: OutputBacklog) {
            claim?.holdOutput(backlog.bytes, hasProgressed: true)
            if backlog.isEmpty { written.completeWith(backlog.result) }
        }
        let backlog = OutputBacklog(write: write, advanced: report)
        backlog.add(body)
        report(backlog)
        return written.futureResult
    }
}

extension InFlightLimiter.Claim {
    /// Makes a response once there is room for it. If it is larger than expected and there is no more room, a request
    /// that only reads is repeated. Any other response must be sent, so it may exceed the budget.
    func response(
        to head: HTTPRequestHead, sizes: Sizes, _ make: () async -> GatewayResponse
    ) async -> GatewayResponse {
        var size = head.responseReservation(sizes)
        while true {
            await waitForPage(of: size)
            let response = await make()
            size = response.body.readableBytes
            if size <= OutputBacklog.pieceBytes || resize(to: size) || !head.isRepeatable { return response }
        }
    }
}
