import CommandKit
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL

/// An HTTPS webhook on a free loopback port that accepts and counts notifications.
struct MixPushReceiver: Sendable {
    private let channel: any Channel
    private let requests: NIOLockedValueBox<UInt64>

    var url: String { "https://localhost:\(channel.localAddress?.port ?? 0)/" }
    var count: UInt64 { requests.withLockedValue { $0 } }

    static func start(_ files: MixPushFiles) async throws -> MixPushReceiver {
        let tls = try security(files)
        let requests = NIOLockedValueBox<UInt64>(0)
        let channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(NIOSSLServerHandler(context: tls))
                    try pipeline.configureHTTPServerPipeline()
                    try pipeline.addHandler(NotificationCounter(requests))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        return MixPushReceiver(channel: channel, requests: requests)
    }

    func stop() { channel.close(promise: nil) }

    private static func security(_ files: MixPushFiles) throws -> NIOSSLContext {
        do {
            let chain = try NIOSSLCertificate.fromPEMFile(files.certificate)
            let key = try NIOSSLPrivateKey(file: files.key, format: .pem)
            let configuration = TLSConfiguration.makeServerConfiguration(
                certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
            return try NIOSSLContext(configuration: configuration)
        } catch {
            throw BenchFailure(
                "cannot load \(files.certificate) and its key: \(error); delete it, and use --push-settings again"
            )
        }
    }
}

private final class NotificationCounter: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let requests: NIOLockedValueBox<UInt64>

    init(_ requests: NIOLockedValueBox<UInt64>) { self.requests = requests }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .end = unwrapInboundIn(data) else { return }
        requests.withLockedValue { $0 += 1 }
        let head = HTTPResponseHead(version: .http1_1, status: .ok, headers: ["content-length": "0"])
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
