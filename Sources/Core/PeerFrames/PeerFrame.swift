import Model
import PeerProtocol
import Vocabulary

/// Everything that nodes send each other. A TCP connection carries frames from the node that opened it; the
/// other side sends only the handshake, keep-alives and responses to control requests.
package indirect enum PeerFrame: Hashable, Sendable {
    case hello(Hello)
    case helloResponse(HelloResponse)
    /// The connecting node's proof that it knows the cluster key. The connection is ready after `accepted`.
    case proof([UInt8])
    case accepted
    /// A refusal without proof, which anybody at the address could have sent. For builds that cannot send or read
    /// `provenRefusal`.
    case refused(HandshakeRefusal)
    /// An authenticated refusal: `proof` signs it and the hello. Sent only to peers that support it.
    case provenRefusal(HandshakeRefusal, proof: [UInt8])
    case keepAlive
    /// The body of another frame, and a proof that somebody with the cluster key wrote it for this connection. Used
    /// only between nodes whose challenges show that they can read it.
    case signed([UInt8], proof: [UInt8])

    case raft([RaftMessage])
    case heartbeat(PairHeartbeat)
    case heartbeatAck(PairHeartbeatAck)
    /// The groups that the sender leads, with their terms: all of them when the connection opens, later only changes.
    case leading([GroupLeadership])
    case snapshot(SnapshotFrame)

    case request(id: UInt64, streamPosition: StreamPosition, partition: PartitionID, Operation)
    case response(id: UInt64, PeerResponse)
    case control(id: UInt64, ControlRequest)
    case controlResponse(id: UInt64, ControlResponse)

    case fanout([FanoutItem])
    case fanoutAcks([FanoutAck])
    case push([SessionPush])
    case memberQueries([MemberQuery])
    case memberSnapshots([MemberSnapshot])
    case typing([TypingItem])
    case clock(ClockFrame)
    case lease(LeaseFrame)
    case calls([CallItem])
    /// An encoded `HealthFrame`.
    case health([UInt8])
}

package struct GroupLeadership: Hashable, Sendable {
    package var group: RaftGroupID
    package var term: Term
    package init(group: RaftGroupID, term: Term) {
        self.group = group
        self.term = term
    }
}

/// The response to a request that was sent to a partition's leader.
package enum PeerResponse: Hashable, Sendable {
    case result(OperationResponse)
    /// The node does not lead the partition, and has proposed nothing.
    case notLeader(hint: NodeID?)
    /// The node proposed the operation, but stepped down with the outcome unknown. Retry on the next leader.
    case interrupted(hint: NodeID?)
    /// The leader is overloaded, and has proposed nothing. Retry later.
    case overloaded
    /// Precedes the response to a request that has read many rows, so that its user can be charged (rule B4). Needs
    /// `FeatureLevel.boundedWork`.
    case rowsRead(UInt32)
}

/// Requests between nodes that do not come from clients.
package enum ControlRequest: Hashable, Sendable {
    /// Exchanges complete member lists, in the format of gossip.
    case fullSync([UInt8])
    /// Requests to join the cluster. It is forwarded to the leader of group 0, which responds.
    case join(JoinRequest)
    /// A command for group 0. The response is sent once its outcome is known.
    case metadata([UInt8])
    /// Requests a leadership transfer to `to`, or else to the best follower.
    case transfer(PartitionID, to: NodeID?)
    /// Requests the read index of those partitions that the node leads.
    case indexes([PartitionID])
    /// A request about the bytes of uploaded files.
    case chunk(ChunkRequest)
    /// Starts or ends the receiver's drain.
    case drain(Bool)
    /// A read of several partitions that the node leads.
    case survey(SurveyRequest)
    /// A `MemberInfoRequest` in JSON.
    case members([UInt8])
}

package enum ControlResponse: Hashable, Sendable {
    case fullSync([UInt8])
    case joined(JoinResponse)
    case committed
    case notLeader(hint: NodeID?)
    case refused(String)
    case indexes([ConfirmedIndex])
    case chunk(ChunkResponse)
    case survey(SurveyResponse)
    /// Like `survey`, with the work that it took. Needs `FeatureLevel.boundedWork`.
    case meteredSurvey(SurveyResponse, rows: UInt32)
    /// A `MemberInfoResponse` in JSON.
    case members([UInt8])
}

package struct JoinRequest: Hashable, Sendable {
    package var node: NodeID
    package var name: String
    package var zone: String
    /// The share of the load that the node should get, relative to others; 100 is normal.
    package var weight: UInt32
    /// The highest feature level that the node's software supports.
    package var featureMax: UInt32

    package init(
        node: NodeID, name: String, zone: String, weight: UInt32 = 100,
        featureMax: UInt32 = FeatureLevel.supported
    ) {
        self.node = node
        self.name = name
        self.zone = zone
        self.weight = weight
        self.featureMax = featureMax
    }
}

package struct JoinResponse: Hashable, Sendable {
    package var cluster: ClusterID
    package var number: UInt32
    /// The new node's replica of group 0.
    package var metadataReplica: ReplicaID
    package init(cluster: ClusterID, number: UInt32, metadataReplica: ReplicaID) {
        self.cluster = cluster
        self.number = number
        self.metadataReplica = metadataReplica
    }
}
