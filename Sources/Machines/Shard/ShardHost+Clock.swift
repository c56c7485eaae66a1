import Chat
import Consensus
import PeerProtocol
import Vocabulary

/// Determines each Raft group's current time from its voters' clocks (rule H11).
extension ShardHost {
    func time(of group: RaftGroupID, clocks: PeerClocks) -> GroupTime {
        let wall = replicas.wall
        guard let voters = raft.voters(of: group) else {
            return GroupTime(own: wall, proof: clocks.proof, now: now)
        }
        return clocks.time(of: voters.map(\.node), wall: wall, now: now)
    }

    /// The filter that hides expired messages from reads, on leaders and followers alike.
    func expiryFilter(of group: RaftGroupID) -> ExpiryFilter {
        partitions.expiryFilter(at: replicas.moment(by: time(of: group, clocks: ports.clocks)))
    }

    /// Whether this node knows the time well enough to lead the group.
    func canTimestamp(_ group: RaftGroupID, clocks: PeerClocks, waitingSince: Tick) -> Bool {
        if clocks.awaitsProof(from: members, since: waitingSince, now: now) { return false }
        guard let voters = raft.voters(of: group) else { return true }
        return clocks.canTimestamp(for: voters.map(\.node), wall: replicas.wall, now: now)
    }

    /// Updates the time of groups that this shard leads, reusing it for groups with the same voters.
    mutating func updateTimes(of led: ArraySlice<RaftGroupID>) {
        let clocks = ports.clocks
        var known: (voters: [Replica], time: GroupTime)?
        for group in led {
            let voters = raft.voters(of: group) ?? []
            let isKnown = known?.voters.lazy.map(\.node).elementsEqual(voters.lazy.map(\.node)) ?? false
            if !isKnown { known = (voters, time(of: group, clocks: clocks)) }
            if let before = replicas[group]?.time, known?.time.differs(from: before) == true {
                partitions.timeChanged(in: group, now: now)
            }
            replicas[group]?.time = known?.time
        }
    }

    /// Updates the time of every group that this shard leads at once, instead of over the next second.
    package mutating func updateAllTimes() { updateTimes(of: partitions.groups[...]) }

    /// Retries the groups that won their election but are waiting for the peers' clocks.
    mutating func startDelayed() {
        if delayed.isEmpty { return }
        for group in delayed.keys.sorted() { startLeadingIfReady(group) }
        if !delayed.isEmpty { ports.pollClock(of: nil) }
    }

    /// The members whose clocks count, including draining ones.
    private var members: [NodeID] { metadata?.present.map(\.node) ?? [] }

    /// Members that should lead nothing because their clocks are wrong.
    func membersWithWrongClocks() -> Set<NodeID> {
        ports.clocks.membersWithWrongClocks(among: members, wall: replicas.wall, now: now)
    }

    /// Polls other nodes' clocks, and records the majority's time.
    mutating func compareClocks() {
        guard metadata?.hasReachedFloor == true else { return }
        let (wall, members) = (replicas.wall, members.sorted())
        let (known, wrong) = (ports.clocks, membersWithWrongClocks())
        let time = known.time(of: members, wall: wall, now: now)
        let peers = clockSurvey.round(
            of: members.filter { [settings] in $0 != settings.node }, wrong: wrong,
            isInDoubt: wrong.contains(settings.node) || time.trust == .disputed || time.standing != .proven)
        for peer in peers { ports.pollClock(of: peer) }
        ports.settleClocks(among: members, wall: wall, now: now)
    }
}
