import Model
import Vocabulary

/// Limits the steps of erasure by age in one poll of an event loop, so that the backlogs of many partitions
/// leave room for messages. Each partition still takes a step every second.
struct AgingAllowance: Sendable {
    private var poll: UInt64 = 0
    private var taken = 0

    mutating func take(inPoll poll: UInt64, of stepsMax: Int) -> Bool {
        if poll != self.poll { (self.poll, taken) = (poll, 0) }
        taken += 1
        return taken <= stepsMax
    }
}

extension PartitionHost {
    /// Proposes the next steps of a partition's erasure by age.
    mutating func continueErasing<View: StateView>(
        in group: RaftGroupID, _ state: PartitionState<View>, logs: inout some PartitionLogs
    ) {
        guard ledPartitions[group]?.value.isRestoring == false,
            let aging = ledPartitions[group]?.value.machines.conversations.aging,
            aging.canContinue(now: state.now)
        else { return }
        let poll = state.now.tick.since(.zero) / Self.pollMilliseconds
        if aging.isBehind, !agingAllowance.take(inPoll: poll, of: limits.sizes.agingStepsPerPoll) { return }
        let commands = ledPartitions[group]?.value.machines.conversations.aging.continueErasing(
            now: state.now, reader: state.reader)
        perform((commands ?? []).map { .propose($0) }, group: group, now: state.now, logs: &logs)
    }
}
