import Codec
import PeerProtocol
import Vocabulary

/// A command of group 0. Commands are idempotent. One that depends on earlier state carries that state's
/// epoch, version or move ID, and is refused if that has changed.
package enum MetadataCommand: Hashable, Sendable {
    /// The first entry of a cluster's log (rule M6).
    case form(ClusterFormation)
    /// Adds a member in the state `joining`. For an existing member, updates its name, zone, weight and
    /// feature level.
    case addMember(MemberProfile)
    case setMemberState(NodeID, MemberState)
    /// Gives every partition its first voters; refused unless the epoch is still `epoch`.
    case assignPartitions([[NodeID]], epoch: Epoch)
    /// Plans new voters for a partition. Refused if its version has changed or a move is in flight.
    case planMove(PartitionID, target: [NodeID], version: UInt64)
    /// Reports a move's next stage. With `.joint`, requests permission to complete the move.
    case advanceMove(PartitionID, move: Epoch, stage: MoveStage)
    /// Reports that the group has committed the move's target, which becomes the partition's voters.
    case finishMove(PartitionID, move: Epoch)
    /// Cancels a move. Refused from the `.joint` stage on.
    case abortMove(PartitionID, move: Epoch)
    /// Raises the feature level; never lowers it.
    case raiseFeatureLevel(UInt32)
    /// Marks a lost node as `left` at once, even if it holds replicas (`martlet recover`).
    case expel(NodeID)
    /// Records a group's recovery (`martlet recover`). Refused if the partition's version has changed.
    case recover(LossEvent, version: UInt64)
    /// Sets the key that signs account tokens. The first one committed wins.
    case keepAccountKey([UInt8])
    /// Starts or ends a restore. Clients are refused while the backup is loaded.
    case setRestoring(Bool)
    /// All partitions have built this generation of the cluster-wide indexes.
    case indexesBuilt(generation: UInt64)
    /// `preferZone` and `setHealing` change the `LeaderPolicy`.
    case preferZone(String?)
    case setHealing(Bool)
    /// Marks the cluster as a test copy, permanently. Only a restore writes this.
    case markRehearsal
    /// Adds to `bucketClaims`; refused unless the newest claim is still `after`.
    case claimBucket(UInt64, after: UInt64?)
    /// Makes the coordinator resize every replica set.
    case setReplicationFactor(UInt32)
    /// Adds a token, and drops expired ones.
    case addJoinToken(JoinToken, at: Timestamp)
    /// Refused if the token is unknown, has expired, or was used by another attempt.
    case useJoinToken(id: String, attempt: UInt64, at: Timestamp)
    case revokeJoinToken(id: String)
    case rotateAccountKey(AccountKeyRotation)
    /// Stops a former key from verifying tokens.
    case retireAccountKey(generation: UInt32)
    /// Restores the keys of a backup that was made after a rotation. The first ones committed win.
    case restoreAccountKeys(AccountKeys)
}

/// The settings that `martlet init` fixes for the life of a cluster.
package struct ClusterFormation: Hashable, Sendable {
    package var cluster: ClusterID
    package var name: String
    /// A power of two.
    package var partitionCount: UInt32
    package var replicationFactor: UInt32
    /// Partitions are assigned when this many members are up.
    package var expectedNodes: UInt32
    /// The node that forms the cluster; its replica of group 0 is `founderReplica`.
    package var founder: MemberProfile

    /// The replica id of the first voter of group 0.
    package static let founderReplica = ReplicaID(1)

    package init(
        cluster: ClusterID, name: String, partitionCount: UInt32, replicationFactor: UInt32,
        expectedNodes: UInt32, founder: MemberProfile
    ) {
        self.cluster = cluster
        self.name = name
        self.partitionCount = partitionCount
        self.replicationFactor = replicationFactor
        self.expectedNodes = expectedNodes
        self.founder = founder
    }

    /// The founder's initial log: group 0 with one voter, and its first entry, committed in term 1.
    package var firstLog: [LogItem] {
        let replica = Self.founderReplica
        let voter = Replica(node: founder.node, id: replica)
        let entry = LogEntry(
            index: LogIndex(1), term: Term(1), payload: .command(MetadataCommand.form(self).encoded()))
        return [
            .replicaCreated(
                group: .metadata, replica: replica, configuration: Configuration(voters: [voter])),
            .hardState(group: .metadata, replica: replica, HardState(term: Term(1), votedFor: replica)),
            .entries(group: .metadata, replica: replica, [entry]),
        ]
    }
}

/// The result of applying a command, which is the same on every replica.
package enum MetadataOutcome: Hashable, Sendable {
    /// The state changed, and now has this epoch.
    case applied(Epoch)
    case unchanged
    case refused(MetadataRefusal)
}

/// Why a command changed nothing.
package enum MetadataRefusal: Hashable, Sendable {
    case notFormed
    case alreadyFormed
    /// An argument is invalid, such as a partition count that is not a power of two, or an empty replica set.
    case malformed
    case unknownMember(NodeID)
    case unknownPartition(PartitionID)
    /// The epoch or version that the command was based on has changed.
    case stale
    case alreadyAssigned
    /// The member's lifecycle does not allow this transition.
    case transition(from: MemberState, to: MemberState)
    /// A node cannot enter the state `left` while it holds replicas.
    case stillHoldsReplicas
    /// No member would remain. Concurrent removals can each pass the operator's own check.
    case lastMember
    /// The member may not receive replicas in its state.
    case notReceiving(NodeID)
    case moveInFlight
    /// The node already takes part in `movesPerNodeMax` moves.
    case nodeBusy(NodeID)
    /// The move has ended, or never existed.
    case noSuchMove
    /// The move has reached the `joint` stage, and can no longer be aborted.
    case tooLate
    case invalidToken
    case tooManyTokens
    case tooManyKeys
}
