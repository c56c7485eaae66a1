import ClientSession
import NIOCore
import NIOWebSocket

/// Validates and reassembles WebSocket frames, and passes them to the `ClientConnection`.
final class WebSocketHandler: ChannelInboundHandler {
    typealias InboundIn = WebSocketFrame

    private let connection: ClientConnection
    private let schedule: LoopSchedule
    private let unfinished: PartialMessageLimiter
    private let bytesMax: Int
    /// The fragments of a message that is not complete yet.
    private var fragments: [UInt8]?

    init(
        connection: ClientConnection, schedule: LoopSchedule, unfinished: PartialMessageLimiter, bytesMax: Int
    ) {
        self.connection = connection
        self.schedule = schedule
        self.unfinished = unfinished
        self.bytesMax = bytesMax
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        defer { unfinished.frameEnded(keeping: fragments?.count ?? 0) }
        // Clients must mask their frames, and no extension was negotiated.
        guard frame.maskKey != nil, !frame.rsv1, !frame.rsv2, !frame.rsv3 else { return protocolViolated() }
        switch frame.opcode {
        case .text: text(frame)
        case .continuation: continuation(frame)
        case .ping:
            let payload = frame.unmaskedData
            connection.assumeIsolated { $0.pong(payload) }
        case .pong: connection.assumeIsolated { _ = $0.admitControlFrame() }
        case .connectionClose:
            let payload = frame.unmaskedData
            connection.assumeIsolated { $0.closedByClient(payload) }
        default: protocolViolated()
        }
    }

    private func text(_ frame: WebSocketFrame) {
        guard fragments == nil else { return protocolViolated() }
        guard frame.fin else {
            connection.assumeIsolated { _ = $0.admitControlFrame() }
            var bytes: [UInt8] = []
            frame.appendUnmasked(to: &bytes)
            fragments = bytes
            return
        }
        schedule.scratch.removeAll(keepingCapacity: true)
        frame.appendUnmasked(to: &schedule.scratch)
        deliver(schedule.scratch)
        // Frees the buffer after an unusually large frame.
        if schedule.scratch.capacity > 65_536 { schedule.scratch = [] }
    }

    private func continuation(_ frame: WebSocketFrame) {
        guard var bytes = fragments else { return protocolViolated() }
        connection.assumeIsolated { _ = $0.admitControlFrame() }
        fragments = nil
        guard bytes.count + frame.data.readableBytes <= bytesMax else { return tooBig() }
        frame.appendUnmasked(to: &bytes)
        if frame.fin { deliver(bytes) } else { fragments = bytes }
    }

    private func deliver(_ bytes: [UInt8]) {
        connection.assumeIsolated { connection in
            bytes.withUnsafeBufferPointer { connection.received($0) }
        }
    }

    private func protocolViolated() { connection.assumeIsolated { $0.protocolViolated() } }

    private func tooBig() {
        connection.assumeIsolated { $0.end(code: CloseCode.tooBig, reason: "frame too large") }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        connection.assumeIsolated { $0.readComplete() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        connection.assumeIsolated { $0.channelInactive() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case NIOWebSocketError.invalidFrameLength: tooBig()
        case is NIOWebSocketError: protocolViolated()
        default: context.close(promise: nil)
        }
    }
}
