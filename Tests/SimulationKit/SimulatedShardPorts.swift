import Chat
import Codec
import Consensus
import Health
import Membership
import Model
import PeerFrames
import PeerProtocol
import Shard
import Snapshots
import Storage
import Vocabulary

/// The ports of a simulated node's `ShardHost`. The state store is accessed synchronously. All other calls
/// are queued as directives, because checks and scenarios can inspect the host only between its turns.
final class SimulatedShardPorts: ShardPorts {
    typealias Home = PlainMachineHome

    enum Directive {
        case append([LogItem], sequence: UInt64)
        /// `digest` is `nil` if the state was deliberately made to diverge.
        case applied([LogEntry], RaftGroupID, after: LogIndex, digest: StateDigest?)
        case flush(FlushReason)
        case prefetch(DeferredRead)
        case snapshot(SnapshotInbox.Directive)
        case frames([PeerFrame], to: NodeID)
        case raft(RaftDirectives)
        case partitions(PartitionDirectives)
        case leading(RaftGroupID, Term)
        case notLeading(RaftGroupID)
        case publish(ClusterMetadata)
        case propose(MetadataCommand)
        case compute(ShardPlan)
        case copyFiles(FileCopy)
        case askClock(NodeID?)
        case event(ShardEvent)
        /// A completion handler for one of the simulation's own requests.
        case call(() -> Void)
    }

    private unowned let simulation: Simulation
    private let id: NodeID
    private var node: SimulatedNode { simulation.node(id) }
    private let store: InMemoryStateStore
    var directives: [Directive] = []
    var failure: ShardFailure?
    let snapshotRateLimit: any SnapshotRateLimit
    let unpack: @Sendable (PackedRows) -> [StatePair]? = \.pairs

    init(_ simulation: Simulation, of id: NodeID, store: InMemoryStateStore) {
        self.simulation = simulation
        self.id = id
        self.store = store
        snapshotRateLimit = SnapshotRateLimiter(bytesPerSecond: simulation.plan.moveBytesPerSecond)
    }

    /// Wraps a completion handler so that it runs after the host's turn.
    func deferred<Value>(_ body: @escaping (Value) -> Void) -> @Sendable (Value) -> Void {
        // `nonisolated(unsafe)` is safe here, because a simulation runs on one thread.
        nonisolated(unsafe) let call = { [unowned self] (value: Value) in
            directives.append(.call { body(value) })
        }
        return { call($0) }
    }

    func append(_ items: [LogItem], sequence: UInt64) {
        simulation.meter?.appended(items, on: id)
        if simulation.plan.chat.hasRetention || simulation.plan.chat.hasTimers
            || simulation.plan.hasSharedClocks
        {
            for case .entries(_, _, let entries) in items { simulation.chat.checker.appended(entries) }
        }
        directives.append(.append(items, sequence: sequence))
    }

    var logAge: UInt64 { node.disk.age(at: simulation.now) / 1_000 }

    // MARK: The state store

    func view(of group: RaftGroupID, generation: UInt32) -> MeteredStateView {
        let base = store.view(group: group, generation: generation)
        return MeteredStateView(
            base: base, tally: simulation.turnRows, meter: simulation.meter.map { ($0, id, group) })
    }

    func cachedView(of group: RaftGroupID, generation: UInt32) -> SimulatedCache {
        let isCold = simulation.plan.hasColdReads && simulation.random.chance(percent: 70)
        let hits = isCold ? Int.random(in: 0...5, using: &simulation.random) : Int.max
        return SimulatedCache(view(of: group, generation: generation), hits: hits)
    }

    func prefetch(
        _ page: PageRead, filter: ExpiryFilter, of group: RaftGroupID, generation: UInt32,
        for read: DeferredRead
    ) {
        page.prefetch(from: view(of: group, generation: generation), filter: filter)
        directives.append(.prefetch(read))
    }

    func mark(of group: RaftGroupID, generation: UInt32) -> StateMark {
        StateMark(
            index: store.applied(group: group, generation: generation),
            digest: store.digest(group: group, generation: generation))
    }

    func persistedApplied(of group: RaftGroupID, generation: UInt32) -> LogIndex {
        store.persistedApplied(group: group, generation: generation)
    }

    func write(
        _ transaction: StateTransaction<MeteredStateView>, of entries: [LogEntry], group: RaftGroupID,
        generation: UInt32
    ) -> StateDigest {
        var changes = transaction.changes
        if simulation.shouldDiverge(group, on: node) { changes.set(PlantedStates.key, [1]) }
        let before = store.applied(group: group, generation: generation)
        simulation.orFail {
            try store.write(
                changes, group: group, generation: generation, applied: entries[entries.count - 1].index)
        }
        simulation.meter?.wrote(changes, through: entries[entries.count - 1].index, in: group, on: id)
        simulation.turnRows.wrote(changes, entries: entries.count)
        let isWrong = isPlanted(group, generation: generation)
        directives.append(.applied(entries, group, after: before, digest: isWrong ? nil : changes.digest))
        return changes.digest
    }

    private func isPlanted(_ group: RaftGroupID, generation: UInt32) -> Bool {
        simulation.plan.divergesStates
            && view(of: group, generation: generation).value(of: PlantedStates.key) != nil
    }

    func remove(generation: UInt32, of group: RaftGroupID) {
        store.removeGeneration(group: group, generation: generation)
    }

    func flush(_ reason: FlushReason) { directives.append(.flush(reason)) }
    var unflushedBytes: UInt64 { 0 }
    func changeBacklog(_ change: BacklogChange) { simulation.orFail { try store.apply(change) } }

    func backlogPage(of group: RaftGroupID, from index: LogIndex) -> LogPage? {
        simulation.count(.backlogPages)
        return store.backlogPage(of: group, from: index)
    }

    // MARK: Snapshots

    func readSnapshot(_ offer: SnapshotOffer, generation: UInt32) -> (any SnapshotSupply)? {
        let source = store.snapshot(group: offer.group, generation: generation)
        // A deliberately diverged replica supplies no snapshot, because the simulation does not cover that
        // case.
        guard source.applied == offer.point.lastIncludedIndex, !isPlanted(offer.group, generation: generation)
        else {
            return nil
        }
        simulation.note(
            "\(node.number) offers a snapshot of \(offer.group) at \(offer.point.lastIncludedIndex) to \(offer.to)"
        )
        return SnapshotChunker(
            offer, source: source, sendsTables: true, chunkBytes: simulation.plan.chunkBytes)
    }

    func execute(_ directive: SnapshotInbox.Directive) { directives.append(.snapshot(directive)) }

    // MARK: Peers

    func send(_ frames: [PeerFrame], to peer: NodeID) { directives.append(.frames(frames, to: peer)) }
    func send(_ output: RaftDirectives) { directives.append(.raft(output)) }
    func send(_ output: PartitionDirectives) { directives.append(.partitions(output)) }

    func sendBudget(for peer: NodeID) -> Int {
        let link = SimulatedNetwork.Link(from: node.number, to: SimulatedNode.number(of: peer))
        return simulation.network.isOpen(link) ? 4 << 20 : 0
    }

    /// Links have no queues here.
    var sendBudgets: [NodeID: Int] { [:] }

    // MARK: The cluster

    var leaders: LeaderHints { node.leaders }
    func announceLeading(_ group: RaftGroupID, term: Term) { directives.append(.leading(group, term)) }
    func withdrawLeading(_ group: RaftGroupID) { directives.append(.notLeading(group)) }
    var liveness: [NodeID: Coordinator.Liveness] { node.liveness }
    func publish(_ metadata: ClusterMetadata) { directives.append(.publish(metadata)) }
    func proposeMetadata(_ command: MetadataCommand) { directives.append(.propose(command)) }
    func compute(_ plan: ShardPlan) { directives.append(.compute(plan)) }
    func rebalance(_ group: RaftGroupID, to peer: NodeID) { node.inputs.append(.rebalance(group, to: peer)) }
    func copyFiles(_ copy: FileCopy) { directives.append(.copyFiles(copy)) }
    func secretBytes(count: Int) -> [UInt8] {
        (0..<count).map { _ in .random(in: 0...255, using: &simulation.random) }
    }

    // MARK: Health

    func withHealth<Result>(_ body: (inout NodeHealth) -> Result) -> Result { body(&node.health) }
    var cpuMilliseconds: UInt64 { node.cpuMicroseconds / 1_000 }

    var links: [NodeID: LinkStatus] {
        let withoutUDP = node.swim?.membersWithoutUDP ?? []
        var links: [NodeID: LinkStatus] = [:]
        for (peer, incarnation) in node.incarnations {
            let out = SimulatedNetwork.Link(from: node.number, to: SimulatedNode.number(of: peer))
            var link = LinkStatus()
            link.bootEpoch = incarnation.bootEpoch
            link.isSending = simulation.network.isOpen(out)
            link.isReceiving = simulation.network.isOpen(SimulatedNetwork.Link(from: out.to, to: out.from))
            link.connections = UInt64(simulation.network.epoch(of: out))
            link.isUDPFailing = withoutUDP.contains(peer)
            links[peer] = link
        }
        return links
    }

    // MARK: Time

    var clocks: PeerClocks { node.clocks }
    func pollClock(of peer: NodeID?) { directives.append(.askClock(peer)) }

    func settleClocks(among members: [NodeID], wall: Timestamp, now: Tick) {
        node.clocks.settle(members, wall: wall, now: now)
    }

    /// In simulations, quiet hours last all day.
    func isOn(_ hours: QuietHours, at time: Timestamp) -> Bool { true }

    func observe(_ event: ShardEvent) { directives.append(.event(event)) }
    func end(_ failure: ShardFailure) { self.failure = failure }
}
