import Chat
import Codec
import Consensus
import PeerFrames
import PeerProtocol
import Shard
import Vocabulary

/// Joining, and other proposals to group 0 from outside the shard.
extension Simulation {
    /// Proposes that a node which group 0 has marked dead is up again, like `OperatorActions.reconcileState`.
    func returnToService(_ node: SimulatedNode) {
        guard node.metadata.members[node.id]?.state == .dead else { return }
        proposeMetadata(MetadataCommand.setMemberState(node.id, .up).encoded(), from: node)
    }

    /// Sends a command to the leader of group 0. It may be lost.
    func proposeMetadata(_ command: [UInt8], from node: SimulatedNode) {
        if node.raft.isLeader(of: .metadata) {
            node.inputs.append(.metadataCommand(command) { _ in })
        } else if let leader = node.leaders.leader(of: .metadata) {
            node.nextCall += 1
            send([.control(id: node.nextCall, .metadata(command))], from: node, to: leader)
        }
    }

    /// Sends a join request to some host, and retries until it is admitted.
    func tryJoin(_ node: SimulatedNode) {
        guard node.identity.metadataReplica == nil else { return }
        schedule(.tryJoin(node: node.number, boot: node.boots), after: 400_000)
        let others = hosts.keys.filter { $0 != node.host }.sorted()
        guard let host = plan.hasYears ? seed(of: node) : others.randomElement(using: &random),
            let other = hosts[host]
        else { return }
        call(
            .join(
                JoinRequest(
                    node: node.id, name: node.name, zone: plan.zone(of: node.host) ?? "",
                    featureMax: FeatureLevel.supported),
                asker: node.number), from: node,
            toHost: self.node(other).host)
    }

    func receive(join request: JoinRequest, asker: Int, on node: SimulatedNode) {
        if node.raft.isLeader(of: .metadata) {
            let response = node.ports.deferred { [unowned self, unowned node] (response: ControlResponse) in
                guard case .joined(let response) = response else { return note("join refused: \(response)") }
                call(.joined(response, asker: request.node), from: node, toHost: self.node(request.node).host)
            }
            node.inputs.append(.join(request, respond: response))
        } else if let leader = node.leaders.leader(of: .metadata), leader != node.id {
            call(
                .join(request, asker: asker), from: node,
                toHost: self.node(SimulatedNode.number(of: leader)).host)
        }
    }

    func receive(joined response: JoinResponse, on node: SimulatedNode) {
        guard node.identity.metadataReplica == nil else { return }
        count(.joins)
        node.identity.cluster = response.cluster
        node.identity.number = response.number
        node.identity.metadataReplica = response.metadataReplica
        start(node)
    }
}
