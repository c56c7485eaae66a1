import Model
import Vocabulary

/// Runs the `EventMachine` of each led partition that has one.
extension PartitionHost {
    /// The result of an `EventJob`.
    package mutating func delivered<View: StateView>(
        _ result: EventJobResult, logs: inout some PartitionLogs, states: States<View>
    ) {
        let group = result.group
        guard led[group]?.value.term == result.term else { return }
        let state = states(group)
        led[group]?.value.machines.conversations.events?.finished(result, now: state.now.tick)
        driveEvents(group, state, &logs)
    }

    /// Of all led partitions.
    package var eventBacklog: EventBacklog {
        var total = EventBacklog()
        for partition in led.values {
            if let events = partition.value.machines.conversations.events { total.add(events.backlog) }
        }
        return total
    }

    mutating func resumeEvents<View: StateView>(_ group: RaftGroupID, _ state: PartitionState<View>) {
        guard let events = EventMachine(hasReceiver: sendsEvents, now: state.now.tick, reader: state.reader)
        else { return }
        hasEvents = true
        led[group]?.value.machines.conversations.events = events
    }

    /// Called before every operation, so that no message precedes the command that starts the recording.
    mutating func startEvents(_ group: RaftGroupID, now: Moment, _ logs: inout some PartitionLogs) {
        guard let start = led[group]?.value.machines.conversations.events?.takeStart(now: now) else { return }
        if case .failure = logs.append([start], to: group) {
            led[group]?.value.machines.conversations.events?.startRefused()
        }
    }

    mutating func driveEvents<View: StateView>(
        _ group: RaftGroupID, _ state: PartitionState<View>, _ logs: inout some PartitionLogs
    ) {
        startEvents(group, now: state.now, &logs)
        guard let term = led[group]?.value.term,
            var events = led[group]?.value.machines.conversations.events.take()
        else { return }
        let now = state.now.tick
        for (conversation, batch) in events.takeJobs(now: now, reader: state.reader) {
            out.eventJobs.append(
                EventJob(group: group, term: term, conversation: conversation, events: batch))
        }
        if let command = events.takeCommand(now: now, reader: state.reader) {
            _ = logs.append([command], to: group)
        }
        let due = events.nextDue(now: now)
        led[group]?.value.machines.conversations.events = events
        if let due { look(at: group, now: now) { _ in due.since(now) } }
    }
}
