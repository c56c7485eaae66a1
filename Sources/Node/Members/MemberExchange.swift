import Foundation
import NIOCore
import Operations
import PeerFrames
import PeerTransport
import Vocabulary

/// The content of `ControlRequest.members`. It is JSON, so that later releases can add fields.
struct MemberQuestion: Codable {
    /// The IDs of the members whose entries are wanted.
    var nodes: [String] = []
    var disk = false

    /// `nil` if the peer does not respond.
    func ask(_ peer: NodeID, at address: String, over transport: PeerTransport, on loop: any EventLoop) async
        -> MemberResponse?
    {
        guard let address = PeerAddress(address), let bytes = try? JSONEncoder().encode(self) else {
            return nil
        }
        let call = transport.call(
            .members(Array(bytes)), at: address, expecting: peer, on: loop, timeout: .seconds(2))
        guard case .members(let response)? = try? await call.get().answer else { return nil }
        return try? JSONDecoder().decode(MemberResponse.self, from: Data(response))
    }
}

struct MemberResponse: Codable {
    var entries: [String: MemberEntry]
    var disk: MembershipChange.Disk?
}
