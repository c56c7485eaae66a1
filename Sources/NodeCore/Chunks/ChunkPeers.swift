import NIOConcurrencyHelpers
import NIOCore
import PeerFrames
import PeerTransport
import Vocabulary

/// Asks other nodes about chunks of files, over connections that nothing else uses.
package final class ChunkPeers: Sendable {
    /// A chunk has to reach a disk in this time.
    private static let patience = TimeAmount.seconds(20)

    private let transport: PeerTransport
    private let roster: MemberRoster
    private let loops: [any EventLoop]
    private let links = NIOLockedValueBox<[NodeID: PeerQuestions]>([:])

    package init(transport: PeerTransport, roster: MemberRoster, loops: [any EventLoop]) {
        self.transport = transport
        self.roster = roster
        self.loops = loops
    }

    /// `nil` when the node does not answer.
    package func ask(_ request: ChunkRequest, of node: NodeID) async -> ChunkAnswer? {
        guard let address = roster.peerAddress(of: node).flatMap({ PeerAddress($0) }) else { return nil }
        let link = links.withLockedValue { links in
            if let link = links[node] { return link }
            let link = PeerQuestions(to: node, over: transport, on: loops[links.count % loops.count])
            links[node] = link
            return link
        }
        let answer = try? await link.ask(.chunk(request), at: address, timeout: Self.patience).get()
        if case .chunk(let answer)? = answer { return answer }
        return nil
    }

    /// Nodes that are alive, this one left out.
    package var others: [NodeID] { roster.alive().subtracting([transport.identity.node]).sorted() }
}
