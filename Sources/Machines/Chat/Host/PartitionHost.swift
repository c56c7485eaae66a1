import Model
import PeerFrames
import PeerProtocol
import Vocabulary

/// Runs the partitions that one event loop leads. It executes their machines' `ChatDirective`s, and matches
/// applied log entries to waiting requests.
///
/// The shell passes in each event with access to the logs and the partitions' state. At the end of a turn, it
/// calls `takeDirectives` and sends the result. A real node, the simulation and the tests differ only in
/// their shells.
package struct PartitionHost<Home: MachineHome>: Sendable {
    /// Returns the current time and a partition's applied state.
    package typealias States<View: StateView> = (RaftGroupID) -> PartitionState<View>

    private struct WaitingRead: Sendable {
        var group: RaftGroupID
        var caller: Caller
        var operation: Operation
    }

    private let node: NodeID
    private(set) var limits: Limits
    private let pushRules: PushMachine.Rules
    private let home: Home
    /// The cluster's partition count, set when the first leadership starts.
    private(set) var partitionCount = 1
    var ledPartitions = GroupTable<CopyOnWrite<LedPartition<Home>>>()
    /// The keys of `ledPartitions`, ascending.
    package private(set) var groups: [RaftGroupID] = []
    /// Reads that wait for a confirmation of the leadership (rule Q1).
    private var reads: [UInt64: WaitingRead] = [:]
    private var lastRead: UInt64 = 0
    /// Enforces the order in which each router sent its requests.
    private var gate = StreamGate()
    /// Partitions that may have new fan-out items.
    var withFanout: Set<RaftGroupID> = []
    /// Partitions that sent fan-out earlier, and may still wait for acknowledgements.
    var awaitingAcks: Set<RaftGroupID> = []
    /// Scheduled polls. An entry is ignored unless the partition's `nextPoll` is due as well.
    var polls = DueQueue<RaftGroupID>()
    var leases = LeaseTable()
    var agingAllowance = AgingAllowance()
    var out = PartitionDirectives()
    /// Refuses new messages while this node's disk is nearly full.
    package var isDiskLow = false
    /// The events that this node sends to the operator's backend; empty without one. Set it before any partition is led.
    package var eventTypes: EventTypes = []

    package init(node: NodeID, limits: Limits, push pushRules: PushMachine.Rules, home: Home) {
        self.node = node
        self.limits = limits
        self.pushRules = pushRules
        self.home = home
    }

    package func leads(_ group: RaftGroupID) -> Bool { ledPartitions[group] != nil }

    /// Replaces this node's own limits with the most cautious ones of all members (rule Y3).
    package mutating func adopt(_ agreed: DeletionLimits, now: Tick) {
        limits.retentionMilliseconds = agreed.retentionMilliseconds
        limits.devicesMax = agreed.devicesMax
        for group in groups {
            ledPartitions[group]?.value.machines.conversations.aging.retention.setPeriod(
                milliseconds: agreed.retentionMilliseconds)
            pollSoon(group, now: now)
        }
    }

    /// Reschedules expiry and retention after the group's clock has jumped or been proven correct.
    package mutating func timeChanged(in group: RaftGroupID, now: Tick) {
        ledPartitions[group]?.value.machines.conversations.aging.timeChanged()
        pollSoon(group, now: now)
    }

    package func expiryFilter(at now: Moment) -> ExpiryFilter {
        ExpiryFilter(now, retentionMilliseconds: limits.retentionMilliseconds)
    }

    // MARK: Leaderships

    /// Starts a partition's machines. Call it once the first entry of this leader's term is applied, so that
    /// the state includes everything committed before.
    package mutating func startLeading<View: StateView>(
        _ group: RaftGroupID, term: Term, partitionCount: Int, _ state: PartitionState<View>
    ) {
        guard let partition = group.partition, ledPartitions[group] == nil else { return }
        self.partitionCount = partitionCount
        var machines = PartitionMachines(
            partition: partition, partitionCount: partitionCount, limits: limits, push: pushRules, home: home)
        machines.started(state.reader, now: state.now)
        ledPartitions.insert(CopyOnWrite(LedPartition(term: term, machines: machines)), for: group)
        if !machines.isRestoring { resumeEvents(group, state) }
        groups.insert(group, at: groups.firstIndex { $0 > group } ?? groups.count)
        withFanout.insert(group)
        // Many leaderships start at once when a node dies, so their first polls are staggered.
        schedulePoll(of: group, by: state.now.tick + UInt64(group.raw) % Self.pollMilliseconds)
    }

    /// Drops a partition's machines and declines its waiting requests, so that routers retry them.
    package mutating func stopLeading(_ group: RaftGroupID) {
        if Mutant.plants(.leadershipEndMissed) { return }
        guard let partition = ledPartitions[group].take() else { return }
        groups.removeAll { $0 == group }
        for caller in partition.value.allCallers { decline(caller, group: group, isInterrupted: true) }
        for (read, waiting) in reads.sorted(by: { $0.key < $1.key }) where waiting.group == group {
            reads[read] = nil
            decline(waiting.caller, group: group)
        }
    }

    // MARK: Requests

    /// Admits a request on the leader, unless an earlier one in its stream was declined. A write is proposed
    /// (step 2 on the path of a message), and a read waits for a confirmation of the leadership.
    ///
    /// - Parameter isOverdue: the request has been queued for too long, and is refused as overloaded.
    package mutating func admit<View: StateView>(
        _ operation: Operation, group: RaftGroupID, from caller: Caller, at streamPosition: StreamPosition,
        isOverdue: Bool = false, logs: inout some PartitionLogs, states: States<View>
    ) {
        guard gate.admits(streamPosition, from: source(of: caller, group: group)),
            let waiting = ledPartitions[group]?.value.callerCount
        else {
            let isOverloaded =
                leads(group) && gate.isOverloaded(streamPosition, from: source(of: caller, group: group))
            return isOverloaded ? shed(caller, group: group) : decline(caller, group: group)
        }
        guard !isOverdue, waiting + reads.count < limits.proposalsMax else {
            return shed(caller, group: group)
        }
        let state = states(group)
        if operation.mustConfirm(state.reader) {
            lastRead += 1
            guard logs.confirm(lastRead, of: group) else { return decline(caller, group: group) }
            reads[lastRead] = WaitingRead(group: group, caller: caller, operation: operation)
            return
        }
        guard case .conversation(let id, .write(.send(let request))) = operation else {
            return execute(operation, group: group, caller: caller, state: state, logs: &logs)
        }
        let origin = source(of: caller, group: group)
        let overtaking = gate.refusal(
            of: request, in: id, from: origin, followsAnother: OperationRouter.followsAnother(caller.request))
        let responseCount = out.responses.count
        if let refusal = isDiskLow ? Self.diskLow : overtaking, !state.reader.hasStored(request) {
            respond(to: caller, with: .result(.refused(refusal)))
        } else {
            execute(operation, group: group, caller: caller, state: state, logs: &logs)
        }
        // A send gets a temporary refusal at once, or never.
        if out.responses.count > responseCount, case .result(.refused(let refusal))? = out.responses.last?.1,
            refusal.code.isTemporary
        {
            gate.refused(request, in: id, from: origin, with: refusal)
        }
    }

    /// Completes a read that waited for `PartitionLogs.confirm`. If `isLeader`, the state must include
    /// everything that was committed before the read.
    package mutating func confirmed<View: StateView>(
        _ read: UInt64, isLeader: Bool, logs: inout some PartitionLogs, states: States<View>
    ) {
        guard let read = reads.removeValue(forKey: read) else { return }
        guard isLeader, ledPartitions[read.group] != nil else {
            return decline(read.caller, group: read.group)
        }
        execute(
            read.operation, group: read.group, caller: read.caller, state: states(read.group), logs: &logs)
    }

    package func caller(ofRead read: UInt64) -> Caller? { reads[read]?.caller }

    /// Tells a caller how many rows its request has read. That must arrive before the response.
    package mutating func report(rows: Int, to caller: Caller) {
        out.responses.insert((caller, .rowsRead(UInt32(clamping: rows))), at: 0)
    }

    /// The page that a waiting read requests; `nil` for other reads.
    package mutating func page(of read: UInt64) -> PageRead? {
        guard let read = reads[read], let page = PageRead(read.operation) else { return nil }
        return ledPartitions[read.group]?.value.isRestoring == false ? page : nil
    }

    /// Serves a confirmed read from the cache. Returns false on a miss: prefetch the page, then call the
    /// `confirmed` overload without a cache.
    package mutating func confirmed<View: StateView>(
        _ token: UInt64, _ page: PageRead, from cache: some CachedStateView, _ state: PartitionState<View>,
        logs: inout some PartitionLogs
    ) -> Bool {
        guard let read = reads[token],
            let result = ledPartitions[read.group]?.value.machines.conversations.cachedResponse(
                to: page, from: cache, now: state.now, reader: state.reader)
        else { return false }
        reads[token] = nil
        startEvents(read.group, &logs)
        respond(to: read.caller, with: .result(result))
        pollSoon(read.group, now: state.now.tick)
        return true
    }

    private mutating func execute<View: StateView>(
        _ operation: Operation, group: RaftGroupID, caller: Caller, state: PartitionState<View>,
        logs: inout some PartitionLogs
    ) {
        guard let token = ledPartitions[group]?.value.token(for: caller) else { return }
        startEvents(group, &logs)
        let directives = ledPartitions[group]?.value.machines.handle(
            token, operation, now: state.now, reader: state.reader)
        perform(directives ?? [], group: group, now: state.now, logs: &logs)
        // These common operations affect only one machine, so check only its timers.
        switch operation {
        case .conversation(_, .write(.send)):
            schedulePoll(of: group, now: state.now.tick) {
                $0.conversations.millisecondsUntilDue(now: state.now)
            }
        case .user(_, .write(.deviceAcks)):
            schedulePoll(of: group, now: state.now.tick) {
                $0.users.millisecondsUntilDue(now: state.now.tick)
            }
        default: pollSoon(group, now: state.now.tick)
        }
    }

    private func source(of caller: Caller, group: RaftGroupID) -> StreamGate.Source {
        StreamGate.Source(node: caller.node, request: caller.request, group: group)
    }

    package mutating func respond(to caller: Caller, with response: PeerResponse) {
        out.responses.append((caller, response))
    }

    /// Responds that this node does not lead the group. The router retries this request, and all later ones,
    /// with the next leader.
    ///
    /// - Parameter isInterrupted: the request was proposed, and its outcome is unknown.
    private mutating func decline(_ caller: Caller, group: RaftGroupID, isInterrupted: Bool = false) {
        gate.declined(source(of: caller, group: group))
        respond(to: caller, with: isInterrupted ? .interrupted(hint: nil) : .notLeader(hint: nil))
    }

    /// Refuses a request as overloaded. Later requests of its stream are refused too, or they would overtake
    /// it (guarantee G5).
    private mutating func shed(_ caller: Caller, group: RaftGroupID) {
        if !Mutant.plants(.overloadKeepsStream) { gate.overloaded(source(of: caller, group: group)) }
        respond(to: caller, with: .overloaded)
    }

    // MARK: The log

    /// Passes the outcomes of applied commands to the machines, in log order, and responds to the requests
    /// that waited for them (step 3 on the path of a message).
    package mutating func applied<View: StateView>(
        _ outcomes: [AppliedCommand], group: RaftGroupID, _ state: PartitionState<View>,
        logs: inout some PartitionLogs
    ) {
        guard ledPartitions[group] != nil else { return }
        for (index, outcome) in outcomes {
            let tokens = ledPartitions[group]?.value.takeWaiting(at: index) ?? []
            let directives = ledPartitions[group]?.value.machines.applied(
                outcome, for: tokens, now: state.now, reader: state.reader)
            perform(directives ?? [], group: group, now: state.now, logs: &logs)
            // These common outcomes affect only one machine, so check only its timers.
            switch outcome {
            case .message, .receipts, .fanoutProgressed:
                schedulePoll(of: group, now: state.now.tick) {
                    $0.conversations.millisecondsUntilDue(now: state.now)
                }
            case .inbox, .deviceAcks:
                schedulePoll(of: group, now: state.now.tick) {
                    $0.users.millisecondsUntilDue(now: state.now.tick)
                }
            case .restore(let outcome) where outcome.stage == .finished: endRestore(group, state: state)
            default: pollSoon(group, now: state.now.tick)
            }
        }
        driveEvents(group, state, &logs)
        withFanout.insert(group)
        sendFlagsIfPending(group, state: state)
    }

    /// Restarts the partition's machines after a restore, as after an election. No other proposal is in
    /// flight then.
    private mutating func endRestore<View: StateView>(_ group: RaftGroupID, state: PartitionState<View>) {
        guard let partition = ledPartitions[group]?.value, partition.machines.isRestoring else { return }
        stopLeading(group)
        startLeading(group, term: partition.term, partitionCount: partitionCount, state)
    }

    // MARK: Directives

    mutating func perform(
        _ directives: [ChatDirective], group: RaftGroupID, now: Moment, logs: inout some PartitionLogs
    ) {
        for directive in directives {
            switch directive {
            case .propose(let command, let tokens):
                propose(command, for: tokens, group: group, now: now, logs: &logs)
            case .respond(let token, .opened(var opened)):
                let filter = expiryFilter(at: now)
                for index in opened.settings.indices { filter.hidePreview(ofPushed: &opened.settings[index]) }
                respond(toToken: token, with: .opened(opened), group: group)
            case .respond(let token, let result): respond(toToken: token, with: result, group: group)
            case .share(let token, let earlier): ledPartitions[group]?.value.share(token, with: earlier)
            case .push(let node, var push):
                if case .settings(var row) = push.event {
                    expiryFilter(at: now).hidePreview(ofPushed: &row)
                    push.event = .settings(row)
                }
                out.pushes.add(push, for: node)
            case .acknowledge(let ack): out.acks.append((self.group(of: ack.conversation), ack))
            case .queryMembers(let query): out.queries.append((self.group(of: query.conversation), query))
            case .typing(let items): out.typing += items
            case .calls(let items): out.calls += items
            case .eraseMember(let request):
                out.requests.append(PartitionRequest(group: group, kind: .erasure(request)))
            case .autoJoin(let step):
                out.requests.append(PartitionRequest(group: group, kind: .autoJoin(step)))
            case .feedIndex(let delivery):
                out.requests.append(PartitionRequest(group: group, kind: .index(delivery)))
            case .notify(let job):
                guard let term = ledPartitions[group]?.value.term else { continue }
                out.pushJobs.append(PushDirective(job: job, group: group, term: term))
            case .recordLastSeen, .recordDeviceVersion, .presenceChanged, .sessionToggled:
                preconditionFailure("a partition merges \(directive) itself")
            }
        }
    }

    /// Appends a command, and pending bookkeeping, as one entry. The command comes first, because the
    /// requests get the first outcome.
    private mutating func propose(
        _ command: Command, for tokens: [UInt64], group: RaftGroupID, now: Moment,
        logs: inout some PartitionLogs
    ) {
        if let begin = ledPartitions[group]?.value.machines.sweeps.beginning(before: command, now: now) {
            append([begin], for: [], group: group, now: now.tick, logs: &logs)
        }
        // Log finished push jobs first: a settings change may delete the push outbox row that they refer to,
        // if the conversation is fully read.
        if case .account(let account) = command, case .settings = account.change,
            let marks = ledPartitions[group]?.value.machines.users.push.marks.takeCommand()
        {
            append([marks], for: [], group: group, now: now.tick, logs: &logs)
        }
        var commands = [command]
        if case .registerDevice(var registration) = command {
            let isTemporary =
                registration.device.text.hasPrefix(TemporaryDevices.prefix)
            registration.devicesMax = isTemporary ? TemporaryDevices.marker : limits.devicesMax
            commands = [.registerDevice(registration)]
        }
        if let user = commands[0].userOfTemporaryDevice,
            let use = ledPartitions[group]?.value.machines.users.useOfConnectedDevices(of: user, at: now.wall)
        {
            append([use], for: [], group: group, now: now.tick, logs: &logs)
        }
        ledPartitions[group]?.value.machines.takeBookkeeping(now: now, isForced: false, into: &commands)
        append(commands, for: tokens, group: group, now: now.tick, logs: &logs)
    }

    /// Proposes pending bookkeeping. Force it before a leadership transfer, to avoid redeliveries.
    package mutating func writeBookkeeping(
        of group: RaftGroupID, now: Moment, isForced: Bool = true, logs: inout some PartitionLogs
    ) {
        var commands: [Command] = []
        ledPartitions[group]?.value.machines.takeBookkeeping(now: now, isForced: isForced, into: &commands)
        if !commands.isEmpty { append(commands, for: [], group: group, now: now.tick, logs: &logs) }
    }

    private mutating func append(
        _ commands: [Command], for tokens: [UInt64], group: RaftGroupID, now: Tick,
        logs: inout some PartitionLogs
    ) {
        let refusal: AppendFailure
        switch logs.append(commands, to: group) {
        case .success(let index): return ledPartitions[group]?.value.proposed(at: index, for: tokens) ?? ()
        case .failure(let reason): refusal = reason
        }
        var tokens = tokens
        for command in commands.prefix(Mutant.plants(.ridersDropped) ? 1 : .max) {
            tokens += ledPartitions[group]?.value.machines.refused(command, now: now) ?? []
        }
        pollSoon(group, now: now)
        for token in tokens {
            for caller in ledPartitions[group]?.value.takeCallers(token) ?? [] {
                if refusal == .overloaded {
                    shed(caller, group: group)
                } else {
                    decline(caller, group: group)
                }
            }
        }
    }

    private mutating func respond(toToken token: UInt64, with result: OperationResponse, group: RaftGroupID) {
        ledPartitions[group]?.value.respond(to: token, with: result, into: &out.responses)
    }

    func group(of conversation: ConversationID) -> RaftGroupID {
        RaftGroupID(.of(conversation, count: partitionCount))
    }

    private static var diskLow: Refusal {
        Refusal(
            .storageFull,
            "The partition leader's disk is nearly full; retry after the operator has freed space.",
            retryAfterMilliseconds: 2_000)
    }
}

extension ChatReader {
    /// Whether an earlier attempt of this send is stored. A retry gets that result even if the disk is nearly
    /// full (guarantee G4).
    fileprivate func hasStored(_ request: SendRequest) -> Bool {
        earlierSend(
            .conversation(of: request.sender, with: request.recipient), sender: request.sender,
            clientMessageID: request.clientMessageID, digest: request.payloadDigest) != nil
    }
}
