import PeerProtocol
import Vocabulary

/// Compares the wall clocks of this node and its peers, and computes the time that a majority of a group's
/// voters agrees on (rule H11, ADR 10).
///
/// Each reading is stored as an offset from this node's monotonic clock. So it stays valid while its node is
/// unreachable, and a jump of this host's wall clock affects only this node's own reading.
package struct PeerClocks: Sendable {
    /// Clocks no further apart than this agree.
    package static let toleranceMilliseconds: Int64 = 60_000
    package static let pollMilliseconds: UInt64 = 1_000
    /// Slower responses are ignored, because a reading's error is up to half the round trip.
    private static let roundTripMax: UInt64 = 10_000
    /// For this long, a reading with a short round trip beats a newer one with a long round trip. Monotonic
    /// clocks drift by less than a millisecond in that time.
    private static let readingMilliseconds: UInt64 = 10_000

    /// A peer that has not responded for this long may be gone permanently.
    private static let silenceMilliseconds: UInt64 = 30_000
    /// How long a reading counts toward changing the agreed time. A new majority must last longer than this,
    /// so a stale reading of a repaired clock cannot form one with another wrong clock.
    private static let evidenceMilliseconds = 3 * pollMilliseconds

    private struct Reading: Sendable {
        /// The wall-clock time that this clock showed when this node's monotonic clock was zero.
        var origin: Int64
        var roundTrip: UInt64
        var at: Tick
        /// The send time of the last request whose response confirmed this reading.
        var confirmedAt: Tick

        /// Whether the readings agree within their errors of half a round trip each.
        func agrees(with other: Reading) -> Bool {
            (origin - other.origin).magnitude <= (roundTrip + other.roundTrip) / 2 + 2
        }
    }

    /// How long a new process waits for an agreed time before it falls back to its own clock.
    private static let startupTimeoutMilliseconds: UInt64 = 2_000
    private static let proofTimeoutMilliseconds: UInt64 = 5_000

    private let node: NodeID
    private var readings: [NodeID: Reading] = [:]
    /// The time that the members last agreed on, as its value at tick zero.
    private var settled: Int64?
    /// The agreed time according to a peer. A new process uses it until `settled` is known.
    private var reportedByPeer: Int64?
    /// A time that differs from `settled`, and since when a majority of the members has reported it.
    private var challenge: (origin: Int64, since: Tick)?
    /// When this process first compared clocks.
    private var since: Tick?

    /// The proven time, which follows the time that the members agree on.
    package var proof: TimeProof

    package init(node: NodeID, proof: TimeProof = TimeProof()) {
        self.node = node
        self.proof = proof
    }

    /// This node's response to a peer's clock request.
    package func response(to sent: Tick, wall: Timestamp, now: Tick) -> ClockFrame {
        .response(sent: sent, wall: wall, agreed: settledTime(at: now), proven: proof.provenTime(at: now))
    }

    /// Records a peer's response to this process's clock request.
    ///
    /// - Parameters:
    ///   - agreed: the time that the members last agreed on, if the peer knows it.
    ///   - own: this node's wall clock at `now`.
    package mutating func recordResponse(
        from peer: NodeID, sent: Tick, wall: Timestamp, agreed: Timestamp?, proven: Timestamp? = nil,
        own: Timestamp, now: Tick
    ) {
        guard sent <= now, now.since(sent) <= Self.roundTripMax, peer != node else { return }
        let roundTrip = now.since(sent)
        let middle = Tick(sent.raw + roundTrip / 2)
        if let agreed = agreed?.origin(at: middle) { reportedByPeer = agreed }
        if let proven, proven.origin(at: now) != nil {
            proof.learn(proven, clock: settledTime(at: now), now: now)
        }
        guard let origin = wall.origin(at: middle) else { return }
        let reading = Reading(origin: origin, roundTrip: roundTrip, at: now, confirmedAt: sent)
        if let known = readings[peer], known.roundTrip < roundTrip, known.agrees(with: reading),
            now.since(known.at) < Self.readingMilliseconds
        {
            readings[peer]?.confirmedAt = max(known.confirmedAt, sent)
            return
        }
        readings[peer] = reading
        // After all nodes have restarted, use the time that the first ones agree on until a majority is back.
        if settled == nil, reportedByPeer == nil, let own = own.origin(at: now) {
            reportedByPeer = majorityOfResponding(own: own, now: now)
        }
    }

    /// Updates the time that a majority of all members agrees on; call about once a second. Without a majority, the last
    /// agreement stays in force.
    package mutating func settle(_ members: [NodeID], wall: Timestamp, now: Tick) {
        since = since ?? now
        defer { proof.observe(currentTime(of: members, wall: wall, now: now), now: now) }
        // A sole member defines the time, and nodes that join later must agree with it.
        if members == [node] {
            (settled, reportedByPeer, challenge) = (wall.origin(at: now), nil, nil)
            readings = [:]
            return
        }
        let time = agreement(of: members, wall: wall, now: now)
        if time.trust == .agreed {
            (settled, challenge) = (time.origin, nil)
        } else if let origin = majority(of: members, own: wall.origin(at: now) ?? 0, now: now) {
            let known = challenge.flatMap { Self.agree($0.origin, origin) ? $0 : nil }
            let isProven = known.map { now.since($0.since) > Self.evidenceMilliseconds } ?? false
            if isProven { settled = origin }
            challenge = isProven ? nil : known ?? (origin, now)
        } else {
            challenge = nil
        }
    }

    /// The agreed time, or `nil` unless a majority has just confirmed it. An isolated node would miss
    /// corrections.
    private func currentTime(of members: [NodeID], wall: Timestamp, now: Tick) -> Timestamp? {
        guard let settled, let current = majority(of: members, own: wall.origin(at: now) ?? 0, now: now)
        else { return nil }
        return Self.agree(settled, current) ? settledTime(at: now) : nil
    }

    /// The time that the members last agreed on; `nil` when they never did.
    package func settledTime(at tick: Tick) -> Timestamp? {
        settled.map { GroupTime(origin: $0, trust: .agreed).wall(at: tick) }
    }

    /// Whether the group's time is based on some agreement, rather than on one clock.
    package func hasTime(for voters: [NodeID], wall: Timestamp, now: Tick) -> Bool {
        settled != nil || reportedByPeer != nil
            || agreement(of: voters, wall: wall, now: now).trust != .disputed
    }

    /// Whether a leader may timestamp messages.
    ///
    /// A new process knows only its own clock, which may be wrong. Usually the first peer to respond supplies
    /// the agreed time. After all nodes have restarted, their clocks must agree. If one voter is down and
    /// another's clock is wrong, they cannot, so the leader guesses after a timeout to keep writes available.
    package func canTimestamp(for voters: [NodeID], wall: Timestamp, now: Tick) -> Bool {
        if let since, now.since(since) >= Self.startupTimeoutMilliseconds { return true }
        return hasTime(for: voters, wall: wall, now: now)
    }

    /// Whether a new leader should wait for a peer's proven time. Without one, it would not notice that all
    /// clocks are behind, and its messages would be erased early (rule Y7). If no peer has one, writes resume
    /// after a timeout.
    package func awaitsProof(from members: [NodeID], since start: Tick, now: Tick) -> Bool {
        proof.provenTime(at: now) == nil && members != [node]
            && now.since(start) < Self.proofTimeoutMilliseconds
    }

    /// The time of the group with these voters. `wall` is this node's wall clock at `now`.
    package func time(of voters: [NodeID], wall: Timestamp, now: Tick) -> GroupTime {
        agreement(of: voters, wall: wall, now: now).compared(with: proof, now: now)
    }

    private func agreement(of voters: [NodeID], wall: Timestamp, now: Tick) -> GroupTime {
        let own = wall.origin(at: now) ?? 0
        let known = voters.compactMap { $0 == node ? own : readings[$0]?.origin }.sorted()
        // If a majority of the clocks agree, the median is one of them. With two clocks, the later one wins,
        // because timestamps that are too early would expire messages too soon.
        guard !known.isEmpty else { return GroupTime(origin: own, trust: .disputed) }
        let median = known[known.count / 2]
        if voters == [node], matchesAgreedTime(own),
            readings.values.allSatisfy({ Self.agree($0.origin, own) })
        {
            return GroupTime(origin: own, trust: .own)
        }
        let isAgreed =
            voters != [node] && matchesAgreedTime(median)
            && known.count { Self.agree($0, median) } > voters.count / 2
        return isAgreed
            ? GroupTime(origin: median, trust: .agreed)
            : GroupTime(
                origin: settled ?? reportedByPeer ?? majorityOfResponding(own: own, now: now) ?? median,
                trust: .disputed)
    }

    private func matchesAgreedTime(_ origin: Int64) -> Bool {
        (settled ?? reportedByPeer).map { Self.agree($0, origin) } ?? true
    }

    /// The time that most of the responding clocks agree on. A new process may have nothing better.
    private func majorityOfResponding(own: Int64, now: Tick) -> Int64? {
        let living = readings.values.filter { now.since($0.at) <= Self.silenceMilliseconds }
        let all = (living.map(\.origin) + [own]).sorted()
        let median = all[all.count / 2]
        return all.count { Self.agree($0, median) } > all.count / 2 ? median : nil
    }

    /// The time that a majority of all members have reported recently. Stale readings do not count.
    private func majority(of members: [NodeID], own: Int64, now: Tick) -> Int64? {
        let known = members.compactMap { member -> Int64? in
            if member == node { return own }
            guard let reading = readings[member],
                now.since(reading.confirmedAt) <= Self.evidenceMilliseconds
            else { return nil }
            return reading.origin
        }.sorted()
        guard !known.isEmpty else { return nil }
        let median = known[known.count / 2]
        return known.count { Self.agree($0, median) } > members.count / 2 ? median : nil
    }

    /// The members whose clocks differ from the majority's. They should not lead: their timestamps would
    /// still be right, but their hosts may have other faults.
    package func membersWithWrongClocks(among members: [NodeID], wall: Timestamp, now: Tick) -> Set<NodeID> {
        let time = agreement(of: members, wall: wall, now: now)
        guard time.trust == .agreed else { return [] }
        let own = wall.origin(at: now)
        return Set(
            members.filter { member in
                let origin = member == node ? own : readings[member]?.origin
                return origin.map { !Self.agree($0, time.origin) } ?? false
            })
    }

    private static func agree(_ one: Int64, _ other: Int64) -> Bool {
        (one - other).magnitude <= toleranceMilliseconds.magnitude
    }
}

extension Timestamp {
    /// Converts a clock's reading at `tick` to its reading at tick zero; `nil` if it is out of range.
    func origin(at tick: Tick) -> Int64? {
        let range = -Self.clockMax...Self.clockMax
        guard range.contains(milliseconds), tick.raw <= UInt64(Self.clockMax) else { return nil }
        return milliseconds - Int64(tick.raw)
    }

    /// The largest accepted clock value, small enough that sums cannot overflow.
    private static let clockMax: Int64 = 1 << 53
}
