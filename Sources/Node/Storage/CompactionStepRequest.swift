import Admin
import Vocabulary

/// Starts one step of `martlet compact` on a member, or polls its status. It is sent as JSON in
/// `ControlRequest.members`.
struct CompactionStepRequest: Codable, Hashable, Sendable {
    /// Each step ends on all members before the next begins, because an erasure spreads from partition to partition.
    enum Step: String, Codable, CaseIterable {
        case erase, deliver, replicate, compact
    }

    /// Identifies the run and its pass.
    var compaction: String
    var step: Step

    /// `nil` if the member does not respond.
    func send(to member: NodeID, from running: RunningNode) async -> CompactionView.Node? {
        if member == running.node { return running.compactor.submit(self) }
        return await running.ask(member, self)?.decoded(CompactionView.Node.self)
    }
}
