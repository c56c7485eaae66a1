import NIOConcurrencyHelpers
import PeerProtocol
import Shard
import Vocabulary

/// Shares a heartbeat between the shards of this node, and gathers their acknowledgements into one: the sender's
/// round is confirmed only by all of its groups.
///
/// Rounds overlap: a shard that waits for its disk acknowledges an older round after others acknowledged a newer
/// one. So every round is remembered by its own number, and one that is not remembered is not confirmed.
final class HeartbeatSplitter: Sendable {
    /// A shard of another node: it counts rounds of its own.
    private struct Sender: Hashable {
        var node: NodeID
        var shard: Int
    }

    private struct Round {
        /// As it travels, with the sender's shard in it.
        var tagged: UInt64
        /// Shards of this node that have not acknowledged.
        var missing: Int
        var rejects: [PairHeartbeatAck.Reject] = []
        var reports: [PairHeartbeatAck.Report] = []
        /// The sum of the shards' own: it changes with each of them.
        var pledge: UInt64 = 0
    }

    private struct Known {
        /// In the order of their arrival.
        var rounds: [Round] = []
        /// Shards with groups that the sender leads. Each must hear all of its promises, and answer for its groups.
        var shards: Set<Int> = []

        mutating func remember(_ round: Round) {
            rounds.removeAll { $0.tagged == round.tagged }
            rounds.append(round)
            if rounds.count > HeartbeatSplitter.roundsMax { rounds.removeFirst() }
        }
    }

    /// Rounds of one sender that may wait for acknowledgements; older ones are given up.
    static let roundsMax = 16

    private let senders = NIOLockedValueBox<[Sender: Known]>([:])

    /// The parts of a heartbeat, by the shard of this node that each is for.
    func split(_ heartbeat: PairHeartbeat, from node: NodeID, shards: Int) -> [(Int, PairHeartbeat)] {
        let home = HeartbeatRound.shard(of: heartbeat.round)
        var parts: [Int: PairHeartbeat] = [:]
        for entry in heartbeat.entries {
            let index = Int(entry.group.raw) % shards
            if parts[index] == nil {
                var part = heartbeat
                part.entries = []
                parts[index] = part
            }
            parts[index]?.entries.append(entry)
        }
        var empty = heartbeat
        empty.entries = []
        senders.withLockedValue { senders in
            var known = senders.removeValue(forKey: Sender(node: node, shard: home)) ?? Known()
            known.shards.formUnion(parts.keys)
            if heartbeat.promise != 0 {
                for index in known.shards where parts[index] == nil { parts[index] = empty }
            }
            if parts.isEmpty { parts[home % shards] = empty }
            known.remember(Round(tagged: heartbeat.round, missing: parts.count))
            senders[Sender(node: node, shard: home)] = known
        }
        return parts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// One shard's acknowledgement of its part.
    ///
    /// - Returns: the acknowledgement of the whole round with the last part; `nil` before, and for a round that
    ///   is not remembered.
    func combine(_ ack: PairHeartbeatAck, to node: NodeID) -> PairHeartbeatAck? {
        let sender = Sender(node: node, shard: HeartbeatRound.shard(of: ack.round))
        return senders.withLockedValue { senders in
            guard let place = senders[sender]?.rounds.firstIndex(where: { $0.tagged == ack.round }),
                var round = senders[sender]?.rounds[place]
            else { return nil }
            round.missing -= 1
            round.rejects += ack.rejects
            round.reports += ack.reports
            round.pledge &+= ack.pledge
            if round.missing > 0 {
                senders[sender]?.rounds[place] = round
                return nil
            }
            senders[sender]?.rounds.remove(at: place)
            return PairHeartbeatAck(
                round: ack.round, rejects: round.rejects, reports: round.reports, pledge: round.pledge)
        }
    }

    /// Drops a node's rounds: it dials anew and may count from the start again. Its promises go on.
    func forget(_ node: NodeID) {
        senders.withLockedValue { senders in
            for sender in senders.keys where sender.node == node { senders[sender]?.rounds = [] }
        }
    }
}
