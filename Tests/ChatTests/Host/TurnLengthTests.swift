import Model
import Testing
import Vocabulary

@testable import Chat

/// Rule H12: work for all users is split into short turns.
struct TurnLengthTests {
    @Test func roundsVisitEveryUserInBoundedBatches() {
        var rounds = UserRounds()
        let users = (0..<5_000).map { UserID(unchecked: "user\($0)") }
        for user in users { rounds.add(user) }
        var visits: [UserID: Int] = [:]
        for _ in 0..<32 {
            let turn = rounds.next()
            #expect(turn.count <= 313)
            for user in turn { visits[user, default: 0] += 1 }
        }
        #expect(visits.count == users.count)
        // Removing a user while it is being visited must not make the round skip other users.
        var left: Set<UserID> = []
        var seen: Set<UserID> = []
        for _ in 0..<64 {
            for user in rounds.next() {
                #expect(!left.contains(user))
                seen.insert(user)
                guard user.text.hasSuffix("7") else { continue }
                rounds.remove(user)
                left.insert(user)
            }
        }
        #expect(left.count == 500 && seen.count == users.count)
        #expect(rounds.all.count == 4_500)
    }

    /// With thousands of partitions, polling each sixteen times a second takes a fifth of a core.
    @Test func partitionWithIdleUserIsPolledOnceASecond() {
        let cluster = TestCluster(partitions: 1)
        let device = TestDevice(cluster, ann, phone)
        device.connect()
        cluster.settle()
        #expect(device.isConnected)
        _ = cluster.send(ann, to: .user(bob), "1")
        cluster.advance(5_000)
        var looks = 0
        for _ in 0..<200 {
            cluster.now.tick = cluster.now.tick + 50
            let due = cluster.host.takeDue(now: cluster.now.tick)
            looks += due.count
            for group in due { cluster.tick(group) }
        }
        #expect((5...12).contains(looks), "\(looks) looks in 10 s")
    }

    @Test func missedConversationsAreListedInPagesOfLimitedSize() throws {
        let store = TestStore()
        let register = RegisterDevice(user: ann, device: phone, devicesMax: 10, at: Timestamp(1))
        try store.apply(.registerDevice(register))
        for number in 0..<10 {
            let peer = UserID(unchecked: "peer\(number)")
            let row = InboxRow(
                conversation: .direct(between: ann, and: peer), kind: .direct, peer: peer, title: "",
                head: Seq(1), rev: Rev(1), lastAt: Timestamp(1_000), preview: "", headOrdinal: Ordinal(1),
                markOrdinal: .zero, read: .zero, memberEpoch: 1, isMember: true, version: .zero)
            try store.apply(.inboxBatch([InboxUpdate(user: ann, row: row)]))
        }
        var open = OpenSession(
            user: ann, device: phone, session: SessionKey(node: NodeID(high: 0, low: 1), number: 1),
            cursor: SyncCursor(version: .zero, marks: []), isRenewal: false, foreground: true)
        var parts: [[ConversationID]] = []
        for _ in 0..<3 {
            let missed = store.reader.missed(open, pending: [], limit: 4) { _ in .start }
            parts.append(missed.rows.map(\.row.conversation))
            #expect(missed.hasMore == (parts.count < 3))
            open.cursor = SyncCursor(version: missed.version, marks: [])
        }
        #expect(parts.map(\.count) == [4, 4, 2] && Set(parts.joined()).count == 10)
    }

    @Test func dueQueueReturnsKeysInDeadlineOrder() {
        var queue = DueQueue<Int>()
        var generator = SeededGenerator(seed: 3)
        let keys = (0..<1_000).map { $0 }.shuffled(using: &generator)
        for key in keys { queue.add(key, due: Tick(UInt64(key / 10))) }
        #expect(queue.popDue(now: .zero) == 0)
        var taken: [Int] = []
        while let key = queue.popDue(now: Tick(49)) { taken.append(key) }
        #expect(taken == Array(1..<500))
        while let key = queue.popDue(now: Tick(99)) { taken.append(key) }
        #expect(taken == Array(1..<1_000))
    }

    @Test func deviceAcksAreProposedInBatchesBeforeInboxVersions() {
        var acks = AckMerger()
        let count = Sizes.usual.ackBatch + 10
        for number in 0..<count {
            acks.acknowledge(
                DeviceAck(
                    user: ann, device: phone, conversation: ConversationID(high: 1, low: UInt64(number)),
                    position: ConversationPosition(seq: Seq(1), rev: Rev(1))))
        }
        acks.recordVersion(DeviceVersion(user: ann, device: phone, version: InboxVersion(9)))
        var sizes: [[Int]] = []
        for _ in 0..<2 {
            if case .deviceAcks(let batch)? = acks.takePositions(now: Timestamp(1)) {
                sizes.append([batch.acks.count, batch.versions.count])
            }
            acks.committed()
        }
        #expect(sizes == [[Sizes.usual.ackBatch, 0], [10, 1]])
        #expect(acks.isEmpty)
    }
}
