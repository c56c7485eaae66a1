import Codec
import PeerFrames
import PeerProtocol
import Sealing
import Vocabulary

/// The proofs of the handshake: HMAC-SHA256 under the gossip key over both challenges and both IDs. They also
/// cover the role, so a proof can be neither replayed on another connection nor reflected to its sender.
enum PeerHandshake {
    enum Role: UInt8 {
        case dialling = 1
        case accepting = 2
    }

    /// The bytes that a proof signs.
    private static func message(
        role: Role, hello: Hello, answering node: NodeID, cluster: ClusterID,
        responseChallenge: [UInt8]
    ) -> [UInt8] {
        var message = ByteWriter()
        message.text("martlet peer handshake v1")
        message.u8(role.rawValue)
        message.identity(hello.cluster)
        message.identity(hello.node)
        message.varint(UInt64(hello.bootEpoch))
        message.u64(hello.bootNonce)
        message.identity(cluster)
        message.identity(node)
        message.blob(hello.challenge)
        message.blob(responseChallenge)
        return message.bytes
    }

    static func proof(
        role: Role, key: [UInt8], hello: Hello, answering node: NodeID, cluster: ClusterID,
        responseChallenge: [UInt8]
    ) -> [UInt8] {
        HMACSHA256.code(
            for: message(
                role: role, hello: hello, answering: node, cluster: cluster,
                responseChallenge: responseChallenge),
            key: key)
    }

    /// Whether `proof` was made with any of the keys. During a rotation, nodes may use different ones.
    static func isValid(
        _ proof: [UInt8], role: Role, keys: [[UInt8]], hello: Hello, answering node: NodeID,
        cluster: ClusterID, responseChallenge: [UInt8]
    ) -> Bool {
        let message = message(
            role: role, hello: hello, answering: node, cluster: cluster, responseChallenge: responseChallenge)
        return keys.contains { HMACSHA256.isValid(proof, for: message, key: $0) }
    }

    // MARK: Refusals

    /// Signs a refusal together with the whole `hello` that it responds to, so that it can be neither altered
    /// nor replayed on another connection.
    static func proof(of refusal: HandshakeRefusal, key: [UInt8], hello: Hello) -> [UInt8] {
        HMACSHA256.code(for: message(refusing: hello, refusal), key: key)
    }

    static func isValid(
        _ proof: [UInt8], of refusal: HandshakeRefusal, keys: [[UInt8]], hello: Hello
    ) -> Bool {
        let message = message(refusing: hello, refusal)
        return keys.contains { HMACSHA256.isValid(proof, for: message, key: $0) }
    }

    private static func message(refusing hello: Hello, _ refusal: HandshakeRefusal) -> [UInt8] {
        var message = ByteWriter()
        message.text("martlet peer refusal v1")
        message.u8(refusal.rawValue)
        PeerFrame.hello(hello).encode(into: &message)
        return message.bytes
    }

    // MARK: Challenges

    private static let randomByteCount = 16

    /// Whom a connection is meant for. It is the last byte of the signed challenge, so a man in the middle
    /// cannot change it.
    private enum Purpose: UInt8 {
        /// The sender dialled a known node, or is the side that accepted the connection.
        case specificNode = 1
        /// The sender does not know which node is at the address.
        case anyNode = 2
    }

    static func freshChallenge(forAnyNode: Bool = false) -> [UInt8] {
        var generator = SystemRandomNumberGenerator()
        var writer = ByteWriter()
        writer.u64(generator.next())
        writer.u64(generator.next())
        writer.u8((forAnyNode ? Purpose.anyNode : .specificNode).rawValue)
        return writer.bytes
    }

    /// Whether the peer dialled without knowing which node is at the address. This reads the challenge,
    /// because `expected` is not signed.
    static func isForAnyNode(_ hello: Hello) -> Bool {
        hello.challenge.dropFirst(randomByteCount).first != Purpose.specificNode.rawValue
    }
}
