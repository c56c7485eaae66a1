import Codec
import Consensus
import GoldenKit
import Operations
import Testing
import Vocabulary

@Suite struct MembershipChangeTests {
    @Test(arguments: [UInt32(8), 512]) func moveForecastIsZeroOnlyAfterTheLastMove(partitions: UInt32) {
        var state = ClusterMetadata(nodes: 3, partitions: partitions)
        #expect(MoveForecast(state, down: []).replicas == 0)
        _ = state.apply(.addMember(profile(4)))
        var forecasts = [MoveForecast(state, down: []).replicas]
        state.settle { forecasts.append(MoveForecast($0, down: []).replicas) }
        #expect(forecasts.first == state.replicaCounts()[node(4)])
        #expect(forecasts.firstIndex(of: 0) == forecasts.count - 1)
    }

    @Test func aRemovalThatCannotFinishIsRefusedOrSaysWhyItWaits() {
        var state = ClusterMetadata(nodes: 3)
        _ = state.apply(.setMemberState(node(3), .dead))
        #expect(
            state.change(down: nodes(3)).refusalToRemove(node(2))?.hasPrefix(
                "node2 cannot leave while node3 is down") == true)
        #expect(state.change(down: nodes(3)).refusalToRemove(node(3)) == nil)
        _ = state.apply(.setMemberState(node(2), .leaving))
        state.settle(down: nodes(3))
        let reason = state.change(down: nodes(3)).reasonToWait(MoveForecast(state, down: nodes(3)))
        #expect(reason?.hasPrefix("node2 cannot leave because node3 is down") == true)
    }

    @Test func aLeavingMemberIsTheThirdVoterUntilItsLastReplicaHasGone() {
        var state = ClusterMetadata(nodes: 3)
        let all = (1...3).map(node)
        _ = state.apply(.setMemberState(node(2), .leaving))
        #expect(state.desiredMetadataVoters(current: all) == all)
        state.settle()
        #expect(state.desiredMetadataVoters(current: all) == [node(1), node(3)])
    }

    @Test func refusalWithoutAMajoritySuggestsRecover() {
        let state = ClusterMetadata(nodes: 2)
        #expect(state.change().lostMajority == nil)
        #expect(state.change(down: nodes(2)).refusalToRemove(node(2))?.contains("martlet recover") == true)
    }

    @Test func aRemovalSaysWhatRedundancyIsLost() {
        let said = ClusterMetadata(nodes: 3).change().outcomeOfRemoving(node(2))
        #expect(
            said.contains(
                "2 replicas instead of 3, and the cluster survives no node failure (before: the failure of one node)"
            ))
    }

    @Test func replicationFactorChangeNeedsEnoughNodesDiskSpaceAndAllMembersUp() {
        let state = ClusterMetadata(nodes: 5)
        func refusal(_ factor: Int, spare: UInt64 = 1 << 30, down: Set<NodeID> = []) -> String? {
            let disks = state.members.filter { !down.contains($0.key) }.mapValues { _ in
                MembershipChange.Disk(used: 600 << 20, spare: spare)
            }
            return state.change(down: down).refusal(ofReplicationFactor: factor, disks: disks)
        }
        #expect(refusal(5) == nil && refusal(1) == nil)
        #expect(refusal(6)?.contains("the cluster has 5") == true)
        #expect(refusal(5, spare: 200 << 20)?.contains("MiB more") == true)
        #expect(refusal(5, down: nodes(4))?.contains("node4") == true)
        #expect(refusal(1, down: nodes(4))?.contains("node4") == true)
    }

    @Test func theCoordinatorFollowsANewReplicationFactor() {
        var state = ClusterMetadata(nodes: 5)
        for factor in [5, 1, 3] {
            _ = state.apply(.setReplicationFactor(UInt32(factor)))
            #expect(state.isReadyForClients)
            state.settle()
            #expect(
                state.partitions.allSatisfy { $0.voters.count == factor }
                    && state.desiredReplicaCount == factor)
        }
        #expect(state.apply(.setReplicationFactor(0)) == .refused(.malformed))
    }

    @Test func joinTokenIsSingleUseAndCanExpireOrBeRevoked() {
        var state = ClusterMetadata(nodes: 1)
        func use(_ id: String, attempt: UInt64, at time: Int64 = 1) -> Bool {
            state.apply(.useJoinToken(id: id, attempt: attempt, at: Timestamp(time)))
                != .refused(.invalidToken)
        }
        for id in ["a", "b", "c"] {
            _ = state.apply(
                .addJoinToken(JoinToken(id: id, digest: [1], expiresAt: Timestamp(10)), at: Timestamp(0)))
        }
        _ = state.apply(.revokeJoinToken(id: "c"))
        #expect([use("a", attempt: 1), use("a", attempt: 1), use("a", attempt: 2)] == [true, true, false])
        #expect([use("b", attempt: 1, at: 10), use("c", attempt: 1)] == [false, false])
    }

    @Test func commandAndStateEncodingsAreStable() throws {
        var state = ClusterMetadata(nodes: 1, partitions: 1)
        var samples: [(String, [UInt8])] = []
        for command in [
            MetadataCommand.addJoinToken(
                JoinToken(id: "a", digest: [1, 2], expiresAt: Timestamp(10)), at: Timestamp(1)),
            .useJoinToken(id: "a", attempt: 3, at: Timestamp(2)), .setReplicationFactor(5),
            .revokeJoinToken(id: "a"),
        ] {
            _ = state.apply(command)
            #expect(try MetadataCommand(decoding: command.encoded()) == command)
            #expect(try ClusterMetadata(decoding: state.encoded()) == state)
            samples += [("command", command.encoded()), ("state", state.encoded())]
        }
        #expect(
            GoldenFile("operations", of: "feature level", 9).differences(
                samples)
                == [])
    }
}
