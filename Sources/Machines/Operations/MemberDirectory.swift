import Consensus
import PeerProtocol
import Vocabulary

/// What one node remembers of the other members: their addresses (rule Y1) and their settings (rules Y2 and Y3).
///
/// Addresses come from gossip. Reports are fetched from the member itself or, while it is down, from any other. None of
/// this is in group 0's log, because a node needs the addresses to reach that log, and the settings must also count while
/// a cluster can still go back to the earlier release.
package struct MemberDirectory: Sendable {
    /// Asks `peer` for its entries of `nodes`.
    package typealias Question = (peer: NodeID, address: String, nodes: [NodeID])

    package static let nodesPerQuestionMax = 256
    private static let questionsPerRoundMax = 16
    /// How often the others are asked about a member that none of them knows.
    private static let repeatMilliseconds: UInt64 = 5_000

    let node: NodeID
    package private(set) var entries: [NodeID: MemberEntry]
    /// Members that were down when a peer last responded about them. A stored entry may be out of date until then.
    private var confirmed: [NodeID: Tick] = [:]
    private var rounds = 0

    package init(of node: NodeID, stored: [NodeID: MemberEntry] = [:]) {
        self.node = node
        entries = stored.filter { $0.key != node }
    }

    package var addresses: [String] { entries.values.map(\.address).sorted() }

    /// Takes what gossip and group 0 know now. Only group 0 makes it forget a member.
    package mutating func update(gossip records: [MemberRecord], _ state: ClusterMetadata) {
        for record in records where record.status != .left {
            merge(
                MemberEntry(address: record.addresses.peer, incarnation: record.incarnation.raw),
                of: record.node)
        }
        for (member, entry) in entries {
            // A recovery can undo a member's admission.
            let wasDropped = state.members[member] == nil && entry.memberAt ?? .max < state.epoch.raw
            if state.hasLeft(member) || wasDropped {
                (entries[member], confirmed[member]) = (nil, nil)
            } else if entry.memberAt == nil, state.members[member] != nil {
                entries[member]?.memberAt = state.epoch.raw
            }
        }
    }

    /// Call this once in each round, and pass the responses to `received`.
    package mutating func questions(in state: ClusterMetadata, alive: Set<NodeID>, now: Tick) -> [Question] {
        let others = state.membersByNumber.filter { $0.node != node && $0.state != .left }
        let peers = others.filter { alive.contains($0.node) && $0.canReport }.compactMap { member in
            entries[member.node].map { (node: member.node, entry: $0) }
        }
        guard !peers.isEmpty else { return [] }
        rounds += 1
        // Each round begins with another peer, so that some that do not respond cannot hold up the rest.
        let turn = peers[(rounds % peers.count)...] + peers[..<(rounds % peers.count)]
        let direct: [Question] = turn.filter { $0.entry.reportedIn != $0.entry.incarnation }
            .prefix(Self.questionsPerRoundMax).map { ($0.node, $0.entry.address, [$0.node]) }
        let away = others.filter { member in
            guard !alive.contains(member.node), member.state != .joining else { return false }
            guard let asked = confirmed[member.node] else { return true }
            let isMissing = member.canReport ? report(of: member.node) == nil : entries[member.node] == nil
            return isMissing && now.since(asked) >= Self.repeatMilliseconds
        }
        guard !away.isEmpty, let relay = turn.first else { return direct }
        return direct + [(relay.node, relay.entry.address, away.prefix(Self.nodesPerQuestionMax).map(\.node))]
    }

    package mutating func received(_ response: [NodeID: MemberEntry], to question: Question, now: Tick) {
        for member in question.nodes {
            if member != question.peer { confirmed[member] = now }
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

    /// The members whose settings count. After a restart, `state` may be older than the stored entries.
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
            return report(of: member) == nil ? known.keepingMessages : known
        }
    }
}

extension ClusterMember {
    var canReport: Bool { Feature.operations.isEnabled(at: profile.featureMax) }
}
