import Model
import PeerFrames
import PeerProtocol
import Vocabulary

extension PartitionHost {
    // MARK: Frames from other partitions

    package mutating func receive<View: StateView>(
        _ items: [FanoutItem], logs: inout some PartitionLogs, states: States<View>
    ) {
        var live = LiveBatch()
        for item in items {
            let group = RaftGroupID(item.partition)
            guard ledPartitions[group]?.value.isRestoring == false else { continue }
            let state = states(group)
            let directives = ledPartitions[group]?.value.machines.users.received(
                item, now: state.now, reader: state.reader, live: &live)
            perform(directives ?? [], group: group, now: state.now, logs: &logs)
            sendFlagsIfPending(group, state: state)
            schedulePoll(of: group, now: state.now.tick) {
                $0.users.millisecondsUntilDue(now: state.now.tick)
            }
        }
        for case .push(let node, let push) in live.takePushes() { out.pushes.add(push, for: node) }
    }

    /// Handles member lists of large groups, and delivers the fan-out items that waited for them.
    package mutating func receive<View: StateView>(
        _ snapshots: [MemberSnapshot], logs: inout some PartitionLogs, states: States<View>
    ) {
        for snapshot in snapshots {
            let group = RaftGroupID(snapshot.partition)
            guard ledPartitions[group] != nil else { continue }
            let state = states(group)
            pollSoon(group, now: state.now.tick)
            let directives = ledPartitions[group]?.value.machines.users.received(
                snapshot, now: state.now, reader: state.reader)
            perform(directives ?? [], group: group, now: state.now, logs: &logs)
            sendFlagsIfPending(group, state: state)
        }
    }

    /// Responds to users' partitions that need a large group's members to deliver an item.
    package mutating func receive<View: StateView>(
        _ queries: [MemberQuery], from node: NodeID, states: States<View>
    ) {
        for query in queries {
            let group = group(of: query.conversation)
            guard ledPartitions[group] != nil else { continue }
            let state = states(group)
            pollSoon(group, now: state.now.tick)
            let snapshot = ledPartitions[group]?.value.machines.conversations.members(
                query, now: state.now, reader: state.reader)
            if let snapshot { out.snapshots.append((node, snapshot)) }
        }
    }

    package mutating func receive<View: StateView>(
        _ items: [TypingItem], logs: inout some PartitionLogs, states: States<View>
    ) {
        for item in items {
            let group = RaftGroupID(item.partition)
            guard ledPartitions[group] != nil else { continue }
            let state = states(group)
            let directives = ledPartitions[group]?.value.machines.users.received(item, reader: state.reader)
            perform(directives ?? [], group: group, now: state.now, logs: &logs)
        }
    }

    /// - Parameter isQuiet: whether a user's quiet hours are on.
    package mutating func receive<View: StateView>(
        _ items: [CallItem], logs: inout some PartitionLogs, states: States<View>,
        isQuiet: (QuietHours, Timestamp) -> Bool
    ) {
        for item in items {
            let group = RaftGroupID(item.partition)
            guard ledPartitions[group] != nil else { continue }
            let state = states(group)
            let directives = ledPartitions[group]?.value.machines.users.received(
                item, now: state.now, reader: state.reader, isQuiet: isQuiet)
            perform(directives ?? [], group: group, now: state.now, logs: &logs)
        }
    }

    package mutating func receive(_ acks: [FanoutAck]) {
        for ack in acks {
            ledPartitions[group(of: ack.conversation)]?.value.machines.conversations.acknowledged(ack)
        }
    }

    /// Handles a node's lease renewal. `renewal` has only the claims for this event loop's groups.
    package mutating func receive(_ renewal: LeaseRenewal, from node: NodeID, now: Tick) {
        let response = leases.handleRenewal(renewal, from: node, now: now) { claim in
            ledPartitions[claim.group]?.value.machines.users.confirm(claim, of: node, now: now)
        }
        if let response { out.leases.append((node, response)) }
    }

    // MARK: Responses to directives

    /// Passes another partition's response to the machine that made the request.
    package mutating func handleResponse(
        to request: PartitionRequest, _ result: OperationResponse, now: Moment, logs: inout some PartitionLogs
    ) {
        let group = request.group
        pollSoon(group, now: now.tick)
        let directives: [ChatDirective]?
        switch request.kind {
        case .flags(_, let updates):
            directives = result == .ok ? ledPartitions[group]?.value.machines.users.delivered(updates) : nil
        case .erasure(let erasure):
            directives = ledPartitions[group]?.value.machines.users.erased(erasure, result, now: now)
        case .autoJoin(let step):
            directives = ledPartitions[group]?.value.machines.users.autoJoins.handleResponse(
                to: step, result: result, now: now)
        case .index(let delivery):
            directives = ledPartitions[group]?.value.machines.indexes.handleResponse(
                to: delivery, result: result, now: now.tick)
        }
        perform(directives ?? [], group: group, now: now, logs: &logs)
    }

    /// Handles a finished push job. Ignores it if the term in which it started has ended.
    package mutating func pushed(
        _ result: PushJobResponse, group: RaftGroupID, term: Term, now: Moment, logs: inout some PartitionLogs
    ) {
        guard ledPartitions[group]?.value.term == term else { return }
        pollSoon(group, now: now.tick)
        perform(
            ledPartitions[group]?.value.machines.users.pushed(result, now: now) ?? [], group: group, now: now,
            logs: &logs)
    }

    // MARK: Cluster events

    /// Resends to a partition's new leader the fan-out that the old one did not acknowledge.
    package mutating func leaderChanged(of group: RaftGroupID) {
        if let partition = group.partition { resendFanout { $0 == partition } }
    }

    /// Resends unacknowledged fan-out to the matching partitions without waiting for its timeout.
    package mutating func resendFanout(to isConcerned: (PartitionID) -> Bool) {
        awaitingAcks.formUnion(withFanout)
        awaitingAcks = awaitingAcks.filter {
            ledPartitions[$0]?.value.machines.conversations.hasUnacknowledgedFanout == true
        }
        for other in awaitingAcks.sorted()
        where ledPartitions[other]?.value.machines.conversations.resend(to: isConcerned) == true {
            schedulePoll(of: other, by: .zero)
        }
    }

    /// Drops the sessions and watches of a node whose link broke. The sessions register again with their
    /// positions, so that no lost push is skipped.
    package mutating func peerLost(_ node: NodeID, moment: (RaftGroupID) -> Moment) {
        for group in groups where ledPartitions[group]?.value.machines.users.hasSessionsOrWatches == true {
            let now = moment(group)
            pollSoon(group, now: now.tick)
            ledPartitions[group]?.value.machines.users.lost(node, now: now)
        }
    }

    // MARK: Time

    /// The poll interval of a busy partition. Polls happen at multiples of it, so that the partitions of a
    /// loop share one disk sync and one frame per peer.
    static var pollMilliseconds: UInt64 { 60 }
    /// The longest time between two polls, so that wall-clock deadlines notice when the clock is set. It
    /// varies by partition, because polling thousands of idle ones at once would delay messages.
    private static func pollIntervalMax(of group: RaftGroupID) -> UInt64 {
        9_900 - UInt64(group.raw) * 61 % 2_000
    }

    /// Returns the partitions that are due for a poll; pass each to `tick`. Idle partitions are rarely due.
    package mutating func takeDue(now: Tick) -> [RaftGroupID] {
        var due: [RaftGroupID] = []
        while let group = polls.popDue(now: now) {
            guard let next = ledPartitions[group]?.value.nextPoll, next <= now else { continue }
            ledPartitions[group]?.value.nextPoll = Tick(.max)
            due.append(group)
        }
        return due
    }

    /// Whether `takeDue` may return something at `tick`.
    package func isDue(by tick: Tick) -> Bool { polls.next.map { $0 <= tick } ?? false }

    /// Schedules the earliest poll, after an event that may have started a timer.
    mutating func pollSoon(_ group: RaftGroupID, now: Tick) {
        schedulePoll(of: group, by: Self.nextPollTime(after: now))
    }

    /// Schedules a poll for the time that `millisecondsUntilDue` reports. Frequent events use this instead of `pollSoon`:
    /// with thousands of partitions, each message would otherwise cause three useless polls.
    mutating func schedulePoll(
        of group: RaftGroupID, now: Tick, after pause: (inout PartitionMachines<Home>) -> UInt64
    ) {
        guard let next = ledPartitions[group]?.value.nextPoll, next > Self.nextPollTime(after: now) else {
            return
        }
        let pause = min(ledPartitions[group]?.value.withMachines(pause) ?? 0, Self.pollIntervalMax(of: group))
        schedulePoll(of: group, by: Self.nextPollTime(after: now, pause: pause))
    }

    private static func nextPollTime(after now: Tick, pause: UInt64 = 0) -> Tick {
        (now + max(pause, 1)).roundedUp(to: pollMilliseconds)
    }

    mutating func schedulePoll(of group: RaftGroupID, by tick: Tick) {
        guard let next = ledPartitions[group]?.value.nextPoll, next > tick else { return }
        ledPartitions[group]?.value.nextPoll = tick
        polls.add(group, due: tick)
    }

    /// Polls one partition: runs its timers and writes its due bookkeeping.
    ///
    /// - Parameter isQuiet: whether a user's quiet hours are on. The shell handles time zones.
    package mutating func tick<View: StateView>(
        _ group: RaftGroupID, _ state: PartitionState<View>, logs: inout some PartitionLogs,
        isQuiet: (QuietHours, Timestamp) -> Bool
    ) {
        let due = ledPartitions[group]?.value.machines.tick(
            now: state.now, reader: state.reader, isQuiet: isQuiet)
        guard let due else { return }
        perform(due.directives, group: group, now: state.now, logs: &logs)
        continueErasing(in: group, state, logs: &logs)
        if ledPartitions[group]?.value.machines.isBookkeepingDue(now: state.now.tick) == true {
            writeBookkeeping(of: group, now: state.now, isForced: false, logs: &logs)
        }
        out.fanout += due.resends
        driveEvents(group, state, &logs)
        sendFlagsIfPending(group, state: state)
        schedulePoll(of: group, now: state.now.tick) { $0.millisecondsUntilDue(now: state.now) }
    }

    /// Sends members' privacy flags to their conversations, and retries after a timeout.
    ///
    /// Runs after every batch of outcomes, because a new direct conversation must learn that a user has
    /// turned off read receipts before that user's first receipt arrives.
    mutating func sendFlagsIfPending<View: StateView>(_ group: RaftGroupID, state: PartitionState<View>) {
        if ledPartitions[group]?.value.hasPendingFlags == true { sendFlags(group, state: state) }
    }

    private mutating func sendFlags<View: StateView>(_ group: RaftGroupID, state: PartitionState<View>) {
        let updates =
            ledPartitions[group]?.value.machines.users.takePendingFlags(
                now: state.now.tick, reader: state.reader) ?? []
        let parts = Dictionary(grouping: updates) { PartitionID.of($0.conversation, count: partitionCount) }
        for (partition, part) in parts.sorted(by: { $0.key < $1.key }) {
            out.requests.append(PartitionRequest(group: group, kind: .flags(partition, part)))
        }
    }

    /// Takes everything to send, at the end of each turn. Inlined so that it is specialized for `Home`.
    @inline(__always)
    package mutating func takeDirectives(now: Tick) -> PartitionDirectives {
        if !withFanout.isEmpty {
            for group in withFanout.sorted() {
                ledPartitions[group]?.value.machines.conversations.takeFanout(now: now, into: &out.fanout)
                awaitingAcks.insert(group)
            }
            withFanout.removeAll(keepingCapacity: true)
        }
        return exchange(&out, with: PartitionDirectives())
    }

    // MARK: Statistics

    package struct Statistics: Sendable {
        package var conversations = 0
        package var groups = 0
        package var users = 0
        package var sessions = 0
        package var callers = 0
        package var pushes = 0
        /// Conversations with unacknowledged fan-out.
        package var fanout = 0
        /// Whether members' privacy flags must still be sent to conversations.
        package var hasPendingFlags = false
    }

    /// Returns `nil` unless this node leads the partition.
    package func statistics(of group: RaftGroupID) -> Statistics? {
        guard let partition = ledPartitions[group]?.value else { return nil }
        let (conversations, users) = (partition.machines.conversations, partition.machines.users)
        return Statistics(
            conversations: conversations.conversationCount, groups: conversations.groupCount,
            users: users.userCount, sessions: users.sessionCount, callers: partition.callerCount,
            pushes: users.pushCount, fanout: conversations.outstandingCount,
            hasPendingFlags: users.hasPendingFlags)
    }
}
