import PeerProtocol
import Snapshots
import Testing
import Vocabulary

@testable import Storage

/// An inbox with a simulated sender, which uses the group's number as the transfer ID.
private struct Shard {
    static let sender = NodeID(high: 1, low: 2)

    var inbox = SnapshotInbox(unpack: \.pairs)
    var now = Tick.zero
    var need = SnapshotInbox.Need.needed(inUse: [0])
    private(set) var copies: [UInt32: SnapshotInbox.Copy] = [:]
    private(set) var discarded: [SnapshotInbox.Copy] = []
    private(set) var sealed: [SnapshotInbox.Copy] = []
    private var responses: [SnapshotFrame] = []

    func offer(_ group: UInt32) -> SnapshotOffer {
        SnapshotOffer(
            transfer: UInt64(group), group: RaftGroupID(group), to: ReplicaID(3), term: Term(4), point: .start
        )
    }

    mutating func begin(_ group: UInt32) { begin(group, transfer: UInt64(group)) }

    /// Begins another transfer of the same group.
    mutating func begin(_ group: UInt32, transfer: UInt64) {
        var offer = offer(group)
        offer.transfer = transfer
        // The leader's log starts after the snapshot in progress, so that one does not suffice.
        receive(.offer(offer, logStart: LogIndex(1)))
    }

    mutating func chunk(_ group: UInt32, number: UInt32, bytes: Int = 10) {
        let pair = StatePair(key: [1], value: [UInt8](repeating: 0, count: bytes - 1))
        receive(
            .packed(
                transfer: UInt64(group), group: RaftGroupID(group), number: number, rows: PackedRows([pair])))
    }

    mutating func query(_ group: UInt32, chunks: UInt32) {
        receive(.query(offer(group), attempt: 0, chunks: chunks, hasEnded: false))
    }

    /// Ends a snapshot that has no rows.
    mutating func end(_ group: UInt32) {
        receive(.end(transfer: UInt64(group), chunks: 0, digest: StateDigest()))
    }

    /// The frames that were sent since the last call.
    mutating func sent() -> [SnapshotFrame] {
        collect()
        return exchange(&responses, with: [])
    }

    mutating func receive(_ frame: SnapshotFrame) {
        inbox.receive(frame, from: Self.sender, now: now) { [need] _ in need }
        collect()
    }

    private mutating func collect() {
        for directive in inbox.takeDirectives() {
            switch directive {
            case .send(let frame, _): responses.append(frame)
            case .open(let copy, _): copies[copy.group.raw] = copy
            case .discard(let copy): discarded.append(copy)
            case .seal(let copy, _): sealed.append(copy)
            case .store: break
            }
        }
    }
}

struct SnapshotInboxTests {
    /// A new leader's offer replaces a transfer in progress only if that has stalled, or is too old for the
    /// leader's log.
    @Test(arguments: [(0, 0, true), (3_000, 0, false), (0, 1, false)] as [(UInt64, UInt64, Bool)])
    func transferSurvivesALeaderChange(silence: UInt64, logStart: UInt64, continues: Bool) {
        var shard = Shard()
        shard.begin(1)
        shard.chunk(1, number: 0)
        _ = shard.sent()
        shard.now = shard.now + silence
        var next = shard.offer(1)
        next.transfer = 9
        shard.receive(.offer(next, logStart: LogIndex(logStart)))
        #expect(shard.sent() == (continues ? [.inProgress(transfer: 9, index: .zero, bytes: 10)] : []))
        #expect(shard.discarded.isEmpty == continues)
    }

    @Test func slowDiskAppliesBackpressureToTheSender() {
        var shard = Shard()
        shard.begin(1)
        shard.chunk(1, number: 0)
        #expect(shard.sent() == [.progress(transfer: 1, received: 1)])
        shard.chunk(1, number: 1, bytes: SnapshotInbox.unstoredBytesMax)
        #expect(shard.sent() == [])
        shard.query(1, chunks: 2)
        #expect(shard.sent() == [.progress(transfer: 1, received: 1)], "it stays alive, but may not go on")
        shard.inbox.stored(bytes: SnapshotInbox.unstoredBytesMax, now: shard.now)
        #expect(shard.sent() == [.progress(transfer: 1, received: 2)])
    }

    @Test func manyTransfersTakeTurnsInOrder() {
        var shard = Shard()
        let turns = UInt32(SnapshotInbox.activeMax)
        for group in 1...turns + 2 { shard.begin(group) }
        for group in 2...turns + 2 { shard.chunk(group, number: 0) }
        #expect(shard.sent() == (2...turns).map { .progress(transfer: UInt64($0), received: 1) })
        shard.end(1)
        #expect(shard.sent() == [.progress(transfer: UInt64(turns + 1), received: 1)])
    }

    @Test func waitingTransferTakesTheSlotOfASilentSender() {
        var shard = Shard()
        let last = UInt32(SnapshotInbox.activeMax + 1)
        for group in 1...last { shard.begin(group) }
        shard.now = Tick(3_000)
        shard.chunk(last, number: 0)
        #expect(shard.sent() == [])
        shard.inbox.tick(now: shard.now)
        #expect(shard.sent() == [.progress(transfer: UInt64(last), received: 1)])
        #expect(shard.discarded == [])
    }

    @Test func everyTransferGetsANewGeneration() throws {
        var shard = Shard()
        shard.begin(1)
        let first = try #require(shard.copies[1])
        shard.begin(1, transfer: 2)
        #expect(shard.discarded == [first] && shard.copies[1] != first)
        // A generation that is in use is refused. The sender's next transfer picks another.
        var again = Shard()
        again.need = .needed(inUse: [first.generation])
        again.begin(1)
        #expect(again.copies[1] == nil && again.sent() == [.finished(transfer: 1, installed: false)])
    }

    @Test func staleReportsOfAnEarlierTransferAreIgnored() throws {
        var shard = Shard()
        shard.begin(1)
        let first = try #require(shard.copies[1])
        shard.begin(1, transfer: 2)
        shard.inbox.failed(first)
        let receiver = shard.inbox.takeDurable(first) { _ in true }
        #expect(receiver == nil)
        #expect(shard.sent() == [])
        shard.inbox.failed(try #require(shard.copies[1]))
        #expect(shard.sent() == [.finished(transfer: 2, installed: false)])
        #expect(shard.discarded.count == 2)
    }

    @Test(arguments: [false, true])
    func receivedSnapshotIsInstalledOnlyIfStillNeeded(isNeeded: Bool) throws {
        var shard = Shard()
        shard.begin(1)
        shard.end(1)
        let copy = try #require(shard.sealed.first)
        #expect(shard.sent() == [])
        let receiver = shard.inbox.takeDurable(copy) { _ in isNeeded }
        #expect((receiver != nil) == isNeeded)
        #expect(shard.sent() == [.finished(transfer: 1, installed: true)])
        #expect(shard.discarded == (isNeeded ? [] : [copy]))
    }

    @Test func fullDiskAbortsUnfinishedTransfersAndRejectsNewOnes() {
        var shard = Shard()
        shard.begin(1)
        shard.begin(2)
        shard.end(2)
        shard.inbox.setDiskFull(true)
        shard.begin(3)
        shard.query(1, chunks: 0)
        #expect(shard.sent() == [])
        #expect(shard.discarded.map(\.group.raw) == [1] && shard.copies[3] == nil)
        shard.inbox.setDiskFull(false)
        shard.begin(3)
        #expect(shard.copies[3] != nil)
    }
}
