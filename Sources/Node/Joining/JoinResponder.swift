import Admin
import Codec
import Consensus
import Foundation
import Joining
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfig
import NodeCore
import Operations
import PeerProtocol
import PeerTransport
import Sealing
import Vocabulary

/// Responds to `martlet join` on the peer port.
final class JoinResponder: Sendable {
    private static let invalidToken = JoinFailure(
        .failed, "the token has expired, or was used or revoked. Create another with 'martlet join-token'")

    private let admin: NodeAdmin
    private let shared: SharedSettings
    private let server = NIOLockedValueBox<(key: [UInt8], server: JoinServer)?>(nil)
    private let claims = NIOLockedValueBox(JoinClaims())

    init(admin: NodeAdmin, shared: SharedSettings) {
        self.admin = admin
        self.shared = shared
    }

    /// Throws while the node is starting, which closes the connection.
    @Sendable func accept(_ channel: any Channel) throws {
        guard let running = admin.joined, let key = running.state.metadata.accountKeys?.current else {
            throw ChannelError.operationUnsupported
        }
        let server = try server.withLockedValue { known in
            if let known, known.key == key { return known.server }
            let made = try JoinServer(JoinIdentity(accountKey: key))
            known = (key, made)
            return made
        }
        try server.accept(channel) { [self] call, caller in
            do { return try await respond(to: call, from: caller, running) } catch {
                return .refused(reason: "\(error)", isTemporary: (error as? JoinFailure)?.exit == .tryAgain)
            }
        }
    }

    private func respond(to call: JoinStepRequest, from caller: String, _ running: RunningNode) async throws
        -> JoinStepResponse
    {
        let token = try await token(of: call, from: caller, running)
        guard running.state.service != .left else {
            throw JoinFailure(.failed, "it has left the cluster. Create a token on a member")
        }
        switch call.step {
        case .describe: return .offer(offer: try await offer(running))
        case .probe(let text, let nonce):
            let address = try Self.address(text)
            admin.logger.info(
                "calling a joining server",
                metadata: [
                    "join.token": "\(token.id)", "join.address": "\(address)", "net.peer": "\(caller)",
                ])
            await JoinProbe.callBack(address, nonce: nonce, on: running.shards[0].loop)
            return .probed(ping: try ping(running))
        case .claim(let claim): return .granted(grant: try await grant(claim, token, from: caller, running))
        }
    }

    /// Authenticates the caller. This must succeed before anything else is done for it.
    private func token(of call: JoinStepRequest, from caller: String, _ running: RunningNode) async throws
        -> JoinToken
    {
        let digest = JoinTicket.digest(of: call.secret)
        let metadata = await running.metadata { $0.joinTokens.contains { $0.digest == digest } }
        guard let token = metadata.joinTokens.first(where: { $0.digest == digest }) else {
            throw Self.invalidToken
        }
        var isAvailable = token.usedBy == nil
        if case .claim(let claim) = call.step, let use = token.usedBy {
            let now = admin.clock.tick()
            isAvailable = claims.withLockedValue { $0.use(of: token.id, by: claim, now: now) } == use
        }
        if let reason = isAvailable
            ? token.timeProblem(now: admin.clock.timestamp()) : "has been used already"
        {
            admin.logger.notice(
                "join token refused",
                metadata: ["join.token": "\(token.id)", "join.reason": "\(reason)", "net.peer": "\(caller)"])
            throw JoinFailure(.failed, "the token \(reason). Create another with 'martlet join-token'")
        }
        return token
    }

    private static func address(_ text: String) throws -> HostPort {
        guard let address = HostPort(text), !address.isWildcard, address.port != 0 else {
            throw JoinFailure(.failed, "the new server's peer address is not host:port")
        }
        return address
    }

    private func offer(_ running: RunningNode) async throws -> JoinOffer {
        let (configuration, metadata) = (running.configuration, running.state.metadata)
        let settings = JoinSettings(configuration, shared, metadata)
        var offer = JoinOffer(
            name: configuration.node.name,
            software: JoinOffer.Software(
                version: SoftwareVersion.text, protocols: PeerProtocol.oldest...PeerProtocol.current,
                featureLevel: metadata.featureLevel), time: 0, client: settings.clientPort)
        let entries = running.members.directory.entries
        offer.others = metadata.members.values.filter { $0.node != running.node && $0.state != .left }
            .sorted { $0.number < $1.number }.map { member in
                let isRunning = member.state != .joining && running.ports.transport.isOpen(to: member.node)
                return JoinOffer.Member(
                    name: member.name, address: isRunning ? entries[member.node]?.address : nil)
            }
        offer.keys = settings.keys
        offer.isInsecure = configuration.isInsecure
        offer.isForming = !running.state.isFormed
        (offer.peerAuthorities, offer.canIssueCertificates) = try await running.readPool.runIfActive {
            (try settings.peerAuthorities(), try PeerAuthority(configuration.tls) != nil)
        }
        offer.time = admin.clock.timestamp().milliseconds
        return offer
    }

    /// Builds a gossip ping with which the joining server can test UDP to this node. It changes no state.
    private func ping(_ running: RunningNode) throws -> Data {
        let identity = running.ports.transport.identity
        guard let key = GossipKey(identity.keys[0]) else {
            throw JoinFailure(.failed, "it has no gossip key")
        }
        let ping = GossipDatagram(
            sender: NodeID(high: .random(in: 1 ... .max), low: 0),
            body: .ping(sequence: 0, target: running.node))
        let sealer = GossipSealer(cluster: identity.cluster, keyRing: GossipKeyRing(key))
        return Data(
            sealer.seal(ping.encoded(), nonce: Array(Data.random(count: GossipSealer.nonceByteCount))))
    }

    /// Uses up the token only after every step that can fail, and sends secrets only once that is committed.
    private func grant(_ claim: JoinClaim, _ token: JoinToken, from caller: String, _ running: RunningNode)
        async throws -> JoinGrant
    {
        let address = try Self.address(claim.address)
        guard claim.name.map(JoinClaim.isName) ?? true else {
            throw JoinFailure(.failed, "the new server's name is not \(JoinClaim.nameSyntax)")
        }
        let (tls, settings) = (
            running.configuration.tls, JoinSettings(running.configuration, shared, running.state.metadata)
        )
        var (values, authority) = try await running.readPool.runIfActive {
            (try settings.read(), try PeerAuthority(tls))
        }
        if claim.publicKey != nil, authority == nil {
            throw JoinFailure(.failed, "it has no tls.peer.ca_key, and cannot issue a certificate")
        }
        // Check for a quorum first. Otherwise the token could be used up after the caller has given up.
        try await commit(.raiseFeatureLevel(FeatureLevel.floor), running)
        try Task.checkCancellation()
        let (new, now) = (
            JoinNames.newUse(wanted: claim.name, in: running.state.metadata), admin.clock.tick()
        )
        let use = claims.withLockedValue { $0.remember(claim, of: token.id, as: new, now: now) }
        try await commit(.useJoinToken(id: token.id, attempt: use, at: admin.clock.timestamp()), running)
        let metadata = await running.metadata { $0.joinTokens.contains { $0.usedBy == use } }
        let name = claim.name ?? JoinNames.name(for: use, of: token.id, in: metadata)
        admin.logger.notice(
            "join token used",
            metadata: ["join.token": "\(token.id)", "node.name": "\(name)", "net.peer": "\(caller)"])
        await admin.record(admin.auditEntry("node.join", target: name, detail: token.id, source: caller))
        if let authority, let publicKey = claim.publicKey {
            let certificate = try authority.issue(
                publicKey: publicKey, name: name, host: address.host, now: Date())
            values["tls.peer.cert"] = .file(contents: Data(certificate.utf8))
            values["tls.peer.ca_key"] = .file(contents: Data(try authority.keyText().utf8))
        }
        return JoinGrant(name: name, settings: values)
    }

    private func commit(_ command: MetadataCommand, _ running: RunningNode) async throws(JoinFailure) {
        do { try await running.actions.commit(command) } catch {
            if error.message == "\(MetadataRefusal.invalidToken)" { throw Self.invalidToken }
            throw JoinFailure(
                .tryAgain, "the cluster cannot record the join: \(error.message). See 'martlet status'")
        }
    }
}
