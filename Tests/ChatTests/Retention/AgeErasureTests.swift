import Model
import Testing
import Vocabulary

@testable import Chat

/// Rules B2 and B3: erasure by age takes bounded steps, which follow each other at once.
@Suite struct AgeErasureTests {
    private static let people = (1...120).map { UserID(unchecked: "u\($0)") }
    private let end = Timestamp(1 << 40)

    /// Applies the work until it is done. Returns the most rows that one step wrote.
    @discardableResult
    private func finish(_ work: AgeErasure.Work, in store: TestStore, rowsMax: Int) -> Int {
        var most = 0
        while true {
            var transaction = StateTransaction(base: store)
            let outcome = transaction.apply(AgeErasure(work, rowsMax: rowsMax, bytesMax: 1 << 20))
            most = max(most, transaction.changes.writes.sorted.count)
            store.write(transaction.changes)
            if !outcome.isFull { return most }
        }
    }

    /// A group whose second message disappears, and has a reaction, a vote and a receipt from everybody.
    private func busyGroup() throws -> TestStore {
        let store = TestStore()
        var popular = request(ann, to: .group(club), "popular")
        popular.expiresInMilliseconds = 60_000
        try store.apply(
            .sweep(.begin(rows: 256, level: 10)), change(ann, .create(name: "g", members: Self.people)),
            .sendMessage(SendCommand(conversation: club, request: popular, digest: 1, at: Timestamp(2_000))))
        let vote = AnnotationContent(kind: AnnotationKind(unchecked: "vote"), value: "1")
        for user in Self.people {
            let mark = ReceiptMark(conversation: club, user: user, delivered: Seq(2), read: Seq(2))
            try store.apply(
                changing(2, by: user, .react("👍"), in: club),
                changing(2, by: user, .annotate(vote), in: club),
                .receipts(ReceiptBatch(at: Timestamp(3_000), marks: [mark])))
        }
        for number in 1...30 { try store.apply(send(ann, to: .group(club), "\(number)", at: 9_000)) }
        let mark = ReceiptMark(conversation: club, user: Self.people[0], delivered: Seq(32), read: Seq(32))
        try store.apply(.receipts(ReceiptBatch(at: Timestamp(9_500), marks: [mark])))
        return store
    }

    private func rows(of store: TestStore, except tables: [Tables.Table]) -> [[UInt8]: [UInt8]] {
        store.content.filter { row in !tables.contains { $0.rawValue == row.key[0] } }
    }

    @Test func boundedStepsRemoveWhatTheUnboundedCommandDoes() throws {
        let (store, other) = try (busyGroup(), busyGroup())
        let (before, members) = (Timestamp(9_020), store.reader.members(of: club))
        #expect(finish(.retention([.init(conversation: club, before: before)]), in: store, rowsMax: 20) <= 40)
        #expect(finish(.sweep([club]), in: store, rowsMax: 20) <= 40)
        try other.apply(.retention(RetentionCommand(before: before, conversations: [club], step: 100)))
        #expect(store.reader.conversation(club)?.gone == Seq(22))
        #expect(
            rows(of: store, except: [.conversations, .members])
                == rows(of: other, except: [.conversations, .members]))
        #expect(store.reader.members(of: club) == members, "no member is rewritten")
    }

    @Test func aDisappearingMessageWithManyReactionsTakesSeveralSteps() throws {
        let (store, other) = try (busyGroup(), busyGroup())
        let command = ExpiryCommand(at: end, places: [.init(conversation: club, seq: Seq(2))])
        #expect(finish(.timers(command), in: store, rowsMax: 20) <= 40)
        try other.apply(.expireMessages(command))
        #expect(store.content == other.content)
        #expect(store.pairs(in: KeyRange(prefix: [Tables.Table.marksByUser.rawValue])).isEmpty)
    }

    @Test func aStepIsBoundedInBytes() throws {
        let store = TestStore()
        let text = String(repeating: "x", count: 10_000)
        for number in 1...9 { try store.apply(send(ann, to: .user(bob), "\(number)", text)) }
        let work = AgeErasure.Work.retention([.init(conversation: annBob, before: end)])
        try store.apply(.eraseByAge(AgeErasure(work, rowsMax: 1_000, bytesMax: 25_000)))
        #expect(store.reader.conversation(annBob)?.gone == Seq(3))
    }

    private func cluster(retention: UInt64, sizes: Sizes) -> TestCluster {
        var limits = Limits()
        (limits.retentionMilliseconds, limits.sizes, limits.fanoutDirectMax) = (retention, sizes, 2)
        let cluster = TestCluster(limits: limits)
        for user in [ann, bob, cat] { _ = cluster.call(.user(user, .write(.ensure))) }
        cluster.change(.create(name: "g", members: [bob, cat]))
        return cluster
    }

    @Test func stepsFollowEachOtherAtOnceAndUnreadCountsFollow() throws {
        let cluster = cluster(retention: 60_000, sizes: .usual)
        let time = cluster.now.wall.milliseconds
        try cluster.store(of: club).apply(
            all: (1...1_500).map { send(ann, to: .group(club), "\($0)", at: time) })
        cluster.now.wall = cluster.now.wall.advanced(by: 70_000)
        _ = cluster.send(ann, to: .group(club), "fresh", "fresh")
        cluster.advance(2_000)
        #expect(cluster.store(of: club).reader.conversation(club)?.gone == Seq(1_501))
        #expect(
            cluster.rows(of: bob).map(\.unread) == [1] && cluster.rows(of: bob).map(\.preview) == ["fresh"])
    }

    @Test(arguments: [9, FeatureLevel.boundedWork]) func theSmallestSizesEraseEverything(level: UInt32) {
        let cluster = cluster(retention: 60_000, sizes: .smallest)
        cluster.now.featureLevel = level
        let device = cluster.connected(bob)
        for number in 1...8 {
            var brief = request(ann, to: .group(club), "\(number)")
            brief.expiresInMilliseconds = 5_000
            _ = cluster.call(.send(brief))
            _ = cluster.send(ann, to: .user(number < 5 ? bob : cat), "\(number)")
        }
        cluster.advance(20_000)
        #expect(cluster.store(of: club).pairs(in: Tables.allExpiries).isEmpty)
        #expect(device.updates.map(\.seq.raw) == Array(2...9))
        cluster.advance(60_000)
        for partition in cluster.partitions {
            #expect(partition.store.pairs(in: Tables.allOldestMessages).isEmpty)
            #expect(partition.store.pairs(in: Tables.allSweeps).isEmpty)
        }
        #expect(
            cluster.rows(of: cat).map(\.unread) == [0, 0] && cluster.rows(of: cat).map(\.preview) == ["", ""])
        let isNew = cluster.proposed.contains { if case .eraseByAge = $0 { true } else { false } }
        #expect(isNew == (level == FeatureLevel.boundedWork))
    }
}
