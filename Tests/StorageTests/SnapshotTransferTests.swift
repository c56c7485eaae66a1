import Codec
import GoldenKit
import PeerProtocol
import Snapshots
import Storage
import Testing
import Vocabulary

private let node = NodeID(high: 1, low: 2)
private let offer = SnapshotOffer(
    transfer: 1, group: RaftGroupID(2), to: ReplicaID(3), term: Term(4), point: .start)

/// Chunks of one row each, half of which is random.
private final class Rows: SnapshotSource, @unchecked Sendable {
    let applied = LogIndex(1)
    private var left: Int
    private let value: [UInt8]

    init(chunks: Int, bytes: Int) {
        var random = SeededGenerator(seed: 1)
        left = chunks
        value =
            (0..<bytes / 2).map { _ in UInt8.random(in: 0...255, using: &random) }
            + repeatElement(7, count: bytes / 2)
    }

    func nextTablePiece(generation: UInt32, maxBytes: Int) -> (piece: TablePiece, rowBytes: Int)? { nil }

    func next(maxBytes: Int) -> [StatePair] {
        guard left > 0 else { return [] }
        left -= 1
        return [StatePair(key: Array(String(left).utf8), value: value)]
    }
}

/// A sender and a receiver on a virtual link that carries a fixed number of frames per millisecond.
private struct Transfer {
    var sender: SnapshotSender
    var receiver = SnapshotReceiver(transfer: 1, from: node, generation: 1, point: .start, now: .zero)
    var pace: SnapshotRateLimiter
    var oneWay: UInt64
    var framesPerMillisecond = 1_000
    var isBroken = false
    var now = Tick.zero
    var outcome: SnapshotReceiver.Verdict?
    var sent: [SnapshotFrame] = []
    var longestQueue = 0
    private var queue: [SnapshotFrame] = []
    private var arriving: [Tick: [SnapshotFrame]] = [:]

    init(
        chunks: Int, bytes: Int = 64, roundTrip: UInt64 = 2,
        pace: SnapshotRateLimiter = SnapshotRateLimiter(bytesPerSecond: 1 << 40)
    ) {
        let cutter = SnapshotChunker(offer, source: Rows(chunks: chunks, bytes: bytes), sendsTables: false)
        sender = SnapshotSender(offer, to: node, supply: cutter, now: .zero)
        self.pace = pace
        oneWay = roundTrip / 2
    }

    mutating func run(milliseconds: UInt64) {
        for _ in 0..<milliseconds where outcome == nil { step() }
    }

    mutating func step() {
        now = now + 1
        if isBroken { (queue, arriving) = ([], [:]) }
        for frame in arriving.removeValue(forKey: now) ?? [] { deliver(frame) }
        if now.raw % 20 == 0 { send() }
        longestQueue = max(longestQueue, queue.count)
        arriving[now + oneWay, default: []] += queue.prefix(framesPerMillisecond)
        queue.removeFirst(min(queue.count, framesPerMillisecond))
    }

    private mutating func send() {
        let frames = sender.nextFrames(pace: pace, room: 4 << 20, now: now)
        sent += frames
        queue += frames
    }

    private mutating func deliver(_ frame: SnapshotFrame) {
        switch frame {
        case .packed(_, _, let number, let rows): take(rows.pairs, number)
        case .end(_, let chunks, let digest):
            let verdict = receiver.verifyEnd(chunks: chunks, digest: digest)
            if verdict != .ignore { outcome = verdict }
        case .query(_, let attempt, let chunks, let hasEnded):
            let response = receiver.respondToQuery(
                attempt: attempt, chunks: chunks, hasEnded: hasEnded, now: now)
            arriving[now + oneWay, default: []].append(response)
        case .progress(_, let received):
            sender.progressed(received, now: now)
            send()
        case .rewind(_, let received, let attempt):
            _ = sender.rewind(to: received, attempt: attempt, now: now)
            send()
        case .finished, .offer, .inProgress, .table: Issue.record("unexpected \(frame)")
        }
    }

    private mutating func take(_ pairs: [StatePair]?, _ number: UInt32) {
        switch receiver.take(pairs.map { .rows($0) }, number: number, now: now) {
        case .accept:
            arriving[now + oneWay, default: []].append(.progress(transfer: 1, received: receiver.received))
        case .ignore: break
        case .fail: outcome = .fail
        }
    }
}

struct SnapshotTransferTests {
    /// Two full chunks per millisecond are 64 MB/s.
    @Test(arguments: [2, 80] as [UInt64])
    func sendWindowSaturatesTheLinkWithoutALongQueue(roundTrip: UInt64) {
        var transfer = Transfer(chunks: 100_000, roundTrip: roundTrip)
        transfer.framesPerMillisecond = 2
        transfer.run(milliseconds: 1_000)
        let before = transfer.receiver.received
        transfer.longestQueue = 0
        transfer.run(milliseconds: 1_000)
        #expect(transfer.receiver.received - before >= 1_900)
        #expect(transfer.longestQueue / 2 <= max(25, roundTrip), "milliseconds in the queue")
    }

    @Test(arguments: [1, 4])
    func transfersShareTheWholeRateEqually(count: Int) {
        let pace = SnapshotRateLimiter(bytesPerSecond: 100_000)
        var transfers = (0..<count).map { _ in Transfer(chunks: 10_000, bytes: 1_000, pace: pace) }
        for _ in 0..<4_000 {
            for index in transfers.indices { transfers[index].step() }
        }
        for transfer in transfers {
            #expect((380_000...420_000).contains(transfer.receiver.receivedBytes * count))
        }
    }

    @Test func chunksAreCompressed() {
        var transfer = Transfer(chunks: 10, bytes: 4_000)
        transfer.run(milliseconds: 1_000)
        #expect(transfer.outcome == .accept)
        #expect(transfer.sender.wireBytes < transfer.sender.sentBytes * 6 / 10)
    }

    /// The link breaks at every stage, including while the last frame is under way.
    @Test(arguments: stride(from: 10, through: 530, by: 40).map(UInt64.init))
    func aTransferResumesAfterABrokenLink(breakAt: UInt64) {
        var transfer = Transfer(chunks: 300, roundTrip: 80)
        transfer.run(milliseconds: breakAt)
        #expect(transfer.outcome == nil)
        transfer.isBroken = true
        transfer.run(milliseconds: 15_000)
        #expect(!transfer.sender.hasExpired(now: transfer.now))
        let missing = 300 - Int(transfer.receiver.received)
        transfer.sent = []
        transfer.isBroken = false
        transfer.run(milliseconds: 5_000)
        #expect(transfer.outcome == .accept)
        #expect(transfer.sent.count { if case .packed = $0 { true } else { false } } == missing)
    }

    @Test func damagedRowsFailTheTransfer() {
        var receiver = Transfer(chunks: 1).receiver
        let damaged = PackedRows(plainCount: 100, bytes: [0xFF, 1, 2])
        let verdict = receiver.take(damaged.pairs.map { .rows($0) }, number: 0, now: .zero)
        #expect(verdict == .fail)
    }

    @Test func storedLogBacklogIsReadableFromAnyEntry() throws {
        let store = InMemoryStateStore()
        let entries = (11...16).map {
            LogEntry(index: LogIndex($0), term: Term($0 / 2), payload: .command([1]))
        }
        let first = LogPage(
            previous: LogPosition(index: LogIndex(10), term: Term(5)), entries: Array(entries[..<3]))
        let second = LogPage(
            previous: LogPosition(index: LogIndex(13), term: Term(6)), entries: Array(entries[3...]))
        try store.apply(.append(offer.group, [first, second]))
        func page(_ index: UInt64) -> LogPage? { store.backlogPage(of: offer.group, from: LogIndex(index)) }
        #expect(page(10) == nil && page(11) == first && page(14) == second && page(17) == nil)
        #expect(
            page(13)
                == LogPage(previous: LogPosition(index: LogIndex(12), term: Term(6)), entries: [entries[2]]))
        try store.apply(.remove(offer.group))
        #expect(store.generations().isEmpty)
    }

    @Test func snapshotFrameEncodingsNeverChange() throws {
        let frames: [SnapshotFrame] = [
            .packed(
                transfer: 1, group: offer.group, number: 3, rows: PackedRows(plainCount: 9, bytes: [4, 5])),
            .query(offer, attempt: 5, chunks: 6, hasEnded: true),
            .rewind(transfer: 1, received: 2, attempt: 3),
            .offer(offer, logStart: LogIndex(5)), .inProgress(transfer: 1, index: LogIndex(2), bytes: 3),
            .table(transfer: 1, group: RaftGroupID(2), number: 3, TablePiece(bytes: [4, 5], isLast: true)),
        ]
        let joint = Configuration(
            voters: [Replica(node: node, id: ReplicaID(3))],
            outgoing: [Replica(node: NodeID(high: 1, low: 3), id: ReplicaID(2))], move: Epoch(7))
        for frame in frames { #expect(try SnapshotFrame(decoding: frame.encoded()) == frame) }
        #expect(try Configuration(decoding: joint.encoded()) == joint)
        let samples =
            frames.map { (name: "snapshot frame", bytes: $0.encoded()) } + [
                ("configuration", joint.encoded())
            ]
        #expect(
            GoldenFile("moves", of: "peer protocol", Int(PeerProtocol.current)).differences(samples) == [])
    }
}
