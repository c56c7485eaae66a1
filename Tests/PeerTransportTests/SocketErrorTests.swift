import NIOCore
import PeerFrames
import PeerProtocol
import PortSecurity
import Sealing
import Testing
import Vocabulary

@testable import PeerTransport

/// Rule B6. Closing a channel stands in for the errors at which SwiftNIO does that.
@Suite(.timeLimit(.minutes(10)))
struct SocketErrorTests {
    private let sealer = GossipSealer(cluster: LinkRig.cluster, keyRing: GossipKeyRing(.insecure))
    private let ping = GossipDatagram(sender: NodeID(high: 0, low: 1), body: .ping(sequence: 1, target: nil))

    private func replace(_ current: () -> (any Channel)?) async throws {
        let old = try #require(current())
        try await old.close()
        while current() === old { try await Task.sleep(for: .milliseconds(1)) }
    }

    @Test func theGossipPortOpensAgain() async throws {
        try await LinkRig.run { rig in
            let (received, sink) = AsyncStream<GossipDatagram>.makeStream()
            let gossip = try await GossipSocket.bind(
                host: rig.host, port: 0, sealer: sealer, on: rig.loop,
                receive: { datagram, _ in sink.yield(datagram) })
            let port = try #require(gossip.localPort)
            var datagrams = received.makeAsyncIterator()
            for _ in 0..<2 {
                try await replace { gossip.socket.channel }
                gossip.send(ping, to: "\(rig.host):\(port)")
                #expect(await datagrams.next() == ping)
            }
            await gossip.close()
        }
    }

    @Test func thePeerPortOpensAgain() async throws {
        try await LinkRig.run { rig in
            let end = try await rig.listener(1)
            try await replace { end.transport.listeningChannel }
            #expect(await rig.call(end, from: rig.transport(2)) == .success(.refused("asked [1]")))
        }
    }

    @Test func aSilentBulkConnectionIsReplaced() async throws {
        try await LinkRig.run { rig in
            let (silent, end) = (try await rig.silentServer(), try await rig.listener(1))
            let bulk = PeerBulkConnection(to: end.node, over: rig.transport(2), on: rig.loop)
            let unanswered = bulk.request(.metadata([1]), at: silent.address, timeout: .seconds(1))
            await #expect(throws: PeerCallFailure.timedOut(proven: nil)) { try await unanswered.get() }
            let response = try await bulk.request(.metadata([2]), at: end.address, timeout: .seconds(20))
                .get()
            #expect(response == .refused("asked [2]"))
        }
    }
}
