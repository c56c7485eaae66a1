import Logging
import NIOCore
import PeerFrames
import PeerProtocol
import Vocabulary

/// The accepting side of a connection between nodes. It authenticates both sides, and then passes the peer's
/// frames to the delegate. After the handshake it sends only keep-alives and responses to control requests.
final class PeerAcceptingHandler: ChannelInboundHandler {
    typealias InboundIn = [PeerFrame]

    private enum State {
        case waitingForHello
        case waitingForProof(PeerSession)
        /// The peer is admitted, but its admission is not durable yet.
        case persistingAdmission(PeerSession)
        case open(PeerSession)
        case closed
    }

    private let transport: PeerTransport
    private let frames: PeerFrameHandler
    private var state = State.waitingForHello
    private var timer: LinkTimer?
    /// Bytes have arrived since the last keep-alive.
    private var hasRead = false
    private var deadline: Scheduled<Void>?
    private let activity = LinkActivity()

    init(transport: PeerTransport, frames: PeerFrameHandler) {
        self.transport = transport
        self.frames = frames
    }

    func channelActive(context: ChannelHandlerContext) {
        let channel = context.channel
        transport.markUnauthenticated(channel)
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        // The handshake timer retains the connection, so it is cancelled when the socket closes.
        deadline = context.eventLoop.scheduleTask(in: transport.handshakeTimeout) {
            if case .open = bound.value.state { return }
            channel.close(promise: nil)
        }
        context.fireChannelActive()
    }

    func channelInactive(context: ChannelHandlerContext) {
        switch state {
        case .open(let session), .persistingAdmission(let session):
            transport.connectionClosed(activity, of: session.hello.node)
        default: break
        }
        state = .closed
        timer?.cancel()
        timer = nil
        deadline?.cancel()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var frames = unwrapInboundIn(data)[...]
        activity.recordFrame()
        while !frames.isEmpty {
            switch state {
            case .open(let session): return deliver(frames, session, context: context)
            case .waitingForHello: receiveHello(frames.removeFirst(), context: context)
            case .waitingForProof(let session):
                receiveProof(frames.removeFirst(), session, context: context)
            // The other node must not send anything before it is accepted.
            case .persistingAdmission: return close(context)
            case .closed: return
            }
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        hasRead = true
        context.fireChannelReadComplete()
    }

    private func receiveHello(_ frame: PeerFrame, context: ChannelHandlerContext) {
        let own = transport.identity
        guard case .hello(let hello) = frame else { return close(context) }
        if own.cluster == .none { return refuse(.notInCluster, hello, context) }
        if own.cluster == .forming && hello.cluster != .forming {
            if hello.cluster != .none { transport.delegate?.calledWhileForming(byMemberAt: address(context)) }
            return refuse(.notInCluster, hello, context)
        }
        if hello.cluster != own.cluster && hello.cluster != .none {
            return refuse(.wrongCluster, hello, context)
        }
        if let expected = hello.expected, expected != own.node { return refuse(.wrongNode, hello, context) }
        guard hello.isCompatible else {
            return refuse(.version, hello, context, of: "\(hello.protocolOldest) to \(hello.protocolCurrent)")
        }
        let challenge = PeerHandshake.freshChallenge()
        let proof = PeerHandshake.proof(
            role: .accepting, key: own.key, hello: hello, answering: own.node, cluster: own.cluster,
            responseChallenge: challenge)
        let response = HelloResponse(cluster: own.cluster, node: own.node, proof: proof, challenge: challenge)
        state = .waitingForProof(
            PeerSession(side: .accepting, hello: hello, response: response, keys: own.keys))
        context.channel.writePeerFrame(.helloResponse(response))
    }

    private func receiveProof(
        _ frame: PeerFrame, _ session: PeerSession, context: ChannelHandlerContext
    ) {
        let (hello, response) = (session.hello, session.response)
        if case .refused(let refusal) = frame {
            transport.logRefusal(
                "Connecting peer rejected this node", peer: address(context), refusal: refusal)
            return close(context)
        }
        guard case .proof(let proof) = frame else { return close(context) }
        let isProven = PeerHandshake.isValid(
            proof, role: .dialling, keys: session.keys, hello: hello, answering: response.node,
            cluster: response.cluster, responseChallenge: response.challenge)
        guard isProven else { return refuse(.badProof, hello, context) }
        if let refusal = transport.admit(hello, activity: activity) { return refuse(refusal, hello, context) }
        transport.markAuthenticated(context.channel)
        frames.isProven = true
        state = .persistingAdmission(session)
        let bound = NIOLoopBound((handler: self, context: context), eventLoop: context.eventLoop)
        transport.persistAdmission(of: hello, on: context.eventLoop) { isKept in
            bound.value.handler.admissionPersisted(session, succeeded: isKept, context: bound.value.context)
        }
    }

    private func admissionPersisted(
        _ session: PeerSession, succeeded isKept: Bool, context: ChannelHandlerContext
    ) {
        guard case .persistingAdmission = state else { return }
        guard isKept else {
            transport.connectionClosed(activity, of: session.hello.node)
            return close(context)
        }
        state = .open(session)
        let channel = context.channel
        channel.writePeerFrame(.accepted)
        timer = LinkTimer(on: context.eventLoop) { [self] in
            if hasRead { channel.writePeerFrame(.keepAlive) }
            hasRead = false
        }
    }

    private func deliver(
        _ frames: ArraySlice<PeerFrame>, _ session: PeerSession, context: ChannelHandlerContext
    ) {
        let channel = context.channel
        let node = session.hello.node
        let isMember = session.hello.cluster != .none
        var plain: [PeerFrame] = []
        plain.reserveCapacity(frames.count)
        for frame in session.isForAnyNode ? controlRequests(in: frames, session: session) : frames {
            switch frame {
            case .control(let id, _) where LinkProbe.isRequest(id: id):
                activity.isOpenLink = true
                channel.writePeerFrame(session.outgoing(LinkProbe.response))
            case .control(let id, let request):
                if !isMember, case .fullSync = request { continue }
                transport.delegate?.receivedRequest(request, from: node) { [transport] response in
                    let frame = PeerFrame.controlResponse(id: id, response)
                    transport.framesSent.count(frame)
                    channel.writePeerFrame(session.outgoing(frame))
                }
            case .keepAlive: continue
            case .refused: return close(context)
            default: plain.append(frame)
            }
        }
        guard isMember, !plain.isEmpty else { return }
        activity.isOpenLink = true
        transport.delegate?.received(plain, from: node)
    }

    /// Filters the frames of a peer that dialled without knowing which node is here. Only control requests
    /// are allowed; any other frame closes the connection.
    private func controlRequests(
        in frames: ArraySlice<PeerFrame>, session: PeerSession
    ) -> ArraySlice<PeerFrame> {
        var requests: [PeerFrame] = []
        for frame in frames where frame != .keepAlive {
            guard let verified = session.incoming(frame), case .control = verified else {
                return requests + [.refused(.badProof)]
            }
            requests.append(verified)
        }
        return requests[...]
    }

    /// - Parameter protocols: the peer's protocol versions, if a version mismatch caused the refusal.
    private func refuse(
        _ refusal: HandshakeRefusal, _ hello: Hello, _ context: ChannelHandlerContext,
        of protocols: String? = nil
    ) {
        let address = address(context)
        let who = protocols.map { "\(address), which speaks \($0)" } ?? address
        // These refusals are normal while an empty node and a member discover each other.
        let isExpected = refusal == .notInCluster || refusal == .wrongCluster && hello.cluster == .forming
        if !isExpected { transport.logRefusal("Rejected a peer connection", peer: who, refusal: refusal) }
        let proof = PeerHandshake.proof(of: refusal, key: transport.identity.key, hello: hello)
        context.channel.writePeerFrame(.provenRefusal(refusal, proof: proof))
        close(context)
    }

    private func address(_ context: ChannelHandlerContext) -> String {
        context.remoteAddress?.ipAddress ?? "an unknown address"
    }

    private func close(_ context: ChannelHandlerContext) {
        state = .closed
        context.close(promise: nil)
    }
}
