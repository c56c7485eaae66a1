import Accounts
import ClientSession
import GatewayCore
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfig
import Observability
import PortSecurity
import Previews
import Vocabulary

/// The client port of one node, which serves WebSockets and the REST API.
package final class GatewayServer: Sendable {
    private let configuration: GatewayConfiguration
    private let services: GatewayServices
    private let rest: RestResponder
    private let group: any EventLoopGroup
    private let schedules: [ObjectIdentifier: LoopSchedule]
    private let listener = NIOLockedValueBox<LastingSocket?>(nil)
    private let logger: Logger

    /// - Parameter clientURL: `advertise.client_url`, without a trailing slash.
    package init(
        configuration: GatewayConfiguration, cluster: any ClusterAccess, tokens: TokenVerifier,
        group: any EventLoopGroup, metrics: NodeMetrics, logger: Logger, media: (any MediaStore)? = nil,
        clientURL: String? = nil
    ) {
        self.configuration = configuration
        self.group = group
        let probe = GatewayProbe(metrics)
        let inFlight = InFlightLimiter(limits: configuration.limits) { user, bytes in
            probe.slowConsumerClosed()
            logger.warning(
                "closed a slow consumer, because other clients wait for limits.client_bytes_in_flight_max or the user's share",
                metadata: Logger.Metadata(keyed: [
                    .userID: "\(user?.text ?? "(backend)")", .bytes: "\(bytes)",
                ]))
        }
        services = GatewayServices(
            shared: SharedServices(
                limits: configuration.limits, cluster: cluster, tokens: tokens,
                nodeName: configuration.nodeName),
            description: configuration.description,
            accounts: AccountServices(
                configuration.accounts, provider: configuration.identityProvider, cluster: cluster),
            rules: SessionRules(
                limits: configuration.limits, pushGraceMilliseconds: configuration.pushGraceMilliseconds,
                calls: configuration.calls),
            connectionLimiter: ConnectionLimiter(
                connectionsMax: configuration.connectionsMax,
                strangersMax: configuration.strangersMax,
                perAddressMax: configuration.limits.connectionsPerAddressMax,
                trustedProxies: configuration.trustedProxies),
            inFlight: inFlight, metrics: probe,
            drain: DrainState(), media: media,
            previews: PreviewRoutes(configuration.previews), isSecure: configuration.security != nil)
        rest = RestResponder(
            services: services, address: PublicAddress(clientURL: clientURL),
            branding: configuration.branding,
            administratorHandler: configuration.administratorHandler, logger: logger)
        var hubs: [ObjectIdentifier: LoopSchedule] = [:]
        for loop in group.makeIterator() { hubs[ObjectIdentifier(loop)] = LoopSchedule(loop: loop) }
        self.schedules = hubs
        self.logger = logger
    }

    /// Starts to listen, and returns the port.
    package func start() async throws -> Int {
        let (host, port) = (configuration.host, configuration.port)
        let channel = try await bootstrap().bind(host: host, port: port).get()
        let socket = LastingSocket(channel) { [logger] in
            logger.warning("\($0)", metadata: ["net.address": "\(host):\(port)"])
        } bind: {
            self.bootstrap().bind(to: $0)
        }
        listener.withLockedValue { $0 = socket }
        return channel.localAddress?.port ?? port
    }

    private func bootstrap() -> ServerBootstrap {
        ServerBootstrap(group: group)
            .serverChannelInitializer(LastingSocket.pauseWhenExhausted)
            .serverChannelOption(.backlog, value: configuration.backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.maxMessagesPerRead, value: 64)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.maxMessagesPerRead, value: 1)
            // An idle connection keeps its last read buffer, so the first one is small. The maximum also limits how
            // much is read at once from a client without a token.
            .childChannelOption(
                .recvAllocator,
                value: AdaptiveRecvByteBufferAllocator(minimum: 512, initial: 1_024, maximum: 16_384)
            )
            .childChannelOption(.writeBufferWaterMark, value: OutputBacklog.waterMark)
            .childChannelInitializer {
                [services, rest, schedules, security = configuration.security] channel in
                channel.eventLoop.makeCompletedFuture {
                    guard let schedule = schedules[ObjectIdentifier(channel.eventLoop)] else {
                        throw ChannelError.inappropriateOperationForState
                    }
                    let place: ConnectionLimiter.Slot
                    do throws(ConnectionLimiter.Refusal) {
                        place = try services.connectionLimiter.admit(channel)
                    } catch {
                        services.metrics.connectionRejected(error)
                        throw error
                    }
                    services.metrics.accepted()
                    channel.closeFuture.whenComplete { [services] _ in services.metrics.closed() }
                    try security?.secure(accepted: channel)
                    let handlers = UpgradePipeline(headerBytesMax: services.limits.headerBytesMax)
                    try handlers.add(to: channel.pipeline)
                    try channel.pipeline.syncOperations.addHandler(
                        FrontHandler(
                            services: services, schedule: schedule, rest: rest, httpHandlers: handlers,
                            slot: place))
                }
            }
    }

    /// How many connections and bytes clients use, with the limits.
    package var queues: [(name: String, depth: Int, limit: Int)] {
        [
            ("client_connections", services.metrics.connections, services.connectionLimiter.connectionsMax),
            ("client_bytes", services.inFlight.bytes, services.limits.clientBytesInFlightMax),
        ]
    }

    package var provisioner: Provisioner {
        Provisioner(
            cluster: RestCluster(services: services.shared, loop: group.next()))
    }

    package var sessionCount: Int { services.metrics.sessions }

    /// Takes the client port out of service. New upgrades are refused, and open connections are asked to reconnect
    /// elsewhere. Returns when the last client has gone. At the deadline, closes the remaining connections with code
    /// 4000.
    package func drain(deadlineMilliseconds: UInt64) async {
        services.drain.begin()
        let targets = services.cluster.otherOrigins.map(\.webSocketURL)
        for schedule in schedules.values {
            schedule.loop.execute { [drain = services.drain] in
                schedule.drain(drain, deadlineMilliseconds: deadlineMilliseconds, reconnectTo: targets)
            }
        }
        let deadline = ContinuousClock.now + .milliseconds(deadlineMilliseconds)
        while sessionCount > 0, ContinuousClock.now < deadline, services.drain.isDraining {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
        }
        if services.drain.isDraining { await finish() }
    }

    /// Waits for the responses to all accepted sends, then closes the remaining sockets with code 4000.
    /// Returns when all are closed.
    package func finish() async {
        services.drain.begin()
        for schedule in schedules.values {
            try? await schedule.loop.submit {
                schedule.finishAll(code: CloseCode.draining, reason: "draining")
            }.get()
        }
        // Waits as long as a send may wait for a leader, plus some time for the close frames.
        let timeout = configuration.limits.sendHoldMilliseconds + 2_000
        let deadline = ContinuousClock.now + .milliseconds(timeout)
        while sessionCount > 0, ContinuousClock.now < deadline {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
        }
        await closeAll(code: CloseCode.draining, reason: "draining")
    }

    /// Closes the sessions whose token was signed by an outdated key.
    package func requireNewTokens(
        sparingBots: Bool = false, where isOutdated: @escaping @Sendable (TokenSigner?) -> Bool
    ) {
        for schedule in schedules.values {
            schedule.loop.execute { schedule.requireNewTokens(sparingBots: sparingBots, where: isOutdated) }
        }
    }

    package func undrain() { services.drain.end() }

    package func stop() async {
        services.drain.begin()
        let socket = listener.withLockedValue { listener in
            defer { listener = nil }
            return listener
        }
        socket?.close()
        try? await socket?.channel.closeFuture.get()
        await closeAll(code: CloseCode.draining, reason: "the node stops")
        await services.accounts.stop()
    }

    private func closeAll(code: UInt16, reason: String) async {
        for schedule in schedules.values {
            try? await schedule.loop.submit { schedule.closeAll(code: code, reason: reason) }.get()
        }
    }
}
