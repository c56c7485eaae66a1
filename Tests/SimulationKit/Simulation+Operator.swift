import Codec
import Consensus
import PeerProtocol
import Vocabulary

/// The simulated operator forms the cluster, and adds, drains, removes and replaces nodes.
extension Simulation {
    func formCluster() {
        for host in 1...plan.nodes { makeNode(on: host) }
        let founder = node(1)
        let formation = ClusterFormation(
            cluster: cluster, name: "simulated", partitionCount: UInt32(plan.partitions),
            replicationFactor: UInt32(plan.replicationFactor), expectedNodes: UInt32(plan.nodes),
            founder: MemberProfile(
                node: founder.id, name: founder.name, zone: plan.zone(of: founder.host),
                featureMax: plan.founderFeatureMax ?? FeatureLevel.supported))
        founder.disk.append(formation.firstLog, sequence: 0, at: 0)
        _ = founder.disk.beginWrite()
        for item in founder.disk.completeSync()?.items ?? [] { checker.persisted(item) }
        founder.identity = SimulatedIdentity(
            cluster: cluster, number: nil, metadataReplica: ClusterFormation.founderReplica)
        for node in nodes {
            schedule(.boot(node: node.number), after: UInt64.random(in: 0...300_000, using: &random))
        }
    }

    @discardableResult
    private func makeNode(on host: Int) -> SimulatedNode {
        let node = SimulatedNode(number: nodes.count + 1, host: host, in: self)
        nodes.append(node)
        hosts[host] = node.number
        return node
    }

    /// Does nothing if the host is in use.
    func startNewNode(on host: Int) {
        guard hosts[host] == nil, nodes.count < plan.nodesMax else { return }
        let node = makeNode(on: host)
        note("node \(node.number) is new on host \(host)")
        boot(node)
    }

    /// Sets the state that the operator wants for a member. A removal cannot be overridden.
    func setDesiredState(of node: NodeID, to state: MemberState) {
        if desiredStates[node] != .leaving { desiredStates[node] = state }
    }

    /// Proposes the desired member states that group 0 does not have yet, and stops nodes that have left.
    func reconcileMembers() {
        let leader = leaderOfMetadata
        if isEnding {
            // Cancel drains at the end of the run, including those that commit long after they were
            // requested.
            for (node, member) in checker.metadata.members where member.state == .draining {
                setDesiredState(of: node, to: .up)
            }
        }
        // A node that was lost while joining can still become a member afterwards.
        for (node, member) in checker.metadata.members where member.state != .left {
            if self.node(node).life == .gone { desiredStates[node] = .leaving }
        }
        for (node, wanted) in desiredStates.sorted(by: { $0.key < $1.key }) {
            let state = checker.metadata.members[node]?.state
            if state == .left || state == nil && self.node(node).life == .gone {
                desiredStates[node] = nil
                if lost == node { lost = nil }
                if !letLinger(self.node(node)) { retire(self.node(node)) }
                continue
            }
            if state == wanted && wanted != .leaving { desiredStates[node] = nil }
            // Group 0 refuses to remove the last member, so the operator gives up such a removal.
            if wanted == .leaving, self.node(node).life != .gone, checker.metadata.isLastRemainingMember(node)
            {
                desiredStates[node] = nil
                continue
            }
            guard let state, state != wanted, state != .leaving, state.canTransition(to: wanted), let leader
            else {
                continue
            }
            note("operator: node \(SimulatedNode.number(of: node)) is to be \(wanted.name)")
            let command = MetadataCommand.setMemberState(node, wanted).encoded()
            _ = leader.raft.propose(group: .metadata, command: command)
            pump(leader)
        }
    }

    /// Permanently stops a node that has left.
    func retire(_ node: SimulatedNode) {
        guard node.life != .gone else { return }
        stop(node, isPowerLoss: false)
        node.life = .gone
        if hosts[node.host] == node.number { hosts[node.host] = nil }
    }

    // MARK: Loss of a disk

    /// Whether the cluster is certain to survive the loss of this disk: no other loss is being repaired, and
    /// every configuration that includes the node has at least three voters.
    func mayLose(_ node: SimulatedNode) -> Bool {
        guard lost == nil, node.life != .gone, years?.hasOrderedFewReplicas != true,
            years?.lingering[node.number] == nil, keepsThreeMembers(including: node.id), mayLoseAssigned(node)
        else {
            return false
        }
        for other in nodes where other.life != .gone {
            for group in other.replicas.keys {
                guard let configuration = other.raft.status(of: group)?.configuration else { continue }
                for half in [configuration.voters, configuration.outgoing]
                where half.contains(where: { $0.node == node.id }) && half.count < 3 { return false }
                // If this learner is about to become one of two voters, losing it could cost the quorum.
                let isIncoming = configuration.learners.contains { $0.node == node.id }
                if group != .metadata && isIncoming && configuration.voters.count < 3 { return false }
            }
        }
        // The configurations of a stopped node cannot be inspected, and one of them may have a single voter.
        return nodes.allSatisfy { $0.life != .down } && checker.mayLose(node.id)
    }

    /// Also checks assignments whose replicas do not exist yet. If a group's only voter is lost before it
    /// learns of its assignment, the group can never start, which G2 does not cover.
    private func mayLoseAssigned(_ node: SimulatedNode) -> Bool {
        let metadata = checker.metadata
        let isSmall = min(plan.replicationFactor, plan.nodes) < 3
        return metadata.partitions.allSatisfy { assignment in
            guard assignment.version > 0 else { return !isSmall }
            return assignment.voters.count >= 3 || !assignment.nodes.contains(node.id)
        }
    }

    /// Whether three members would remain after the pending removals. Removing one node while losing another
    /// amounts to losing two of three, and a leader cannot detect that in time.
    private func keepsThreeMembers(including node: NodeID) -> Bool {
        let staying = checker.metadata.members.values.filter {
            [.up, .draining].contains($0.state) && desiredStates[$0.node] != .leaving
        }
        return staying.count >= 3 || !staying.contains { $0.node == node }
    }

    /// Destroys a node's disk. The operator removes the node and starts a new one on its host.
    func lose(_ node: SimulatedNode) {
        note("node \(node.number) is lost")
        if node.isUp { stop(node, isPowerLoss: true) }
        node.life = .gone
        if hosts[node.host] == node.number { hosts[node.host] = nil }
        lost = node.id
        desiredStates[node.id] = .leaving
        schedule(
            .startNewNode(host: node.host), after: UInt64.random(in: 100_000...5_000_000, using: &random))
    }
}
