import HTTPTypes
import Hummingbird
import NIOCore
import PortSecurity

/// Limits the connections to the admin port, so that probes and people always get in, however many
/// connections stay silent.
final class AdminDoor: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = Any

    static let connectionsMax = 256
    /// A connection without a request is closed after this time.
    static let idleTime = TimeAmount.seconds(10)
    /// The server queues a number of reads for each connection, whatever their size, so small ones bound its memory.
    private static let readBytesMax = 8 << 10

    private let doorkeeper: Doorkeeper
    private var place: Doorkeeper.Place?

    init(_ doorkeeper: Doorkeeper) { self.doorkeeper = doorkeeper }

    func handlerAdded(context: ChannelHandlerContext) {
        do throws(Doorkeeper.Refusal) {
            place = try doorkeeper.admit(context.channel)
            _ = context.channel.setOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.readBytesMax))
        } catch {
            context.close(promise: nil)
        }
    }

    /// A request of this connection had a secret.
    struct ShownSecret: Sendable {}

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is ShownSecret else { return context.fireUserInboundEventTriggered(event) }
        if let place {
            doorkeeper.know(place)
            self.place = nil
        }
    }
}
