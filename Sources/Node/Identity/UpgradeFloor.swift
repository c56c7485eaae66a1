import Codec
import NIOCore
import NodeCore
import PeerFrames
import PeerProtocol
import PeerTransport
import Vocabulary

/// Recognizes peers that are too old to run beside this build. See `docs/adr/0033-upgrade-floor.md`.
enum UpgradeFloor {
    private static let oldestVersion = FeatureLevel.floorVersion.split(separator: ".").compactMap { UInt($0) }

    /// The error that stops this node if `member` is alive and too old. An unparsable version is accepted.
    static func failure(for member: MemberRecord) -> NodeFailure? {
        let parts = member.version.split(separator: ".")
        let numbers = parts.compactMap { UInt($0) }
        guard member.status == .alive, parts.count == 3, numbers.count == 3,
            numbers.lexicographicallyPrecedes(oldestVersion)
        else { return nil }
        return .olderPeer(name: member.name, address: member.addresses.peer, version: member.version)
    }

    /// Asks a peer for its gossip records. The request lists no members, so it does not announce this node.
    ///
    /// - Throws: `NodeFailure` if the peer is too old, and `PeerCallFailure` if it refuses or does not respond.
    static func checkPeer(at address: PeerAddress, over transport: PeerTransport, on loop: any EventLoop)
        async throws
    {
        let request = GossipExchange.fullSync(sender: transport.identity.node, members: []).encoded()
        let call = try await transport.call(.fullSync(request), at: address, on: loop, timeout: .seconds(1))
            .get()
        try check(call.response, of: call.node)
    }

    /// Throws if the peer is too old. Checks only its own member record, because its view of others may be
    /// stale.
    static func check(_ response: ControlResponse, of peer: NodeID) throws(NodeFailure) {
        guard case .fullSync(let bytes) = response,
            case .fullSync(_, let members)? = try? GossipExchange(decoding: bytes),
            let failure = members.first(where: { $0.node == peer }).flatMap(failure(for:))
        else { return }
        throw failure
    }
}
