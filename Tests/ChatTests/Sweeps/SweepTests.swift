import Codec
import Model
import Testing
import Vocabulary

@testable import Chat

/// Rule B3: an entry costs the same at a size and at ten times it.
struct SweepTests {
    private let star = AnnotationContent(kind: AnnotationKind(unchecked: "vote"), value: "1")

    /// Ann and Bob's group, in which Bob has written messages from seq 2 on, and reacted to each.
    private func fillClub(_ store: TestStore, messages: Int) throws {
        try store.apply(tracked(bob, .create(GroupCreation(name: "club", members: [ann]))))
        try store.apply(all: (0..<messages).map { send(bob, to: .group(club), "b\($0)") })
        try store.apply(all: (0..<messages).map { changing(UInt64($0) + 2, by: bob, .react("👍"), in: club) })
    }

    /// Returns the rows of each step.
    @discardableResult
    private func eraseAnnFromClub(_ store: TestStore) -> [Int] {
        var costs: [Int] = []
        while costs.count < 200, case (let rows, .memberErased(let outcome)) = store.measure(erasingAnn) {
            costs.append(rows)
            if outcome.next == nil { break }
        }
        return costs
    }

    private func expectNoTraceOfAnn(_ store: TestStore) throws {
        let record = try #require(store.conversation(club))
        for seq in (2...record.head.raw).map({ Seq($0) }) {
            let message = try #require(store.message(club, seq, hash60: record.hash60))
            #expect(message.type == .system || message.content.isEmpty == (message.sender == ann))
            #expect(store.messageMark(club, seq, ann)?.emoji.isEmpty != false)
            #expect(store.annotation(club, seq, ann, star.kind)?.annotation.content.value == nil)
        }
        #expect(store.pairs(in: Tables.marks(in: club, by: ann)).isEmpty)
        #expect(store.reader.erasureProgress.isEmpty)
    }

    @Test func erasingAMemberCostsOnlyWhatTheyWroteAndMarked() throws {
        let costs = try [10, 100].map { messages in
            let store = try TestStore.stepping(2)
            try fillClub(store, messages: messages)
            try store.apply(all: (0..<5).map { send(ann, to: .group(club), "a\($0)") })
            try store.apply(
                changing(3, by: ann, .react("👍"), in: club), changing(4, by: ann, .annotate(star), in: club))
            try #require(store.pairs(in: Tables.marks(in: club, by: ann)).count == 2)
            let costs = eraseAnnFromClub(store)
            try expectNoTraceOfAnn(store)
            return costs
        }
        #expect(costs[0] == costs[1] && costs[0].count == 4)
    }

    @Test func aMessageSentBetweenTwoStepsIsErased() throws {
        let store = try TestStore.stepping(2)
        try fillClub(store, messages: 1)
        try store.apply(all: (0..<5).map { send(ann, to: .group(club), "m\($0)") })
        try store.apply(erasingAnn, tracked(bob, .add([ann])))
        // This ID sorts before those that the first step has passed.
        try #require(try store.apply(send(ann, to: .group(club), "a")).first?.sent != nil)
        eraseAnnFromClub(store)
        try expectNoTraceOfAnn(store)
    }

    @Test(arguments: [0, 3, 100]) func earlierMarksAreErasedHoweverFarTheirIndexIsBuilt(steps: Int) throws {
        let store = TestStore()
        try fillClub(store, messages: 10)
        try store.apply(
            changing(11, by: ann, .react("👍"), in: club), changing(4, by: ann, .annotate(star), in: club),
            .sweep(.begin(rows: 2, level: 10)))
        for _ in 0..<steps { try store.apply(.sweep(.indexMarks)) }
        #expect(store.areMarksIndexed == (steps == 100))
        #expect(eraseAnnFromClub(store).count <= (steps == 100 ? 2 : 8))
        try expectNoTraceOfAnn(store)
    }

    @Test func deletingAMessageRemovesItsMarksFromTheIndex() throws {
        let store = try TestStore.stepping(2)
        try fillClub(store, messages: 1)
        try store.apply(
            changing(2, by: ann, .annotate(star), in: club),
            changing(2, by: bob, .deleteForEveryone, in: club))
        #expect(store.pairs(in: KeyRange(prefix: [Tables.Table.marksByUser.rawValue])).isEmpty)
    }

    @Test func anAccountIsErasedInStepsOfTheSameCost() throws {
        let costs = try [10, 100].map { chats in
            let store = try TestStore.stepping(4)
            try store.addChats(chats)
            let records = (0..<chats).map { ArchiveRecord(id: [UInt8($0)], data: [1]) }
            var transaction = StateTransaction(base: store)
            _ = try transaction.archive(records, of: ann).get()
            store.write(transaction.changes)
            var costs = [store.measure(annsAccount(.erase)).rows]
            #expect(store.reader.isErased(ann) && !store.reader.unfinishedErasures.isEmpty)
            while store.sweptAccount(after: nil) == ann, costs.count < 200 {
                costs.append(store.measure(.sweep(.account(ann))).rows)
            }
            #expect(store.reader.erasures(limit: .max).count == chats)
            #expect(store.inboxRows(of: ann, after: nil, limit: .max).allSatisfy { $0 == $0.blank })
            #expect(Tables.swept(of: ann).flatMap { store.pairs(in: $0) }.count == chats)
            return costs.max()
        }
        #expect(costs[0] == costs[1])
    }

    @Test func removingADeviceReadsNoChats() throws {
        let costs = try [10, 100].map { chats in
            let store = try TestStore.stepping(4)
            try store.addChats(chats)
            return store.measure(annsAccount(.removeDevice(phone))).rows
        }
        #expect(costs[0] == costs[1])
    }

    @Test func aReusedDeviceIDStartsAsANewDeviceAndThenKeepsItsPosition() throws {
        let store = try TestStore.stepping(4)
        var position: Seq { store.reader.position(of: phone, of: ann, in: club).seq }
        try store.apply(registering(laptop), acknowledging(5, in: club, on: laptop))
        #expect(position == .zero)
        try store.apply(annsAccount(.removeDevice(phone)), registering(phone))
        #expect(position == Seq(5))
        try store.apply(acknowledging(9, in: club, on: laptop))
        #expect(position == Seq(5))
    }

    @Test func aRestoreRepeatsAnErasureInSteps() throws {
        let store = try TestStore.stepping(100)
        try store.addChats(3)
        try store.apply(annsAccount(.erase))
        #expect(store.sweptAccount(after: nil) == nil)
        var transaction = StateTransaction(base: store)
        _ = Restoration(RestoreSettings(number: RestoreNumber(1), begun: Timestamp(9_500)))
            .step(.users, from: nil, in: &transaction)
        #expect(transaction.sweptAccount(after: nil) == ann)
    }

    /// The cluster is upgraded, and all leaders change, while the erasure is under way.
    @Test(arguments: [9, 10] as [UInt32], [Sizes.usual, .smallest])
    func manyChatsAreErasedWithinSeconds(level: UInt32, sizes: Sizes) {
        var limits = Limits()
        limits.sizes = sizes
        let cluster = TestCluster(limits: limits)
        cluster.now.featureLevel = level
        _ = cluster.call(.user(ann, .write(.ensure)))
        let peers = (0..<40).map { UserID(unchecked: "peer\($0)") }
        for peer in peers { _ = cluster.send(ann, to: .user(peer), "1") }
        cluster.advance(6_000)
        #expect(cluster.call(.account(ann, .erase)) == .account(.done))
        #expect(cluster.proposed.contains { if case .sweep = $0 { true } else { false } } == (level == 10))
        cluster.now.featureLevel = 10
        for place in cluster.partitions.indices { cluster.failover(place) }
        cluster.advance(2_000)
        #expect(cluster.store(of: ann).reader.unfinishedErasures.isEmpty)
        for id in peers.map({ ConversationID.direct(between: ann, and: $0) }) {
            #expect(cluster.store(of: id).conversation(id)?.isClosed == true)
        }
    }

    @Test(arguments: [9, 10] as [UInt32]) func aNewLeaderReadsNoProfiles(firstLevel: UInt32) {
        let costs = [4, 40].map { people in
            let cluster = TestCluster(partitions: 1)
            cluster.now.featureLevel = firstLevel
            cluster.advance(100)
            for user in (0..<people).map({ UserID(unchecked: "u\($0)") }) {
                _ = cluster.call(.user(user, .write(.ensure)))
                _ = cluster.call(.account(user, .setProfile(ProfileChange(name: "Name").indexed)))
            }
            cluster.now.featureLevel = 10
            cluster.advance(500)
            let counter = RowCounter(cluster.partitions[0].store)
            var machine = NameIndexMachine(sizes: .usual)
            let directives = machine.poll(now: cluster.now, reader: ChatReader(counter))
            #expect(directives.isEmpty && machine.isDone)
            return counter.rows
        }
        #expect(costs == [1, 1])
    }

    @Test func aNewLeaderResumesPrivacyCopiesInPages() throws {
        var limits = Limits()
        limits.sizes = .smallest
        let costs = try [3, 30].map { blocks in
            let store = TestStore()
            for peer in (0..<blocks).map({ UserID(unchecked: "peer\($0)") }) {
                let block = BlockCommand(user: ann, peer: peer, isBlocked: true, blocksMax: 99, at: .zero)
                try store.apply(.privacy(.block(block)))
            }
            let counter = RowCounter(store)
            var machine = PrivacyMachine(limits: limits)
            machine.started(ChatReader(counter))
            var copied: Set<ConversationID> = []
            for _ in 0...blocks {
                let updates = machine.takeCopies(now: .zero, reader: store.reader)
                copied.formUnion(updates.map(\.conversation))
                _ = machine.delivered(updates)
            }
            #expect(copied.count == blocks && !machine.hasCopies)
            return counter.rows
        }
        #expect(costs[0] == costs[1])
    }
}
