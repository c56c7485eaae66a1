import ClientProtocol
import Model
import Testing
import Vocabulary

@testable import ClientSession

/// Rule B1: the cursor advances during a catch-up.
@Suite struct LongCatchUpTests {
    private var rig = SessionRig()
    private let one = SessionRig.position(1, 1)

    /// Lists conversations with one message each. The row of conversation N has version 10 N.
    private func listing(_ conversations: ClosedRange<UInt64>, hasMore: Bool = false) -> SessionOpened {
        let missed = conversations.map {
            SessionOpened.Missed(
                conversation: SessionRig.conversation($0), position: .start, head: one,
                since: InboxVersion(10 * $0 - 1))
        }
        var opened = SessionOpened(
            version: InboxVersion(10 * conversations.upperBound), missed: missed, hasMore: hasMore)
        opened.restore = RestoreNumber(0)
        return opened
    }

    private func row(_ conversation: UInt64, settingsAt version: UInt64) -> InboxRow {
        var row = InboxRow(
            conversation: SessionRig.conversation(conversation), kind: .group, peer: nil, title: "",
            head: Seq(1), rev: Rev(1), lastAt: Timestamp(1), preview: "", headOrdinal: Ordinal(1),
            markOrdinal: .zero, read: .zero, memberEpoch: 1, isMember: true,
            version: InboxVersion(10 * conversation))
        row.settings.version = InboxVersion(version)
        return row
    }

    private func page(_ conversation: UInt64) -> OperationResponse {
        .caughtUp(
            CatchUpPage(
                messages: [SessionRig.record(conversation, 1)], statuses: [], position: one, hasMore: false))
    }

    private func mark(_ conversation: UInt64) -> ConversationPosition? {
        rig.machine.cursor.marks.first { $0.conversation == SessionRig.conversation(conversation) }?.position
    }

    private mutating func resume() throws {
        rig = SessionRig(cursor: try CursorText.syncCursor(rig.machine.cursorText))
        rig.opened()
    }

    @Test mutating func theVersionPassesASlowConversationWhoseMarkStays() throws {
        rig.opened()
        rig.respond(.opened(listing(1...250)))
        for conversation in UInt64(2)...200 { rig.respond(page(conversation), at: 1) }
        // Conversations 1 and 201 to 203 are being read.
        #expect(rig.machine.cursor.version == InboxVersion(2_039))
        #expect(rig.machine.cursor.marks.count == 160)
        #expect([1, 201, 202, 203].allSatisfy { mark($0) == .start })
        // The next connection keeps them, even if it ends before the leader responds.
        try resume()
        #expect(rig.machine.cursor.version == InboxVersion(2_039) && mark(1) == .start)
    }

    @Test mutating func theVersionStopsWhenTooManyConversationsFail() {
        rig.opened()
        rig.respond(.opened(listing(1...250)))
        for _ in 1...200 { rig.respond(.refused(Refusal(.unavailable, "no leader"))) }
        #expect(rig.machine.cursor.version == InboxVersion(809))
        #expect((1...80).allSatisfy { mark($0) == .start })
    }

    @Test mutating func cursorsAreWrittenBeforeSyncDoneButConfirmNoVersion() {
        rig.opened()
        rig.respond(.opened(listing(1...130)))
        var frames: [String] = []
        for conversation in UInt64(1)...129 { frames += rig.respond(page(conversation)) }
        #expect(frames.count { $0 == "cursor" } == 2)
        let cursor = rig.machine.cursorText
        #expect(rig.respond(page(130)).last == "sync_done")
        #expect(rig.machine.cursor.start == nil && rig.machine.cursor.version == InboxVersion(1_300))
        for conversation in UInt64(1)...130 {
            _ = rig.machine.feeds[SessionRig.conversation(conversation)]?.acknowledge(Seq(1), isRead: false)
        }
        #expect(rig.frame(#"{"type":"confirm","cursor":"\#(cursor)"}"#) == [])
        #expect(rig.frame(#"{"type":"confirm","cursor":"\#(rig.machine.cursorText)"}"#) == ["! other"])
    }

    @Test mutating func theNextPartAndLiveGapsWaitForTheirTurn() {
        rig.opened()
        #expect(!rig.respond(.opened(listing(1...5, hasMore: true))).contains("? renew"))
        #expect(rig.message(9, 2, rev: 2) == [])
        rig.push(.version(InboxVersion(500)))
        #expect(rig.respond(page(1)) == ["message 1/1", "? catch up 5 after 0/0", "? renew"])
        for conversation in UInt64(2)...5 { rig.respond(page(conversation)) }
        #expect(rig.machine.cursor.version == InboxVersion(50))
        #expect(
            rig.respond(.opened(listing(6...6))) == ["? catch up 6 after 0/0", "? catch up 9 after 0/0"])
    }

    @Test mutating func settingsThatAreOlderThanTheCursorArriveWithTheirRow() throws {
        rig.opened()
        var opened = listing(1...6)
        opened.settings = [row(1, settingsAt: 2), row(6, settingsAt: 3)]
        #expect(rig.respond(.opened(opened)).count { $0 == "conversation" } == 1)
        #expect(rig.machine.cursor.version == InboxVersion(49))
        try resume()
        opened = listing(6...6)
        opened.settings = [row(6, settingsAt: 3)]
        #expect(rig.respond(.opened(opened)) == ["conversation", "? catch up 6 after 0/0"])
    }

    @Test mutating func heldSettingsHoldTheVersionBack() {
        rig = SessionRig.synced()
        rig.writable(false)
        rig.push(.settings(row(1, settingsAt: 10)))
        rig.push(.version(InboxVersion(10)))
        #expect(rig.machine.cursor.version == InboxVersion(9))
        rig.writable(true)
        #expect(rig.machine.cursor.version == InboxVersion(10))
    }

    @Test mutating func theLatestChangeKeepsItsMarkAmongLongerConversations() {
        let marks = (UInt64(1)...160).map {
            SyncCursor.Mark(conversation: SessionRig.conversation($0), position: SessionRig.position(9, 9))
        }
        rig = SessionRig(cursor: SyncCursor(version: InboxVersion(5), marks: marks))
        rig.opened()
        rig.respond(.opened(SessionOpened(version: InboxVersion(5), missed: [])))
        rig.message(200, 1, rev: 1)
        #expect(mark(200) == one)
    }

    @Test mutating func anUnfinishedCursorRemembersThatTheRestoreWasReported() throws {
        rig = SessionRig(cursor: SyncCursor(version: InboxVersion(5), marks: []))
        rig.opened()
        var opened = listing(1...9, hasMore: true)
        opened.restore = RestoreNumber(1)
        rig.respond(.opened(opened))
        let cursor = try CursorText.syncCursor(rig.machine.cursorText)
        #expect(cursor.restore == RestoreNumber(1))
        #expect(cursor.start?.version == InboxVersion(5) && cursor.start?.isResumed == true)
    }

    @Test mutating func aRestoreTakesAnUnfinishedCursorBackToItsStart() {
        let start = SyncCursor.Start(version: InboxVersion(5), isResumed: true, restore: RestoreNumber(0))
        rig = SessionRig(cursor: SyncCursor(version: InboxVersion(500), marks: [], start: start))
        rig.opened()
        var opened = listing(1...9, hasMore: true)
        opened.restore = RestoreNumber(1)
        rig.respond(.opened(opened))
        #expect(rig.machine.cursor.version == InboxVersion(49))
    }

    @Test func aPollRespondsWhenItIsFullOrHasCaughtUp() {
        let message = ServerFrame.message(SessionRig.record(1, 1))
        var (full, synced, empty) = (
            PollBatch(sizes: .usual), PollBatch(sizes: .usual), PollBatch(sizes: .usual)
        )
        for _ in 1..<512 { full.add(message) }
        full.add(ServerFrame.cursor("c"))
        full.timedOut()
        #expect(!full.isDue)
        for _ in 0..<2 { full.add(message) }
        #expect(full.isDue && full.events.count == 513)

        synced.add(ServerFrame.syncDone(cursor: "c"))
        #expect(!synced.isDue)
        synced.add(message)
        #expect(synced.isDue)

        empty.add(ServerFrame.syncDone(cursor: "c"))
        empty.timedOut()
        #expect(empty.isDue && empty.events.isEmpty)
    }
}
