import Codec
import NIOCore
import PeerFrames
import PeerProtocol
import Testing
import Vocabulary

@testable import PeerTransport

/// Rule H5: a node acts on a refusal only if its sender has the cluster key.
@Suite(.timeLimit(.minutes(10)))
struct RefusalTrustTests {
    private static let node = NodeID(high: 0, low: 2)

    /// Any process at a dead node's address can send these refusals, which must not stop the other nodes.
    @Test(arguments: [HandshakeRefusal.removed, .staleBoot, .duplicateNode])
    func ruleH5_aRefusalWithoutProofIsNotReported(refusal: HandshakeRefusal) async throws {
        try await LinkRig.run { rig in
            let a = try await rig.listener(1)
            let (dials, sink) = AsyncStream<Void>.makeStream()
            let stranger = try await rig.server { Refuser(refusal) { sink.yield() } }
            a.transport.connect(to: Self.node, at: stranger)
            var heard = dials.makeAsyncIterator()
            // Waiting for a second dial ensures that the first refusal was handled.
            for _ in 0..<2 { await heard.next() }
            #expect(await rig.call(stranger, from: a.transport) == .failure(.unproven(refusal)))
            // The same link connects to the real node when it returns.
            let b = try await rig.listener(2)
            a.transport.connect(to: Self.node, at: b.address)
            #expect(await a.reports.next() == .opened(Self.node))
            #expect(a.reports.all == [.opened(Self.node)])
        }
    }

    @Test func ruleH5_proofIsBoundToOneRefusalAndOneHello() {
        func hello() -> Hello {
            Hello(
                cluster: LinkRig.cluster, node: Self.node, bootEpoch: 1, bootNonce: 1, expected: nil,
                challenge: PeerHandshake.freshChallenge())
        }
        let (first, second) = (hello(), hello())
        let proof = PeerHandshake.proof(of: .wrongNode, key: LinkRig.key, hello: first)
        func isValid(_ refusal: HandshakeRefusal, _ hello: Hello) -> Bool {
            PeerHandshake.isValid(proof, of: refusal, keys: [LinkRig.key], hello: hello)
        }
        #expect(isValid(.wrongNode, first))
        #expect(!isValid(.removed, first))
        #expect(!isValid(.wrongNode, second))
    }

    /// A man in the middle can relay the proofs, and then send a refusal in the peer's name.
    @Test func ruleH5_unsignedRefusalAfterAuthenticationDoesNotCount() async throws {
        try await LinkRig.run { rig in
            let answerer = try await rig.server { ProvenRefuser() }
            let response = await rig.call(answerer, from: rig.transport(1))
            #expect(response == .failure(.unproven(.removed)))
        }
    }

    @Test func ruleH2_longFrameBeforeAuthenticationClosesTheSocket() async throws {
        try await LinkRig.run { rig in
            let end = try await rig.listener(1)
            let peer = try await RawPeer.dial(end.address, on: rig.loop)
            var writer = ByteWriter()
            writer.u32(100_000)
            peer.write(writer.bytes)
            try await peer.channel.closeFuture.get()
        }
    }

    /// Any number of idle, unauthenticated connections cannot lock a peer out.
    @Test func ruleH2_idleUnauthenticatedSocketsAreEvicted() async throws {
        try await LinkRig.run { rig in
            let end = try await rig.listener(1)
            let first = try await RawPeer.dial(end.address, on: rig.loop)
            for _ in 0..<UnauthenticatedSockets.countMax {
                _ = try await RawPeer.dial(end.address, on: rig.loop)
            }
            try await first.channel.closeFuture.get()
            #expect(await rig.call(end, from: rig.transport(2)) == .success(.refused("asked [1]")))
        }
    }
}

/// Responds to every read with a refusal without a proof, such as the bytes `02 00 00 00 05 03`.
private final class Refuser: ChannelInboundHandler {
    typealias InboundIn = [PeerFrame]
    private let refusal: HandshakeRefusal
    private let heard: () -> Void
    init(_ refusal: HandshakeRefusal, heard: @escaping () -> Void) {
        self.refusal = refusal
        self.heard = heard
    }
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        heard()
        context.channel.writePeerFrame(.refused(refusal))
    }
}

/// Proves that it has the key, and then sends a refusal without a proof.
private final class ProvenRefuser: ChannelInboundHandler {
    typealias InboundIn = [PeerFrame]

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        for frame in unwrapInboundIn(data) {
            guard case .hello(let hello) = frame else {
                context.channel.writePeerFrame(.refused(.removed))
                continue
            }
            let node = NodeID(high: 0, low: 2)
            let challenge = PeerHandshake.freshChallenge()
            let proof = PeerHandshake.proof(
                role: .accepting, key: LinkRig.key, hello: hello, answering: node, cluster: LinkRig.cluster,
                responseChallenge: challenge)
            context.channel.writePeerFrame(
                .helloResponse(
                    HelloResponse(cluster: LinkRig.cluster, node: node, proof: proof, challenge: challenge)))
        }
    }
}

/// Rule H5: an attacker at the address that a node dials can relay the handshake to another node.
@Suite(.timeLimit(.minutes(10)))
struct PassedOnHandshakeTests {
    /// Both nodes have authenticated each other, but the relay's own frames must still be rejected.
    @Test(arguments: [numbered(1), .control(id: 9, .metadata([6]))])
    func ruleH5_handshakeRelayCannotImpersonateANode(said: PeerFrame) async throws {
        try await LinkRig.run { rig in
            let b = try await rig.listener(2)
            let (answers, sink) = AsyncStream<PeerFrame>.makeStream()
            let stranger = try await rig.server {
                HandshakeRelay(target: b.address, node: b.node, said: said) { frame in
                    if let frame { sink.yield(frame) } else { sink.finish() }
                }
            }
            let call = Task { await rig.call(stranger, from: rig.transport(1), timeout: .seconds(2)) }
            var heard: [PeerFrame] = []
            for await frame in answers where frame != .keepAlive { heard.append(frame) }
            #expect(heard == [], "an response to what a stranger asked")
            #expect(b.reports.all == [])
            // The relay withheld the request, so the call must not succeed.
            if case .success = await call.value { Issue.record("the stranger's response was taken") }
        }
    }

    /// A man in the middle could keep a one-off call's connection open, and so lock out a restarted node.
    @Test func ruleH5_untargetedConnectionDoesNotCountAsLiveness() async throws {
        try await LinkRig.run { rig in
            let b = try await rig.listener(2, answers: false)
            let node = NodeID(high: 0, low: 1)
            let open = Task { await rig.call(b, from: rig.transport(1), timeout: .seconds(5)) }
            while b.transport.bootEpochs[node] == nil { await Task.yield() }
            let restarted = rig.transport(1, epoch: 2, nonce: 2)
            let response = await rig.call(b, from: restarted, timeout: .seconds(1))
            #expect(response == .failure(.timedOut(proven: LinkRig.cluster)), "let in, and met with silence")
            open.cancel()
        }
    }
}

/// A man in the middle: relays a handshake to a node, as if that node had been dialled, and then sends its
/// own frame.
private final class HandshakeRelay: ChannelInboundHandler {
    typealias InboundIn = [PeerFrame]
    private let target: PeerAddress
    private let node: NodeID
    private let said: PeerFrame
    private let heard: @Sendable (PeerFrame?) -> Void
    private var peer: EventLoopFuture<RawPeer>?

    /// - Parameter heard: gets each frame that the node sends after the handshake; `nil` when it has closed.
    init(
        target: PeerAddress, node: NodeID, said: PeerFrame, heard: @escaping @Sendable (PeerFrame?) -> Void
    ) {
        self.target = target
        self.node = node
        self.said = said
        self.heard = heard
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let (channel, loop) = (context.channel, context.eventLoop)
        for frame in unwrapInboundIn(data) {
            switch frame {
            case .hello(var hello):
                hello.expected = node
                let (greeting, target, said, heard) = (hello, target, said, heard)
                peer = loop.makeFutureWithTask {
                    let peer = try await RawPeer.dial(target, on: loop)
                    peer.write(.hello(greeting))
                    Task {
                        while let frame = await peer.next() {
                            if case .helloResponse = frame { channel.writePeerFrame(frame) }
                            guard frame == .accepted else { continue }
                            channel.writePeerFrame(frame)
                            channel.writePeerFrame(.controlResponse(id: 1, .refused("by a stranger")))
                            peer.write(said)
                            while let response = await peer.next() { heard(response) }
                        }
                        heard(nil)
                    }
                    return peer
                }
            case .proof: peer?.whenSuccess { $0.write(frame) }
            default: break
            }
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        peer?.whenSuccess { $0.channel.close(promise: nil) }
    }
}
