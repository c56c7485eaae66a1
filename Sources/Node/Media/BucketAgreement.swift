import Consensus
import Logging
import Model
import NIOConcurrencyHelpers
import NodeConfig
import NodeCore
import ObjectStorage
import PeerFrames
import PeerTransport
import Vocabulary

/// Checks that all members are configured with this node's bucket. A member with another bucket, or none,
/// could not serve the files in it.
final class BucketAgreement: Sendable {
    private struct CachedResponse {
        var bootEpoch: UInt32?
        var response: ChunkResponse
    }

    private static let pause = Duration.milliseconds(200)

    private let chunkService: ChunkService
    private let transport: PeerTransport
    private let responses = NIOLockedValueBox<[NodeID: CachedResponse]>([:])

    init(chunkService: ChunkService, transport: PeerTransport) {
        self.chunkService = chunkService
        self.transport = transport
    }

    private var ownBucket: ChunkResponse { chunkService.bucketAddress }

    private var others: [ClusterMember] {
        chunkService.state.metadata.membersByNumber.filter {
            $0.node != chunkService.node && $0.state != .left && $0.state != .dead
        }
    }

    /// Whether all members use this bucket. One that is down counts with its last response, if any, so that
    /// an outage does not divert uploads to the disks.
    var isReached: Bool {
        let (known, alive) = (responses.withLockedValue { $0 }, chunkService.peers.others)
        return others.allSatisfy { member in
            known[member.node].map { $0.response == ownBucket } ?? !alive.contains(member.node)
        }
    }

    /// Keeps `isReached` current. A member that agrees is queried again only after it restarts.
    func run() async throws {
        while true {
            let (known, epochs, alive) = (
                responses.withLockedValue { $0 }, transport.bootEpochs, chunkService.peers.others
            )
            let due = others.filter {
                alive.contains($0.node)
                    && (known[$0.node]?.response != ownBucket
                        || known[$0.node]?.bootEpoch != epochs[$0.node])
            }
            _ = try await due.map(atOnce: 16) { await self.objection(of: $0) }
            try await Task.sleep(for: Self.pause)
        }
    }

    /// Queries every member now. Returns a message for each one that does not confirm the bucket.
    ///
    /// - Parameter countsSilence: whether a member that does not respond objects.
    func objections(countsSilence: Bool = true) async throws -> [String] {
        try await others.map(atOnce: 16) { await self.objection(of: $0, countsSilence: countsSilence) }
            .compactMap(\.self).sorted()
    }

    private func objection(of member: ClusterMember, countsSilence: Bool = true) async -> String? {
        let epoch = transport.bootEpochs[member.node]
        guard let response = await chunkService.peers.send(.bucket, to: member.node)
        else { return countsSilence ? "\(member.name) does not respond" : nil }
        let before = responses.withLockedValue {
            $0.updateValue(CachedResponse(bootEpoch: epoch, response: response), forKey: member.node)
        }
        guard response != ownBucket else { return nil }
        var objection = "\(member.name) has no bucket"
        if case .bytes(let address) = response {
            objection =
                "\(member.name) has another bucket, \(String(decoding: address.prefix(300), as: UTF8.self).printable)"
        }
        if before?.response != response {
            chunkService.logger.warning(
                "new files stay on the disks until all nodes have the same bucket",
                metadata: ["error": "\(objection)"])
        }
        return objection
    }
}
