import Admin
import Codec
import Consensus
import Gateway
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NodeCore
import Operations
import PeerFrames
import PeerProtocol
import PeerTransport
import Shard
import Vocabulary

/// Executes operators' commands: draining this node, and membership changes through group 0.
final class OperatorActions: Sendable {
    private let node: NodeID
    private let state: NodeState
    private let ports: NodePorts
    private let clock: NodeClock
    private let limits: Limits
    private let profile: MemberProfile
    private let expelled: [NodeID]
    private let members: MemberDirectoryService
    private let gateway: GatewayServer
    private let forwarder: MetadataForwarder
    private let handover: PartitionHandover
    private let draining = NIOLockedValueBox<Task<Void, Never>?>(nil)

    init(
        node: NodeID, state: NodeState, ports: NodePorts, clock: NodeClock, limits: Limits,
        gateway: GatewayServer, forwarder: MetadataForwarder, handover: PartitionHandover,
        profile: MemberProfile,
        expelled: [NodeID], members: MemberDirectoryService
    ) {
        self.node = node
        self.state = state
        self.ports = ports
        self.clock = clock
        self.limits = limits
        self.gateway = gateway
        self.forwarder = forwarder
        self.handover = handover
        self.profile = profile
        self.expelled = expelled
        self.members = members
    }

    /// Reconciles this node's state with group 0. It is called regularly, retries lost proposals, and applies
    /// commands that were given on other nodes. A node that was drained before it stopped returns to service
    /// this way.
    func reconcileState() {
        guard let member = state.metadata.members[node] else { return }
        for lost in expelled {
            if let known = state.metadata.members[lost], known.state != .left { propose(.expel(lost)) }
        }
        if member.profile != profile && member.state != .left { propose(.addMember(profile)) }
        // A coordinator of the previous release may wait a day before it raises the level to this build's floor.
        if state.knowsItsCluster, !state.acceptsOperations, state.metadata.featureMax >= FeatureLevel.floor {
            propose(.raiseFeatureLevel(FeatureLevel.floor))
        }
        switch (state.service, member.state) {
        case (_, .left): if state.service != .left { state.set(service: .left) }
        case (.serving, .draining), (.serving, .dead), (.leaving, .dead):
            propose(.setMemberState(node, .up))
        case (.draining, .dead), (.drained, .dead): propose(.setMemberState(node, .draining))
        case (.draining, .up): propose(.setMemberState(node, .draining))
        case (.serving, .leaving), (.draining, .leaving), (.drained, .leaving): startLeaving()
        case (.leaving, .up): serve()
        default: break
        }
    }

    private func propose(_ command: MetadataCommand) { ports.proposeMetadata(command.encoded()) }

    /// Commits a command to group 0. Retries for a few seconds if there is no leader.
    func commit(_ command: MetadataCommand) async throws(AdminRefusal) {
        var reason = "the metadata group (group 0) has no leader; retry later"
        for _ in 0..<20 {
            let response = await withCheckedContinuation { continuation in
                forwarder.take(.metadata(command.encoded())) { continuation.resume(returning: $0) }
            }
            switch response {
            case .committed: return
            case .refused(let text) where !text.contains("group 0"): throw .refused(text)
            case .refused(let text): reason = text
            default: break
            }
            guard (try? await Task.sleep(for: .milliseconds(250))) != nil else { break }
        }
        throw .unavailable(reason)
    }

    /// Returns a message for the operator, if there is one.
    @discardableResult
    func execute(_ operation: AdminOperation) async throws(AdminRefusal) -> String? {
        switch operation {
        case .drain:
            if let reason = state.metadata.refusalToDrain(node, alive: members.alive) {
                throw .refused(reason)
            }
            startDraining()
        case .undrain: try await undrain()
        case .preferZone(let zone): try await prefer(zone)
        case .setHealing(let isHealing): try await commit(.setHealing(isHealing))
        case .leave: return try await leave(node)
        case .decommission(let id): return try await leave(try member(id))
        case .recommission(let id): return try await recommission(try member(id))
        case .setReplicationFactor(let factor): return try await setReplicationFactor(factor)
        case .replace(let id): try await replace(try member(id))
        case .transfer(let partition, let id):
            try await transfer(partition, to: id.map(member))
        }
        return nil
    }

    private func member(_ id: String) throws(AdminRefusal) -> NodeID {
        guard let node = NodeID(id), state.metadata.members[node] != nil else {
            throw .notFound("there is no member \(id)")
        }
        return node
    }

    // MARK: Leaders

    private func prefer(_ zone: String?) async throws(AdminRefusal) {
        let zones = Set(state.metadata.present.filter { !$0.isGateway }.compactMap(\.profile.zone)).sorted()
        if let zone, !zones.contains(zone) {
            let advice =
                zones.isEmpty
                ? "set node.zone on the nodes first" : "the zones are \(zones.joined(separator: ", "))"
            throw .notFound("no node with replicas is in the zone '\(zone.prefix(64))'; \(advice)")
        }
        try await commit(.preferZone(zone))
    }

    // MARK: Draining

    /// Reports the node as not ready, moves its leaderships away and asks clients to reconnect elsewhere. Ends when
    /// the last client has gone, or at the deadline.
    func startDraining() {
        guard state.service == .serving || state.service == .leaving, draining.withLockedValue({ $0 }) == nil
        else { return }
        let isLeaving = state.service == .leaving
        state.set(
            service: isLeaving ? .leaving : .draining, deadline: clock.tick() + limits.drainMilliseconds)
        if !isLeaving { propose(.setMemberState(node, .draining)) }
        let targets = members.alive.subtracting([node]).sorted()
        for shard in ports.shards { shard.post(.transferLeaders(to: targets)) }
        let task = Task {
            await gateway.drain(deadlineMilliseconds: limits.drainMilliseconds)
            await waitForLeaderTransfers(unless: targets.isEmpty)
            if state.service == .draining { state.set(service: .drained) }
        }
        draining.withLockedValue { $0 = task }
    }

    /// Waits up to a few seconds until other nodes lead the partitions that this node has led.
    private func waitForLeaderTransfers(unless isAlone: Bool) async {
        if isAlone { return }
        let targets = members.alive.subtracting([node]).sorted()
        for round in 0..<100 where !ports.ownLeaderships().isEmpty {
            if round % 10 == 9 { for shard in ports.shards { shard.post(.transferLeaders(to: targets)) } }
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { return }
        }
    }

    /// Returns when a drain that was started has ended.
    func waitUntilDrained() async { await draining.withLockedValue { $0 }?.value }

    /// Cancels a drain, or a removal while this node still has replicas.
    private func undrain() async throws(AdminRefusal) {
        guard [.draining, .drained, .leaving].contains(state.service) else {
            throw .refused("this node is not draining")
        }
        try await commit(.setMemberState(node, .up))
        serve()
    }

    private func serve() {
        state.set(service: .serving)
        gateway.undrain()
        draining.withLockedValue { $0 = nil }
    }

    // MARK: Membership

    /// Clients and leaderships move away at once, replicas after other nodes have copied them. The coordinator sets
    /// the state `left` when the last replica has gone.
    private func startLeaving() {
        let deadline = state.drainDeadline
        state.set(service: .leaving, deadline: deadline)
        startDraining()
    }

    func membershipChange(for metadata: ClusterMetadata) -> MembershipChange {
        MembershipChange(
            metadata, metadataVoters: state.metadataGroup.voters.map(\.node), down: members.down(in: metadata)
        )
    }

    private func leave(_ leaving: NodeID) async throws(AdminRefusal) -> String {
        try refuseIfLeft(leaving)
        let change = membershipChange(for: state.metadata)
        if let reason = change.refusalToRemove(leaving) { throw .refused(reason) }
        try await commit(.setMemberState(leaving, .leaving))
        if leaving == node { startLeaving() }
        return change.outcomeOfRemoving(leaving)
    }

    /// Cancels a removal. The member itself returns to service when it learns of it.
    private func recommission(_ leaving: NodeID) async throws(AdminRefusal) -> String {
        let name = state.metadata.members[leaving]?.name ?? "\(leaving)"
        let tooLate = AdminRefusal.refused(
            "\(name) has already left; join it again with an empty data directory")
        // This node may not have applied a very recent decommission yet.
        for _ in 0..<20 where state.metadata.members[leaving]?.state != .leaving {
            if state.metadata.hasLeft(leaving) { throw tooLate }
            try? await Task.sleep(for: .milliseconds(50))
        }
        guard state.metadata.members[leaving]?.state == .leaving else {
            throw .refused("\(name) is not leaving")
        }
        do { try await commit(.setMemberState(leaving, .up)) } catch {
            // The command is refused only if the member has already left.
            throw error.status == tooLate.status ? tooLate : error
        }
        return "\(name) stays a member, and gets its replicas back."
    }

    private func setReplicationFactor(_ factor: Int) async throws(AdminRefusal) -> String {
        let range = ClusterMetadata.replicationFactors
        guard range.contains(factor) else {
            throw .invalid(
                "the replication factor must be between \(range.lowerBound) and \(range.upperBound)")
        }
        let metadata = state.metadata
        let disks =
            factor > metadata.replicationFactor
            ? await members.disks(of: metadata.storingMembers.map(\.node)) : [:]
        let change = membershipChange(for: metadata)
        if let reason = change.refusal(ofReplicationFactor: factor, disks: disks) { throw .refused(reason) }
        try await commit(.setReplicationFactor(UInt32(factor)))
        return change.outcome(ofReplicationFactor: factor)
    }

    func refuseIfLeft(_ member: NodeID) throws(AdminRefusal) {
        if state.metadata.hasLeft(member) { throw .refused("the member has already left") }
    }

    private func replace(_ lost: NodeID) async throws(AdminRefusal) {
        try refuseIfLeft(lost)
        if !members.down(in: state.metadata).contains(lost), members.alive.contains(lost) {
            throw .refused("the member is alive; decommission it instead")
        }
        if let reason = state.metadata.refusalToRemove(lost, alive: members.alive) {
            throw .refused(membershipChange(for: state.metadata).lostMajority ?? reason)
        }
        try await commit(.setMemberState(lost, .dead))
    }

    private func transfer(_ number: Int, to target: NodeID?) async throws(AdminRefusal) {
        guard number >= 0, number < state.metadata.partitionCount else {
            throw .notFound("there is no partition \(number)")
        }
        switch await handover.handOver(PartitionID(UInt32(number)), to: target) {
        case .committed: return
        case .refused(let reason): throw .refused(reason)
        default: throw .unavailable("partition \(number) has just changed its leader; try again")
        }
    }
}
