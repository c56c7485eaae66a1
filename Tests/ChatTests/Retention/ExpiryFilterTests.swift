import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// Rule B2: an expired message that is still stored reaches no client.
@Suite struct ExpiryFilterTests {
    enum Cause: CaseIterable { case retention, timer }

    private static let day: UInt64 = 86_400_000
    private let cluster: TestCluster
    private let old = MessageID(conversation: annBob, seq: Seq(1))

    init() {
        var limits = Limits()
        limits.retentionMilliseconds = 30 * Self.day
        cluster = TestCluster(limits: limits)
        for user in [ann, bob] { _ = cluster.call(.user(user, .write(.ensure))) }
    }

    private var reader: ChatReader<UnexpiredView<TestStore>> {
        cluster.store(of: annBob).reader.hiding(cluster.host.expiryFilter(at: cluster.now))
    }

    private func change(_ change: MessageChangeRequest.Change, by user: UserID = ann) -> OperationResponse? {
        cluster.call(
            .message(old, .write(.change(MessageChangeRequest(message: old, actor: user, change: change)))))
    }

    /// Sends an edited, pinned message with a reaction, and lets it expire. No poll follows, so it stays stored.
    private func expire(by cause: Cause) {
        var first = request(ann, to: .user(bob), "1", "secret")
        first.expiresInMilliseconds = cause == .timer ? Self.day : nil
        _ = cluster.call(.send(first))
        for each in [.edit("edited secret"), .react("👍"), .pin(in: annBob)] as [MessageChangeRequest.Change] {
            _ = change(each)
        }
        cluster.advance(InboxMerger.holdMilliseconds + 1_000)
        cluster.now.wall = cluster.now.wall.advanced(by: (cause == .timer ? 2 : 31) * Self.day)
    }

    private func refusal(_ response: OperationResponse?) -> RefusalCode? {
        if case .refused(let refusal)? = response { refusal.code } else { nil }
    }

    @Test(arguments: Cause.allCases) func noReadShowsAnExpiredMessage(cause: Cause) throws {
        expire(by: cause)
        _ = cluster.send(ann, to: .user(bob), "2", "fresh")
        let history = HistoryQuery(conversation: annBob, user: bob, bound: nil, order: .ascending, limit: 9)
        let catchUp = CatchUpQuery(conversation: annBob, user: bob, after: .start, limit: 9)
        let record = try #require(reader.conversation(annBob))
        let events = reader.events(of: annBob, record, for: nil, after: .start, hasChanges: true, limit: 9)
        for shown in [
            "\(cluster.call(.history(history)) as Any)", "\(cluster.call(.catchUp(catchUp)) as Any)",
            "\(events)",
        ] {
            #expect(shown.contains("fresh") && !shown.contains("secret") && !shown.contains("👍"))
        }
        let page = try reader.catchUp(catchUp).get()
        #expect(page.updates.isEmpty && !page.hasMore && page.position.seq == Seq(2))
        #expect(page.gone == (cause == .retention ? Seq(1)...Seq(1) : nil))
        #expect(try reader.history(history).get().gone == .zero, "clients keep their keys until it is erased")
        #expect(try reader.settings(of: annBob, for: bob).get().pins.isEmpty)
        #expect(cluster.store(of: annBob).reader.message(old, for: ann)?.content == "edited secret")
    }

    @Test(arguments: Cause.allCases) func requestsAreRefusedAsAfterTheErasure(cause: Cause) {
        expire(by: cause)
        var reply = request(bob, to: .user(ann), "r")
        reply.replyTo = old
        let report = NewReport(message: old, reporter: bob, reason: "", disclosedText: nil)
        let expected: RefusalCode = cause == .timer ? .gone : .notFound
        #expect(refusal(change(.react("x"), by: bob)) == expected)
        #expect(refusal(change(.pin(in: annBob))) == expected)
        #expect(refusal(cluster.call(.admin(.write(.report(report), nil)))) == expected)
        #expect(refusal(change(.react("x"), by: cat)) == .notFound)
        #expect(refusal(cluster.call(.send(reply))) == (cause == .timer ? nil : .notFound))
        let info = cluster.call(.message(old, .read(.info(InfoQuery(message: old, user: ann)))))
        #expect(refusal(info) == (cause == .timer ? nil : .notFound))
    }

    @Test(arguments: Cause.allCases) func detailsRemoveAnExpiredPreview(cause: Cause) throws {
        expire(by: cause)
        let row = try #require(cluster.store(of: bob).inboxRow(bob, annBob))
        let finding = SurveyFinding.details([try #require(reader.details(of: annBob, for: bob))])
        guard case .details(let details) = try SurveyFinding(decoding: finding.encoded()) else { return }
        let shown = row.withoutExpired(details.first)
        #expect(row.preview == "edited secret" && shown.preview == "")
        #expect(shown.unread == (cause == .timer ? 1 : 0), "a tombstone counts as unread")
        #expect(reader.details(of: annBob, for: bob, featureLevel: 9)?.expired == .init())
    }

    @Test func expiredDetailsMatchGoldenFile() {
        var details = ConversationDetails(conversation: club, picture: nil, isBlocked: false)
        (details.expired.previewsThrough, details.expired.ordinal) = (Seq(7), Ordinal(5))
        let samples = [(name: "survey finding", bytes: SurveyFinding.details([details]).encoded())]
        #expect(GoldenFile("expiry", of: "feature level", 10).differences(samples) == [])
    }

    @Test func datesFromASlowClockHideNothingButEarlierOnesDo() throws {
        _ = cluster.send(ann, to: .user(bob), "1", "old")
        cluster.now.wall = cluster.now.wall.advanced(by: 1_000)
        cluster.now.standing = .behind(milliseconds: 999 * Self.day)
        _ = cluster.send(ann, to: .user(bob), "2", "doubtful")
        cluster.now.wall = cluster.now.wall.advanced(by: 40 * Self.day)
        cluster.now.standing = .ahead(milliseconds: 40 * Self.day)
        let query = HistoryQuery(conversation: annBob, user: bob, bound: nil, order: .ascending, limit: 9)
        #expect(try reader.history(query).get().messages.map(\.content) == ["doubtful"])
    }

    /// A tombstone would make the device delete a key that it needs if the clock is wrong.
    @Test func encryptedMessagesAreLeftOutUntilTheirExpiryIsProven() throws {
        let store = cluster.store(of: annBob)
        for number in 1...41 {
            var each = request(ann, to: .user(bob), "\(number)")
            each.expiresInMilliseconds = number <= 40 ? Self.day : nil
            _ = cluster.call(.send(each))
            var message = try #require(store.message(annBob, Seq(UInt64(number)), hash60: old.hash60))
            message.type = .encrypted
            var transaction = StateTransaction(base: store)
            transaction.set(Tables.message(annBob, message.seq), StoredMessage.bytes(of: message))
            store.write(transaction.changes)
        }
        cluster.now.wall = cluster.now.wall.advanced(by: 2 * Self.day)
        cluster.now.standing = .ahead(milliseconds: 2 * Self.day)
        let query = HistoryQuery(conversation: annBob, user: bob, bound: nil, order: .ascending, limit: 1)
        #expect(try reader.history(query).get().messages.map(\.seq) == [Seq(41)])
        let page = try reader.catchUp(CatchUpQuery(conversation: annBob, user: bob, after: .start, limit: 9))
            .get()
        #expect(page.messages.isEmpty && page.hasMore && page.position.seq == Seq(9))
        cluster.now.standing = .proven
        #expect(try reader.history(query).get().messages.first?.amendments.deletedAt != nil)
    }

    @Test func aDirectChatWithoutRetentionReadsNoFurtherRow() throws {
        _ = cluster.send(ann, to: .user(bob), "1")
        let counter = RowCounter(cluster.store(of: annBob))
        let query = HistoryQuery(conversation: annBob, user: bob, bound: nil, order: .ascending, limit: 9)
        _ = try ChatReader(counter).hiding(ExpiryFilter(cluster.now, retentionMilliseconds: 0)).history(query)
            .get()
        #expect(counter.rows == 2)
    }
}
