import NIOCore
import PeerFrames
import PeerProtocol
import Vocabulary

/// The dialling side of the handshake between nodes. Afterwards it passes on the peer's keep-alives and
/// responses to control requests.
final class PeerDiallingHandler: ChannelInboundHandler {
    typealias InboundIn = [PeerFrame]

    enum Event: Sendable {
        case opened(PeerSession)
        /// `isProven` is true if the sender knows the cluster key. Otherwise anybody at the address may have
        /// sent the refusal, so it has no consequences.
        case refused(HandshakeRefusal, isProven: Bool)
        case frames([PeerFrame])
    }

    private enum State {
        case waitingForResponse
        case waitingForAcceptance(HelloResponse)
        /// The peer has admitted this node, but that is not durable yet. Arriving frames are held.
        case persistingAdmission(HelloResponse, held: [PeerFrame])
        case open(PeerSession)
        case closed
    }

    private let transport: PeerTransport
    private let frames: PeerFrameHandler
    private let identity: PeerIdentity
    private let hello: Hello
    private let report: (Event) -> Void
    private var state = State.waitingForResponse

    /// - Parameter report: called on the channel's event loop.
    init(
        transport: PeerTransport, frames: PeerFrameHandler, expected: NodeID?,
        report: @escaping (Event) -> Void
    ) {
        self.transport = transport
        self.frames = frames
        identity = transport.identity
        self.report = report
        hello = Hello(
            cluster: identity.cluster, node: identity.node, bootEpoch: identity.bootEpoch,
            bootNonce: identity.bootNonce, expected: expected,
            challenge: PeerHandshake.freshChallenge(forAnyNode: expected == nil))
    }

    func channelActive(context: ChannelHandlerContext) {
        context.channel.writePeerFrame(.hello(hello))
        context.fireChannelActive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var frames = unwrapInboundIn(data)[...]
        while let frame = frames.first {
            if case .open(let session) = state { return pass(frames, session, context: context) }
            if case .persistingAdmission(let response, let held) = state {
                state = .persistingAdmission(response, held: held + frames)
                return
            }
            frames.removeFirst()
            advance(frame, context: context)
        }
    }

    private func advance(_ frame: PeerFrame, context: ChannelHandlerContext) {
        switch (state, frame) {
        case (.closed, _): return
        case (_, .provenRefusal(let refusal, let proof)):
            let isProven = PeerHandshake.isValid(proof, of: refusal, keys: identity.keys, hello: hello)
            fail(refusal, isProven: isProven, context)
        case (_, .refused(let refusal)): fail(refusal, isProven: false, context)
        case (.waitingForResponse, .helloResponse(let response)): receive(response, context: context)
        case (.waitingForAcceptance(let response), .accepted):
            state = .persistingAdmission(response, held: [])
            let bound = NIOLoopBound((handler: self, context: context), eventLoop: context.eventLoop)
            transport.persistOwnAdmission(on: context.eventLoop) { isKept in
                bound.value.handler.admissionPersisted(succeeded: isKept, context: bound.value.context)
            }
        default: context.close(promise: nil)
        }
    }

    private func admissionPersisted(succeeded isKept: Bool, context: ChannelHandlerContext) {
        guard case .persistingAdmission(let response, let held) = state, context.channel.isActive else {
            return
        }
        guard isKept else { return context.close(promise: nil) }
        let session = PeerSession(side: .dialling, hello: hello, response: response, keys: identity.keys)
        state = .open(session)
        report(.opened(session))
        if !held.isEmpty { pass(held[...], session, context: context) }
    }

    private func pass(
        _ frames: ArraySlice<PeerFrame>, _ session: PeerSession, context: ChannelHandlerContext
    ) {
        // Keep-alives are empty, so they are never signed.
        let verified = frames.map { $0 == .keepAlive ? $0 : session.incoming($0) }
        guard !verified.contains(nil) else { return context.close(promise: nil) }
        report(.frames(verified.compactMap { $0 }))
    }

    private func receive(_ response: HelloResponse, context: ChannelHandlerContext) {
        let isProven = PeerHandshake.isValid(
            response.proof, role: .accepting, keys: identity.keys, hello: hello, answering: response.node,
            cluster: response.cluster, responseChallenge: response.challenge)
        guard isProven else { return refuse(.badProof, isProven: false, context) }
        if identity.cluster != .none && response.cluster != identity.cluster {
            return refuse(.wrongCluster, context)
        }
        if let expected = hello.expected, response.node != expected { return refuse(.wrongNode, context) }
        let ours = PeerHandshake.proof(
            role: .dialling, key: identity.key, hello: hello, answering: response.node,
            cluster: response.cluster,
            responseChallenge: response.challenge)
        frames.isProven = true
        state = .waitingForAcceptance(response)
        context.channel.writePeerFrame(.proof(ours))
    }

    private func refuse(
        _ refusal: HandshakeRefusal, isProven: Bool = true, _ context: ChannelHandlerContext
    ) {
        context.channel.writePeerFrame(.refused(refusal))
        fail(refusal, isProven: isProven, context)
    }

    private func fail(_ refusal: HandshakeRefusal, isProven: Bool, _ context: ChannelHandlerContext) {
        state = .closed
        report(.refused(refusal, isProven: isProven))
        context.close(promise: nil)
    }
}
