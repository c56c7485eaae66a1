import ClientProtocol
import ClientSession
import Model
import NIOCore
import NIOHTTP1
import Vocabulary

/// The transport that carries a session's frames to its client. All three carry the same events.
enum SessionOutlet: Sendable {
    case webSocket
    /// Server-sent events: each frame is a `data:` line, and each cursor an `id:` line.
    case events
    /// The response to one long poll.
    case poll(PollCollector)

    /// Whether an open socket counts as a heartbeat. Only WebSocket clients can send their own.
    var needsGeneratedHeartbeats: Bool {
        if case .webSocket = self { return false }
        return true
    }
}

/// Holds the events and the timer of one long poll. It is `Sendable` because it is used only on its event loop.
final class PollCollector: @unchecked Sendable {
    var batch: PollBatch
    /// Why the session could not be opened, or why it ended.
    var refusal: Refusal?
    private let completion: @Sendable (Result<[UInt8], Refusal>) -> Void
    private var hasResponded = false
    var timer: Scheduled<Void>?

    init(sizes: Sizes, completion: @escaping @Sendable (Result<[UInt8], Refusal>) -> Void) {
        batch = PollBatch(sizes: sizes)
        self.completion = completion
    }

    func respond(cursor: String) {
        guard !hasResponded else { return }
        hasResponded = true
        timer?.cancel()
        if batch.events.isEmpty, let refusal { return completion(.failure(refusal)) }
        completion(.success(batch.takeResponse(cursor: cursor)))
    }
}

extension ByteBuffer {
    /// Appends one frame in the format of server-sent events (WHATWG HTML, 9.2).
    mutating func writeEvent(_ frame: [UInt8]) {
        if case .cursor(let cursor, _) = StreamFrame(frame) { writeString("id: \(cursor)\n") }
        writeStaticString("data: ")
        // The JSON contains no line breaks, so it fits on one line.
        writeBytes(frame)
        writeStaticString("\n\n")
    }

    /// Tells a browser why the stream ends, because it would otherwise reconnect at once.
    mutating func writeClose(code: UInt16, reason: String) {
        writeString("event: close\ndata: {\"type\":\"close\",\"code\":\(code),\"reason\":\"\(reason)\"}\n\n")
    }

    /// A comment, which keeps proxies from closing an idle connection.
    mutating func writeEventComment() { writeStaticString(": \n\n") }
}

/// Forwards the channel events of an event stream to its `ClientConnection`. Discards the client's bytes.
final class EventStreamHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let connection: ClientConnection

    private var bytes = 0
    private static let bytesMax = 16_384

    init(connection: ClientConnection) { self.connection = connection }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        bytes += unwrapInboundIn(data).readableBytes
        if bytes > Self.bytesMax { context.close(promise: nil) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        connection.assumeIsolated { $0.readComplete() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        connection.assumeIsolated { $0.channelInactive() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
