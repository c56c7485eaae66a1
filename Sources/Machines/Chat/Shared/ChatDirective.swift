import Model
import Vocabulary

/// Work that a leader's chat machines return. Only `PartitionHost` executes it, in order.
package indirect enum ChatDirective: Hashable, Sendable {
    /// Propose a command to this partition's group. The requests with these tokens wait for the entry: `applied` is
    /// called with them. Receipts have one token for each mark.
    case propose(Command, for: [UInt64] = [])
    case respond(UInt64, OperationResponse)
    /// Give a duplicate request the same response as the original, which is still in flight.
    case share(UInt64, with: UInt64)
    /// Send an event to the node that holds the sessions.
    case push(NodeID, SessionPush)
    /// Send an acknowledgement to the leader of the conversation's partition.
    case acknowledge(FanoutAck)
    /// Request a large group's members from its partition's leader.
    case queryMembers(MemberQuery)
    /// Record when the user was last online. This can wait and be combined with others.
    case recordLastSeen(LastSeenMark)
    /// Record the inbox version that a device has reached. This can wait and be combined with others.
    case recordDeviceVersion(DeviceVersion)
    /// Send notifications to the devices of a job, and return its result.
    case notify(PushJob)
    /// Notify the presence board that the user went online or offline.
    case presenceChanged(UserID)
    /// A session has opened or closed: toggle this value in its node's `LeaseChecksum`.
    case sessionToggled(NodeID, UInt64)
    /// Send a typing notice to the leaders of the targets' partitions.
    case typing([TypingItem])
    /// Send a call's state or a signal to the leaders of the targets' partitions.
    case calls([CallItem])
    /// Ask the conversation's leader to erase a deleted user's messages, and return its response.
    case eraseMember(EraseMemberRequest)
    /// Send the step to its partition's leader, and return the response.
    case autoJoin(AutoJoinStep)
    /// Have the leader of the target partition store the changes, and return its response.
    case feedIndex(IndexDelivery)
}

/// The time of an input on both clocks, and the cluster's feature level.
package struct Moment: Hashable, Sendable {
    /// For measuring intervals.
    package var tick: Tick
    /// For dates that users see.
    package var wall: Timestamp
    /// Whether `wall` is reliable enough for uses beyond dating messages.
    package var trust: ClockTrust
    package var standing: ClockStanding
    /// The cluster's feature level, which every replica supports. A new kind of entry must wait for its level.
    package var featureLevel: UInt32

    package init(
        tick: Tick, wall: Timestamp, trust: ClockTrust = .own, standing: ClockStanding = .proven,
        featureLevel: UInt32 = FeatureLevel.supported
    ) {
        self.tick = tick
        self.wall = wall
        self.trust = trust
        self.standing = standing
        self.featureLevel = featureLevel
    }

    /// The proven time by which data may be erased for its age (rule Y7).
    var horizon: ErasureHorizon { (trust == .disputed ? .unknown : standing).horizon(at: wall) }
    /// Whether `wall` is reliable enough that any later date is certainly wrong.
    var canDetectFutureDates: Bool { trust != .disputed && standing == .proven }
}

extension OperationResponse {
    init(_ refusal: Refusal?) { self = refusal.map { .refused($0) } ?? .ok }

    init(_ result: Result<SendResponse, Refusal>) {
        switch result {
        case .success(let sent): self = .sent(sent)
        case .failure(let refusal): self = .refused(refusal)
        }
    }

    init<Value>(_ result: Result<Value, Refusal>, _ transform: (Value) -> OperationResponse) {
        switch result {
        case .success(let value): self = transform(value)
        case .failure(let refusal): self = .refused(refusal)
        }
    }
}
