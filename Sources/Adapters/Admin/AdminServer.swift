import HTTPTypes
import Hummingbird
import HummingbirdCore
import HummingbirdTLS
import Logging
import NIOCore
import NodeConfig
import PortSecurity
import ServiceLifecycle

/// The admin port: health, metrics, the state of the cluster, operations and the web console over HTTP.
///
/// It is stateless and contacts no other node: every response comes from its `AdminSource`.
package final class AdminServer: Sendable {
    private let address: HostPort
    private let routes: AdminRoutes
    private let group: any EventLoopGroup
    private let logger: Logger
    private let security: PortSecurity?

    package init(
        address: HostPort, source: any AdminSource, access: AdminAccess, security: PortSecurity? = nil,
        group: any EventLoopGroup, logger: Logger
    ) {
        self.security = security
        self.address = address
        self.group = group
        self.logger = logger
        routes = AdminRoutes(source: source, access: access, logger: logger)
    }

    private func server() throws -> HTTPServerBuilder {
        let limiter = ConnectionLimiter(
            connectionsMax: AdminConnectionHandler.connectionsMax,
            strangersMax: AdminConnectionHandler.connectionsMax / 2)
        let http = HTTPServerBuilder.http1(
            configuration: HTTP1Channel.Configuration(
                additionalChannelHandlers: [AdminConnectionHandler(limiter)],
                idleTimeout: AdminConnectionHandler.idleTime))
        guard let security else { return http }
        return try .tls(http, tlsConfiguration: security.serverConfiguration())
    }

    /// Serves until its task is cancelled. If an error closes the port, opens it again (rule B6).
    ///
    /// - Parameter onListening: called whenever the port has been bound.
    /// - Throws: if the port cannot be bound the first time.
    package func run(onListening: @escaping @Sendable (any Channel) -> Void = { _ in }) async throws {
        let server = try server()
        // A server whose port has closed stays in this group until its connections have ended.
        try await withThrowingDiscardingTaskGroup { servers in
            var (hasListened, failures) = (false, 0)
            while true {
                let (listeners, sink) = AsyncThrowingStream<any Channel, any Error>.makeStream()
                servers.addTask { await self.serve(server, reportingTo: sink) }
                do {
                    for try await listener in listeners {
                        (hasListened, failures) = (true, 0)
                        LastingSocket.closeOnExec(listener)
                        listener.closeFuture.whenComplete { _ in sink.finish() }
                        onListening(listener)
                    }
                    if Task.isCancelled { return }
                    logger.warning("an error has closed the admin port; opening it again")
                } catch  where hasListened {
                    failures += 1
                    logger.warning(
                        "cannot open the admin port again, and will keep trying",
                        metadata: ["error": "\(error)"])
                }
                try await Task.sleep(
                    for: .nanoseconds(LastingSocket.pause(afterFailures: failures).nanoseconds))
            }
        }
    }

    /// Runs one server. Reports its listening socket, and then its end.
    private func serve(
        _ server: HTTPServerBuilder,
        reportingTo sink: AsyncThrowingStream<any Channel, any Error>.Continuation
    ) async {
        let application = Application(
            router: routes.router(), server: server,
            configuration: ApplicationConfiguration(
                address: .hostname(address.host, port: address.port), serverName: "martlet"),
            onServerRunning: { sink.yield($0) },
            eventLoopGroupProvider: .shared(group), logger: logger)
        var configuration = ServiceGroupConfiguration(services: [application], logger: logger)
        // An open connection must not delay the shutdown.
        configuration.maximumGracefulShutdownDuration = .seconds(1)
        let services = ServiceGroup(configuration: configuration)
        // Turns cancellation into a graceful shutdown, because a cancelled server logs an error.
        let serving = Task { try await services.run() }
        await withTaskCancellationHandler {
            do { try await serving.value } catch { sink.finish(throwing: error) }
            sink.finish()
        } onCancel: {
            Task { await services.triggerGracefulShutdown() }
        }
    }
}
