import PeerProtocol
import Vocabulary

// The thesis sends empty AppendEntries requests as heartbeats. With thousands of groups that is too costly,
// so one heartbeat per peer covers all groups (rule L1). Its rounds also confirm ReadIndex reads (rule Q1).

extension MultiRaft {
    /// Handles a peer's heartbeat for the groups that the peer leads, and queues one acknowledgement for all.
    package mutating func receive(_ heartbeat: PairHeartbeat, from node: NodeID, now: Tick) {
        context.now = now
        recordPromise(heartbeat, from: node, now: now)
        if heartbeat.isDiskLow { lowDisks.insert(node) } else { lowDisks.remove(node) }
        var rejects: [PairHeartbeatAck.Reject] = []
        var reports: [PairHeartbeatAck.Report] = []
        for entry in heartbeat.entries {
            var rejectTerm: Term? = .zero
            if let slot = slot(of: entry.group) {
                rejectTerm = update(slot) { group, context in
                    group.receivedHeartbeat(
                        entry, walAge: heartbeat.walAgeMilliseconds, from: node, now: now, in: &context)
                }
            }
            guard let rejectTerm else {
                rely(on: heartbeat.promise, of: node, group: entry.group)
                if let mark = lastMark(of: entry.group, through: entry.reportThrough) {
                    reports.append(PairHeartbeatAck.Report(group: entry.group, to: entry.to, mark: mark))
                }
                continue
            }
            rejects.append(
                PairHeartbeatAck.Reject(group: entry.group, from: entry.from, to: entry.to, term: rejectTerm))
        }
        context.directives.heartbeatAcks.append(
            (
                node,
                PairHeartbeatAck(
                    round: heartbeat.round, rejects: rejects, reports: reports,
                    pledge: heartbeat.promise == 0 ? 0 : pledge(to: node))
            ))
    }

    private func lastMark(of group: RaftGroupID, through index: LogIndex) -> StateMark? {
        guard index > .zero, let slot = slot(of: group) else { return nil }
        return groups[slot].marks.latest(through: index)
    }

    /// Handles a peer's acknowledgement of a heartbeat round. It counts for CheckQuorum and pending reads,
    /// and a higher term in it makes the leader step down.
    package mutating func receive(_ ack: PairHeartbeatAck, from node: NodeID, now: Tick) {
        context.now = now
        guard let round = peers[node]?.completeRound(ack.round, now: now) else { return }
        // Wake the leaders first, so that they record the contact under the old pledge. Otherwise the
        // follower would seem silent since they went to sleep, and CheckQuorum could fail.
        if peers[node]?.needsRecheck(pledge: ack.pledge) == true { wakeLeaders(of: [node]) }
        peers[node]?.recordResponse(pledge: ack.pledge, now: now)
        var rejected: [RaftGroupID: PairHeartbeatAck.Reject] = [:]
        for reject in ack.rejects { rejected[reject.group] = reject }
        var reported: [RaftGroupID: PairHeartbeatAck.Report] = [:]
        for report in ack.reports { reported[report.group] = report }
        for line in round.entries {
            guard let slot = slot(of: line.group) else { continue }
            if let reject = rejected[line.group] {
                guard reject.to == line.follower else { continue }
                update(slot) { group, context in
                    guard reject.term > group.term else { return }
                    group.becomeFollower(term: reject.term, leader: nil, now: now, in: &context)
                }
            } else {
                update(slot) { group, context in
                    group.heartbeatConfirmed(
                        line, promise: round.promise, pledge: ack.pledge, now: now, in: &context)
                    guard let report = reported[line.group], report.to == line.follower else { return }
                    group.stateReported(report.mark, by: line.follower, term: line.term, in: &context)
                }
            }
        }
        if !readGroups.isEmpty { readsNeedRound = true }
    }

    // MARK: Starting rounds

    private static let peersWithoutSkippingMax = 4

    /// Sends the periodic heartbeat to every node with a follower of a group that this shard leads.
    mutating func sendHeartbeats(now: Tick) {
        lastHeartbeat = now
        renewPromise()
        var lines = heartbeatEntries(of: awake.filter { groups[$0].role == .leader }, forReads: false)
        let nodes = promise == 0 ? [] : followerNodes()
        // With many peers, empty heartbeats are most of an idle node's work, so every second one is skipped.
        // The gap is still too short to trigger an early election (rule L3).
        hasSkippedIdleNodes = nodes.count > Self.peersWithoutSkippingMax && !hasSkippedIdleNodes
        if !hasSkippedIdleNodes { for node in nodes where lines[node] == nil { lines[node] = [] } }
        startRounds(lines)
    }

    /// Starts heartbeat rounds for pending reads. A peer with a round in flight gets the next one after its
    /// acknowledgement, or with the periodic heartbeat. Until the next tick, only a quorum is contacted.
    mutating func startReadRounds() {
        readsNeedRound = false
        let asksAll = exchange(&areReadsLate, with: false)
        for group in readGroups {
            guard let slot = slot(of: group), !groups[slot].reads.isEmpty else {
                readGroups.remove(group)
                continue
            }
        }
        guard !readGroups.isEmpty else { return }
        renewPromise()
        let waiting = readGroups.sorted().compactMap { slot(of: $0) }
        let lines = heartbeatEntries(of: waiting, forReads: true, onlyQuorum: !asksAll)
        startRounds(lines.filter { peers[$0.key]?.waiting.isEmpty ?? true })
    }

    private mutating func heartbeatEntries(
        of slots: [Int], forReads: Bool, onlyQuorum: Bool = false
    ) -> [NodeID: [(entry: PairHeartbeat.Entry, readSequence: UInt64)]] {
        var entries: [NodeID: [(entry: PairHeartbeat.Entry, readSequence: UInt64)]] = [:]
        let pairs = pairs
        for slot in slots {
            let readSequence = groups[slot].readSequence
            update(slot) { group, _ in
                let chosen = onlyQuorum ? group.chooseReadQuorum(among: pairs.peers) : nil
                group.forEachHeartbeatEntry(forReads: forReads, pairs: pairs) { node, entry in
                    guard chosen?.contains(node) ?? true else { return }
                    entries[node, default: []].append((entry, readSequence))
                }
            }
        }
        return entries
    }

    private mutating func startRounds(
        _ entries: [NodeID: [(entry: PairHeartbeat.Entry, readSequence: UInt64)]]
    ) {
        let now = context.now
        for (node, lines) in entries.sorted(by: { $0.key < $1.key }) {
            let round = peers[node, default: PeerRounds(now: now)].start(
                lines.map { line in
                    PeerRounds.GroupEntry(
                        group: line.entry.group, follower: line.entry.to, term: line.entry.term,
                        commitIndex: line.entry.commit, readSequence: line.readSequence)
                }, promise: promise, now: now)
            context.directives.heartbeats.append(
                (
                    node,
                    PairHeartbeat(
                        round: round, walAgeMilliseconds: walAge, isDiskLow: isDiskLow, promise: promise,
                        entries: lines.map { $0.entry })
                ))
        }
    }
}
