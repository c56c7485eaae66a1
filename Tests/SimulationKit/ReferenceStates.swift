import Chat
import Codec
import Consensus
import Model
import PeerProtocol
import Storage
import Vocabulary

/// The expected state of every group, from applying each committed entry once, without batches or restarts.
struct ReferenceStates {
    private let store = InMemoryStateStore()
    private let tally = RowTally()
    /// How an entry has exceeded its `RowBudget`, if one has.
    private(set) var overrun: String?
    private(set) var metadata = ClusterMetadata()
    private(set) var metadataByEpoch: [Epoch: ClusterMetadata] = [:]
    /// The result of each entry that begins with a successful send.
    private(set) var seqs: [RaftGroupID: [LogIndex: Seq]] = [:]
    /// The groups that record outgoing events.
    private(set) var recording: Set<RaftGroupID> = []

    /// Applies the group's next entry. Group 0 has no digest here: its states are compared as a whole.
    mutating func apply(_ entry: LogEntry, of group: RaftGroupID) throws -> (StateDigest, [CommandOutcome]) {
        let digest = store.digest(group: group, generation: 0)
        guard case .command(let bytes) = entry.payload else { return (digest, []) }
        if group == .metadata {
            _ = try metadata.apply(bytes)
            metadataByEpoch[metadata.epoch] = metadata
            return (digest, [])
        }
        let view = store.view(group: group, generation: 0)
        var transaction = StateTransaction(base: MeteredStateView(base: view, tally: tally), digest: digest)
        let (commands, step) = (try Command.decode(bytes), view.stepRows)
        var outcomes: [CommandOutcome] = []
        var rows = 0
        for command in commands {
            outcomes.append(ChatMachine().apply(command, in: &transaction))
            let counts = tally.take()
            rows += counts.rows
            overrun = overrun ?? RowBudget.violation(by: command, counts, step: step)
        }
        tally.wrote(transaction.changes, entries: 1)
        rows += tally.take().rows
        let budget = RowBudget.rows(of: commands, bytes: bytes.count, step: step, members: tally.membersMax)
        if rows > budget { overrun = "it touches \(rows) rows, not at most \(budget)" }
        try store.write(transaction.changes, group: group, generation: 0, applied: entry.index)
        if case .message(let outcome)? = outcomes.first, case .success(let sent) = outcome.result {
            seqs[group, default: [:]][entry.index] = sent.seq
        }
        if case .webhook(.events)? = outcomes.first { recording.insert(group) }
        return (transaction.changes.digest, outcomes)
    }
}
