import Codec
import Model
import PeerFrames
import Testing
import Vocabulary

@testable import Chat

struct FanoutMachineTests {
    private let store = TestStore()

    private func change(_ command: Command) throws -> ConversationChange {
        switch try #require(try store.apply(command).first) {
        case .message(let outcome): try #require(outcome.change)
        case .group(let outcome): try #require(outcome.change)
        default: try #require(nil)
        }
    }

    @Test func changesInOneTurnShareAnItemAndResendsOmitBodies() throws {
        var machine = FanoutMachine(partitionCount: 1)
        for id in ["1", "2"] { machine.committed(try change(send(ann, to: .user(bob), id)), roster: nil) }
        let items = machine.takeItems(now: Tick(1_000))
        #expect(items.count == 1)
        #expect(items[0].messages.map(\.seq) == [Seq(1), Seq(2)])
        #expect(items[0].targets.map(\.user) == [ann, bob])
        #expect(items[0].targets.map(\.markOrdinal) == [Ordinal(2), .zero])
        #expect(machine.takeItems(now: Tick(1_000)) == [])
        // An unacknowledged item is resent after each timeout, without message bodies.
        var times: [UInt64] = []
        for time in stride(from: UInt64(1_000), through: 32_000, by: 500) {
            let resent = machine.takeResends(now: Tick(time))
            if !resent.isEmpty { times.append(time) }
            #expect(resent.allSatisfy { $0.messages.isEmpty && $0.rev == Rev(2) })
        }
        #expect(times == [8_000, 15_000, 22_000, 29_000])
        machine.resend { $0 == PartitionID(0) }
        #expect(machine.takeResends(now: Tick(32_001)).count == 1)
    }

    @Test func anEditIsNotResentOnceItsMessageIsDeleted() throws {
        var machine = FanoutMachine(partitionCount: 1)
        machine.committed(try change(send(ann, to: .user(bob), "1")), roster: nil)
        for step in [MessageChangeRequest.Change.edit("secret"), .deleteForEveryone] {
            guard case .messageChanged(let outcome)? = try store.apply(changing(1, by: ann, step)).first
            else { continue }
            machine.committed(try #require(outcome.change), roster: nil)
            _ = machine.takeItems(now: Tick(1_000))
        }
        let resent = machine.takeResends(now: Tick(60_000)).flatMap(\.updates)
        #expect(resent.map(\.change) == [.deleted(.everyone)])
    }

    /// Rule H4: an item always fits into one frame. Sessions fetch the content that does not fit.
    @Test(arguments: [true, false])
    func aFanoutItemAlwaysFitsIntoOneFrame(isEdited: Bool) throws {
        let long = String(repeating: "🐦", count: 65_536)
        var machine = FanoutMachine(partitionCount: 1)
        for seq in 1...70 as ClosedRange<UInt64> {
            machine.committed(
                try change(send(ann, to: .user(bob), "\(seq)", isEdited ? "short" : long)), roster: nil)
            guard isEdited,
                case .messageChanged(let outcome)? = try store.apply(changing(seq, by: ann, .edit(long)))
                    .first
            else { continue }
            machine.committed(try #require(outcome.change), roster: nil)
        }
        let items = machine.takeItems(now: Tick(1_000))
        #expect(items.map(\.targets.count) == [2])
        var writer = ByteWriter()
        PeerFrame.fanout(items).encode(into: &writer)
        #expect(writer.count < 3 << 20)
    }

    @Test func progressIsMarkedOnlyWhenAllPartitionsAcknowledgeLatestRev() throws {
        let count = 64
        var machine = FanoutMachine(partitionCount: count)
        machine.committed(try change(send(ann, to: .user(bob), "1")), roster: nil)
        let partitions = machine.takeItems(now: Tick(1)).map(\.partition)
        #expect(Set(partitions) == [.of(ann, count: count), .of(bob, count: count)])
        func ack(_ partition: PartitionID, _ rev: UInt64) {
            machine.acknowledged(FanoutAck(partition: partition, conversation: annBob, rev: Rev(rev)))
        }
        ack(partitions[0], 1)
        #expect(machine.takeProgress() == [])
        machine.committed(try change(send(ann, to: .user(bob), "2")), roster: nil)
        ack(partitions[1], 1)
        ack(partitions[0], 2)
        #expect(machine.takeProgress() == [], "rev 1 says nothing of rev 2")
        ack(partitions[1], 2)
        #expect(machine.isFullyAcknowledged)
        machine.committed(try change(send(ann, to: .user(bob), "3")), roster: nil)
        #expect(machine.takeProgress() == [], "dirty again before it was written down")
        for partition in partitions { ack(partition, 3) }
        #expect(machine.takeProgress() == [FanoutMark(conversation: annBob, rev: Rev(3))])
    }

    /// Rule H12: a new leader's turns stay short, however much fan-out the previous one left.
    @Test func newLeaderResumesFanoutInParts() throws {
        let count = Sizes.usual.fanoutResumeRows / 2
        let peers = (0..<count).map { UserID(unchecked: "peer\($0)") }
        try store.apply(all: peers.map { send(ann, to: .user($0), "1") })
        let places = peers.map { (id: ConversationID.direct(between: ann, and: $0), peer: $0) }
        let last = try #require(places.max { $0.id < $1.id })
        var machine = FanoutMachine(partitionCount: 1)
        machine.resume(store.reader)
        var driven = Set(machine.takeItems(now: Tick(1)).map(\.conversation))
        #expect(
            !driven.isEmpty && driven.count <= Sizes.usual.fanoutResumeRows / 5
                && !machine.isFullyAcknowledged)
        // If a conversation changes before the resume scan reaches it, its unfinished fan-out is sent too.
        let change = try change(send(ann, to: .user(last.peer), "2"))
        machine.resumeIfNeeded(last.id, reader: store.reader)
        machine.committed(change, roster: nil)
        let item = try #require(machine.takeItems(now: Tick(2)).first)
        #expect(item.conversation == last.id && item.targets.count == 2 && item.messages.isEmpty)
        driven.insert(last.id)
        for turn in 3...10 as ClosedRange<UInt64> {
            machine.continueResuming(store.reader)
            driven.formUnion(machine.takeItems(now: Tick(turn)).map(\.conversation))
        }
        #expect(driven.count == count)
    }

    @Test func memberWhoJoinedAfterAChangeIsNotATarget() throws {
        var machine = FanoutMachine(partitionCount: 1)
        _ = try change(ChatTests.change(ann, .create(name: "g", members: [bob])))
        let message = try change(send(ann, to: .group(club), "1"))
        _ = try change(ChatTests.change(ann, .add([dan])))
        let roster = GroupRoster(store.reader.members(of: club), partitionCount: 1)
        machine.committed(message, roster: roster)
        #expect(machine.takeItems(now: Tick(1)).flatMap(\.targets).map(\.user) == [ann, bob])
    }
}

struct InboxMergerTests {
    private func item(_ rev: UInt64) -> FanoutItem {
        FanoutItem(
            partition: PartitionID(0), conversation: annBob, kind: .direct, pair: [ann, bob], title: "",
            memberEpoch: 1, rev: Rev(rev), headOrdinal: Ordinal(rev), lastAt: Timestamp(Int64(rev)),
            preview: "\(rev)",
            targets: [
                FanoutItem.Target(user: bob, markOrdinal: .zero, read: .zero, isMember: true, head: Seq(rev))
            ], messages: [], statuses: [])
    }

    @Test func oneBatchIsInFlightAndOnlyCommittedRowsAreAcknowledged() {
        var merger = InboxMerger()
        merger.merge(item(1), now: Tick(1_000))
        let first = merger.takeBatch(now: Tick(1_000))
        #expect(first?.map(\.row.rev) == [Rev(1)])
        merger.merge(item(2), now: Tick(1_001))
        #expect(merger.takeBatch(now: Tick(5_000)) == nil, "the first is in flight")
        #expect(merger.row(of: bob, in: annBob)?.rev == Rev(2))
        #expect(merger.committed().map(\.rev) == [Rev(1)])
        #expect(merger.rows(of: bob).map(\.rev) == [Rev(2)])
        let early = merger.takeBatch(now: Tick(1_499))
        #expect(early == nil, "twice a second at most")
        let second = merger.takeBatch(now: Tick(1_500))
        #expect(second != nil)
        #expect(merger.committed().map(\.rev) == [Rev(2)])
        #expect(merger.isEmpty && merger.rows(of: bob).isEmpty)
    }

    @Test func inboxRowsBeyondAFullBatchGoInTheNextBatchWithoutDelay() {
        var merger = InboxMerger()
        merger.merge(item(1), now: Tick(1_000))
        _ = merger.takeBatch(now: Tick(1_000))
        _ = merger.committed()
        for number in 0...Sizes.usual.inboxBatchRows {
            var item = item(1)
            item.conversation = ConversationID(high: 1, low: UInt64(number))
            merger.merge(item, now: Tick(1_100))
        }
        let early = merger.takeBatch(now: Tick(1_499))
        #expect(early == nil)
        let first = merger.takeBatch(now: Tick(1_500))
        #expect(first?.count == Sizes.usual.inboxBatchRows)
        _ = merger.committed()
        #expect(merger.takeBatch(now: Tick(1_500))?.count == 1)
    }

    @Test func batchIntervalGrowsOnlyUnderSustainedLoad() {
        var merger = InboxMerger()
        let ticks: [UInt64] = [1_000, 1_500, 2_000, 2_500, 3_000, 3_500, 3_800, 9_000, 9_500]
        let refused = ticks.filter { tick in
            merger.merge(item(1), now: Tick(tick))
            defer { _ = merger.committed() }
            return merger.takeBatch(now: Tick(tick)) == nil
        }
        #expect(refused == [3_500])
    }

    @Test func busyPartitionSlowsItsInboxBatchesToASharedSchedule() {
        var merger = InboxMerger()
        let taken = stride(from: UInt64(1_000), to: 6_000, by: 20).filter { tick in
            merger.merge(item(2), now: Tick(tick))
            guard merger.takeBatch(now: Tick(tick)) != nil else { return false }
            merger.joinBeat(now: Tick(tick))
            return !merger.committed().isEmpty
        }
        #expect(taken == [1_000, 1_500, 2_000, 2_500, 3_000, 3_840, 4_800, 5_760])
    }

    @Test func firstMessageOfAConversationSkipsTheInboxBatchDelay() {
        var merger = InboxMerger()
        merger.merge(item(1), now: Tick(1_000))
        _ = merger.takeBatch(now: Tick(1_000))
        _ = merger.committed()
        var first = item(1)
        first.messages = [
            MessageRecord(
                conversation: annBob, seq: Seq(1), ordinal: Ordinal(1),
                messageID: MessageID(conversation: annBob, seq: Seq(1)), sender: ann, senderDevice: nil,
                recipient: .user(bob), clientMessageID: ClientMessageID(unchecked: "m"), type: .text,
                content: "hello", timestamp: Timestamp(1), clientTimestamp: nil)
        ]
        merger.merge(first, now: Tick(1_010))
        #expect(merger.takeBatch(now: Tick(1_060)) != nil)
    }

    @Test func inboxBatchIsRequeuedWhenItsProposalIsRefused() {
        var merger = InboxMerger()
        merger.merge(item(3), now: Tick(1_000))
        _ = merger.takeBatch(now: Tick(1_000))
        merger.merge(item(2), now: Tick(1_001))
        merger.refused()
        let again = merger.takeBatch(now: Tick(1_001))
        #expect(again?.map(\.row.head) == [Seq(3)] && again?.map(\.row.preview) == ["3"])
        #expect(merger.committed().map(\.rev) == [Rev(3)])
    }
}
