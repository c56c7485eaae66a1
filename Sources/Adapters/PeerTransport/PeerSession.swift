import Codec
import PeerFrames
import PeerProtocol
import Sealing
import Vocabulary

/// The identities that both sides of a connection have proven, and the signatures that protect its frames.
///
/// A node sometimes dials an address without knowing which node is there: a seed, or a member that may be
/// dead. An attacker there can relay the handshake to a real node, and then controls an authenticated
/// connection. So on such connections every frame is signed, and only control requests are accepted. A
/// connection to a specific node needs no signatures: the handshake names that node, and TLS prevents a man
/// in the middle.
struct PeerSession: Sendable {
    enum Side: UInt8 {
        case dialling = 1
        case accepting = 2

        var other: Side { self == .dialling ? .accepting : .dialling }
    }

    let side: Side
    let hello: Hello
    let response: HelloResponse
    let keys: [[UInt8]]

    /// Whether the connection was dialled without knowing which node is at the address.
    var isForAnyNode: Bool { PeerHandshake.isForAnyNode(hello) }

    /// The frame to write: signed if this connection needs it.
    func outgoing(_ frame: PeerFrame) -> PeerFrame {
        guard isForAnyNode else { return frame }
        var writer = ByteWriter()
        frame.encode(into: &writer)
        let body = Array(writer.bytes.dropFirst(4))
        return .signed(body, proof: HMACSHA256.code(for: message(body, by: side), key: keys[0]))
    }

    /// The frame that the other side sent; `nil` if its signature is wrong or missing.
    func incoming(_ frame: PeerFrame) -> PeerFrame? {
        guard isForAnyNode else { return frame }
        guard case .signed(let body, let proof) = frame else { return nil }
        let message = message(body, by: side.other)
        guard keys.contains(where: { HMACSHA256.isValid(proof, for: message, key: $0) }) else { return nil }
        return try? PeerFrame(body: body[...])
    }

    private func message(_ body: [UInt8], by side: Side) -> [UInt8] {
        var message = ByteWriter(capacity: body.count + 128)
        message.text("martlet peer frame v1")
        message.u8(side.rawValue)
        message.identity(hello.node)
        message.identity(response.node)
        message.blob(hello.challenge)
        message.blob(response.challenge)
        message.blob(body)
        return message.bytes
    }
}
