import Chat
import Codec
import Consensus
import PeerFrames
import Synchronization
import Testing
import Vocabulary

@testable import Shard
@testable import SimulationKit

struct UpgradeFloorTests {
    /// The founder's record keeps the feature level below the upgrade floor for nine seconds. A fourth node
    /// joins meanwhile.
    @Test(.slow) func aClusterBelowTheUpgradeFloorMovesReplicasButServesNoClients() {
        var plan = FaultPlan()
        plan.hosts = 4
        plan.founderFeatureMax = FeatureLevel.floor - 1
        let simulation = Simulation(
            plan: plan, random: SeededGenerator(seed: 1), seed: 1, milliseconds: 18_000, isTraced: false)
        var (hasMoved, hasAnnounced, hasServed) = (false, false, false)
        simulation.scenario = Scenario()
        simulation.scenario?.upkeep = { simulation in
            let (metadata, founder) = (simulation.checker.metadata, simulation.node(1))
            guard !metadata.hasReachedFloor, var profile = metadata.members[founder.id]?.profile else {
                return
            }
            hasMoved = metadata.replicaCounts()[SimulatedNode.id(of: 4)] != nil
            hasAnnounced =
                simulation.groups.allSatisfy { founder.leaders.leader(of: $0) != nil } || hasAnnounced
            hasServed = simulation.nodes.contains { !$0.shard.partitions.groups.isEmpty } || hasServed
            guard simulation.now > 9_000_000 else { return }
            profile.featureMax = FeatureLevel.floor
            simulation.proposeMetadata(MetadataCommand.addMember(profile).encoded(), from: founder)
        }
        simulation.schedule(.startNewNode(host: 4), after: 3_000_000)
        simulation.run()
        let result = simulation.result(seed: 1)
        #expect(result.violations == [])
        #expect(hasMoved && hasAnnounced && !hasServed)
        #expect(simulation.checker.metadata.featureLevel == FeatureLevel.floor && result.sends > 0)
    }

    @Test func aNodeBelowTheUpgradeFloorCannotJoin() {
        let simulation = Simulation(
            plan: FaultPlan(), random: SeededGenerator(seed: 1), seed: 1, milliseconds: 0, isTraced: false)
        simulation.formCluster()
        let request = JoinRequest(
            node: SimulatedNode.id(of: 4), name: "node4", zone: "", featureMax: FeatureLevel.floor - 1)
        let responses = Mutex<[ControlResponse]>([])
        simulation.node(1).shard.handleInput(
            .join(request, respond: { response in responses.withLock { $0.append(response) } }))
        let received = responses.withLock { $0 }
        #expect(received == [.refused("this node is older than version 0.6.0; upgrade it, then join again")])
    }

    @Test func aNodeBelowTheClustersFeatureLevelCannotJoin() {
        let simulation = Simulation(
            plan: FaultPlan(), random: SeededGenerator(seed: 1), seed: 1, milliseconds: 0, isTraced: false)
        simulation.formCluster()
        simulation.node(1).shard.replicas.featureLevel = 10
        let request = JoinRequest(node: SimulatedNode.id(of: 4), name: "node4", zone: "", featureMax: 9)
        let responses = Mutex<[ControlResponse]>([])
        simulation.node(1).shard.handleInput(
            .join(request, respond: { response in responses.withLock { $0.append(response) } }))
        let received = responses.withLock { $0 }
        let reason = "this node is too old for the cluster's feature level 10; upgrade it, then join again"
        #expect(received == [.refused(reason)])
    }
}
