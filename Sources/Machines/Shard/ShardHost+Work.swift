import Chat
import Consensus
import Model
import PeerFrames
import PeerProtocol
import Vocabulary

/// Passes queued work to the partitions that this shard leads, along with the time, the state and the logs.
extension ShardHost {
    /// Handles one input, and returns its cost in units of `ShardSettings.workPerTurn`.
    mutating func perform(_ input: PartitionInput, isOverdue: Bool) -> Int {
        switch input {
        case .request(let caller, let streamPosition, let group, let operation):
            let rows = ports.rowsRead
            defer { reportRows(since: rows, to: caller) }
            partitions.admit(
                operation, group: group, from: caller, at: streamPosition, isOverdue: isOverdue, logs: &raft
            ) {
                replicas.state(of: $0)
            }
            // An overdue request is rejected. That counts as no work, so that any backlog drains.
            if isOverdue { return 0 }
        case .staleRead(let caller, let group, let query): serveStale(query, group: group, caller: caller)
        case .prefetched(let read): servePrefetched(read)
        case .fanout(let items):
            partitions.receive(items, logs: &raft) { replicas.state(of: $0) }
            return items.count
        case .fanoutAcks(let acks): partitions.receive(acks)
        case .memberQueries(let queries, let node):
            partitions.receive(queries, from: node) { replicas.state(of: $0) }
        case .memberSnapshots(let snapshots):
            partitions.receive(snapshots, logs: &raft) { replicas.state(of: $0) }
        case .typing(let items): partitions.receive(items, logs: &raft) { replicas.state(of: $0) }
        case .calls(let items):
            partitions.receive(
                items, logs: &raft, states: { replicas.state(of: $0) },
                isQuiet: { [ports] in ports.isOn($0, at: $1) })
        case .lease(let renewal, let node): partitions.receive(renewal, from: node, now: now)
        case .responded(let request, let result):
            partitions.handleResponse(
                to: request, result, now: replicas.moment(in: request.group), logs: &raft)
        case .leaderChanged(let group): partitions.leaderChanged(of: group)
        case .peerLost(let node):
            partitions.peerLost(node) { replicas.moment(in: $0) }
            // Tell the peer about former leaderships too, because it may have missed a `notLeader` response.
            let groups = announced.routed(
                to: settings.node, leading: partitions.groups, knownLeader: ports.leaders.leader(of:))
            if !groups.isEmpty, !Mutant.plants(.dropNotTold) {
                ports.send([.lease(.dropped(groups))], to: node)
            }
            partitions.resendFanout { [leaders = ports.leaders] in leaders.leader(of: RaftGroupID($0)) == node
            }
        case .pushed(let result, let group, let term):
            partitions.pushed(result, group: group, term: term, now: replicas.moment(in: group), logs: &raft)
        case .eventsSent(let result): partitions.delivered(result, logs: &raft) { replicas.state(of: $0) }
        }
        return 1
    }

    mutating func tickLeaders() {
        for group in partitions.takeDue(now: now) {
            partitions.tick(group, replicas.state(of: group), logs: &raft) { [ports] in ports.isOn($0, at: $1)
            }
        }
    }
}

extension MultiRaft: PartitionLogs {
    package mutating func append(_ commands: [Command], to group: RaftGroupID) -> Result<
        LogIndex, AppendFailure
    > {
        switch propose(group: group, command: Command.encode(commands)) {
        case .success(let position): .success(position.index)
        case .failure(.overloaded): .failure(.overloaded)
        case .failure: .failure(.notLeader)
        }
    }

    package mutating func confirm(_ read: UInt64, of group: RaftGroupID) -> Bool {
        self.readIndex(group: group, token: read, now: now)
    }
}
