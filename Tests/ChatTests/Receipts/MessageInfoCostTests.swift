import Codec
import Model
import Synchronization
import Testing
import Vocabulary

@testable import Chat

@Suite struct MessageInfoCostTests {
    private final class ScanCounter: StateView {
        let counter: RowCounter
        let scans = Mutex(0)

        init(_ store: TestStore) { counter = RowCounter(store) }

        func value(of key: [UInt8]) -> [UInt8]? { counter.value(of: key) }

        func pairs(from lower: [UInt8], to upper: [UInt8], limit: Int, reverse: Bool) -> [StatePair] {
            scans.withLock { $0 += 1 }
            return counter.pairs(from: lower, to: upper, limit: limit, reverse: reverse)
        }
    }

    private let store = TestStore()

    /// Ann's messages have the seqs from 2. Some IDs are prefixes of others.
    private func group(members count: Int, messages: Int) throws -> [UserID] {
        let users = (0..<count).map { UserID(unchecked: "user\($0)") }
        try store.apply(change(ann, .create(name: "g", members: users)))
        try store.apply(all: (0..<messages).map { send(ann, to: .group(club), "\($0)") })
        return users
    }

    private func query(_ seq: UInt64, page: InfoQuery.Page? = nil) -> InfoQuery {
        InfoQuery(message: MessageID(conversation: club, seq: Seq(seq)), user: ann, page: page)
    }

    private func cost(of query: InfoQuery) throws -> (scans: Int, rows: Int) {
        let view = ScanCounter(store)
        let filter = ExpiryFilter(Moment(tick: .zero, wall: .zero), retentionMilliseconds: 0)
        #expect(try ChatReader(view).hiding(filter).info(query).get().status == .read)
        return (view.scans.withLock { $0 }, view.counter.rows)
    }

    @Test(.slow) func aLargeGroupTakesFewScans() throws {
        try store.apply(all: group(members: 255, messages: 2).map { receipt($0, club, read: 3) })
        let (latest, earlier) = try (cost(of: query(3)), cost(of: query(2)))
        #expect(latest.scans == 1 && latest.rows < 256 + 16)
        #expect(earlier.scans < 12 && earlier.rows < 3 * 256 + 16)
    }

    @Test(.slow) func aPageReadsLittleOfALongHistoryOfReceipts() throws {
        let users = try group(members: 40, messages: 40)
        for seq in 2...41 as ClosedRange<UInt64> {
            try store.apply(all: users.map { receipt($0, club, read: seq) })
        }
        let page = try cost(of: query(5, page: InfoQuery.Page(limit: 20)))
        #expect(page.scans <= 2 * 20 + 2 && page.rows < 20 * 16)
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>) func pagesHaveTheTimeOfEachFirstReceipt(seed: UInt64)
        throws
    {
        var random = SeededGenerator(seed: seed)
        let users = try group(members: 14, messages: 12)
        for step in 0..<Int64(seed * 60) {
            let user = users.randomElement(using: &random) ?? ann
            let seq = UInt64.random(in: 1...UInt64(2 + step / Int64(seed * 4)), using: &random)
            switch Int.random(in: 0..<12, using: &random) {
            case 0: try store.apply(tracked(ann, .remove(user)))
            case 1, 2: try store.apply(tracked(ann, .add([user])))
            case 3...7: try store.apply(receipt(user, club, delivered: seq, at: 5_000 + step))
            default: try store.apply(receipt(user, club, read: seq, at: 5_000 + step))
            }
        }
        for seq in 2...13 as ClosedRange<UInt64> {
            func time(_ status: ReceiptStatus, _ user: UserID) -> Timestamp? {
                store.pairs(in: Tables.receiptTimes(club, user, status, from: Seq(seq)), limit: 1).first
                    .map { store.decoded($0) }
            }
            let whole = try store.reader.info(query(seq)).get().members
            #expect(whole.map(\.user) == users.sorted())
            #expect(whole.map(\.deliveredAt) == whole.map { time(.delivered, $0.user) })
            #expect(whole.map(\.readAt) == whole.map { time(.read, $0.user) })
            var paged: [MessageInfo.Member] = []
            for _ in 0...(users.count / Int(seed)) {
                let page = InfoQuery.Page(after: paged.last?.user, limit: Int(seed))
                paged += try store.reader.info(query(seq, page: page)).get().members
            }
            #expect(paged == whole)
        }
    }

    @Test func aDirectChatsPagesEnd() throws {
        try store.apply(send(ann, to: .user(bob), "1"))
        var query = InfoQuery(
            message: MessageID(conversation: annBob, seq: Seq(1)), user: ann, page: InfoQuery.Page(limit: 1))
        #expect(try store.reader.info(query).get().members.map(\.user) == [bob])
        query.page?.after = bob
        #expect(try store.reader.info(query).get().members == [])
    }
}
