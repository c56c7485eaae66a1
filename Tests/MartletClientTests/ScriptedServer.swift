import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOWebSocket

@testable import MartletClient

/// A WebSocket server whose responses come from a test's script.
final class ScriptedServer: Sendable {
    /// The frames to write, optionally followed by a close frame or a broken connection.
    struct Response: Sendable {
        var texts: [String] = []
        var breaks = false
        var closeCode: Int?
    }

    /// Called with the number of the connection (from 1) and a frame; an empty frame means it has just opened.
    typealias Script = @Sendable (_ connection: Int, _ frame: String) -> Response

    let endpoint: Endpoint
    private let channel: any Channel
    private let received: NIOLockedValueBox<[String]>
    private let requested: NIOLockedValueBox<[String]>

    /// The path and query of every connection.
    var targets: [String] { requested.withLockedValue { $0 } }

    /// Every frame that came, over all connections.
    var frames: [String] { received.withLockedValue { $0 } }

    private init(
        channel: any Channel, port: Int, received: NIOLockedValueBox<[String]>,
        requested: NIOLockedValueBox<[String]>
    ) {
        self.requested = requested
        self.channel = channel
        self.received = received
        endpoint = Endpoint(host: "127.0.0.1", port: port)
    }

    /// - Parameter describesItself: whether `GET /v1/server` gets a response. Other plain requests never do.
    static func start(describesItself: Bool = true, _ script: @escaping Script) async throws -> ScriptedServer
    {
        let received = NIOLockedValueBox<[String]>([])
        let requested = NIOLockedValueBox<[String]>([])
        let connections = NIOLockedValueBox(0)
        let upgrader = NIOWebSocketServerUpgrader(
            maxFrameSize: 1 << 20,
            shouldUpgrade: { channel, _ in channel.eventLoop.makeSucceededFuture([:]) },
            upgradePipelineHandler: { channel, head in
                requested.withLockedValue { $0.append(head.uri) }
                return channel.eventLoop.makeCompletedFuture {
                    let number = connections.withLockedValue { count in
                        count += 1
                        return count
                    }
                    let pipeline = channel.pipeline.syncOperations
                    if let plain = try? pipeline.handler(type: DescriptionHandler.self) {
                        pipeline.removeHandler(plain, promise: nil)
                    }
                    try pipeline.addHandler(
                        ScriptHandler(number: number, script: script, received: received))
                }
            })
        let channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline(
                        withServerUpgrade: (upgraders: [upgrader], completionHandler: { _ in }))
                    if describesItself {
                        try channel.pipeline.syncOperations.addHandler(DescriptionHandler())
                    }
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        return ScriptedServer(
            channel: channel, port: channel.localAddress?.port ?? 0, received: received, requested: requested)
    }

    func stop() async throws { try await channel.close() }
}

private final class DescriptionHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let request) = unwrapInboundIn(data), request.uri == "/v1/server" else { return }
        let headers: HTTPHeaders = ["Connection": "close", Provenance.header: "scripted"]
        let head = HTTPResponseHead(version: .http1_1, status: .ok, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }
}

private final class ScriptHandler: ChannelInboundHandler {
    typealias InboundIn = WebSocketFrame
    typealias OutboundOut = WebSocketFrame

    private let number: Int
    private let script: ScriptedServer.Script
    private let received: NIOLockedValueBox<[String]>

    init(number: Int, script: @escaping ScriptedServer.Script, received: NIOLockedValueBox<[String]>) {
        self.number = number
        self.script = script
        self.received = received
    }

    func handlerAdded(context: ChannelHandlerContext) { respond(to: "", context: context) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        guard frame.opcode == .text else { return }
        let text = String(buffer: frame.unmaskedData)
        received.withLockedValue { $0.append(text) }
        respond(to: text, context: context)
    }

    private func respond(to text: String, context: ChannelHandlerContext) {
        let reply = script(number, text)
        for text in reply.texts {
            context.write(
                wrapOutboundOut(WebSocketFrame(fin: true, opcode: .text, data: ByteBuffer(string: text))),
                promise: nil)
        }
        if let code = reply.closeCode {
            var data = ByteBuffer()
            data.write(webSocketErrorCode: WebSocketErrorCode(codeNumber: code))
            data.writeString(code == 4001 ? "replaced" : "token expired")
            context.write(
                wrapOutboundOut(WebSocketFrame(fin: true, opcode: .connectionClose, data: data)), promise: nil
            )
        }
        context.flush()
        if reply.breaks { context.close(promise: nil) }
    }
}
