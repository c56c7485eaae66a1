import Model
import Vocabulary

/// Runs the `EventMachine`s of the partitions that this shard leads.
extension PartitionHost {
    package mutating func delivered<View: StateView>(
        _ result: EventJobResult, logs: inout some PartitionLogs, states: States<View>
    ) {
        let group = result.group
        guard ledPartitions[group]?.value.term == result.term else { return }
        let state = states(group)
        ledPartitions[group]?.value.machines.conversations.events.finished(result, now: state.now)
        driveEvents(group, state, &logs)
    }

    /// The total over all partitions that this shard leads.
    package var eventBacklog: EventBacklog {
        var total = EventBacklog()
        for partition in ledPartitions.values {
            if let events = partition.value.machines.conversations.events.backend {
                total.add(events.backlog)
            }
        }
        return total
    }

    mutating func resumeEvents<View: StateView>(_ group: RaftGroupID, _ state: PartitionState<View>) {
        let events = EventReceivers(
            types: eventTypes, sizes: limits.sizes, now: state.now.tick, reader: state.reader)
        ledPartitions[group]?.value.machines.conversations.events = events
    }

    /// Proposes the command that starts recording events, if needed. Runs before every operation, so that no
    /// message is missed.
    mutating func startEvents(_ group: RaftGroupID, _ logs: inout some PartitionLogs) {
        guard !eventTypes.isEmpty,
            let start = ledPartitions[group]?.value.machines.conversations.events.backend?.start(),
            !start.isEmpty,
            case .success = logs.append(start.map { .webhook($0) }, to: group)
        else { return }
        ledPartitions[group]?.value.machines.conversations.events.backend?.started(start)
    }

    mutating func driveEvents<View: StateView>(
        _ group: RaftGroupID, _ state: PartitionState<View>, _ logs: inout some PartitionLogs
    ) {
        guard ledPartitions[group]?.value.machines.conversations.events.isEmpty == false else { return }
        startEvents(group, &logs)
        for receiver in ledPartitions[group]?.value.machines.conversations.events.receivers ?? [] {
            driveEvents(of: receiver, group, state, &logs)
        }
    }

    private mutating func driveEvents<View: StateView>(
        of receiver: UserID?, _ group: RaftGroupID, _ state: PartitionState<View>,
        _ logs: inout some PartitionLogs
    ) {
        guard let term = ledPartitions[group]?.value.term,
            var events = ledPartitions[group]?.value.machines.conversations.events.take(receiver)
        else { return }
        let now = state.now.tick
        let reader = state.reader.hiding(expiryFilter(at: state.now))
        let jobs = ledPartitions[group]?.value.machines.conversations.events.takeJobs(
            of: &events, now: state.now, reader: reader)
        for (conversation, batch, maySkip) in jobs ?? [] {
            out.eventJobs.append(
                EventJob(
                    group: group, term: term, conversation: conversation, bot: receiver, events: batch.events,
                    end: batch.end, maySkip: maySkip))
        }
        if let command = events.takeCommand(now: now, reader: state.reader) {
            _ = logs.append([command], to: group)
        }
        let due = events.nextDue(now: now)
        ledPartitions[group]?.value.machines.conversations.events.putBack(events, of: receiver)
        if let due { schedulePoll(of: group, now: now) { _ in due.since(now) } }
    }
}
