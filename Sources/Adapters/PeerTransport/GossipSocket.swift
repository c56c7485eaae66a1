import Codec
import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import PeerProtocol
import PortSecurity
import Sealing
import Vocabulary

/// The UDP socket for gossip, which encrypts outgoing datagrams and decrypts incoming ones.
///
/// Datagrams that cannot be decrypted or decoded are dropped and counted. Failed sends are not retried.
package final class GossipSocket: Sendable {
    let socket: LastingSocket
    private let sealer: NIOLockedValueBox<GossipSealer>
    private let counts: NIOLockedValueBox<GossipSocketCounters>

    private init(
        socket: LastingSocket, sealer: NIOLockedValueBox<GossipSealer>,
        counts: NIOLockedValueBox<GossipSocketCounters>
    ) {
        self.socket = socket
        self.sealer = sealer
        self.counts = counts
    }

    /// Opens the port. Calls `receive` on `loop` with each datagram and the `host:port` of its sender.
    package static func bind(
        host: String, port: Int, sealer: GossipSealer, on loop: any EventLoop,
        warn: @escaping @Sendable (String) -> Void = { _ in },
        receive: @escaping @Sendable (GossipDatagram, String) -> Void
    ) async throws -> GossipSocket {
        let counts = NIOLockedValueBox(GossipSocketCounters())
        let sealer = NIOLockedValueBox(sealer)
        @Sendable func bootstrap() -> DatagramBootstrap {
            DatagramBootstrap(group: loop).channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        GossipDatagramHandler(sealer: sealer, counts: counts, receive: receive))
                }
            }
        }
        let channel = try await bootstrap().bind(host: host, port: port).get()
        let socket = LastingSocket(channel, warn: warn) { bootstrap().bind(to: $0) }
        return GossipSocket(socket: socket, sealer: sealer, counts: counts)
    }

    package var counters: GossipSocketCounters { counts.withLockedValue { $0 } }

    /// The bound port, which the system may have chosen.
    package var localPort: Int? { socket.channel.localAddress?.port }

    /// Encrypts a datagram and sends it to `host:port`.
    package func send(_ datagram: GossipDatagram, to address: String) {
        let channel = socket.channel
        let needsIPv4 = channel.localAddress?.protocol == .inet
        guard let peer = PeerAddress(address),
            let remote = AddressBook.shared.datagramAddress(of: peer, needsIPv4: needsIPv4)
        else {
            counts.withLockedValue { $0.unresolved += 1 }
            return
        }
        let sealed = sealer.withLockedValue { $0 }.seal(datagram.encoded(), nonce: randomNonce())
        counts.withLockedValue {
            $0.datagramsSent += 1
            $0.bytesSent += UInt64(sealed.count)
        }
        if channel.eventLoop.inEventLoop { return write(sealed, to: remote, on: channel) }
        channel.eventLoop.execute { self.write(sealed, to: remote, on: channel) }
    }

    /// Bypasses the channel, which SwiftNIO would close at most errors. One address without a route would then cost
    /// the datagrams of all other members too.
    private func write(_ bytes: [UInt8], to remote: SocketAddress, on channel: any Channel) {
        let sent = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) {
            descriptor in
            remote.withSockAddr { sendto(descriptor, bytes, bytes.count, 0, $0, socklen_t($1)) }
        }
        if sent != bytes.count { counts.withLockedValue { $0.sendFailures += 1 } }
    }

    package func rekey(_ sealer: GossipSealer) { self.sealer.withLockedValue { $0 = sealer } }

    package func close() async {
        socket.close()
        try? await socket.channel.closeFuture.get()
    }
}

private func randomNonce() -> [UInt8] {
    var random = SystemRandomNumberGenerator()
    return (0..<GossipSealer.nonceByteCount).map { _ in UInt8.random(in: .min ... .max, using: &random) }
}
