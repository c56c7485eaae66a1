/// The timeouts and limits of all groups of one shard.
package struct RaftSettings: Hashable, Sendable {
    /// The heartbeat interval (rule L1).
    package var heartbeatMilliseconds: UInt64 = 100
    /// The range of the election timeout, which is randomized for every attempt. The minimum is also the
    /// period of leader stickiness and of CheckQuorum (rule L2).
    package var electionMinMilliseconds: UInt64 = 1_000
    package var electionMaxMilliseconds: UInt64 = 2_000
    /// How long a leader that SWIM suspects must be silent before voters campaign early (rule L3).
    package var suspicionSilenceMilliseconds: UInt64 = 300
    /// The delay before the first early campaign, and between those of successive voters.
    package var suspicionTurnMilliseconds: UInt64 = 100
    /// The timeout for each phase of a leadership transfer: catching up, and the election. The thesis
    /// (section 3.10) waits an election timeout, but then a crashed target would block proposals for that
    /// long. A slower target can still win its election.
    package var transferMilliseconds: UInt64 = 300
    /// The limits on unacknowledged AppendEntries requests, per follower.
    package var inflightMessagesMax = 256
    package var inflightBytesMax = 8 << 20
    /// The limits on one AppendEntries request. A single larger entry is still sent.
    package var appendEntriesMax = 1_024
    package var appendBytesMax = 1 << 20
    /// A request above this size counts against the peer's budget in `MultiRaft.sendBudgets`.
    package var shortAppendBytes = 16 << 10
    /// A follower that lags by more entries than this is catching up. It gets pages of `catchUpEntriesMax`
    /// entries, a few at a time, so that its turns stay short and live traffic is not delayed.
    package var catchUpThreshold = 256
    package var catchUpEntriesMax = 64
    /// How long a leader keeps its backlog for a follower that acknowledges nothing.
    package var backlogMilliseconds: UInt64 = 60_000
    /// An empty replica gets a snapshot instead of a log with more entries than this. The state is never
    /// larger than the log that produced it, and is much cheaper to install than to replay.
    package var replayEntriesMax = 512
    /// The limits on one group's uncommitted proposals. Further proposals fail with `overloaded`.
    package var uncommittedProposalsMax = 4_096
    package var uncommittedBytesMax = 8 << 20
    /// A follower batches committed entries for this long, or up to `applyEntriesMax`, before it applies
    /// them. One large write is much cheaper than many small ones, and no client waits for a follower. The
    /// entry limit keeps turns short, and keeps replicas close enough to compare digests (rule R4). Group 0
    /// never batches, because every node reads it. Zero disables batching.
    package var applyMilliseconds: UInt64 = 1_500
    package var applyEntriesMax = 64

    package init() {}

    /// The time between two voters' early campaigns. It must cover PreVote, RequestVote and a disk sync.
    func suspicionTurn(roundTrip: UInt64) -> UInt64 { max(suspicionTurnMilliseconds, 2 * roundTrip + 50) }

    /// The timeout of a leadership transfer. TimeoutNow takes half a round trip, and the election a full one.
    func transferTime(roundTrip: UInt64) -> UInt64 { max(transferMilliseconds, 2 * roundTrip + 200) }
}
