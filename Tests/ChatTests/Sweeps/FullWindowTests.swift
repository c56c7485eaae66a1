import Model
import Testing
import Vocabulary

@testable import Chat

/// A leader keeps a window of its pending work in memory. Work that fails must not hold up the rest.
struct FullWindowTests {
    @Test func pushReadsSkippedRowsWhileAnotherRowIsRetried() throws {
        let push = PushTests()
        let store = try push.store()
        var machine = PushMachine(
            partition: PartitionID(1),
            rules: .init(isEnabled: true, graceMilliseconds: 100, lifetimeMilliseconds: 86_400_000),
            sizes: .smallest)
        for peer in [bob] + (0..<5).map({ UserID(unchecked: "peer\($0)") }) {
            push.note(&machine, store, try store.apply(push.row(head: 1, with: peer)), at: 0)
        }
        var notified: [PushKey] = []
        for tick in stride(from: UInt64(100), through: 3_000, by: 50) {
            guard let job = push.ordered(push.take(&machine, store, at: tick)) else { continue }
            let fails = job.key == push.key
            var result = PushJobResponse(
                key: job.key, through: Seq(1), isClear: false,
                devices: [.init(id: phone, registeredAt: Timestamp(1), status: .done, notified: Seq(1))])
            if fails {
                result.devices[0].status = .retry(afterMilliseconds: 60_000)
                result.devices[0].notified = .zero
            } else {
                notified.append(job.key)
            }
            _ = machine.finished(result, now: Moment(tick: Tick(tick), wall: Timestamp(2_000)))
            guard let marks = machine.marks.takeCommand(),
                case .pushed(let keys, let left)? = try store.apply(marks).first
            else { continue }
            machine.applied(keys, left: left, now: Tick(tick), reader: store.reader)
        }
        #expect(notified.count == 5 && Set(notified).count == 5)
    }

    @Test func aConversationKeepsItsFailuresOutsideTheWindowOfEvents() throws {
        let rig = EventRig(sizes: .smallest)
        for user in [bob, cat] { rig.send(1, to: user) }
        var machine = try #require(
            EventMachine(types: .standard, sizes: .smallest, now: .zero, reader: rig.store.reader))
        var loops = BotLoops()
        var attempts = 0
        for tick in stride(from: UInt64(0), to: 10_000, by: 100) {
            let now = Moment(tick: Tick(tick), wall: rig.cluster.now.wall)
            for job in machine.takeJobs(now: now, loops: &loops, reader: rig.store.reader) {
                attempts += 1
                var attempt = EventAttempt(
                    EventJob(
                        group: rig.cluster.group(0), term: Term(1), conversation: job.conversation, bot: nil,
                        events: job.batch.events, end: job.batch.end, maySkip: false), types: .standard)
                if attempt.next != nil { attempt.failed("no", isRejection: true, pauseMilliseconds: 0) }
                machine.finished(attempt.result, now: now.tick)
            }
        }
        // Both back off as if they had stayed in the window. A bot's event is skipped after five failures.
        #expect((8...10).contains(attempts))
    }
}
