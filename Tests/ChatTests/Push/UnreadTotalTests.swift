import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

struct UnreadTotalTests {
    private let rig = PushTests()

    private func peer(_ number: Int) -> UserID { UserID(unchecked: "peer\(number)") }

    private func mute(_ number: Int, until end: Int64?) -> Command {
        let change = RowSettingsChange(mute: end.map { .until(Timestamp($0)) } ?? .off)
        return .account(
            AccountCommand(
                user: ann, change: .settings(.direct(between: ann, and: peer(number)), change, pending: nil),
                at: .zero))
    }

    @Test func computingABadgeReadsTheSameNumberOfRowsHoweverManyChatsExist() throws {
        let rows = try [30, 300].map { chats in
            let store = try rig.store()
            try store.apply(all: (1..<chats).map { rig.row(head: 1, with: peer($0)) })
            var machine = rig.machine()
            rig.note(&machine, store, try store.apply(rig.row(head: 1)), at: 0)
            let counter = RowCounter(store)
            let directives = machine.takeDueJobs(
                now: Moment(tick: Tick(2_000), wall: Timestamp(2_000)), reader: ChatReader(counter),
                pending: { _ in [] }, positions: { _ in { _, _ in .start } }, isQuiet: { _ in false })
            #expect(rig.ordered(directives)?.badge == chats)
            return counter.rows
        }
        #expect(rows[0] == rows[1])
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>) func storedTotalAlwaysMatchesConversationList(seed: UInt64)
        throws
    {
        var random = SeededGenerator(seed: seed)
        let store = try rig.store()
        var recounts = 0
        for step in 1...200 as ClosedRange<UInt64> {
            func update() -> [InboxUpdate] {
                let row = rig.row(
                    head: step, read: .random(in: 0...step, using: &random),
                    with: peer(.random(in: 0..<6, using: &random)))
                guard case .inboxBatch(var updates, _) = row else { return [] }
                if random.chance(percent: 10) { updates[0].row.cleared = Seq(step) }
                return updates
            }
            let now = Timestamp(Int64(step))
            let end = random.chance(percent: 80) ? Int64(step) + .random(in: 0...15, using: &random) : nil
            try store.apply(.inboxBatch(update()), mute(.random(in: 0..<12, using: &random), until: end))
            if store.reader.storedBadge(of: ann, pending: [], at: now) == nil {
                recounts += 1
                try store.apply(.countUnread(ann, at: now))
            }
            let pending = update().map(\.row)
            #expect(
                store.reader.storedBadge(of: ann, pending: pending, at: now)
                    == store.reader.badge(of: ann, pending: pending, at: now).unread)
        }
        #expect((1..<100).contains(recounts))
    }

    @Test func aLongInboxIsCountedInPartsWhileItChanges() throws {
        let store = TestStore()
        let chats = ChatRules.unreadRowsMax + 100
        try store.apply(all: (0..<chats).map { rig.row(head: 1, with: peer($0)) })
        #expect(try store.apply(.countUnread(ann, at: .zero)) == [.unreadCounted(ann, hasMore: true)])
        #expect(store.reader.storedBadge(of: ann, pending: [], at: .zero) == nil)
        try store.apply(all: (0..<50).map { rig.row(head: 2, with: peer($0)) })
        #expect(try store.apply(.countUnread(ann, at: .zero)) == [.unreadCounted(ann, hasMore: false)])
        #expect(store.reader.storedBadge(of: ann, pending: [], at: .zero) == chats + 50)
    }

    @Test func expiredMuteUpdatesBadgeAndStartsARecount() throws {
        let store = try rig.store()
        var machine = rig.machine()
        try store.apply(rig.row(head: 5, with: peer(0)), mute(0, until: 1_500))
        rig.note(&machine, store, try store.apply(rig.row(head: 1)), at: 0)
        let directives = rig.take(&machine, store, at: 2_000)
        #expect(rig.ordered(directives)?.badge == 6)
        #expect(directives.contains(.propose(.countUnread(ann, at: Timestamp(2_000)))))
    }

    @Test func theEncodingsNeverChange() throws {
        let store = try rig.store()
        try store.apply(rig.row(head: 2), rig.row(head: 5, with: peer(0)), mute(0, until: 1_500))
        let samples = [
            ("command", Command.countUnread(ann, at: Timestamp(7)).encoded()),
            ("user", try #require(store.value(of: Tables.user(ann)))),
        ]
        #expect(
            GoldenFile("unread-totals", of: "feature level", 8).differences(
                samples)
                == [])
    }
}
