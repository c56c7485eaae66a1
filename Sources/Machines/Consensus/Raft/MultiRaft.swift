import PeerProtocol
import Vocabulary

/// Runs all Raft replicas of one shard, which share heartbeats and write-ahead log batches.
///
/// This is a pure state machine. In each turn, the shell passes in events and then calls `takeDirectives()`.
/// Idle groups cost nothing in a turn. A message that depends on a write is held until `persisted(through:)`,
/// so the shell cannot send it too early.
///
/// "Thesis" in this module means Diego Ongaro, "Consensus: Bridging Theory and Practice" (2014).
package struct MultiRaft: Sendable {
    let node: NodeID
    let settings: RaftSettings
    var context: RaftContext
    var groups: [RaftGroup] = []
    private(set) var slots: [RaftGroupID: Int] = [:]
    private var freeSlots: [Int] = []
    /// The slots of the groups to flush at the end of the turn.
    private var queued: [Int] = []
    private var applyBatches = ApplyBatchQueue()
    /// The nodes that SWIM suspects, and since when.
    private(set) var suspects: [NodeID: Tick] = [:]
    var walAge: UInt64 = 0
    /// Whether this node's disk is nearly full. `lowDisks` lists the peers whose disks are.
    package var isDiskLow: Bool {
        get { context.isDiskLow }
        set { context.isDiskLow = newValue }
    }
    package var lowDisks: Set<NodeID> = []
    var peers: [NodeID: PeerRounds] = [:]
    var lastHeartbeat: Tick?
    /// Whether the last periodic heartbeat skipped the peers for which it listed no groups.
    var hasSkippedIdleNodes = false
    /// Groups with ReadIndex reads that no heartbeat round has confirmed yet.
    var readGroups: Set<RaftGroupID> = []
    var readsNeedRound = false
    /// Set if a read was still unconfirmed at a tick, which suggests that the chosen voters are slow or down.
    var areReadsLate = false
    /// The indices in `groups` of those that are not asleep. `tick` visits only these.
    var awake: [Int] = []
    /// Set if no awake group had a timer due before the next heartbeat, as of the last tick.
    var isSteady = false
    /// A number that replaces the heartbeats of the idle groups that this shard leads (ADR 0013). Until
    /// `startPromising` it is zero, and every heartbeat lists all groups.
    private(set) var promise: UInt64 = 0
    /// The peers' promises that they still lead their idle groups, by promise number.
    var receivedPromises: [UInt64: ReceivedPromise] = [:]
    /// For each peer, a number that changes whenever a local replica stops following it (ADR 0013).
    var pledges: [NodeID: UInt64] = [:]
    var knownFollowerNodes: Set<NodeID> = []

    package init(node: NodeID, settings: RaftSettings, generator: SeededGenerator) {
        self.node = node
        self.settings = settings
        context = RaftContext(generator: generator)
    }

    // MARK: Replicas

    /// Creates a replica with an empty log. A replica that joins an existing group starts with the
    /// configuration `.empty`, and receives the real one from the leader.
    package mutating func create(
        group: RaftGroupID, replica: ReplicaID, configuration: Configuration, now: Tick
    ) {
        precondition(slots[group] == nil, "group \(group) has a replica here already")
        let point = SnapshotPoint(
            lastIncludedIndex: .zero, lastIncludedTerm: .zero, configuration: configuration)
        context.persist(
            .replicaCreated(group: group, replica: replica, configuration: configuration), replica: replica)
        let recovered = RecoveredReplica(group: group, replica: replica, point: point)
        let slot = add(recovered, applied: .zero, now: now)
        groups[slot].hardStateSequence = context.nextSequence
        groups[slot].lastSequence = context.nextSequence
    }

    /// Restores a replica from the write-ahead log when the node starts. It must be durable already (rule
    /// D5).
    ///
    /// - Parameter applied: the state store's last applied index, which must not exceed the last log index.
    package mutating func restore(_ recovered: RecoveredReplica, applied: LogIndex, now: Tick) {
        precondition(slots[recovered.group] == nil, "group \(recovered.group) has a replica here already")
        let slot = add(recovered, applied: applied, now: now)
        update(slot) { group, _ in group.needsFlush = true }
    }

    private mutating func add(_ recovered: RecoveredReplica, applied: LogIndex, now: Tick) -> Int {
        context.now = now
        let group = RaftGroup(
            recovered, node: node, applied: applied, settings: settings, now: now, context: &context)
        let slot = freeSlots.popLast() ?? groups.count
        if slot == groups.count {
            groups.append(group)
        } else {
            awake.removeAll { $0 == slot }
            groups[slot] = group
        }
        slots[recovered.group] = slot
        isSteady = false
        wake(slot)
        return slot
    }

    /// Removes the replica permanently and logs a tombstone (rule M2). Its pending reads and proposals fail.
    package mutating func remove(group: RaftGroupID, now: Tick) {
        guard let slot = slots.removeValue(forKey: group) else { return }
        context.now = now
        let replica = groups[slot].replica
        groups[slot].becomeFollower(term: groups[slot].term, leader: nil, now: now, in: &context)
        groups[slot].isRemoved = true
        groups[slot].dropBacklog(in: &context)
        context.persist(.replicaRemoved(group: group, replica: replica), replica: replica)
        readGroups.remove(group)
        if !groups[slot].isQueued { freeSlots.append(slot) }
    }

    // MARK: Events

    /// Handles Raft messages from a peer, in order of arrival. Drops those for groups without a replica here.
    package mutating func receive(_ messages: [RaftMessage], from node: NodeID, now: Tick) {
        context.now = now
        for message in messages {
            guard let slot = slots[message.group] else { continue }
            let isSuspect = leaderSuspected(slot) != nil
            update(slot) { group, context in
                group.receive(message, from: node, isSuspect: isSuspect, now: now, in: &context)
            }
        }
    }

    /// The bytes that all groups together may still queue for each peer. Set this before each `tick`. A
    /// returning follower needs entries of every group, and sending all at once would overflow its queue.
    package var sendBudgets: [NodeID: Int] {
        get { context.sendBudgets }
        set { context.sendBudgets = newValue }
    }

    /// The round-trip time to the most distant zone, in milliseconds. Elections and catch-up allow for it.
    package var roundTripMilliseconds: UInt64 {
        get { context.roundTrip }
        set { context.roundTrip = newValue }
    }

    package var now: Tick { context.now }

    /// Whether any group is waiting for a timer.
    package var isBusy: Bool { !awake.isEmpty || !applyBatches.isEmpty }

    /// Runs the timers for elections, CheckQuorum, retries and heartbeats. Call it every 20 to 50 ms while
    /// `isBusy`, and otherwise once per heartbeat interval.
    ///
    /// - Parameter walAge: the age in milliseconds of the oldest log write that is not durable yet (rule L4).
    package mutating func tick(now: Tick, walAge: UInt64) {
        context.now = now
        self.walAge = walAge
        checkPeerTimeouts(now: now)
        let isBeatDue = lastHeartbeat.map { now.since($0) >= settings.heartbeatMilliseconds } ?? true
        if isBeatDue || !isSteady || !suspects.isEmpty { tickAwakeGroups(now: now) }
        if isBeatDue { sendHeartbeats(now: now) }
        if !readGroups.isEmpty {
            (readsNeedRound, areReadsLate) = (true, true)
        }
    }

    /// Call this when all log batches up to `sequence` are durable. It releases the messages that were held
    /// for them, and may advance commit indices or complete an election.
    package mutating func persisted(through sequence: UInt64) {
        let now = context.now
        for completion in context.persisted(through: sequence) {
            guard let slot = slots[completion.group], groups[slot].replica == completion.replica else {
                continue
            }
            update(slot) { group, context in group.persisted(completion.last, now: now, in: &context) }
        }
    }

    /// Advances the last applied index. Call this after applying entries from `RaftDirectives.committed`.
    package mutating func applied(group: RaftGroupID, through index: LogIndex) {
        guard let slot = slots[group] else { return }
        groups[slot].lastApplied = max(groups[slot].lastApplied, min(index, groups[slot].lastDelivered))
    }

    /// Ends a follower's batching, so that the next directives contain its committed entries. Call this
    /// before reading a follower's state. Returns false if no entries are waiting.
    package mutating func applyNow(group: RaftGroupID) -> Bool {
        slots[group].map { slot in update(slot) { group, _ in group.applyNow() } } ?? false
    }

    /// Records the digest of the group's state at `mark.index`, so that replicas can detect divergence (rule
    /// R4). Call this at every index where `StateMark.isDue`.
    package mutating func recordState(group: RaftGroupID, _ mark: StateMark) {
        change(group) { group, context in group.recordState(mark, in: &context) }
    }

    /// Call this when SWIM starts or stops suspecting a node. The thesis relies on the election timeout
    /// alone; here a suspicion can start an election earlier, but never prevents or decides one (rule L3).
    package mutating func setSuspicion(of node: NodeID, isSuspect: Bool, now: Tick) {
        suspects[node] = isSuspect ? suspects[node] ?? now : nil
        if isSuspect { wake { $0.leader?.node == node } }
    }

    func leaderSuspected(_ slot: Int) -> Tick? {
        guard !suspects.isEmpty, let leader = groups[slot].leader else { return nil }
        return suspects[leader.node]
    }

    // MARK: Requests

    /// Appends a command to the leader's log, and returns its position. The command is committed once it
    /// appears in `RaftDirectives.committed`.
    package mutating func propose(
        group: RaftGroupID, command: [UInt8]
    ) -> Result<ProposalPosition, ProposalRefusal> {
        submit(to: group) { group, context in group.propose(command, in: &context) }
    }

    /// Starts a configuration change on the leader. Only one can be in flight. If more than one voter
    /// differs, it uses joint consensus, which ends automatically. New voters should first catch up as
    /// learners (rule M1).
    package mutating func changeConfiguration(
        group: RaftGroupID, to voters: [Replica], learners: [Replica]
    ) -> Result<ProposalPosition, ProposalRefusal> {
        let now = context.now
        return submit(to: group) { group, context in
            group.changeConfiguration(voters: voters, learners: learners, now: now, in: &context)
        }
    }

    /// Enters joint consensus for a replica move, and returns false if that is not possible now. Unlike in
    /// the thesis, the group stays there until `leaveJoint` or `undoMoves`, so that the move can be aborted.
    @discardableResult
    package mutating func enterJoint(group: RaftGroupID, voters: [Replica], move: Epoch) -> Bool {
        guard let slot = slots[group] else { return false }
        return update(slot) { group, context in group.enterJoint(voters: voters, move: move, in: &context) }
    }

    /// Hands the group over to the move's new voters. Call this only when the move can no longer be aborted.
    package mutating func leaveJoint(group: RaftGroupID) {
        change(group) { group, context in
            if group.isHoldingJoint { group.leaveJoint(now: context.now, in: &context) }
        }
    }

    /// Returns groups in the joint configuration of an aborted move to their old voters. Call this regularly, on
    /// followers too: such a group may have no leader.
    package mutating func undoMoves(where isAborted: (RaftGroupID, Configuration) -> Bool) {
        for id in context.jointGroups.sorted() {
            guard let joint = slots[id].map({ groups[$0].configuration }), let move = joint.move else {
                context.jointGroups.remove(id)
                continue
            }
            if isAborted(id, joint) { change(id) { group, context in group.abort(move: move, in: &context) } }
        }
    }

    private mutating func submit(
        to group: RaftGroupID,
        _ body: (inout RaftGroup, inout RaftContext) -> Result<ProposalPosition, ProposalRefusal>
    ) -> Result<ProposalPosition, ProposalRefusal> {
        guard let slot = slots[group] else { return .failure(.notLeader(hint: nil)) }
        return update(slot, body)
    }

    /// Starts a leadership transfer to the voter on `node` (thesis, section 3.10). The leader rejects
    /// proposals until it ends, for at most twice `transferMilliseconds`.
    ///
    /// Returns false if this replica is not the leader, a transfer is in progress, or the target is not a
    /// voter, is silent or is low on disk space.
    package mutating func transferLeadership(group: RaftGroupID, to node: NodeID) -> Bool {
        guard let slot = slots[group], !lowDisks.contains(node) else { return false }
        let now = context.now
        return update(slot) { group, context in
            group.transferLeadership(to: node, now: now, in: &context)
        }
    }

    /// Sends TimeoutNow to the voter on `node` and steps down at once. Unlike a leadership transfer, this
    /// does not wait for acknowledgements, which may reach a faulty node too late. If the target does not
    /// take over, a normal election follows.
    package mutating func forceLeadershipTransfer(group: RaftGroupID, to node: NodeID) {
        change(group) { group, context in
            group.forceLeadershipTransfer(to: node, now: context.now, in: &context)
        }
    }

    /// Starts a linearizable ReadIndex read (thesis, section 6.4; rule Q1). The read index arrives in
    /// `RaftDirectives.reads`. Returns false if this replica is not the leader: followers do not serve such
    /// reads.
    package mutating func readIndex(group: RaftGroupID, token: UInt64, now: Tick) -> Bool {
        context.now = now
        guard let slot = slots[group] else { return false }
        let isTaken = update(slot) { group, context in group.readIndex(token: token, in: &context) }
        if isTaken && !groups[slot].reads.isEmpty {
            readGroups.insert(group)
            readsNeedRound = true
        }
        return isTaken
    }

    // MARK: Log and snapshots

    /// Discards the log up to `index`, which must not exceed the persisted applied index (rule R2). The state
    /// store serves as the snapshot, so none is written here.
    package mutating func compact(group: RaftGroupID, through index: LogIndex) {
        change(group) { group, context in group.compact(through: index, in: &context) }
    }

    /// Passes in the page that `RaftDirectives.backlogReads` requested.
    package mutating func backlogRead(_ read: BacklogRead, page: LogPage?) {
        change(read.group) { group, context in group.backlogRead(read, page: page, in: &context) }
    }

    /// Call this when the transfer for a `SnapshotDirective` has ended. Snapshots travel outside Raft's
    /// messages, so there is no InstallSnapshot request.
    package mutating func snapshotSent(group: RaftGroupID, to replica: ReplicaID, success: Bool) {
        change(group) { group, context in
            group.snapshotSent(to: replica, success: success, now: context.now)
        }
    }

    /// Call this if the follower is already receiving a snapshot at `index`, which replaces the requested
    /// one. Call `snapshotSent` later to probe the follower again.
    package mutating func snapshotIsInProgress(group: RaftGroupID, to replica: ReplicaID, index: LogIndex) {
        change(group) { group, context in
            group.snapshotIsInProgress(to: replica, index: index, now: context.now)
        }
    }

    /// Resets the log to a received snapshot. Call this once the snapshot is durable in the state store as
    /// `generation`, and only if it is beyond the commit index. It supersedes the entries delivered so far.
    package mutating func installSnapshot(group: RaftGroupID, generation: UInt32, point: SnapshotPoint) {
        change(group) { group, context in
            group.installSnapshot(generation: generation, point: point, now: context.now, in: &context)
        }
    }

    /// Rewrites the replica's term, vote and entries, so that older log segments can be deleted.
    package mutating func writeCheckpoint(group: RaftGroupID) {
        change(group) { group, context in group.writeCheckpoint(in: &context) }
    }

    // MARK: The turn

    /// Ends the turn: flushes the groups that changed, and returns the directives for the shell to execute.
    package mutating func takeDirectives() -> RaftDirectives {
        endDueApplyBatches()
        if !queued.isEmpty { flushQueued() }
        if readsNeedRound { startReadRounds() }
        return context.takeDirectives()
    }

    private mutating func flushQueued() {
        queued.sort { groups[$0].group < groups[$1].group }
        for slot in queued {
            groups[slot].isQueued = false
            guard !groups[slot].isRemoved else {
                freeSlots.append(slot)
                continue
            }
            let before = groups[slot].batchingSince
            groups[slot].flush(in: &context)
            if let since = groups[slot].batchingSince, since != before {
                applyBatches.enqueue(slot, since: since)
            }
        }
        queued.removeAll(keepingCapacity: true)
    }

    /// Ends the apply batches that are due, a few per turn, so that a burst does not delay other messages.
    private mutating func endDueApplyBatches() {
        guard !applyBatches.isEmpty else { return }
        let due = applyBatches.takeDue(now: context.now, after: settings.applyMilliseconds) {
            groups[$0].batchingSince == $1 && !groups[$0].isRemoved
        }
        for slot in due { update(slot) { group, _ in _ = group.applyNow() } }
    }

    func slot(of group: RaftGroupID) -> Int? { slots[group] }

    /// Lets idle groups sleep from now on. Call this once the cluster serves clients.
    package mutating func startPromising() {
        guard promise == 0 else { return }
        promise = UInt64.random(in: 1 ... .max, using: &context.generator)
        wake { $0.role == .leader }
    }

    /// Picks a new promise number if a leadership has ended. The next heartbeat then lists all led groups.
    mutating func renewPromise() {
        guard context.hasBrokenPromise else { return }
        context.hasBrokenPromise = false
        if promise == 0 { return }
        promise = max(1, promise &+ 1)
        wake { $0.role == .leader }
    }

    private mutating func change(_ group: RaftGroupID, _ body: (inout RaftGroup, inout RaftContext) -> Void) {
        if let slot = slots[group] { update(slot, body) }
    }

    /// Every change to a group goes through here, which wakes it and queues it for the flush.
    @discardableResult
    mutating func update<R>(_ slot: Int, _ body: (inout RaftGroup, inout RaftContext) -> R) -> R {
        if !groups[slot].isAwake { wake(slot) }
        let result = body(&groups[slot], &context)
        if groups[slot].needsFlush && !groups[slot].isQueued {
            groups[slot].isQueued = true
            queued.append(slot)
        }
        return result
    }
}
