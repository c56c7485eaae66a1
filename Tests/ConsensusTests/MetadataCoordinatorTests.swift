import PeerProtocol
import Testing
import Vocabulary

@testable import Consensus

/// Runs a coordinator on a cluster's metadata until it has no more commands. Moves finish immediately.
struct Driver {
    var state: ClusterMetadata
    var alive: Set<UInt64> = [1]
    var now = Tick(1_000_000)
    var plannedMoves = 0
    var busiest = 0
    var metadataGroup: RaftStatus?

    var liveness: [NodeID: Coordinator.Liveness] {
        Dictionary(
            uniqueKeysWithValues: state.members.values.map { member in
                (
                    member.node,
                    Coordinator.Liveness(isAlive: alive.contains(member.node.raw.low), since: .zero)
                )
            })
    }

    mutating func settle(replaceAfter: UInt64 = 10_000_000) {
        let coordinator = Coordinator(replaceAfterMilliseconds: replaceAfter)
        for _ in 0..<2_000 {
            let commands = coordinator.nextCommands(
                state: state, liveness: liveness, metadataGroup: metadataGroup, now: now)
            for command in commands {
                if case .planMove = command { plannedMoves += 1 }
                let outcome = state.apply(command)
                if case .refused(let why) = outcome { Issue.record("\(command) was refused: \(why)") }
            }
            busiest = max(busiest, state.moveLoad().values.max() ?? 0)
            if !finishOneMove() && commands.isEmpty { return }
        }
        Issue.record("the coordinator never settles")
    }

    private mutating func finishOneMove() -> Bool {
        guard let index = state.partitions.firstIndex(where: { $0.move != nil }),
            let move = state.partitions[index].move
        else { return false }
        _ = state.apply(.advanceMove(PartitionID(UInt32(index)), move: move.id, stage: .joint))
        _ = state.apply(.finishMove(PartitionID(UInt32(index)), move: move.id))
        return true
    }
}

@Suite struct MetadataCoordinatorTests {
    @Test func firstAssignmentWaitsForTheExpectedNodes() {
        var driver = Driver(state: formedCluster(up: 1, partitions: 64, assigned: false))
        driver.settle()
        #expect(driver.state.partitions.allSatisfy { $0.version == 0 })
        #expect(!driver.state.isPlaced)
        _ = driver.state.apply(.addMember(profile(2)))
        _ = driver.state.apply(.addMember(profile(3)))
        driver.alive = [1, 2]
        driver.settle()
        #expect(driver.state.members[metadataNode(3)]?.state == .joining)
        #expect(driver.state.partitions.allSatisfy { $0.version == 0 })
        driver.alive = [1, 2, 3]
        driver.settle()
        #expect(driver.state.partitions.allSatisfy { $0.voters.count == 3 && $0.version == 1 })
        #expect(driver.state.isPlaced)
    }

    /// The level of a later release.
    private static let next = FeatureLevel.floor + 1

    @Test func newClusterStartsAtTheHighestCommonFeatureLevel() {
        var driver = Driver(state: formedCluster(up: 1, assigned: false), alive: [1, 2, 3])
        for (number, level) in [(1, Self.next + 1), (2, Self.next), (3, Self.next + 1)] as [(UInt64, UInt32)]
        {
            _ = driver.state.apply(.addMember(profile(number, featureMax: level)))
        }
        driver.settle()
        #expect(driver.state.featureLevel == Self.next)
    }

    @Test func upgradedClusterKeepsItsFeatureLevelForADay() {
        var driver = Driver(state: formedCluster(up: 3), alive: [1, 2, 3])
        for number in 1...3 {
            _ = driver.state.apply(.addMember(profile(UInt64(number), featureMax: Self.next)))
        }
        driver.now = Tick(Coordinator.settlingMilliseconds - 1)
        driver.settle()
        #expect(driver.state.featureLevel == FeatureLevel.floor, "the older release can still come back")
        driver.now = Tick(Coordinator.settlingMilliseconds)
        let unheard = Coordinator().nextCommands(state: driver.state, liveness: [:], now: driver.now)
        #expect(unheard.isEmpty, "a new leader has no liveness information")
        driver.alive = [1, 2]
        driver.settle(replaceAfter: 2 * Coordinator.settlingMilliseconds)
        #expect(
            driver.state.featureLevel == FeatureLevel.floor, "the third node may return with an older release"
        )
        driver.alive = [1, 2, 3]
        driver.settle()
        #expect(driver.state.featureLevel == Self.next)
    }

    @Test func deadMemberDoesNotHoldBackTheFeatureLevel() {
        var driver = Driver(state: formedCluster(up: 4), alive: [1, 2, 3])
        for number in 1...3 {
            _ = driver.state.apply(.addMember(profile(UInt64(number), featureMax: Self.next)))
        }
        _ = driver.state.apply(.setMemberState(metadataNode(4), .dead))
        driver.now = Tick(Coordinator.settlingMilliseconds)
        driver.settle()
        #expect(driver.state.featureLevel == Self.next)
    }

    @Test func featureLevelRisesToTheMinimumOnceAllMembersSupportIt() {
        var driver = Driver(state: formedCluster(up: 3), alive: [1, 2, 3])
        _ = driver.state.apply(.addMember(profile(1, featureMax: FeatureLevel.supported)))
        driver.settle()
        #expect(!driver.state.isReadyForClients && !driver.state.needsAccountKey)
        #expect(
            driver.state.formationProgress == "waiting for node2, node3 to start with version 0.6.0 or later")
        for number in [2, 3] as [UInt64] {
            _ = driver.state.apply(.addMember(profile(number, featureMax: FeatureLevel.supported)))
        }
        #expect(driver.state.formationProgress == "upgrading the data of an earlier version")
        driver.settle()
        #expect(driver.state.featureLevel == FeatureLevel.floor)
        #expect(driver.state.isReadyForClients && driver.state.formationProgress == nil)
    }

    @Test func removingALostOutdatedMemberLetsTheFeatureLevelRise() {
        var driver = Driver(state: formedCluster(up: 3), alive: [1, 2])
        for number in [1, 2] as [UInt64] {
            _ = driver.state.apply(.addMember(profile(number, featureMax: FeatureLevel.supported)))
        }
        _ = driver.state.apply(.setMemberState(metadataNode(3), .leaving))
        driver.settle()
        #expect(driver.state.hasLeft(metadataNode(3)) && driver.state.isReadyForClients)
    }

    @Test func aSingleNodeClusterGrowsToThreeReplicasWhenNodesJoin() {
        var driver = Driver(state: formedCluster(up: 1, expected: 1, assigned: false))
        driver.settle()
        #expect(driver.state.partitions.allSatisfy { $0.voters.count == 1 })
        #expect(driver.state.isPlaced)
        _ = driver.state.apply(.addMember(profile(2)))
        _ = driver.state.apply(.addMember(profile(3)))
        driver.alive = [1, 2, 3]
        driver.settle()
        #expect(driver.state.partitions.allSatisfy { $0.voters.count == 3 && $0.move == nil })
        #expect(driver.busiest == ClusterMetadata.movesPerNodeMax)
    }

    @Test func fourthNodeGetsAQuarterOfTheReplicas() throws {
        var driver = Driver(state: formedCluster(up: 3, partitions: 64), alive: [1, 2, 3, 4])
        _ = driver.state.apply(.addMember(profile(4)))
        driver.settle()
        let counts = driver.state.replicaCounts()
        #expect((46...48).contains(try #require(counts[metadataNode(4)])))
        #expect(counts.values.allSatisfy { abs($0 - 48) <= 4 })
        #expect(driver.plannedMoves <= 48)
        #expect(driver.busiest == 2)
    }

    @Test func leavingNodeBecomesLeftAfterItsReplicasMove() {
        var driver = Driver(state: formedCluster(up: 4, partitions: 64), alive: [1, 2, 3, 4])
        driver.settle()
        _ = driver.state.apply(.setMemberState(metadataNode(2), .leaving))
        driver.settle()
        #expect(driver.state.members[metadataNode(2)]?.state == .left)
        #expect(driver.state.partitions.allSatisfy { $0.voters.count == 3 })
    }

    @Test func memberThatRespondsInGroupZeroIsNotDeclaredDead() {
        let driver = Driver(state: formedCluster(up: 3), alive: [1])
        let voters = [1, 2, 3].map { Replica(node: metadataNode($0), id: ReplicaID(UInt64($0))) }
        func commands(answering: [Int]) -> [MetadataCommand] {
            Coordinator().nextCommands(
                state: driver.state, liveness: driver.liveness,
                metadataGroup: ledStatus(.metadata, voters: voters, answering: answering), now: driver.now)
        }
        #expect(commands(answering: [0]).isEmpty, "just elected")
        #expect(commands(answering: [0, 1, 2]).isEmpty)
        #expect(commands(answering: [0, 1]) == [.setMemberState(metadataNode(3), .dead)])
    }

    @Test func aLeavingNodeIsMarkedLeftOnlyAfterItStopsBeingAGroupZeroVoter() {
        var driver = Driver(state: formedCluster(up: 4, partitions: 64), alive: [1, 2, 3, 4])
        driver.settle()
        _ = driver.state.apply(.setMemberState(metadataNode(2), .leaving))
        let voters = [1, 2, 3].map { Replica(node: metadataNode($0), id: ReplicaID(UInt64($0))) }
        driver.metadataGroup = metadataStatus(voters: voters)
        driver.settle()
        #expect(driver.state.members[metadataNode(2)]?.state == .leaving)
        driver.metadataGroup = metadataStatus(voters: [voters[0], voters[2]], isInFlight: true)
        driver.settle()
        #expect(driver.state.members[metadataNode(2)]?.state == .leaving)
        driver.metadataGroup = metadataStatus(voters: [voters[0], voters[2]])
        driver.settle()
        #expect(driver.state.members[metadataNode(2)]?.state == .left)
    }

    private func metadataStatus(voters: [Replica], isInFlight: Bool = false) -> RaftStatus {
        var raft = MultiRaft(
            node: voters[0].node, settings: RaftSettings(), generator: SeededGenerator(seed: 1))
        raft.create(
            group: .metadata, replica: voters[0].id, configuration: Configuration(voters: voters), now: .zero)
        guard var status = raft.status(of: .metadata) else { preconditionFailure("it was just created") }
        status.isConfigurationInFlight = isInFlight
        return status
    }

    @Test func aSilentNodeIsReplacedAfterTheDelayAndNoSooner() {
        var driver = Driver(state: formedCluster(up: 4, partitions: 64), alive: [1, 2, 3, 4])
        driver.settle()
        driver.alive = [1, 2, 3]
        driver.plannedMoves = 0
        driver.settle(replaceAfter: 1_000_001)
        #expect(driver.plannedMoves == 0)
        driver.settle(replaceAfter: 1_000_000)
        #expect(driver.state.members[metadataNode(4)]?.state == .dead)
        #expect(driver.state.replicaCounts()[metadataNode(4)] == nil)
        // Gossip seeing a node alive does not undo its `dead` state: the node must rejoin explicitly.
        driver.alive = [1, 2, 3, 4]
        driver.settle()
        #expect(driver.state.members[metadataNode(4)]?.state == .dead)
        // After it rejoins, it gets its share again.
        _ = driver.state.apply(.setMemberState(metadataNode(4), .up))
        driver.settle()
        #expect(driver.state.members[metadataNode(4)]?.state == .up)
        #expect((driver.state.replicaCounts()[metadataNode(4)] ?? 0) >= 46)
    }

    @Test func replacementThatJoinsBeforeANodeIsDeclaredDeadNeedsOneMovePerPartition() {
        var driver = Driver(state: formedCluster(up: 3, partitions: 64), alive: [1, 2, 4])
        _ = driver.state.apply(.addMember(profile(4)))
        driver.settle()
        #expect([1, 2].allSatisfy { driver.state.replicaCounts()[metadataNode($0)] == 64 })
        _ = driver.state.apply(.setMemberState(metadataNode(3), .dead))
        driver.settle()
        #expect(driver.state.replicaCounts()[metadataNode(4)] == 64)
        #expect(driver.plannedMoves == 64)
    }

    @Test func rebalancingResumesWhenAnUnreachableMemberReturns() {
        var driver = Driver(state: formedCluster(up: 3, partitions: 64), alive: [1, 2, 4])
        _ = driver.state.apply(.addMember(profile(4)))
        driver.settle()
        driver.alive = [1, 2, 3, 4]
        driver.settle()
        #expect(driver.state.replicaCounts().values.allSatisfy { abs($0 - 48) <= 4 })
    }

    @Test func deadNodeKeepsItsReplicasIfNoOtherNodeCanTakeThem() {
        var driver = Driver(state: formedCluster(up: 3), alive: [1, 2])
        driver.settle(replaceAfter: 1_000)
        #expect(driver.state.members[metadataNode(3)]?.state == .dead)
        #expect(driver.state.partitions.allSatisfy { $0.voters.count == 3 })
        #expect(driver.plannedMoves == 0)
    }

    @Test func moveToANodeThatDiesIsAborted() throws {
        var state = formedCluster(up: 4)
        _ = state.apply(.planMove(PartitionID(0), target: [1, 2, 4].map(metadataNode), version: 1))
        let move = try #require(state.partitions[0].move)
        let driver = Driver(state: state, alive: [1, 2, 3])
        let commands = Coordinator().nextCommands(
            state: state, liveness: driver.liveness, now: Tick(1))
        #expect(commands == [.abortMove(PartitionID(0), move: move.id)])
        // From the `joint` stage on, the move is never aborted.
        _ = state.apply(.advanceMove(PartitionID(0), move: move.id, stage: .joint))
        #expect(Coordinator().nextCommands(state: state, liveness: driver.liveness, now: Tick(1)).isEmpty)
    }

    /// All nodes have restarted, except one that gossip therefore never discovers.
    @Test func memberThatGossipNeverDiscoversCountsAsDown() throws {
        var state = formedCluster(up: 4)
        _ = state.apply(.planMove(PartitionID(0), target: [1, 2, 4].map(metadataNode), version: 1))
        let move = try #require(state.partitions[0].move)
        let heard = Driver(state: state, alive: [1, 2, 3]).liveness.filter { $0.value.isAlive }
        let start = Tick(50)
        func commands(_ now: Tick) -> [MetadataCommand] {
            Coordinator(replaceAfterMilliseconds: 60_000).nextCommands(
                state: state, liveness: heard.markingUndiscoveredDown(in: state, since: start, now: now),
                now: now)
        }
        #expect(commands(start + (Coordinator.discoveryMilliseconds - 1)).isEmpty)
        #expect(
            commands(start + Coordinator.discoveryMilliseconds) == [.abortMove(PartitionID(0), move: move.id)]
        )
        #expect(commands(start + 60_000) == [.setMemberState(metadataNode(4), .dead)])
    }

    /// One of three members leaves. Both others must be alive, or the group would lose its quorum.
    @Test func moveNeedsALiveMajorityOfItsTarget() throws {
        var state = formedCluster(up: 3)
        _ = state.apply(.setMemberState(metadataNode(3), .leaving))
        func plans(_ alive: Set<UInt64>) -> [MetadataCommand] {
            let driver = Driver(state: state, alive: alive)
            return Coordinator().nextCommands(state: state, liveness: driver.liveness, now: Tick(1))
        }
        let both = [1, 2].map(metadataNode).sorted()
        let shrunk = MetadataCommand.planMove(PartitionID(0), target: both, version: 1)
        #expect(plans([1, 2, 3]).contains(shrunk))
        #expect(plans([1, 3]).isEmpty)
        // The move is planned, and then one of the remaining nodes dies.
        _ = state.apply(shrunk)
        let move = try #require(state.partitions[0].move)
        #expect(!plans([1, 2, 3]).contains(.abortMove(PartitionID(0), move: move.id)))
        #expect(plans([1, 3]) == [.abortMove(PartitionID(0), move: move.id)])
    }

    /// Each group's leader makes this check from its followers' responses, without gossip.
    @Test func configurationChangeNeedsAResponsiveMajorityOfNewVoters() {
        var state = formedCluster(up: 3)
        let voters = state.partitions[0].voters
        _ = state.apply(.setMemberState(metadataNode(3), .leaving))
        _ = state.apply(.planMove(PartitionID(0), target: [1, 2].map(metadataNode), version: 1))
        let assignment = state.partitions[0]
        func step(answering: [Int]) -> ReplicaStep? {
            assignment.nextStep(
                of: PartitionID(0),
                status: ledStatus(RaftGroupID(PartitionID(0)), voters: voters, answering: answering),
                files: .everybody)
        }
        guard case .enterJoint? = step(answering: [0, 1]) else {
            Issue.record("the move does not go on")
            return
        }
        #expect(step(answering: [0, 2]) == nil)

        // A leaving member keeps its vote in group 0 for as long as it holds replicas.
        state = formedCluster(up: 3, assigned: false)
        _ = state.apply(.setMemberState(metadataNode(3), .leaving))
        let metadata = [1, 2, 3].compactMap { state.members[metadataNode($0)] }
            .map { Replica(node: $0.node, id: $0.metadataReplica) }
        let healthy = ledStatus(.metadata, voters: metadata, answering: [0, 1])
        #expect(
            state.nextMetadataStep(status: healthy)
                == .change(voters: metadata.prefix(2).sorted(), learners: [metadata[2]]))
        let silent = ledStatus(.metadata, voters: metadata, answering: [0, 2])
        #expect(state.nextMetadataStep(status: silent) == nil)
    }

    /// A new leader with metadata from before the move removes the learners as leftovers. The move has
    /// reached the `joint` stage and cannot be aborted, so the leader must add them again.
    @Test func learnersRemovedByStaleMetadataAreAddedAgain() throws {
        var state = formedCluster(up: 3)
        let before = state.partitions[0]
        _ = state.apply(.addMember(profile(4)))
        _ = state.apply(.setMemberState(metadataNode(4), .up))
        _ = state.apply(.planMove(PartitionID(0), target: [1, 2, 4].map(metadataNode), version: 1))
        let move = try #require(state.partitions[0].move)
        _ = state.apply(.advanceMove(PartitionID(0), move: move.id, stage: .joint))
        let assignment = state.partitions[0]
        #expect(assignment.move?.stage == .joint)
        var status = ledStatus(RaftGroupID(PartitionID(0)), voters: assignment.voters, answering: [0, 1, 2])
        status.configuration = Configuration(voters: assignment.voters, learners: assignment.incoming)
        #expect(
            before.nextStep(of: PartitionID(0), status: status, files: .everybody)
                == .change(voters: assignment.voters, learners: []))

        status.configuration = Configuration(voters: assignment.voters)
        let back = assignment.nextStep(of: PartitionID(0), status: status, files: .everybody)
        #expect(back == .change(voters: assignment.voters, learners: assignment.incoming))
        status.configuration = Configuration(voters: assignment.voters, learners: assignment.incoming)
        let on = assignment.nextStep(of: PartitionID(0), status: status, files: .everybody)
        #expect(on == .change(voters: move.target, learners: []))
    }

    /// A leader with stale metadata has made a replica a voter, although the move that added it is over.
    @Test func voterFromAnAbortedMoveIsRemoved() throws {
        var state = formedCluster(up: 3)
        _ = state.apply(.addMember(profile(4)))
        _ = state.apply(.setMemberState(metadataNode(4), .up))
        let voters = state.partitions[0].voters
        let gone = Replica(node: metadataNode(4), id: state.nextReplica)
        var status = ledStatus(
            RaftGroupID(PartitionID(0)), voters: (voters + [gone]).sorted(), answering: [0, 1, 2])
        func step() -> ReplicaStep? { state.nextStep(of: PartitionID(0), status: status, files: .everybody) }
        #expect(step() == nil, "this metadata may be older than the group's configuration")
        _ = state.apply(.planMove(PartitionID(0), target: [1, 2, 4].map(metadataNode), version: 1))
        #expect(state.partitions[0].move?.target.contains(gone) == true && step() == nil)
        let move = try #require(state.partitions[0].move)
        _ = state.apply(.abortMove(PartitionID(0), move: move.id))
        #expect(step() == .change(voters: voters, learners: []))
        status.isConfigurationInFlight = true
        #expect(step() == nil)
    }

    /// The first voter's status as leader. All voters are caught up, but only `answering` respond.
    private func ledStatus(_ group: RaftGroupID, voters: [Replica], answering: [Int]) -> RaftStatus {
        var status = metadataStatus(voters: voters)
        status.group = group
        status.role = .leader
        status.progress = voters.indices.map { place in
            ReplicaProgress(
                replica: voters[place], matchIndex: status.lastIndex, state: .replicate, lag: 0,
                isResponsive: answering.contains(place))
        }
        return status
    }

    @Test func groupZeroHasOneTwoThreeOrFiveVoters() {
        for (count, wanted) in [(1, 1), (2, 2), (3, 3), (4, 3), (5, 5), (7, 5)] {
            let state = formedCluster(up: count, assigned: false)
            #expect(state.desiredMetadataVoters(current: [metadataNode(1)]).count == wanted)
            let configuration = state.desiredMetadataConfiguration(
                current: Configuration(voters: [Replica(node: metadataNode(1), id: ReplicaID(1))]))
            #expect(configuration.voters.count + configuration.learners.count == count)
        }
    }

    @Test func voterOfGroupZeroIsKeptUntilItIsLeaving() {
        var state = formedCluster(up: 4, assigned: false)
        let current = [2, 3, 4].map(metadataNode)
        #expect(state.desiredMetadataVoters(current: current) == current.sorted())
        _ = state.apply(.setMemberState(metadataNode(3), .leaving))
        #expect(state.desiredMetadataVoters(current: current) == [1, 2, 4].map(metadataNode).sorted())
    }

    @Test func leaderTransfersAreCappedAndMoveAllLeadersOffADrainingNode() {
        var state = formedCluster(up: 3)
        let leaders = [NodeID?](repeating: metadataNode(1), count: 16)
        let driver = Driver(state: state, alive: [1, 2, 3])
        let even = Coordinator().leaderTransfers(state: state, leaders: leaders, liveness: driver.liveness)
        #expect(even.count == 8)
        _ = state.apply(.setMemberState(metadataNode(1), .draining))
        let all = Coordinator().leaderTransfers(
            state: state, leaders: leaders, liveness: driver.liveness, limit: 64)
        #expect(all.count == 16)
        #expect(all.allSatisfy { $0.from == metadataNode(1) && $0.to != metadataNode(1) })
    }

    @Test func favouredNodesLeadEverythingUnlessTheyAreUnfit() {
        let state = formedCluster(up: 3)
        let liveness = Driver(state: state, alive: [1, 2, 3]).liveness
        func targets(from leader: NodeID, unfit: Set<NodeID> = []) -> [NodeID] {
            Coordinator().leaderTransfers(
                state: state, leaders: Array(repeating: leader, count: 16), liveness: liveness, unfit: unfit,
                favoured: [metadataNode(2)], limit: 64
            ).map(\.to)
        }
        #expect(targets(from: metadataNode(1)) == Array(repeating: metadataNode(2), count: 16))
        #expect(targets(from: metadataNode(2)) == [])
        #expect(
            Set(targets(from: metadataNode(2), unfit: [metadataNode(2)])) == [
                metadataNode(1), metadataNode(3),
            ])
    }

    @Test func aRemovalThatWouldLoseAQuorumIsRefused() {
        let state = formedCluster(up: 3)
        let everyone = Set([1, 2, 3].map(metadataNode))
        #expect(state.refusalToRemove(metadataNode(3), alive: everyone) == nil)
        // With node 3 dead, node 3 may be removed, but node 2 may not.
        let two = Set([1, 2].map(metadataNode))
        #expect(state.refusalToRemove(metadataNode(3), alive: two) == nil)
        #expect(state.refusalToRemove(metadataNode(2), alive: two) != nil)
        #expect(formedCluster(up: 1).refusalToRemove(metadataNode(1), alive: everyone) != nil)
    }

    @Test func underReplicatedAndUnavailablePartitionsAreListed() {
        let state = formedCluster(up: 3)
        #expect(state.underReplicated(alive: Set([1, 2, 3].map(metadataNode))).isEmpty)
        #expect(state.underReplicated(alive: Set([1, 2].map(metadataNode))).count == 16)
        #expect(state.unavailable(alive: Set([1, 2].map(metadataNode))).isEmpty)
        #expect(state.unavailable(alive: [metadataNode(1)]).count == 16)
    }
}
