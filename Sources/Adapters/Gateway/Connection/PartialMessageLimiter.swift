import ClientSession
import GatewayCore
import Model
import NIOCore
import Vocabulary

/// Limits incomplete WebSocket messages, which the frame decoder buffers in memory. A long message has the
/// same memory limit and minimum rate as a request body (rule H3).
final class PartialMessageLimiter: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let connection: ClientConnection
    private let identity: SessionIdentity
    private let services: GatewayServices
    private var bytes = 0
    private var claim: InFlightLimiter.Claim?
    private var claimedAt = Tick.zero
    /// The message was refused and the socket is closing, so further bytes are ignored.
    private var isRefused = false
    /// The socket is not read until the budget has room for `bytes`.
    private var isPaused = false

    init(connection: ClientConnection, identity: SessionIdentity, services: GatewayServices) {
        self.connection = connection
        self.identity = identity
        self.services = services
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isRefused else { return }
        let old = bytes
        bytes += unwrapInboundIn(data).readableBytes
        if bytes > InFlightLimiter.freeBytes, !isAdmitted(after: old, on: context.channel) {
            isRefused = true
            return connection.assumeIsolated {
                $0.end(code: CloseCode.goingAway, reason: "too many long messages at once, or too slow")
            }
        }
        context.fireChannelRead(data)
    }

    /// Resets the count after a frame, to the `fragments` bytes that are still buffered.
    func frameEnded(keeping fragments: Int) {
        bytes = fragments
        guard fragments == 0, claim != nil else { return }
        claim = nil
        pause(false)
    }

    private func pause(_ isPaused: Bool) {
        guard isPaused != self.isPaused else { return }
        self.isPaused = isPaused
        connection.assumeIsolated { $0.pauseInput(isPaused) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        claim = nil
        context.fireChannelInactive()
    }

    private func isAdmitted(after old: Int, on channel: any Channel) -> Bool {
        let now = GatewayClock.tick
        if claim == nil {
            claim = try? services.inFlight.begin(
                identity.user, isServer: identity.isServer, remedy: .close(channel))
            claimedAt = now
        }
        guard let claim else { return false }
        claim.received(from: old, to: bytes)
        let bound = NIOLoopBound(self, eventLoop: channel.eventLoop)
        let admission = claim.request(bytes, for: .input) { [loop = channel.eventLoop] id in
            loop.execute { if bound.value.claim?.id == id { bound.value.pause(false) } }
        }
        guard admission != .refused else { return false }
        pause(admission == .waiting)
        let elapsed = now.since(claimedAt)
        return elapsed < services.limits.strangerMilliseconds
            || UInt64(bytes) >= elapsed * UInt64(services.limits.bodyBytesPerSecondMin) / 1_000
    }
}
