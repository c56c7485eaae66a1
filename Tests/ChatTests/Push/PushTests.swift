import Model
import Testing
import Vocabulary

@testable import Chat

/// Tests the outbox of pending push notifications, and `PushMachine`, which sends them.
@Suite struct PushTests {
    let registration = PushRegistration(
        target: .fcm(token: "t"), content: .full, registeredAt: Timestamp(1))

    /// Ann with a phone that is registered for push.
    func store(_ registration: PushRegistration? = nil, device: DeviceID = phone) throws -> TestStore {
        let store = TestStore()
        try store.apply(
            .registerDevice(RegisterDevice(user: ann, device: device, devicesMax: 10, at: Timestamp(1))),
            .account(
                AccountCommand(
                    user: ann, change: .setPush(device, registration ?? self.registration), at: Timestamp(1),
                    token: 0)), .countUnread(ann, at: Timestamp(1)))
        return store
    }

    /// An update of Ann's inbox row for her chat with Bob, with messages up to `head`, read up to `read`.
    func row(
        head: UInt64, read: UInt64 = 0, at: Int64 = 1_000, with peer: UserID = bob
    ) -> Command {
        .inboxBatch([
            InboxUpdate(
                user: ann,
                row: InboxRow(
                    conversation: .direct(between: ann, and: peer), kind: .direct, peer: peer, title: "",
                    head: Seq(head),
                    rev: Rev(head),
                    lastAt: Timestamp(at), preview: "hello", headOrdinal: Ordinal(head),
                    markOrdinal: Ordinal(read), read: Seq(read), memberEpoch: 1, isMember: true,
                    version: .zero))
        ])
    }

    let key = PushKey(user: ann, conversation: annBob)

    func machine() -> PushMachine {
        PushMachine(
            partition: PartitionID(1),
            rules: .init(isEnabled: true, graceMilliseconds: 2_000, lifetimeMilliseconds: 86_400_000))
    }

    func take(
        _ machine: inout PushMachine, _ store: TestStore, at tick: UInt64, acked: UInt64 = 0,
        isQuiet: Bool = false, wall: Int64 = 2_000
    ) -> [ChatDirective] {
        let directives = machine.takeDueJobs(
            now: Moment(tick: Tick(tick), wall: Timestamp(wall)), reader: store.reader, pending: { _ in [] },
            positions: { _ in { _, _ in ConversationPosition(seq: Seq(acked), rev: .zero) } },
            isQuiet: { _ in isQuiet })
        return directives + machine.proposedMarks()
    }

    /// Passes the outbox rows with new work to the machine, as the leader does after applying a command.
    func note(_ machine: inout PushMachine, _ store: TestStore, _ outcomes: [CommandOutcome], at tick: UInt64)
    {
        for case .inbox(let rows) in outcomes {
            for row in rows {
                machine.note(
                    row.pushes.map { PushKey(user: row.user, conversation: $0) }, now: Tick(tick),
                    reader: store.reader)
            }
        }
    }

    func ordered(_ directives: [ChatDirective]) -> PushJob? {
        for case .notify(let job) in directives { return job }
        return nil
    }

    func marked(_ directives: [ChatDirective]) -> PushedMark? {
        for case .propose(.pushed(let marks), _) in directives { return marks.first }
        return nil
    }

    @Test func messageIsNotifiedOnceAfterGracePeriod() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 2)), at: 100)
        #expect(take(&machine, store, at: 2_099).isEmpty)
        let job = try #require(ordered(take(&machine, store, at: 2_100)))
        #expect(job.devices.map(\.id) == [phone] && job.after == .zero && job.through == Seq(2))
        #expect(job.badge == 2)
        // No second job starts while the first is running.
        #expect(take(&machine, store, at: 9_000).isEmpty)
        let done = machine.finishedWithMarks(
            PushJobResponse(
                key: key, through: Seq(2), isClear: false,
                devices: [.init(id: phone, registeredAt: Timestamp(1), status: .done, notified: Seq(2))]),
            now: Moment(tick: Tick(9_000), wall: Timestamp(2_000)))
        let mark = try #require(marked(done))
        #expect(mark.through == Seq(2) && mark.shown == Seq(2))
        guard case .pushed(let marks, let left)? = try store.apply(.pushed([mark])).first else {
            Issue.record("no outcome")
            return
        }
        machine.applied(marks, left: left, now: Tick(9_100), reader: store.reader)
        #expect(left.isEmpty && machine.count == 0)
        // The next job covers only the new message.
        note(&machine, store, try store.apply(row(head: 3)), at: 10_000)
        let next = try #require(ordered(take(&machine, store, at: 12_000)))
        #expect(next.after == Seq(2) && next.through == Seq(3))
    }

    @Test func acknowledgingDeviceGetsFullGracePeriodForEachMessage() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 2)), at: 0)
        note(&machine, store, try store.apply(row(head: 3)), at: 1_900)
        var offline = machine
        #expect(ordered(take(&offline, store, at: 2_000))?.through == Seq(3))
        let mark = try #require(marked(take(&machine, store, at: 2_000, acked: 2)))
        for case .pushed(let marks, let left) in try store.apply(.pushed([mark])) {
            machine.applied(marks, left: left, now: Tick(2_000), reader: store.reader)
        }
        let job = try #require(ordered(take(&machine, store, at: 4_000, acked: 2)))
        #expect(job.after == Seq(2) && job.through == Seq(3))
    }

    @Test func badgeCountsUnreadMessagesOfUnmutedChats() throws {
        let store = try store()
        var machine = machine()
        let mute = RowSettingsChange(mute: .until(Timestamp(9_000)))
        let change = AccountChange.settings(.direct(between: ann, and: cat), mute, pending: nil)
        try store.apply(
            row(head: 5, with: cat), row(head: 3, with: dan),
            .account(AccountCommand(user: ann, change: change, at: Timestamp(1), token: 0)))
        note(&machine, store, try store.apply(row(head: 4, read: 2)), at: 0)
        #expect(ordered(take(&machine, store, at: 2_000))?.badge == 3 + 2)
        #expect(
            store.reader.badge(of: ann, pending: [], at: Timestamp(9_000)).unread == 5 + 3 + 2, "mutes end")
    }

    @Test func acknowledgedOrReadMessageIsNotNotified() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 2)), at: 0)
        let acked = take(&machine, store, at: 2_000, acked: 2)
        #expect(ordered(acked) == nil && marked(acked)?.through == Seq(2))
        #expect(marked(acked)?.shown == .zero)

        let other = try self.store()
        var second = self.machine()
        note(&second, other, try other.apply(row(head: 2)), at: 0)
        note(&second, other, try other.apply(row(head: 2, read: 2)), at: 500)
        let read = take(&second, other, at: 2_000)
        #expect(read.isEmpty && other.reader.pushOutbox(key) == nil)
    }

    @Test func noNotificationInQuietHoursOrAfterLifetime() throws {
        for (isQuiet, wall) in [(true, Int64(2_000)), (false, 90_000_000)] {
            let store = try store()
            var machine = machine()
            note(&machine, store, try store.apply(row(head: 1)), at: 0)
            let directives = take(&machine, store, at: 2_000, isQuiet: isQuiet, wall: wall)
            #expect(ordered(directives) == nil && marked(directives)?.through == Seq(1))
        }
    }

    @Test func blockDuringGracePeriodSuppressesNotification() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 1)), at: 0)
        let block = BlockCommand(user: ann, peer: bob, isBlocked: true, blocksMax: 10, at: Timestamp(1))
        try store.apply(.privacy(.block(block)))
        let directives = take(&machine, store, at: 2_000)
        #expect(ordered(directives) == nil && marked(directives)?.through == Seq(1))
    }

    @Test func groupJobChecksSendersOnlyIfUserHasBlocks() throws {
        for isBlocking in [false, true] {
            let store = try store()
            var machine = machine()
            if isBlocking {
                let block = BlockCommand(
                    user: ann, peer: dan, isBlocked: true, blocksMax: 10, at: Timestamp(1))
                try store.apply(.privacy(.block(block)))
            }
            guard case .inboxBatch(var updates, _) = row(head: 1) else { return }
            updates[0].row.conversation = club
            updates[0].row.kind = .group
            updates[0].row.peer = nil
            note(&machine, store, try store.apply(.inboxBatch(updates)), at: 0)
            #expect(ordered(take(&machine, store, at: 2_000))?.mayHaveBlocked == isBlocking)
        }
    }

    /// The log refuses a `PushedMark` during a leadership transfer, or when it is full.
    @Test func refusedMarkDoesNotRepeatNotification() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 2)), at: 0)
        #expect(ordered(take(&machine, store, at: 2_000)) != nil)
        let done = machine.finishedWithMarks(
            PushJobResponse(
                key: key, through: Seq(2), isClear: false,
                devices: [.init(id: phone, registeredAt: Timestamp(1), status: .done, notified: Seq(2))]),
            now: Moment(tick: Tick(2_100), wall: Timestamp(2_000)))
        machine.refused([try #require(marked(done))], now: Tick(2_100))
        let again = take(&machine, store, at: 4_000)
        #expect(ordered(again) == nil)
        #expect(marked(again)?.through == Seq(2) && marked(again)?.shown == Seq(2))
    }

    /// A job that clears notifications runs after a message was pushed, but before that is recorded.
    @Test func interveningClearDoesNotRepeatNotification() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 1)), at: 0)
        func end(_ endings: [PushJobResponse.Status], _ job: PushJob, told: UInt64) -> [ChatDirective] {
            let devices = zip(job.devices, endings).map {
                PushJobResponse.Device(
                    id: $0.0.id, registeredAt: Timestamp(1), status: $0.1,
                    notified: $0.1 == .done ? Seq(told) : .zero)
            }
            return machine.finishedWithMarks(
                PushJobResponse(key: key, through: job.through, isClear: job.isClear, devices: devices),
                now: Moment(tick: Tick(3_000), wall: Timestamp(2_000)))
        }
        func commit(_ directives: [ChatDirective]) throws {
            let mark = try #require(marked(directives))
            guard case .pushed(let marks, let left)? = try store.apply(.pushed([mark])).first else { return }
            machine.applied(marks, left: left, now: Tick(3_000), reader: store.reader)
        }
        // The first message is shown on the phone. Then a laptop registers.
        try commit(end([.done], try #require(ordered(take(&machine, store, at: 2_000))), told: 1))
        try store.apply(
            .registerDevice(RegisterDevice(user: ann, device: laptop, devicesMax: 10, at: Timestamp(1))),
            .account(
                AccountCommand(
                    user: ann, change: .setPush(laptop, registration), at: Timestamp(1), token: 0)))
        note(&machine, store, try store.apply(row(head: 2)), at: 3_000)
        let second = try #require(ordered(take(&machine, store, at: 5_000)))
        #expect(second.devices.count == 2)
        // Only the phone gets the second message. The user reads the first before the laptop's retry.
        let endings = second.devices.map {
            $0.id == phone ? PushJobResponse.Status.done : .retry(afterMilliseconds: 10)
        }
        #expect(end(endings, second, told: 2).isEmpty)
        note(&machine, store, try store.apply(row(head: 2, read: 1)), at: 3_000)
        let clear = try #require(ordered(take(&machine, store, at: 6_000)))
        #expect(clear.isClear)
        try commit(end([.done, .done], clear, told: 0))
        let last = try #require(ordered(take(&machine, store, at: 9_000)))
        #expect(last.devices.map(\.id) == [laptop])
    }

    /// Messages that arrive after a job starts, but before it reads its page, belong to the next job.
    @Test func jobDoesNotCoverMessagesThatArriveAfterItStarts() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 3)), at: 0)
        let job = try #require(ordered(take(&machine, store, at: 2_000)))
        let messages = (1...4).map { seq in
            MessageRecord(
                conversation: annBob, seq: Seq(seq), ordinal: Ordinal(seq),
                messageID: MessageID(hash60: 1, seq: Seq(seq)), sender: bob, senderDevice: nil,
                recipient: .user(ann), clientMessageID: ClientMessageID(unchecked: "m"), type: .text,
                content: "text", timestamp: Timestamp(1), clientTimestamp: nil)
        }
        func through(_ count: Int, hasMore: Bool) -> Seq {
            job.through(
                HistoryPage(messages: Array(messages.prefix(count)), hasMore: hasMore, newest: Seq(9)))
        }
        #expect(through(4, hasMore: true) == Seq(3) && through(4, hasMore: false) == Seq(3))
        #expect(through(2, hasMore: true) == Seq(2) && through(2, hasMore: false) == Seq(3))
    }

    @Test func aUserWithoutARegistrationHasNoOutbox() throws {
        let store = TestStore()
        try store.apply(
            .registerDevice(RegisterDevice(user: ann, device: phone, devicesMax: 10, at: Timestamp(1))))
        guard case .inbox(let rows)? = try store.apply(row(head: 1)).first else { return }
        #expect(rows.flatMap(\.pushes) == [])
        #expect(store.reader.pushOutbox(key) == nil)
    }

    @Test func newLeaderResumesTheOutbox() throws {
        let store = try store()
        try store.apply(row(head: 1))
        var machine = machine()
        machine.resume(store.reader, now: Tick(50))
        #expect(ordered(take(&machine, store, at: 2_050))?.through == Seq(1))
    }

    /// Rule H12: a new leader's turns stay short, however long the outbox is.
    @Test(.slow) func ruleH12_aNewLeaderReadsTheOutboxInParts() throws {
        let store = try store()
        let count = 3 * Sizes.usual.pushPage + 1
        for number in 0..<count {
            try store.apply(row(head: 1, with: UserID(unchecked: "peer\(number)")))
        }
        var machine = machine()
        machine.resume(store.reader, now: Tick(50))
        #expect(machine.count == Sizes.usual.pushPage)
        var told: Set<PushKey> = []
        for turn in 1...200 as ClosedRange<UInt64> where told.count < count {
            let before = machine.count
            for case .notify(let job) in take(&machine, store, at: 2_050 + 100 * turn) {
                told.insert(job.key)
                let done = machine.finishedWithMarks(
                    PushJobResponse(
                        key: job.key, through: Seq(1), isClear: false,
                        devices: [
                            .init(id: phone, registeredAt: Timestamp(1), status: .done, notified: Seq(1))
                        ]),
                    now: Moment(tick: Tick(2_050 + 100 * turn), wall: Timestamp(2_000)))
                guard let mark = marked(done),
                    case .pushed(let marks, let left)? = try store.apply(.pushed([mark])).first
                else { continue }
                machine.applied(marks, left: left, now: Tick(2_050 + 100 * turn), reader: store.reader)
            }
            #expect(machine.count <= before + Sizes.usual.pushPage)
        }
        #expect(told.count == count && machine.isIdle)
    }

    @Test func retryGoesOnlyToTheFailedDevice() throws {
        let store = try store()
        try store.apply(
            .registerDevice(RegisterDevice(user: ann, device: laptop, devicesMax: 10, at: Timestamp(1))),
            .account(
                AccountCommand(user: ann, change: .setPush(laptop, registration), at: Timestamp(1), token: 0))
        )
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 1)), at: 0)
        #expect(ordered(take(&machine, store, at: 2_000))?.devices.count == 2)
        let now = Moment(tick: Tick(2_500), wall: Timestamp(2_000))
        let directives = machine.finishedWithMarks(
            PushJobResponse(
                key: key, through: Seq(1), isClear: false,
                devices: [
                    .init(id: phone, registeredAt: Timestamp(1), status: .done, notified: Seq(1)),
                    .init(
                        id: laptop, registeredAt: Timestamp(1), status: .retry(afterMilliseconds: 7_000),
                        notified: .zero),
                ]), now: now)
        #expect(directives.isEmpty)
        #expect(take(&machine, store, at: 9_499).isEmpty)
        #expect(ordered(take(&machine, store, at: 9_500))?.devices.map(\.id) == [laptop])
    }

    @Test func deadTokenIsRemovedUnlessDeviceRegisteredAgain() throws {
        let store = try store()
        var machine = machine()
        note(&machine, store, try store.apply(row(head: 1)), at: 0)
        _ = take(&machine, store, at: 2_000)
        let directives = machine.finishedWithMarks(
            PushJobResponse(
                key: key, through: Seq(1), isClear: false,
                devices: [.init(id: phone, registeredAt: Timestamp(1), status: .dead, notified: .zero)]),
            now: Moment(tick: Tick(2_500), wall: Timestamp(3)))
        guard case .propose(let removal, _)? = directives.first else {
            Issue.record("\(directives)")
            return
        }
        func register(_ token: String, at: Int64) throws {
            let registration = PushRegistration(
                target: .fcm(token: token), content: .full, registeredAt: Timestamp(at))
            try store.apply(
                .account(
                    AccountCommand(
                        user: ann, change: .setPush(phone, registration), at: Timestamp(at), token: 0)))
        }
        // The app registered again while the provider's request was in flight.
        try register("new", at: 2)
        try store.apply(removal)
        #expect(store.reader.pushRegistrations(of: ann).map(\.registration.target) == [.fcm(token: "new")])
        try register("t", at: 1)
        try store.apply(removal)
        #expect(store.reader.pushRegistrations(of: ann).isEmpty)
        #expect(marked(directives)?.through == Seq(1))
    }

    @Test func readingOnAnotherDeviceClearsNotification() throws {
        let store = try store()
        var machine = machine()
        try store.apply(row(head: 1))
        try store.apply(
            .pushed([PushedMark(user: ann, conversation: annBob, through: Seq(1), shown: Seq(1))]))
        note(&machine, store, try store.apply(row(head: 1, read: 1)), at: 0)
        let job = try #require(ordered(take(&machine, store, at: 2_000, acked: 1)))
        #expect(job.isClear && job.badge == 0)
        let done = machine.finishedWithMarks(
            PushJobResponse(
                key: key, through: Seq(1), isClear: true,
                devices: [.init(id: phone, registeredAt: Timestamp(1), status: .done, notified: .zero)]),
            now: Moment(tick: Tick(2_500), wall: Timestamp(2_000)))
        let mark = try #require(marked(done))
        try store.apply(.pushed([mark]))
        #expect(store.reader.pushOutbox(key) == nil)
    }

    // MARK: - Notification content

    private func message(
        _ seq: UInt64, from sender: UserID, _ content: String, mentions: [UserID] = [],
        type: MessageType = .text
    ) -> MessageRecord {
        MessageRecord(
            conversation: club, seq: Seq(seq), ordinal: Ordinal(seq),
            messageID: MessageID(conversation: club, seq: Seq(seq)), sender: sender, senderDevice: nil,
            recipient: .group(club), clientMessageID: ClientMessageID(unchecked: "m\(seq)"), type: type,
            content: content, timestamp: Timestamp(1), clientTimestamp: nil, mentions: mentions)
    }

    private func groupJob(isMuted: Bool = false, content: PushRegistration.Content = .full) -> PushJob {
        var registration = registration
        registration.content = content
        return PushJob(
            partition: PartitionID(1), key: PushKey(user: ann, conversation: club), kind: .group,
            title: "Club",
            devices: [.init(id: phone, registration: registration, after: Seq(1))], through: Seq(9), badge: 1,
            isMuted: isMuted, isClear: false)
    }

    @Test func eachVisibleMessageFromOthersGetsOneNotification() throws {
        var deleted = message(6, from: bob, "gone")
        deleted.amendments.deletedAt = Timestamp(5)
        let messages = [
            message(1, from: bob, "known"), message(2, from: bob, "one"), message(3, from: ann, "mine"),
            message(4, from: bob, "{}", type: .system), message(5, from: cat, "x", type: .image), deleted,
            message(10, from: bob, "later"),
        ]
        var job = groupJob()
        job.names = [bob: "Bob Okafor"]
        let told = job.notifications(for: job.devices[0], of: messages)
        #expect(told.map(\.body) == ["Bob Okafor: one", "cat: Picture"])
        #expect(told.map(\.title) == ["Club", "Club"])
        #expect(Set(told.map(\.id)).count == 2)
        #expect(told == job.notifications(for: job.devices[0], of: messages))
    }

    @Test func notificationForAnEncryptedMessageShowsOnlyItsSender() {
        var job = groupJob()
        job.names = [bob: "Bob Okafor"]
        let encrypted = message(2, from: bob, "{}", type: .encrypted)
        let notifications = job.notifications(for: job.devices[0], of: [encrypted])
        #expect(notifications.map { [$0.title, $0.body] } == [["Bob Okafor", "New message"]])
    }

    @Test func clearingPushesForTwoChatsAtTheSameSeqHaveDifferentIDs() {
        let job = groupJob()
        var other = job
        other.key.conversation = ConversationID(high: 77, low: 78)
        var later = job
        later.through = job.through.next
        let ids = [job, other, later].map { $0.clearID(for: phone) } + [job.clearID(for: laptop)]
        #expect(Set(ids).count == 4)
        #expect(ids[0] == groupJob().clearID(for: phone))
    }

    @Test func mutedGroupNotifiesOnlyOfMentions() {
        let job = groupJob(isMuted: true)
        let messages = [message(2, from: bob, "all"), message(3, from: bob, "ann!", mentions: [ann])]
        #expect(job.notifications(for: job.devices[0], of: messages).map(\.seq) == [Seq(3)])
    }

    @Test func blockedMembersMessagesAreNotNotified() {
        var job = groupJob()
        let messages = [
            message(2, from: bob, "no"), message(3, from: cat, "yes"), message(4, from: ann, "own"),
        ]
        #expect(job.blockLookup(for: messages) == nil, "the user blocks nobody")
        job.mayHaveBlocked = true
        #expect(job.blockLookup(for: messages) == .privacy(ann, .sights(of: [bob, cat])))
        let sights = [bob, cat].map {
            PresenceVisibility(lastSeen: .everyone, online: .everyone, isBlocking: $0 == bob)
        }
        let mayTell = job.applyBlockLookup(.refused(Refusal(.unavailable, "no")), for: messages)
        #expect(!mayTell, "without an answer nothing is told")
        let isTaken = job.applyBlockLookup(.privacy(.sights(sights)), for: messages)
        #expect(isTaken)
        #expect(job.notifications(for: job.devices[0], of: messages).map(\.seq) == [Seq(3)])
    }

    @Test func notificationTextRespectsContentSettingAndSizeLimit() {
        let messages = [message(2, from: bob, "secret")]
        let sender = groupJob(content: .sender)
        #expect(sender.notifications(for: sender.devices[0], of: messages).map(\.body) == ["New message"])
        let silent = groupJob(content: .silent)
        #expect(silent.notifications(for: silent.devices[0], of: messages).map(\.body) == ["New message"])
        let full = groupJob()
        let long = [message(2, from: bob, String(repeating: "é", count: 5_000))]
        #expect(full.notifications(for: full.devices[0], of: long)[0].body.utf8.count <= 1_027)
    }
}
