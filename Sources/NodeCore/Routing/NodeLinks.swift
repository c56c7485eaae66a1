import Consensus
import Logging
import NIOConcurrencyHelpers
import NIOCore
import PeerFrames
import PeerProtocol
import PeerTransport
import Shard
import Vocabulary

/// Passes frames from peers to the event loops that handle them.
package final class NodeLinks: PeerTransportDelegate {
    private let ports: NodePorts
    private let state: NodeState
    private let logger: Logger
    private let gossip: @Sendable ([UInt8], @escaping @Sendable ([UInt8]?) -> Void) -> Void
    private let linkIsBroken: @Sendable (NodeID) -> Void
    private let portIsClosed: @Sendable (NodeID) -> Void
    private let forward: @Sendable (ControlRequest, @escaping @Sendable (ControlResponse) -> Void) -> Void
    private let handover: PartitionHandover
    private let fence: Fence

    /// - Parameters:
    ///   - gossip: responds to a full sync.
    ///   - forward: sends a request for group 0 to its leader.
    ///   - linkIsBroken: makes gossip probe that node.
    ///   - portIsClosed: reports to gossip that no process listens there.
    package init(
        ports: NodePorts, state: NodeState, logger: Logger, handover: PartitionHandover, fence: Fence,
        gossip: @escaping @Sendable ([UInt8], @escaping @Sendable ([UInt8]?) -> Void) -> Void,
        forward: @escaping @Sendable (ControlRequest, @escaping @Sendable (ControlResponse) -> Void) -> Void,
        linkIsBroken: @escaping @Sendable (NodeID) -> Void,
        portIsClosed: @escaping @Sendable (NodeID) -> Void
    ) {
        self.portIsClosed = portIsClosed
        self.linkIsBroken = linkIsBroken
        self.ports = ports
        self.state = state
        self.logger = logger
        self.handover = handover
        self.fence = fence
        self.gossip = gossip
        self.forward = forward
    }

    package func received(_ frames: [PeerFrame], from node: NodeID) {
        var inputs: [[ShardInput]] = ports.shards.map { _ in [] }
        inputs[0].reserveCapacity(frames.count)
        for frame in frames { dispatch(frame, from: node, into: &inputs) }
        for (index, batch) in inputs.enumerated() { ports.shards[index].post(contentsOf: batch) }
    }

    private func dispatch(_ frame: PeerFrame, from node: NodeID, into inputs: inout [[ShardInput]]) {
        let count = inputs.count
        func shard(_ group: RaftGroupID) -> Int { Int(group.raw) % count }
        switch frame {
        case .raft(let messages) where count == 1: inputs[0].append(.raft(messages, from: node))
        case .raft(let messages):
            for (index, messages) in NodePorts.split(messages, count: count, by: { shard($0.group) }) {
                inputs[index].append(.raft(messages, from: node))
            }
        case .heartbeat(let heartbeat):
            for (index, part) in ports.heartbeats.split(heartbeat, from: node, shards: count) {
                inputs[index].append(.heartbeat(part, from: node))
            }
        case .heartbeatAck(var ack):
            let index = HeartbeatRound.shard(of: ack.round)
            guard index < count else { return }
            ack.round = HeartbeatRound.round(of: ack.round)
            inputs[index].append(.heartbeatAck(ack, from: node))
        case .leading(let groups): leading(groups, node: node)
        case .snapshot(let snapshot):
            for index in snapshotShards(snapshot, count: count) {
                inputs[index].append(.snapshot(snapshot, from: node))
            }
        case .health(let bytes): inputs[0].append(.health(bytes, from: node))
        case .clock(let clock): ports.received(clock, from: node)
        default: ports.dispatch(frame, from: node, into: &inputs)
        }
    }

    /// The shards that get a snapshot frame. A frame that names neither a group nor a local transfer goes to
    /// all shards, and those that do not know its transfer ignore it.
    private func snapshotShards(_ frame: SnapshotFrame, count: Int) -> [Int] {
        switch frame {
        case .packed(_, let group, _, _), .table(_, let group, _, _):
            [Int(group.raw) % count]
        case .query(let offer, _, _, _), .offer(let offer, _): [Int(offer.group.raw) % count]
        case .progress(let transfer, _), .finished(let transfer, _), .rewind(let transfer, _, _),
            .inProgress(let transfer, _, _):
            [Int(transfer >> 48) % count]
        case .end: Array(0..<count)
        }
    }

    private func leading(_ groups: [GroupLeadership], node: NodeID) {
        for led in groups { ports.handleAnnouncement(led, from: node) }
    }

    package func receivedRequest(
        _ request: ControlRequest, from node: NodeID,
        respond: @escaping @Sendable (ControlResponse) -> Void
    ) {
        switch request {
        case .fullSync(let bytes):
            gossip(bytes) { reply in
                respond(reply.map { .fullSync($0) } ?? .refused("not a gossip exchange for this node"))
            }
        case .join, .metadata: forward(request, respond)
        case .transfer(let partition, let node): respond(handover.performHere(partition, to: node))
        case .drain(let isDraining): ports.setDraining(isDraining, respond: respond)
        case .members(let bytes): ports.handle(memberRequest: bytes, respond: respond)
        case .indexes(let partitions): ports.confirmIndexes(of: partitions) { respond(.indexes($0)) }
        case .survey(let request): ports.handle(request, respond: respond)
        case .chunk(let request): ports.handle(request, from: node) { respond(.chunk($0)) }
        }
    }

    package func refused(by node: NodeID, _ refusal: HandshakeRefusal) {
        // The cluster has removed this node, which may never receive that log entry itself.
        if refusal == .removed { state.set(service: .left) }
        fence.refused(by: node, refusal)
    }

    package func linkOpened(to node: NodeID) {
        fence.admitted(by: node)
        let led = ports.ownLeaderships()
        ports.transport.send(.leading(led), to: node)
        ports.pollClock(of: node)
        ports.peerLost(node)
        ports.postToHosts(.linkOpened(node))
        logger.debug("peer link opened", metadata: ["peer.node": "\(node)"])
    }

    package func linkClosed(to node: NodeID) {
        // A restarted node starts counting its rounds from the beginning.
        ports.heartbeats.forget(node)
        ports.peerLost(node)
        ports.postToHosts(.linkClosed(node))
        linkIsBroken(node)
        logger.debug("peer link closed", metadata: ["peer.node": "\(node)"])
    }

    package func portRefused(by node: NodeID) { portIsClosed(node) }

    package func isRemoved(_ node: NodeID) -> Bool { state.metadata.hasLeft(node) }
}
