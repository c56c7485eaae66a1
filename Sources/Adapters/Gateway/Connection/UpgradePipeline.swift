import NIOCore
import NIOHTTP1
import NIOWebSocket

/// Holds a channel's HTTP handlers, so that they can be removed when it becomes a session.
final class UpgradePipeline {
    private let encoder = HTTPResponseEncoder()
    private let decoder: ByteToMessageHandler<HTTPRequestDecoder>
    private let pipelining = HTTPServerPipelineHandler()

    /// - Parameter headerBytesMax: limits the request line and headers, and the bytes that may follow an
    ///   upgrade request before it is accepted.
    init(headerBytesMax: Int) {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = headerBytesMax
        limits.maxHeaderListSize = headerBytesMax
        limits.maxHeaderFieldCount = Self.headersMax
        decoder = ByteToMessageHandler(
            HTTPRequestDecoder(leftOverBytesStrategy: .forwardBytes, limitConfiguration: limits),
            maximumBufferSize: headerBytesMax)
    }

    private static let headersMax = 100

    /// Adds the HTTP handlers, except for `FrontHandler`.
    func add(to pipeline: ChannelPipeline) throws {
        try pipeline.syncOperations.addHandlers([encoder, decoder, pipelining])
    }

    /// An event stream continues to write HTTP, so its encoder stays.
    func addEventStream(connection: ClientConnection, to pipeline: ChannelPipeline) throws {
        try pipeline.syncOperations.addHandler(EventStreamHandler(connection: connection))
    }

    /// Removes the inbound HTTP handlers, so that no further bytes are parsed as HTTP.
    func removeDecoders(from pipeline: ChannelPipeline) -> EventLoopFuture<Void> {
        let operations = pipeline.syncOperations
        return operations.removeHandler(pipelining).and(operations.removeHandler(decoder)).map { _ in }
    }

    /// Call this after the handshake response has been encoded.
    func removeEncoder(from pipeline: ChannelPipeline) {
        pipeline.syncOperations.removeHandler(encoder).whenFailure { _ in }
    }

    func addWebSocket(
        connection: ClientConnection, schedule: LoopSchedule, unfinished: PartialMessageLimiter,
        bytesMax: Int,
        to pipeline: ChannelPipeline
    ) throws {
        try pipeline.syncOperations.addHandlers([
            unfinished, ByteToMessageHandler(CompactingFrameDecoder(maxFrameSize: bytesMax)),
            WebSocketHandler(
                connection: connection, schedule: schedule, unfinished: unfinished, bytesMax: bytesMax),
        ])
    }
}
