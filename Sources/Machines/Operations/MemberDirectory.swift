import Consensus
import PeerProtocol
import Vocabulary

/// One node's record of the other members' addresses (rule Y1) and settings (rules Y2 and Y3).
///
/// Addresses come from gossip. Reports are fetched from the member itself or, while it is down, from any
/// other. Neither is in group 0's log, because a node needs the addresses to reach that log.
package struct MemberDirectory: Sendable {
    /// A request to `peer` for its entries of `nodes`.
    package typealias Request = (peer: NodeID, address: String, nodes: [NodeID])

    package static let nodesPerRequestMax = 256
    private static let requestsPerRoundMax = 16

    let node: NodeID
    package private(set) var entries: [NodeID: MemberEntry]
    /// The members whose entries are known to be current, from gossip or from all live peers. Other stored
    /// entries may predate a restart.
    private var confirmed: Set<NodeID> = []
    /// For each member that is down, the peers that have responded about it.
    private var consulted: [NodeID: Set<NodeID>] = [:]
    private var firstRound: Tick?
    private var rounds = 0

    package init(of node: NodeID, stored: [NodeID: MemberEntry] = [:]) {
        self.node = node
        entries = stored.filter { $0.key != node }
    }

    package var addresses: [String] { entries.values.map(\.address).sorted() }

    /// Merges the current gossip records and metadata. Only group 0 can remove an entry.
    package mutating func update(gossip records: [MemberRecord], _ state: ClusterMetadata) {
        for record in records where record.status != .left {
            if record.status.isPresent { confirmed.insert(record.node) }
            merge(
                MemberEntry(address: record.addresses.peer, incarnation: record.incarnation.raw),
                of: record.node)
        }
        for (member, entry) in entries {
            // `martlet recover` can lose the log entry that admitted a member.
            let wasDropped = state.members[member] == nil && entry.memberAt ?? .max < state.epoch.raw
            if state.hasLeft(member) || wasDropped {
                (entries[member], consulted[member]) = (nil, nil)
            } else if entry.memberAt == nil, state.members[member] != nil {
                entries[member]?.memberAt = state.epoch.raw
            }
        }
    }

    /// The requests to send in this round. Pass the responses to `received`.
    package mutating func requests(in state: ClusterMetadata, alive: Set<NodeID>, now: Tick) -> [Request] {
        let others = state.membersByNumber.filter { $0.node != node && $0.state != .left }
        let peers = others.filter { alive.contains($0.node) }.compactMap { member in
            entries[member.node].map { (node: member.node, entry: $0) }
        }
        let away = others.filter {
            !alive.contains($0.node) && ($0.state != .joining || entries[$0.node] != nil)
        }
        confirm(away.map(\.node), by: Set(peers.map(\.node)), now: now)
        let unknown = away.filter { !confirmed.contains($0.node) || report(of: $0.node) == nil }.map(\.node)
        let queries: [Request] = peers.compactMap { peer, entry in
            let own = entry.reportedIn == entry.incarnation ? [] : [peer]
            let nodes = own + unknown.filter { consulted[$0]?.contains(peer) != true }
            return nodes.isEmpty ? nil : (peer, entry.address, Array(nodes.prefix(Self.nodesPerRequestMax)))
        }
        guard !queries.isEmpty else { return [] }
        // Each round begins with a different peer, so that unresponsive ones cannot block the rest.
        rounds += 1
        let first = rounds % queries.count
        return Array((queries[first...] + queries[..<first]).prefix(Self.requestsPerRoundMax))
    }

    private mutating func confirm(_ away: [NodeID], by peers: Set<NodeID>, now: Tick) {
        firstRound = firstRound ?? now
        // Gossip may not have found the peers yet.
        if peers.isEmpty, now.since(firstRound ?? now) < Coordinator.discoveryMilliseconds { return }
        confirmed.formUnion(away.filter { peers.isSubset(of: consulted[$0] ?? []) })
    }

    package mutating func received(_ response: [NodeID: MemberEntry], to query: Request) {
        for member in query.nodes {
            if member != query.peer { consulted[member, default: []].insert(query.peer) }
            if let entry = response[member] { merge(entry, of: member) }
        }
    }

    private mutating func merge(_ new: MemberEntry, of member: NodeID) {
        guard member != node else { return }
        var entry = entries[member] ?? MemberEntry(address: new.address, incarnation: new.incarnation)
        if new.incarnation > entry.incarnation {
            (entry.address, entry.incarnation) = (new.address, new.incarnation)
        }
        if let reportedIn = new.reportedIn, reportedIn >= entry.reportedIn ?? 0 {
            (entry.report, entry.reportedIn) = (new.report, reportedIn)
        }
        entries[member] = entry
    }

    /// The report of the member's latest start. An earlier one may have had another configuration.
    package func report(of member: NodeID) -> MemberReport? {
        guard let entry = entries[member], let reportedIn = entry.reportedIn,
            Incarnation(reportedIn).bootEpoch == Incarnation(entry.incarnation).bootEpoch
        else { return nil }
        return entry.report
    }

    /// The other members whose settings apply here. Includes those known only from stored reports, because
    /// `state` may be outdated after a restart.
    func counted(in state: ClusterMetadata) -> [NodeID] {
        let members = state.members.values.filter { $0.state != .joining }.map(\.node)
        let remembered = entries.filter { $0.value.report != nil }.keys
        return Set(members + remembered).filter { $0 != node && !state.hasLeft($0) }.sorted()
    }

    /// The most cautious limits of all members, including those that are down. Messages are kept while the settings of one
    /// are unknown (rule Y3).
    package func deletionLimits(own: DeletionLimits, in state: ClusterMetadata) -> DeletionLimits {
        if Mutant.plants(.ownRetentionCounts) { return own }
        return counted(in: state).reduce(state.members[node] == nil ? own.keepingMessages : own) {
            limits, member in
            let known = entries[member]?.report.map { limits.mostCautious(with: $0.deletion) } ?? limits
            return confirmed.contains(member) && report(of: member) != nil ? known : known.keepingMessages
        }
    }
}
