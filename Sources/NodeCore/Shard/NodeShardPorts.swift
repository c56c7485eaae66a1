import Chat
import Codec
import Consensus
import Dispatch
import GatewayCore
import Health
import Logging
import Model
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Observability
import PeerFrames
import PeerProtocol
import PeerTransport
import RocksStorage
import Shard
import Snapshots
import Storage
import Vocabulary

/// The parts of a node that its shards share.
package struct ShardParts {
    let loop: any EventLoop
    let turns: TurnMeter
    let ports: NodePorts
    let storage: NodeStorage
    let flusher: StoreFlusher
    let logger: Logger
    let clock: NodeClock
    let metrics: NodeMetrics
    let roster: MemberRoster
    let snapshotPace: SnapshotRateLimiter
    /// Called with every new state of group 0, before the shards get it.
    let publish: @Sendable (ClusterMetadata) -> Void

    package init(
        loop: any EventLoop, turns: TurnMeter, ports: NodePorts, storage: NodeStorage, flusher: StoreFlusher,
        logger: Logger, clock: NodeClock, metrics: NodeMetrics, roster: MemberRoster,
        snapshotPace: SnapshotRateLimiter, publish: @escaping @Sendable (ClusterMetadata) -> Void
    ) {
        self.loop = loop
        self.turns = turns
        self.ports = ports
        self.storage = storage
        self.flusher = flusher
        self.logger = logger
        self.clock = clock
        self.metrics = metrics
        self.roster = roster
        self.snapshotPace = snapshotPace
        self.publish = publish
    }
}

extension RocksCachedView: CachedStateView {}

/// Connects one shard with the node's log, state store and peers. Used only on that shard's loop.
package final class NodeShardPorts: ShardPorts {
    package typealias Home = ActorHome

    let parts: ShardParts
    let node: NodePorts
    let store: RocksStateStore
    let storer: SnapshotStorer
    private let index: Int
    private let shardCount: Int
    private let reading = DispatchQueue(label: "martlet.snapshots.read")
    private let report: SnapshotReport
    private let tally = ReadTally()
    /// Lazy, because the mailboxes are created after the shards.
    private(set) lazy var mailbox = node.shards[index]

    init(_ settings: ShardSettings, _ parts: ShardParts) {
        self.parts = parts
        node = parts.ports
        store = parts.storage.store
        index = settings.index
        shardCount = settings.count
        report = { [node, index] in node.shards[index].post(.snapshotEvent($0)) }
        storer = SnapshotStorer(parts, report: report)
    }

    // MARK: The log

    package func append(_ items: [LogItem], sequence: UInt64) {
        parts.storage.log.append(items) { [mailbox] in mailbox.post(.persisted(sequence: sequence)) }
    }

    package var logAge: UInt64 { parts.storage.log.ageOfOldestUnsynced }

    // MARK: The state store

    package func view(of group: RaftGroupID, generation: UInt32) -> RocksStateView {
        store.view(group: group, generation: generation, tally: tally)
    }

    package var rowsRead: Int { tally.rows }

    package func cachedView(of group: RaftGroupID, generation: UInt32) -> RocksCachedView {
        RocksCachedView(view(of: group, generation: generation))
    }

    package func prefetch(
        _ page: PageRead, filter: ExpiryFilter, of group: RaftGroupID, generation: UInt32,
        for read: DeferredRead
    ) {
        parts.storage.prefetchPool.submit { [store, mailbox] state in
            guard case .active = state else { return }
            page.prefetch(
                from: RocksFrozenView(store: store, group: group, generation: generation), filter: filter)
            mailbox.post(.work(.prefetched(read)))
        }
    }

    /// When the node stops: drops the queued prefetches of all shards, and waits for the running ones.
    func stopPrefetching() { try? parts.storage.prefetchPool.syncShutdownGracefully() }

    package func mark(of group: RaftGroupID, generation: UInt32) -> StateMark {
        StateMark(
            index: store.applied(group: group, generation: generation),
            digest: store.digest(group: group, generation: generation))
    }

    package func persistedApplied(of group: RaftGroupID, generation: UInt32) -> LogIndex {
        store.persistedApplied(group: group, generation: generation)
    }

    package func write(
        _ transaction: StateTransaction<RocksStateView>, of entries: [LogEntry], group: RaftGroupID,
        generation: UInt32
    ) -> StateDigest {
        let applied = entries[entries.count - 1].index
        parts.metrics.appliedEntries.add(entries.count)
        if group != .metadata { node.files.note(transaction, of: group) }
        do {
            try store.write(transaction.changes, group: group, generation: generation, applied: applied)
        } catch {
            parts.storage.failureHandler.failed(error)
        }
        if group != .metadata { node.written.note(transaction.changes) }
        return transaction.changes.digest
    }

    package func remove(generation: UInt32, of group: RaftGroupID) {
        store.removeGeneration(group: group, generation: generation)
    }

    package func flush(_ reason: FlushReason) {
        switch reason {
        case .compaction: parts.flusher.flush { [node] in for shard in node.shards { shard.post(.flushed) } }
        case .removal(let group):
            parts.flusher.flush(.deferred) { [mailbox] in mailbox.post(.removed(group)) }
        case .waitingReplica: parts.flusher.flush {}
        }
    }

    package var unflushedBytes: UInt64 { store.unflushedBytes }

    package func changeBacklog(_ change: BacklogChange) {
        parts.storage.failureHandler.orExit { () throws(StorageFailure) in try store.apply(change) }
    }

    package func backlogPage(of group: RaftGroupID, from index: LogIndex) -> LogPage? {
        store.backlogPage(of: group, from: index)
    }

    // MARK: Snapshots

    package var snapshotRateLimit: any SnapshotRateLimit { parts.snapshotPace }

    package func readSnapshot(_ offer: SnapshotOffer, generation: UInt32) -> (any SnapshotSupply)? {
        let source = store.snapshot(group: offer.group, generation: generation)
        guard source.applied == offer.point.lastIncludedIndex else { return nil }
        // Sending whole tables needs temporary disk space, so a full disk sends rows instead.
        let sendsTables = store.hasRoomForSentTable
        let cutter = SnapshotChunker(offer, source: source, sendsTables: sendsTables) {
            [logger = parts.logger] in
            logger.warning(
                "cannot send the copy of a partition",
                metadata: ["partition": "\(offer.group.partitionName)", "error": "\($0)"])
        }
        return SnapshotReadAhead(cutter, queue: reading) { [report] in report(.read(transfer: offer.transfer))
        }
    }

    package let unpack: @Sendable (PackedRows) -> [StatePair]? = \.pairs

    package func execute(_ directive: SnapshotInbox.Directive) {
        switch directive {
        case .send(let frame, let peer): node.transport.send(.snapshot(frame), to: peer)
        case .open(let copy, let peer):
            storer.open(copy)
            parts.metrics.moving.copies.add(copy.group.partitionName)
            parts.logger.info(
                "copying partition",
                metadata: ["partition": "\(copy.group.partitionName)", "peer.node": "\(peer)"])
        case .store(let content, let bytes, let copy): storer.add(content, bytes: bytes, to: copy)
        case .seal(let copy, let applied): storer.seal(copy, applied: applied)
        case .discard(let copy): storer.discard(copy)
        }
    }

    /// Returns when no snapshot is read or written any more.
    func waitForSnapshots() {
        reading.sync {}
        storer.wait()
    }

    // MARK: Peers

    package func send(_ frames: [PeerFrame], to peer: NodeID) { node.transport.send(frames, to: peer) }

    package func send(_ output: RaftDirectives) {
        for (peer, messages) in output.messages { node.transport.send(RaftFrames.split(messages), to: peer) }
        for case (let peer, var heartbeat) in output.heartbeats {
            // The tag routes the acknowledgement back to this shard.
            heartbeat.round = HeartbeatRound.tag(heartbeat.round, shard: index)
            node.transport.send(.heartbeat(heartbeat), to: peer)
        }
        for (peer, ack) in output.heartbeatAcks {
            if let whole = node.heartbeats.combine(ack, to: peer) {
                node.transport.send(.heartbeatAck(whole), to: peer)
            }
        }
    }

    package func send(_ output: PartitionDirectives) {
        measure(output.responses)
        node.sendResponses(output.responses)
        for push in output.pushJobs {
            node.push(push.job) { [mailbox] in mailbox.post(.work(.pushed($0, push.group, push.term))) }
        }
        for job in output.eventJobs {
            node.deliver(job) { [mailbox] in mailbox.post(.work(.eventsSent($0))) }
        }
        for request in output.requests {
            node.perform(request.operation, on: index) { [mailbox] in
                mailbox.post(.work(.responded(request, $0)))
            }
        }
        node.send(output.frames { node.leader(of: $0) })
    }

    package func sendBudget(for peer: NodeID) -> Int { node.transport.sendCapacity(for: peer) }
    package var sendBudgets: [NodeID: Int] { node.transport.sendCapacities().mapValues { $0 / shardCount } }

    // MARK: The cluster

    package var leaders: LeaderHints { node.leaders.known }
    package func announceLeading(_ group: RaftGroupID, term: Term) { node.announceLeading(group, term: term) }
    package func withdrawLeading(_ group: RaftGroupID) { node.withdrawLeading(group) }
    package var liveness: [NodeID: Coordinator.Liveness] { parts.roster.liveness() }

    package func publish(_ metadata: ClusterMetadata) {
        parts.publish(metadata)
        for shard in node.shards { shard.post(.metadata(metadata)) }
    }

    package func proposeMetadata(_ command: MetadataCommand) { node.proposeMetadata(command.encoded()) }

    package func compute(_ plan: ShardPlan) {
        DispatchQueue.global().async { [mailbox] in mailbox.post(.planned(plan.compute())) }
    }

    package func rebalance(_ group: RaftGroupID, to peer: NodeID) {
        node.shard(of: group).post(.rebalance(group, to: peer))
    }

    package func copyFiles(_ copy: FileCopy) { node.copyFiles(copy) }

    package func secretBytes(count: Int) -> [UInt8] { (0..<count).map { _ in .random(in: .min ... .max) } }

    // MARK: Health

    package func withHealth<Result>(_ body: (inout NodeHealth) -> Result) -> Result {
        node.health.withLockedValue(body)
    }

    package var links: [NodeID: LinkStatus] { node.links(to: parts.roster.members) }
    package var cpuMilliseconds: UInt64 { threadCPUMicroseconds() / 1_000 }

    // MARK: Time

    package var clocks: PeerClocks { node.clocks.known }
    package func pollClock(of peer: NodeID?) { node.pollClock(of: peer) }

    package func settleClocks(among members: [NodeID], wall: Timestamp, now: Tick) {
        node.clocks.settle(members, wall: wall, now: now)
        GatewayClock.follow(node.clocks.settledTime(at: now))
    }

    package func isOn(_ hours: QuietHours, at time: Timestamp) -> Bool { hours.isOn(at: time) }
}
