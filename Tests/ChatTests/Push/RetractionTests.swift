import Model
import Testing
import Vocabulary

@testable import Chat

/// Changes of Bob's first message to Ann.
struct RetractionTests {
    private func retraction(
        _ change: UpdateEvent.Change, by user: UserID = bob, read: UInt64 = 0, isShown: Bool = true,
        isQuiet: Bool = false, isBrowser: Bool = true
    ) throws -> PushJob.Retraction? {
        let rig = PushTests()
        let browser = PushRegistration(
            target: .webpush(endpoint: "https://push.example/1", p256dh: [4], auth: [1]), content: .full,
            registeredAt: Timestamp(1))
        let store = try rig.store(isBrowser ? browser : nil)
        try store.apply(rig.row(head: 1, read: read))
        let mark = PushedMark(user: ann, conversation: annBob, through: Seq(1), shown: Seq(isShown ? 1 : 0))
        try store.apply(.pushed([mark]))
        var machine = UpdatePushes(
            partition: PartitionID(1),
            rules: .init(isEnabled: true, graceMilliseconds: 2_000, lifetimeMilliseconds: 60_000))
        let update = UpdateEvent(
            conversation: annBob, messageID: MessageID(conversation: annBob, seq: Seq(1)), seq: Seq(1),
            user: user, change: change, timestamp: Timestamp(1), rev: Rev(2))
        machine.retract(update, for: ann, reader: store.reader, now: .zero)
        let directives = machine.take(
            now: Moment(tick: Tick(2_000), wall: Timestamp(2_000)), reader: store.reader,
            foreground: { _ in [] }, isQuiet: { _ in isQuiet })
        return rig.ordered(directives)?.retraction
    }

    @Test func aBrowserLearnsThatANotifiedTextIsGone() throws {
        #expect(try retraction(.edited(content: "new")) == .edited)
        #expect(try retraction(.deleted(.everyone), isQuiet: true) == .deleted)
        #expect(try retraction(.deleted(.me), by: ann) == .deleted)
        #expect(try retraction(.deleted(.expired)) == .deleted)
    }

    @Test func nothingElseCausesASilentPush() throws {
        #expect(try retraction(.deleted(.me)) == nil)
        #expect(try retraction(.pinned(true)) == nil)
        #expect(try retraction(.deleted(.everyone), read: 1) == nil)
        #expect(try retraction(.deleted(.everyone), isBrowser: false) == nil)
        #expect(try retraction(.deleted(.everyone), isShown: false, isQuiet: true) == nil)
        #expect(try retraction(.deleted(.expired), isShown: false) == nil)
    }
}
