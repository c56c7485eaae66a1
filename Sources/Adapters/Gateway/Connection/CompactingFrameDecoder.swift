import NIOCore
import NIOWebSocket

/// Decodes WebSocket frames, and frees the buffer of a large one. NIO would keep it for the start of the next frame,
/// which the client need never finish.
struct CompactingFrameDecoder: ByteToMessageDecoder {
    typealias InboundOut = WebSocketFrame

    private static let capacityMax = 64 << 10
    private let frames: WebSocketFrameDecoder

    init(maxFrameSize: Int) { frames = WebSocketFrameDecoder(maxFrameSize: maxFrameSize) }

    func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
        let state = try frames.decode(context: context, buffer: &buffer)
        if state == .continue, buffer.capacity > Self.capacityMax, buffer.readableBytes < Self.capacityMax / 2
        {
            buffer = ByteBuffer(bytes: buffer.readableBytesView)
        }
        return state
    }
}
