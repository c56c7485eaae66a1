import Model
import Testing
import Vocabulary

@testable import Chat

/// Rule Y7: while the clock is not proven, expired messages are hidden but kept. Dates are corrected later.
@Suite struct WrongClockTests {
    private static let day: UInt64 = 86_400_000
    private static let year = 365 * day
    private let cluster: TestCluster

    init() {
        var limits = Limits()
        limits.retentionMilliseconds = 30 * Self.day
        cluster = TestCluster(limits: limits)
        for user in [ann, bob] { _ = cluster.call(.user(user, .write(.ensure))) }
    }

    private func jump(by milliseconds: Int64, to standing: ClockStanding) {
        cluster.now.wall = Timestamp(cluster.now.wall.milliseconds + milliseconds)
        cluster.now.standing = standing
        for group in cluster.host.groups { cluster.host.timeChanged(in: group, now: cluster.now.tick) }
        cluster.advance(8_000)
    }

    private func jumpAhead(by milliseconds: UInt64) {
        jump(by: Int64(milliseconds), to: .ahead(milliseconds: milliseconds))
    }

    private func send(_ id: String, expiresIn: UInt64? = nil) {
        var request = request(ann, to: .user(bob), id)
        request.expiresInMilliseconds = expiresIn
        _ = cluster.call(.send(request))
    }

    private let query = HistoryQuery(
        conversation: annBob, user: bob, bound: nil, order: .ascending, limit: 100)

    private var page: HistoryPage? {
        if case .history(let page)? = cluster.call(.history(query)) { page } else { nil }
    }
    private var shown: [String]? { page?.messages.map(\.content) }
    private var stored: [String]? {
        try? cluster.store(of: annBob).reader.history(query).get().messages.map(\.content)
    }

    @Test func unprovenClockHidesExpiredMessagesAndOnlyProvenTimeErasesThem() {
        send("1")
        jumpAhead(by: Self.year)
        #expect(shown == [] && stored == ["hello"])
        #expect(page?.gone == .zero, "a client must not drop its copy")
        #expect(cluster.rows(of: bob).map(\.preview) == [""])
        jump(by: -Int64(Self.year), to: .proven)
        #expect(shown == ["hello"] && cluster.rows(of: bob).map(\.preview) == ["hello"])
        jumpAhead(by: Self.year)
        jump(by: 0, to: .proven)
        #expect(stored == [])
    }

    @Test func clockJumpHidesOnlyMessagesBeyondTheRetentionPeriod() {
        for number in 1...9 {
            send("\(number)")
            jump(by: Int64(Self.day), to: .proven)
        }
        jumpAhead(by: 24 * Self.day)
        #expect(page?.messages.map(\.seq.raw) == [5, 6, 7, 8, 9])
        let forecast = cluster.store(of: annBob).reader.retentionForecast(
            before: Timestamp(cluster.now.wall.milliseconds - Int64(30 * Self.day)))
        #expect(forecast.messages == 4 && forecast.conversations == 1)
    }

    @Test func disappearingMessageIsHiddenByTheClockButErasedOnlyByProvenTime() {
        send("1", expiresIn: 60_000)
        jumpAhead(by: Self.day)
        #expect(shown == [""] && stored == ["hello"])
        cluster.advance(60_000)
        #expect(stored == [""])
    }

    @Test func catchUpWithholdsWhatLooksExpiredAndHistoryShowsItAgain() {
        _ = cluster.connected(ann)
        send("1")
        jumpAhead(by: Self.year)
        let query = CatchUpQuery(conversation: annBob, user: bob, after: .start, limit: 10)
        guard case .caughtUp(let page)? = cluster.call(.conversation(annBob, .read(.catchUp(query)))) else {
            Issue.record("no page")
            return
        }
        #expect(page.messages.isEmpty && page.gone == Seq(1)...Seq(1) && !page.hasMore)
        jump(by: -Int64(Self.year), to: .proven)
        #expect(shown == ["hello"])
    }

    @Test func futureTimestampIsCorrectedEvenInAnIdleChat() throws {
        send("1")
        jumpAhead(by: Self.day)
        send("2")
        cluster.failover(cluster.index(of: annBob))
        jump(by: -Int64(Self.day), to: .proven)
        #expect(try #require(cluster.rows(of: bob).first).lastAt <= cluster.now.wall)
        #expect(cluster.store(of: annBob).datesInDoubt(.late) == nil)
    }

    @Test func futureTimestampOfACallThatTimedOutIsCorrected() throws {
        send("1")
        let call = CallID(unchecked: "c1")
        let seat = Call.Seat(user: ann, device: phone, session: call, hasVideo: false, hello: "key")
        let join = CallRequest.Action.change(.join(seat, moves: false, peer: bob))
        _ = cluster.call(.call(CallRequest(conversation: annBob, call: call, action: join)))
        jumpAhead(by: Self.day)
        cluster.advance(60_000)
        let ended = try #require(cluster.rows(of: bob).first).lastAt
        jump(by: -Int64(Self.day), to: .proven)
        #expect(ended > cluster.now.wall)
        #expect(try #require(cluster.rows(of: bob).first).lastAt <= cluster.now.wall)
    }

    /// The host was off for a year and boots with its clock at 1970, so it dates messages from its shutdown
    /// time.
    @Test(arguments: [ClockStanding.ahead(milliseconds: year), .proven])
    func messagesDatedByASlowClockAgeFromItsCorrection(standing: ClockStanding) {
        send("old")
        jump(by: 0, to: .behind(milliseconds: 50 * Self.year))
        send("1")
        cluster.failover(cluster.index(of: annBob))
        jump(by: Int64(Self.year), to: standing)
        jump(by: 0, to: .proven)
        #expect(page?.messages.map(\.seq.raw) == [2])
        jump(by: Int64(29 * Self.day), to: .proven)
        #expect(stored == ["hello"])
        jump(by: Int64(Self.day), to: .proven)
        #expect(stored == [])
    }

    @Test func aDisappearingMessageFromASlowClockGetsItsFullLifetime() {
        jump(by: 0, to: .behind(milliseconds: 50 * Self.year))
        send("1", expiresIn: Self.day)
        jumpAhead(by: Self.year)
        jump(by: 0, to: .proven)
        #expect(shown == ["hello"])
        jump(by: Int64(Self.day), to: .proven)
        #expect(stored == [""])
    }

    @Test func manyBootsInThePastDoNotPostponeRetentionForever() {
        var postdating = Postdating()
        for day in 1...Int64(365) {
            postdating.add(Timestamp(day * 100)..<Timestamp(day * 100 + 5), oldest: .zero)
        }
        for day in 1...Int64(365) {
            #expect(
                (5...100 * 100).contains(
                    postdating.countedTime(of: Timestamp(day * 100)).milliseconds - day * 100))
        }
    }

    @Test func aNewInviteRemovesOnlyProvablyExpiredInvites() {
        func invite(_ number: UInt64) {
            let offer = InviteOffer(secret: secret(number), lastsMilliseconds: Self.day, usesMax: nil)
            _ = cluster.call(
                .conversation(
                    club, .write(.group(GroupRequest(group: club, actor: ann, change: .invite(offer))))))
        }
        cluster.change(.create(name: "g", members: [bob]))
        invite(1)
        jumpAhead(by: Self.year)
        let expected = cluster.now.wall.advanced(by: Self.day)
        invite(2)
        let invites = cluster.store(of: club).invites(club)
        #expect(invites.count == 2 && invites.last?.expiresAt == expected)
    }

    @Test func sessionsAgeOnlyByTheProvenTime() {
        func renewal(_ ageMax: UInt64) -> AccountChange {
            .login(.sessions(.takeRenewal(ageMaxMilliseconds: ageMax)))
        }
        func proposed(_ standing: ClockStanding) -> AccountChange? {
            renewal(Self.day).adjustedForUnprovenTime(
                at: Moment(tick: .zero, wall: Timestamp(5), standing: standing))
        }
        #expect(proposed(.proven) == renewal(Self.day))
        #expect(proposed(.ahead(milliseconds: Self.day)) == renewal(2 * Self.day))
        #expect(proposed(.ahead(milliseconds: Self.year)) == nil)
        #expect(proposed(.unknown) == renewal(DeletionLimits.unlimitedMilliseconds))
    }
}
