import Chat
import Consensus
import Foundation
import NIOCore
import NIOPosix
import NodeCore
import Operations
import PeerFrames
import PeerTransport
import Placement
import Vocabulary

/// A request to count the messages older than a cutoff in some of a member's replicas. It is sent as JSON in
/// `ControlRequest.members`.
struct RetentionCountRequest: Codable, Sendable {
    /// The counts by partition, without the partitions that the member could not count.
    typealias Figures = [UInt32: RetentionForecast]

    /// After this long, a member skips its remaining partitions.
    private static let timeBudget = Duration.seconds(3)
    private static let timeout = TimeAmount.seconds(5)

    /// The cutoff, in milliseconds since 1970.
    var olderThan: Int64
    /// `nil` for all conversations without a retention period of their own.
    var group: String?
    var partitions: [UInt32]

    /// Responds to another member; `nil` if the bytes are another kind of request.
    static func respond(to bytes: [UInt8], on running: RunningNode?) async -> ControlResponse? {
        guard let query = try? JSONDecoder().decode(Self.self, from: Data(bytes)) else { return nil }
        guard let running else { return .refused("the member is still starting") }
        return (try? JSONEncoder().encode(await query.count(on: running))).map { .members(Array($0)) }
    }

    func send(to member: NodeID, from running: RunningNode) async -> Figures {
        if member == running.node { return await count(on: running) }
        return await running.ask(member, self, timeout: Self.timeout)?.decoded(Figures.self) ?? [:]
    }

    func count(on running: RunningNode) async -> Figures {
        let (deadline, cutoff) = (ContinuousClock.now + Self.timeBudget, Timestamp(olderThan))
        let (group, partitionCount) = (group.flatMap { ConversationID($0) }, running.state.partitionCount)
        let numbers = partitions.filter { $0 < partitionCount }
        _ = await running.shardReports(applied: Set(numbers.map { RaftGroupID(PartitionID($0)) }))
        let figures = try? await running.readPool.runIfActive { () -> Figures in
            guard
                let hosted = HostedReplicas(
                    shards: running.shards, store: running.store, partitionCount: partitionCount)
            else { return [:] }
            var figures = Figures()
            for number in numbers where .now < deadline {
                guard let reader = hosted.reader(of: PartitionID(number)) else { continue }
                figures[number] =
                    group.map { reader.retentionForecast(of: $0, before: cutoff) }
                    ?? reader.retentionForecast(before: cutoff)
            }
            return hosted.isIntact ? figures : [:]
        }
        return figures ?? [:]
    }
}
