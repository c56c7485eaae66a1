import Chat
import Codec
import Consensus
import Health
import Model
import PeerFrames
import PeerProtocol
import Snapshots
import Vocabulary

/// Everything outside a `ShardHost`: a node implements it with disks and sockets, the simulation in memory.
///
/// No method blocks for long or calls the host. What takes time reports back with the `ShardInput` that its comment names.
package protocol ShardPorts: AnyObject {
    associatedtype Home: MachineHome
    associatedtype View: StateView
    associatedtype Cache: CachedStateView

    // MARK: The log

    /// Reports `.persisted`.
    func append(_ items: [LogItem], sequence: UInt64)
    /// Milliseconds since the oldest write that is not durable yet.
    var logAge: UInt64 { get }

    // MARK: The state store

    func view(of group: RaftGroupID, generation: UInt32) -> View
    func cachedView(of group: RaftGroupID, generation: UInt32) -> Cache
    /// Reads the page in the background. Reports `.prefetched`, even if the generation has been removed.
    func prefetch(_ page: PageRead, of group: RaftGroupID, generation: UInt32, for read: DeferredRead)
    /// The applied index and the digest, including writes that are not durable yet.
    func mark(of group: RaftGroupID, generation: UInt32) -> StateMark
    func persistedApplied(of group: RaftGroupID, generation: UInt32) -> LogIndex
    /// Stores what the entries have changed, atomically with the last one's index (rule R1). Returns the state's digest.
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
    /// `nil` unless the stored state is at the offer's point. Reports `.read` when a part was awaited.
    func readSnapshot(_ offer: SnapshotOffer, generation: UInt32, format: SnapshotFormat) -> (
        any SnapshotSupply
    )?
    /// Decompresses rows; `nil` if they are damaged.
    var unpack: @Sendable (PackedRows) -> [StatePair]? { get }
    /// Reports `.stored`, `.failed` and `.durable`.
    func carryOut(_ directive: SnapshotInbox.Directive)

    // MARK: Peers

    func send(_ frames: [PeerFrame], to node: NodeID)
    /// Sends the messages and heartbeats.
    func send(_ output: RaftOutput)
    /// Reports `.pushed`, `.eventsSent` and `.answered`.
    func send(_ output: PartitionOutput)
    /// Bytes that the link to a node can still queue.
    func room(for node: NodeID) -> Int
    /// This shard's share of that, for every peer.
    var rooms: [NodeID: Int] { get }

    // MARK: The cluster

    var leaders: LeaderHints { get }
    func announceLeading(_ group: RaftGroupID, term: Term)
    func withdrawLeading(_ group: RaftGroupID)
    var liveness: [NodeID: Coordinator.Liveness] { get }
    /// Group 0 has a new state here. Reports `.metadata` to every shard.
    func publish(_ metadata: ClusterMetadata)
    /// Sends a command to the leader of group 0. It may be lost.
    func proposeMetadata(_ command: MetadataCommand)
    /// Computes the plan in the background, and reports `.planned`.
    func compute(_ plan: ShardPlan)
    /// Reports `.rebalance` to the group's shard.
    func rebalance(_ group: RaftGroupID, to node: NodeID)
    /// Reports `.filesCopied`. Called again until then.
    func copyFiles(_ copy: FileCopy)
    func secretBytes(count: Int) -> [UInt8]

    // MARK: Health

    /// All shards of a node share it.
    func withHealth<Result>(_ body: (inout NodeHealth) -> Result) -> Result
    var links: [NodeID: LinkStatus] { get }
    /// The CPU time that this shard's event loop has used.
    var cpuMilliseconds: UInt64 { get }

    // MARK: Time

    var clocks: PeerClocks { get }
    /// `nil` asks all peers.
    func askClock(of peer: NodeID?)
    /// Records the time that the members agree on.
    func settleClocks(among members: [NodeID], wall: Timestamp, now: Tick)
    /// Whether quiet hours are on, in their time zone.
    func isOn(_ hours: QuietHours, at time: Timestamp) -> Bool

    // MARK: The process

    func observe(_ event: ShardEvent)
    /// Ends the process. The host does nothing more.
    func end(_ failure: ShardFailure)
}

package enum FlushReason: Hashable, Sendable {
    /// So that the logs can be compacted. Reports `.flushed` to every shard.
    case compaction
    /// So that a former replica's state cannot reappear. Reports `.removed` within a few seconds.
    case removal(RaftGroupID)
    /// A new replica waits for an earlier `removal`.
    case waitingReplica
}

/// What the host reports for logs, metrics and the simulation's checks.
package enum ShardEvent: Sendable {
    case created(RaftGroupID, ReplicaID, Configuration)
    case elected(RaftGroupID, Term)
    /// A partition that is led here has applied entries.
    case committed(RaftGroupID, entries: Int, outcomes: [AppliedCommand])
    /// One of two replicas is wrong, and the voters that could say which are away.
    case disputed(StateDispute)
    /// The members of group 0 changed, or may have.
    case metadataGroup(Configuration)
    case coordinated(MetadataCommand)
    case step(PartitionAssignment, ReplicaStep)
    case moveUndone
    /// These moves have now made no progress for a minute. `change` is how the number of all such moves has changed.
    case movesStuck([PartitionID], change: Int)
    case snapshotSent(bytes: Int, wireBytes: Int)
    case snapshotResumed
    case snapshotInstalled(SnapshotInbox.Copy, StateMark, bytes: Int, milliseconds: UInt64)
}

/// Why a node must not go on.
package enum ShardFailure: Sendable {
    /// What is not understood is never skipped (rule A1).
    case unreadableEntry(DecodingFailure, RaftGroupID)
    case unreadableMetadata(DecodingFailure)
    /// The state here is not what the others made of the same log (rule R4).
    case diverged(StateDivergence)
    /// The disk was set back to an older state (rule M4).
    case lostLog(LostLog)
}
