import Consensus
import PeerFrames
import PeerProtocol
import Snapshots
import Vocabulary

/// The snapshots that one shard sends.
///
/// Committed state is valid in every term. So a transfer continues when its sender stops leading. The
/// receiver responds to the next leader's offer with the transfer in progress, and that leader retries every
/// second.
struct OutgoingSnapshots<Ports: ShardPorts> {
    private var transfers: [UInt64: SnapshotSender] = [:]
    /// Offers whose receivers are getting an earlier leader's snapshot, with the bytes received so far.
    private var postponed: [(offer: SnapshotOffer, bytes: Int)] = []
    /// The next transfer ID. Its top bits are the shard's number, which routes responses here. The rest
    /// starts at random, so that IDs differ from those of an earlier process.
    private var nextTransfer: UInt64
    private let ports: Ports

    init(ports: Ports, shard: Int, seed: UInt64) {
        nextTransfer = UInt64(shard) << 48 | seed >> 20 | 1
        self.ports = ports
    }

    var isEmpty: Bool { transfers.isEmpty }

    /// The bytes sent so far of the group's snapshots in progress.
    func sentBytes(of group: RaftGroupID) -> Int {
        let others = postponed.reduce(0) { $0 + ($1.offer.group == group ? $1.bytes : 0) }
        return transfers.values.reduce(others) { $0 + ($1.offer.group == group ? $1.sentBytes : 0) }
    }

    mutating func begin(_ order: SnapshotDirective, raft: inout MultiRaft, now: Tick) {
        guard let status = raft.status(of: order.group) else { return }
        let offer = SnapshotOffer(
            transfer: nextTransfer, group: order.group, to: order.to.id, term: status.term, point: order.point
        )
        nextTransfer += 1
        // Drop any earlier transfer to this replica, so that its outcome is not mistaken for the new one's.
        transfers = transfers.filter { !$1.offer.isReplaced(by: offer) }
        postponed.removeAll { $0.offer.isReplaced(by: offer) }
        guard let supply = ports.readSnapshot(offer, generation: status.generation) else {
            return raft.snapshotSent(group: order.group, to: order.to.id, success: false)
        }
        transfers[offer.transfer] = SnapshotSender(offer, to: order.to.node, supply: supply, now: now)
        ports.send([.snapshot(.offer(offer, logStart: order.logStart))], to: order.to.node)
        resume(offer.transfer, now: now)
    }

    /// Handles a frame from a receiver. Ignores the kinds that senders send.
    mutating func receive(_ frame: SnapshotFrame, raft: inout MultiRaft, now: Tick) {
        switch frame {
        case .progress(let transfer, let received):
            transfers[transfer]?.progressed(received, now: now)
            resume(transfer, now: now)
        case .rewind(let transfer, let received, let attempt):
            if transfers[transfer]?.rewind(to: received, attempt: attempt, now: now) == true {
                ports.observe(.snapshotResumed)
            }
            resume(transfer, now: now)
        case .finished(let transfer, let installed):
            guard let offer = transfers.removeValue(forKey: transfer)?.offer else { return }
            report(offer, success: installed, to: &raft)
        case .inProgress(let transfer, let index, let bytes):
            guard let offer = transfers.removeValue(forKey: transfer)?.offer,
                raft.status(of: offer.group)?.awaits(offer) == true
            else { return }
            raft.snapshotIsInProgress(group: offer.group, to: offer.to, index: index)
            postponed.append((offer, Int(clamping: bytes)))
        case .offer, .packed, .table, .end, .query: break
        }
    }

    mutating func resume(_ number: UInt64, now: Tick) {
        guard var transfer = transfers.removeValue(forKey: number) else { return }
        let (node, sent, wire) = (transfer.node, transfer.sentBytes, transfer.wireBytes)
        let frames = transfer.nextFrames(
            pace: ports.snapshotRateLimit, room: ports.sendBudget(for: node), now: now)
        transfers[number] = transfer
        guard !frames.isEmpty else { return }
        ports.observe(.snapshotSent(bytes: transfer.sentBytes - sent, wireBytes: transfer.wireBytes - wire))
        ports.send(frames.map { .snapshot($0) }, to: node)
    }

    /// Continues transfers that wait for the rate limit or for their link.
    mutating func resumeAll(now: Tick) {
        for number in transfers.keys.sorted() { resume(number, now: now) }
    }

    /// Cancels transfers that are obsolete or have timed out. Raft starts new ones. Call this once a second.
    mutating func expire(raft: inout MultiRaft, now: Tick) {
        // Reporting success makes Raft probe the follower, and request another snapshot if needed.
        for (offer, _) in exchange(&postponed, with: []) { report(offer, success: true, to: &raft) }
        for (number, transfer) in transfers.sorted(by: { $0.key < $1.key })
        where transfer.hasExpired(now: now) || !isNeeded(transfer.offer, raft) {
            transfers[number] = nil
            report(transfer.offer, success: false, to: &raft)
        }
    }

    mutating func stop() { transfers = [:] }

    private func isNeeded(_ offer: SnapshotOffer, _ raft: MultiRaft) -> Bool {
        guard let status = raft.status(of: offer.group) else { return false }
        if status.isLeader, status.term == offer.term { return status.awaits(offer) }
        if Mutant.plants(.copyEndsWithTerm) { return false }
        return status.configuration.allReplicas.contains { $0.id == offer.to }
    }

    private func report(_ offer: SnapshotOffer, success: Bool, to raft: inout MultiRaft) {
        guard raft.position(of: offer.group)?.term == offer.term else { return }
        raft.snapshotSent(group: offer.group, to: offer.to, success: success)
    }
}

extension SnapshotOffer {
    fileprivate func isReplaced(by other: SnapshotOffer) -> Bool {
        (group, to, term) == (other.group, other.to, other.term)
    }
}
