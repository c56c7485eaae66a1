import Chat
import Codec
import Consensus
import Health
import Model
import PeerFrames
import PeerProtocol
import Snapshots
import Vocabulary

/// The I/O of a `ShardHost`. A node implements it with disks and sockets, and the simulation in memory.
///
/// No method blocks for long or calls the host. Slow operations report back with the `ShardInput` that their
/// comment names.
package protocol ShardPorts: AnyObject {
    associatedtype Home: MachineHome
    associatedtype View: StateView
    associatedtype Cache: CachedStateView

    // MARK: The log

    /// Appends a batch to the write-ahead log. Reports `.persisted`.
    func append(_ items: [LogItem], sequence: UInt64)
    /// The age in milliseconds of the oldest write that is not durable yet.
    var logAge: UInt64 { get }

    // MARK: The state store

    func view(of group: RaftGroupID, generation: UInt32) -> View
    func cachedView(of group: RaftGroupID, generation: UInt32) -> Cache
    /// A running total of what these views have read, in the rows that users are charged for.
    var rowsRead: Int { get }
    /// Reads the page in the background. Reports `.prefetched`, even if the generation has been removed.
    func prefetch(
        _ page: PageRead, filter: ExpiryFilter, of group: RaftGroupID, generation: UInt32,
        for read: DeferredRead)
    /// The applied index and the digest, including writes that are not durable yet.
    func mark(of group: RaftGroupID, generation: UInt32) -> StateMark
    func persistedApplied(of group: RaftGroupID, generation: UInt32) -> LogIndex
    /// Stores the changes atomically with the last entry's index (rule R1). Returns the state's digest.
    func write(
        _ transaction: StateTransaction<View>, of entries: [LogEntry], group: RaftGroupID, generation: UInt32
    ) -> StateDigest
    func remove(generation: UInt32, of group: RaftGroupID)
    func flush(_ reason: FlushReason)
    var unflushedBytes: UInt64 { get }
    func changeBacklog(_ change: BacklogChange)
    func backlogPage(of group: RaftGroupID, from index: LogIndex) -> LogPage?

    // MARK: Snapshots

    var snapshotRateLimit: any SnapshotRateLimit { get }
    /// Returns `nil` unless the stored state is at the offer's last included index. Reports `.read` when a
    /// part that the sender was waiting for is ready.
    func readSnapshot(_ offer: SnapshotOffer, generation: UInt32) -> (any SnapshotSupply)?
    /// Decompresses rows; `nil` if they are damaged.
    var unpack: @Sendable (PackedRows) -> [StatePair]? { get }
    /// Stores or discards part of an incoming snapshot. Reports `.stored`, `.failed` and `.durable`.
    func execute(_ directive: SnapshotInbox.Directive)

    // MARK: Peers

    func send(_ frames: [PeerFrame], to node: NodeID)
    func send(_ output: RaftDirectives)
    /// Sends the partitions' output. Reports `.pushed`, `.eventsSent` and `.responded`.
    func send(_ output: PartitionDirectives)
    /// Bytes that the link to a node can still queue.
    func sendBudget(for node: NodeID) -> Int
    /// This shard's share of each peer's send queue, in bytes.
    var sendBudgets: [NodeID: Int] { get }

    // MARK: The cluster

    var leaders: LeaderHints { get }
    func announceLeading(_ group: RaftGroupID, term: Term)
    func withdrawLeading(_ group: RaftGroupID)
    var liveness: [NodeID: Coordinator.Liveness] { get }
    /// Reports the new state of group 0 to every shard, as `.metadata`.
    func publish(_ metadata: ClusterMetadata)
    /// Sends a command to the leader of group 0. It may be lost.
    func proposeMetadata(_ command: MetadataCommand)
    /// Computes the plan in the background, and reports `.planned`.
    func compute(_ plan: ShardPlan)
    /// Reports `.rebalance` to the group's shard.
    func rebalance(_ group: RaftGroupID, to node: NodeID)
    /// Copies files to a move's replicas, and reports `.filesCopied`. The host repeats the call until then.
    func copyFiles(_ copy: FileCopy)
    func secretBytes(count: Int) -> [UInt8]

    // MARK: Health

    /// Accesses the `NodeHealth` that all shards of a node share.
    func withHealth<Result>(_ body: (inout NodeHealth) -> Result) -> Result
    var links: [NodeID: LinkStatus] { get }
    /// The CPU time that this shard's event loop has used.
    var cpuMilliseconds: UInt64 { get }

    // MARK: Time

    var clocks: PeerClocks { get }
    /// Polls one peer's clock, or all if `peer` is `nil`.
    func pollClock(of peer: NodeID?)
    func settleClocks(among members: [NodeID], wall: Timestamp, now: Tick)
    /// Whether `time` is within a user's quiet hours, in the user's time zone.
    func isOn(_ hours: QuietHours, at time: Timestamp) -> Bool

    // MARK: The process

    func observe(_ event: ShardEvent)
    /// Ends the process. The host does nothing more.
    func end(_ failure: ShardFailure)
}

extension ShardPorts {
    /// A shell without rate limits need not count.
    package var rowsRead: Int { 0 }
}

package enum FlushReason: Hashable, Sendable {
    /// The flush allows log compaction. Reports `.flushed` to every shard.
    case compaction
    /// The flush makes the deletion of a replica's state durable. Reports `.removed` within a few seconds.
    case removal(RaftGroupID)
    /// A new replica waits for an earlier `removal`.
    case waitingReplica
}

/// An event for logs, metrics and the simulation's checks.
package enum ShardEvent: Sendable {
    case created(RaftGroupID, ReplicaID, Configuration)
    case elected(RaftGroupID, Term)
    /// A partition that this shard leads has applied entries.
    case committed(RaftGroupID, entries: Int, outcomes: [AppliedCommand])
    /// Two replicas have different states, and the voters that could break the tie have not reported.
    case disputed(StateDispute)
    /// The members of group 0 changed, or may have.
    case metadataGroup(Configuration)
    case coordinated(MetadataCommand)
    case step(PartitionAssignment, ReplicaStep)
    case moveUndone
    /// These moves have just reached a minute without progress. `change` is the delta in the count of stuck
    /// moves.
    case movesStuck([PartitionID], change: Int)
    case snapshotSent(bytes: Int, wireBytes: Int)
    case snapshotResumed
    case snapshotInstalled(SnapshotInbox.Copy, StateMark, bytes: Int, milliseconds: UInt64)
}

/// A fatal error that ends the process.
package enum ShardFailure: Sendable {
    /// An entry that this version cannot decode must never be skipped (rule A1).
    case unreadableEntry(DecodingFailure, RaftGroupID)
    case unreadableMetadata(DecodingFailure)
    /// The local state differs from that of the other replicas after the same entries (rule R4).
    case diverged(StateDivergence)
    /// The disk was rolled back to an older state (rule M4).
    case lostLog(LostLog)
}
