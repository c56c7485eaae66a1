import Model
import Testing
import Vocabulary

@testable import Chat

struct PushMarkTests {
    private let rig = PushTests()
    private let now = Moment(tick: Tick(2_000), wall: Timestamp(2_000))

    /// Finishes the jobs that are due, and returns their number.
    private func run(_ machine: inout PushMachine, _ store: TestStore) -> Int {
        let directives = machine.takeDueJobs(
            now: now, reader: store.reader, pending: { _ in [] }, positions: { _ in { _, _ in .start } },
            isQuiet: { _ in false })
        for case .notify(let job) in directives {
            let device = PushJobResponse.Device(
                id: phone, registeredAt: Timestamp(1), status: .done, notified: job.through)
            let result = PushJobResponse(
                key: job.key, through: job.through, isClear: false, devices: [device])
            #expect(machine.finished(result, now: now).isEmpty)
        }
        return directives.count
    }

    @Test func finishedJobsAreRecordedInOneCommandAndFreeTheirSlots() throws {
        let store = try rig.store()
        var machine = rig.machine()
        let rows = (0..<40).map { rig.row(head: 1, with: UserID(unchecked: "peer\($0)")) }
        rig.note(&machine, store, try store.apply(all: rows), at: 0)
        #expect((0..<3).map { _ in run(&machine, store) } == [16, 16, 8])
        #expect(machine.millisecondsUntilDue(now: now.tick) == 1_000)
        let command = machine.marks.takeCommand()
        try store.apply(try #require(command))
        #expect(store.reader.pushOutbox(after: nil, limit: 100).keys.isEmpty)
    }

    @Test func uncommittedPushResultDoesNotDelayTheNextMessage() throws {
        let store = try rig.store()
        var machine = rig.machine()
        rig.note(&machine, store, try store.apply(rig.row(head: 1)), at: 0)
        #expect(run(&machine, store) == 1)
        rig.note(&machine, store, try store.apply(rig.row(head: 2)), at: 2_000)
        #expect(machine.millisecondsUntilDue(now: now.tick) == 0)
    }

    @Test func pendingPushResultIsProposedBeforeASettingsChange() {
        let cluster = TestCluster(partitions: 1)
        _ = cluster.send(bob, to: .user(ann), "m")
        cluster.rest()
        let mark = PushedMark(user: ann, conversation: annBob, through: Seq(1), shown: Seq(1))
        let (group, tick) = (cluster.group(0), cluster.now.tick)
        cluster.host.ledPartitions[group]?.value.machines.users.push.marks.add(
            mark, isUrgent: false, now: tick)
        cluster.proposed = []
        _ = cluster.call(.account(ann, .settings(annBob, RowSettingsChange(pinned: true), pending: nil)))
        #expect(cluster.proposed.first { if case .sweep = $0 { false } else { true } } == .pushed([mark]))
    }
}

extension PushMachine {
    mutating func proposedMarks() -> [ChatDirective] { marks.takeCommand().map { [.propose($0)] } ?? [] }

    mutating func finishedWithMarks(_ result: PushJobResponse, now: Moment) -> [ChatDirective] {
        finished(result, now: now) + proposedMarks()
    }
}
