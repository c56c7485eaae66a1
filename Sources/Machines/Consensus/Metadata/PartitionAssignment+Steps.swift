import PeerProtocol
import Vocabulary

/// What the leader of a group does next about its replicas.
package enum ReplicaStep: Hashable, Sendable {
    /// Propose this configuration to the group itself.
    case change(voters: [Replica], learners: [Replica])
    /// Propose the joint configuration of the present voters and these, and stay in it.
    case enterJoint(voters: [Replica], move: Epoch)
    /// Propose the new voters alone.
    case leaveJoint
    /// Tell group 0, wherever its leader is. A report that is lost is repeated by the next look.
    case report(MetadataCommand)
    /// Have these replicas get the partition's uploaded files, which lie beside the log, and say when they have them.
    case copyFiles(to: [Replica])
}

/// The replicas that have the uploaded files of their partition, as far as its leader knows.
package enum FileHolders: Hashable, Sendable {
    /// There are no files.
    case everybody
    /// A majority of the voters has each chunk, and these replicas have all.
    case voters(and: Set<ReplicaID>)

    fileprivate func lacks(_ replica: Replica) -> Bool {
        guard case .voters(let others) = self, !Mutant.plants(.filesLeftBehind) else { return false }
        return !others.contains(replica.id)
    }
}

/// Moves: group 0 states the intent, the group's leader carries it out and reports (rules M1 and M2).
extension PartitionAssignment {
    /// A learner within this many entries of the leader's log is caught up.
    package static let caughtUpEntriesMax = 1_000

    /// The next step of whatever change the group is in; `nil` when there is none or something is awaited.
    ///
    /// - Parameters:
    ///   - status: of the group's leader.
    ///   - files: a replica without them may not vote: the old ones are removed, and their disks with them.
    ///   - canUndo: every member can return from a joint configuration to the old voters.
    package func nextStep(
        of partition: PartitionID, status: RaftStatus, files: FileHolders, canUndo: Bool = false
    ) -> ReplicaStep? {
        if status.isHoldingJoint { return stepInJoint(of: partition, status: status, files: files) }
        guard !status.isConfigurationInFlight || Mutant.plants(.finishEarly) else { return nil }
        let current = status.configuration
        guard let move else {
            // What an aborted move left behind.
            let hasLeftOvers = !current.learners.isEmpty && current.voters == voters
            return hasLeftOvers ? .change(voters: voters, learners: []) : nil
        }
        let isComplete = !current.isJoint && current.learners.isEmpty || Mutant.plants(.finishEarly)
        if current.voters == move.target && isComplete {
            return .report(.finishMove(partition, move: move.id))
        }
        // Otherwise this metadata is older than the group's own configuration, which is the authority (rule M2).
        guard current.voters == voters else { return nil }
        // At every stage: a leader that has just started may have known metadata from before the move, in which its
        // learners were an aborted one's.
        if !incoming.allSatisfy({ current.learners.contains($0) }) {
            return .change(voters: current.voters, learners: incoming)
        }
        guard status.couldGo(to: move.target) else { return nil }
        if move.stage >= .joint { return .change(voters: move.target, learners: []) }
        if incoming.allSatisfy({ isCaughtUp($0, status: status) }) {
            let without = replicasLacking(files, status: status)
            guard without.isEmpty else { return .copyFiles(to: without) }
            if canUndo {
                return areIncomingResponsive(status) ? .enterJoint(voters: move.target, move: move.id) : nil
            }
            // Permission first: from here group 0 refuses to abort.
            return .report(.advanceMove(partition, move: move.id, stage: .joint))
        }
        return move.stage < .learner
            ? .report(.advanceMove(partition, move: move.id, stage: .learner)) : nil
    }

    /// The new voters have committed the joint configuration. Group 0 now either permits the hand-over or aborts the move.
    private func stepInJoint(of partition: PartitionID, status: RaftStatus, files: FileHolders)
        -> ReplicaStep?
    {
        guard let move, move.id == status.configuration.move else { return nil }
        if move.stage >= .joint { return .leaveJoint }
        guard status.couldGo(to: move.target), areIncomingResponsive(status) else { return nil }
        let without = replicasLacking(files, status: status)
        guard without.isEmpty else { return .copyFiles(to: without) }
        return .report(.advanceMove(partition, move: move.id, stage: .joint))
    }

    /// A chunk is on a majority of the old voters. In a narrower set, that may be none of those that stay, so they
    /// fetch all files too. Those that respond are a majority of the new set.
    private func replicasLacking(_ files: FileHolders, status: RaftStatus) -> [Replica] {
        guard let move, move.target.count < voters.count, !Mutant.plants(.narrowingLeavesFiles) else {
            return incoming.filter(files.lacks)
        }
        let needing = move.target.filter { replica in
            incoming.contains(replica) || replica.id == status.replica
                || status.progress.contains { $0.replica == replica && $0.isResponsive }
        }
        return needing.contains(where: files.lacks) ? needing : []
    }

    private func areIncomingResponsive(_ status: RaftStatus) -> Bool {
        incoming.allSatisfy { replica in status.progress.contains { $0.replica == replica && $0.isResponsive }
        }
    }

    /// Whether the group is as group 0 wants it: no next step comes before either of them changes.
    package func isSettled(_ status: RaftStatus) -> Bool {
        move == nil && !status.isConfigurationInFlight && status.configuration.voters == voters
            && status.configuration.learners.isEmpty
    }

    private func isCaughtUp(_ replica: Replica, status: RaftStatus) -> Bool {
        guard let matched = status.matched(replica.id) else { return false }
        return matched > .zero && status.lastIndex.distance(after: matched) <= Self.caughtUpEntriesMax
            && matched >= status.firstIndex.previous
    }
}

extension ClusterMetadata {
    /// The next step of whatever change a partition's group is in; see `PartitionAssignment.nextStep`.
    ///
    /// First go voters that group 0 has named before and names no more: a leader that had missed the end of a move has
    /// begun it again. They never come back (rule M3), and with them the group would wait for ever.
    package func nextStep(
        of partition: PartitionID, status: RaftStatus, files: FileHolders
    ) -> ReplicaStep? {
        guard let assignment = assignment(of: partition) else { return nil }
        let current = status.configuration
        let staying = current.voters.filter { assignment.everyone.contains($0) || $0.id >= nextReplica }
        if !status.isConfigurationInFlight, !current.isJoint, staying != current.voters, !staying.isEmpty,
            status.couldGo(to: staying)
        {
            return .change(voters: staying, learners: [])
        }
        return assignment.nextStep(
            of: partition, status: status, files: files, canUndo: Feature.release3.isEnabled(at: featureLevel)
        )
    }

    /// Whether the move that `joint` belongs to has ended with the old voters in place. A move's id is the epoch before it
    /// was planned, so older metadata never says so.
    package func hasAborted(_ joint: Configuration, of group: RaftGroupID) -> Bool {
        guard let move = joint.move, epoch > move, let assignment = group.partition.flatMap(assignment(of:))
        else {
            return false
        }
        return assignment.move?.id != move && assignment.voters == joint.outgoing
    }

    /// Entries that a learner of group 0 may lack when it becomes a voter.
    private static let promotionLagMax = 100

    /// The next change of group 0's own configuration, on its leader; `nil` when it is as it should be or waits.
    package func nextMetadataStep(status: RaftStatus) -> ReplicaStep? {
        guard !status.isConfigurationInFlight, formation != nil else { return nil }
        let current = status.configuration
        let wanted = desiredMetadataConfiguration(current: current)
        guard !wanted.voters.isEmpty else { return nil }
        let known = Set(current.everyone)
        let missing = wanted.everyone.filter { !known.contains($0) }
        if !missing.isEmpty {
            // Learner first, whatever it is to become (rule M1).
            return .change(voters: current.voters, learners: current.learners + missing)
        }
        guard current.voters != wanted.voters || current.learners != wanted.learners else { return nil }
        let promoted = wanted.voters.filter { !current.voters.contains($0) }
        let isReady = promoted.allSatisfy { replica in
            status.matched(replica.id).map { status.lastIndex.distance(after: $0) < Self.promotionLagMax }
                ?? false
        }
        // A change that leaves too few who answer would be the group's last.
        return isReady && status.couldGo(to: wanted.voters)
            ? .change(voters: wanted.voters, learners: wanted.learners) : nil
    }
}
