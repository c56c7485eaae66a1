import ClientProtocol
import Model
import Testing
import Vocabulary

@testable import ClientSession

/// Rule B5. The node has 1,000 bytes, and a user 300.
struct ByteBudgetTests {
    private struct Rig {
        var budget: ByteBudget
        var now = Tick(1_000)
        var out: [ByteBudget.Directive] = []

        init() {
            var limits = Limits()
            (limits.clientBytesInFlightMax, limits.userBytesInFlightMax) = (1_000, 300)
            budget = ByteBudget(limits: limits)
        }

        /// A claim without a user is a backend's.
        func holder(_ id: UInt64, _ user: String?) -> ByteBudget.Holder {
            ByteBudget.Holder(id: id, user: user.map { UserID(unchecked: $0) })
        }

        @discardableResult
        mutating func request(
            _ id: UInt64, _ size: Int, _ use: ByteBudget.Use = .page, of user: String? = nil
        )
            -> ByteBudget.Admission
        {
            budget.request(holder(id, user), size, for: use, now: now, out: &out)
        }

        @discardableResult
        mutating func set(_ id: UInt64, _ size: Int, _ use: ByteBudget.Use = .output, of user: String? = nil)
            -> [ByteBudget.Directive]
        {
            budget.set(holder(id, user), to: size, for: use, now: now, out: &out)
            return exchange(&out, with: [])
        }

        mutating func relieve(after milliseconds: UInt64) -> [ByteBudget.Directive] {
            now = now + milliseconds
            budget.relieve(now: now, out: &out)
            return exchange(&out, with: [])
        }
    }

    private let stall = ByteBudget.stallMilliseconds

    @Test func aPageWaitsUntilAnotherShrinks() {
        var rig = Rig()
        #expect(rig.request(1, 600) == .granted)
        #expect(rig.request(2, 600) == .waiting)
        #expect(rig.request(3, 100) == .granted)
        #expect(rig.set(1, 400) == [])
        #expect(rig.set(1, 300) == [.grant(2)])
        #expect(rig.budget.bytes == 1_000 && !rig.budget.isShort)
    }

    @Test func aClaimThatIsAloneAlwaysFits() {
        var rig = Rig()
        #expect(rig.request(1, 5_000, of: "ann") == .granted)
        #expect(rig.request(2, 5_000, of: "bob") == .waiting)
        #expect(rig.set(1, 0, of: "ann") == [.grant(2)])
    }

    @Test func aUserBeyondTheShareBlocksNobodyElse() {
        var rig = Rig()
        rig.request(1, 200, of: "ann")
        rig.request(2, 700)
        #expect(rig.request(3, 200, of: "ann") == .waiting)
        #expect(rig.request(4, 200, of: "bob") == .waiting)
        #expect(rig.set(2, 0) == [.grant(4)])
        #expect(rig.set(1, 0, of: "ann") == [.grant(3)])
    }

    @Test func inputIsRefusedOnlyForTheUsersOtherInput() {
        var rig = Rig()
        rig.request(1, 200, .page, of: "ann")
        #expect(rig.request(2, 200, .input, of: "ann") == .waiting)
        #expect(rig.set(1, 0, of: "ann") == [.grant(2)])
        #expect(rig.request(3, 200, .input, of: "ann") == .refused)
        #expect(rig.request(2, 400, .input, of: "ann") == .granted)
    }

    @Test func theOldestAndTheNewestTakeTurns() {
        var rig = Rig()
        for id: UInt64 in 1...5 { rig.request(id, 1_000) }
        #expect(rig.set(1, 0) == [.grant(2)])
        #expect(rig.set(2, 0) == [.grant(5)])
        #expect(rig.set(5, 0) == [.grant(3)])
    }

    @Test func stalledClaimsStayWhileNobodyWaits() {
        var rig = Rig()
        rig.set(1, 1_000)
        #expect(rig.relieve(after: 100 * stall) == [])
    }

    @Test func onlyAsManyAsNeededAreClosedTheLongestStalledFirst() {
        var rig = Rig()
        for id: UInt64 in 1...4 {
            rig.set(id, 250, id == 3 ? .input : .output)
            rig.now = rig.now + 1
        }
        rig.budget.progressed(1, now: rig.now)
        rig.request(5, 500)
        #expect(rig.relieve(after: stall / 2) == [])
        #expect(
            rig.relieve(after: stall) == [
                .evict(2, user: nil, bytes: 250), .evict(3, user: nil, bytes: 250), .grant(5),
            ])
    }

    @Test func moreUnreadOutputIsNoProgress() {
        var rig = Rig()
        rig.set(1, 500)
        rig.request(2, 600)
        #expect(rig.relieve(after: stall - 1) == [])
        rig.set(1, 600)
        #expect(rig.relieve(after: 1) == [.evict(1, user: nil, bytes: 600), .grant(2)])
    }

    @Test func aFullShareClosesOnlyThatUsersConnections() {
        var rig = Rig()
        rig.set(1, 100, of: "bob")
        rig.set(2, 300, of: "ann")
        rig.request(3, 100, of: "ann")
        let ann = UserID(unchecked: "ann")
        #expect(rig.relieve(after: stall) == [.evict(2, user: ann, bytes: 300), .grant(3)])
    }

    @Test func aReadThatHangsLosesItsRoomAndWorkDoesNot() {
        var rig = Rig()
        rig.set(1, 400, .work)
        rig.request(2, 600)
        rig.request(3, 600)
        #expect(rig.relieve(after: stall) == [.grant(3)])
        #expect(
            rig.budget.resize(rig.holder(2, nil), to: 600, for: .work, now: rig.now, out: &rig.out) == .node)
    }

    @Test func aPageBecomesOutputWithoutAGap() {
        var rig = Rig()
        rig.request(1, 800)
        rig.request(2, 800)
        let fits = rig.budget.holdOutput(rig.holder(3, nil), 700, replacing: [1], now: rig.now, out: &rig.out)
        #expect(fits && rig.out.isEmpty && rig.budget.bytes == 700)
    }

    @Test func outputBeyondTheLimitStopsItsConnectionAndIsRelieved() {
        var rig = Rig()
        rig.set(1, 900, .work)
        let fits = rig.budget.holdOutput(rig.holder(2, nil), 200, now: rig.now, out: &rig.out)
        #expect(!fits && rig.budget.isShort)
        #expect(rig.relieve(after: stall) == [.evict(2, user: nil, bytes: 200)])
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) func requestsStayWithinTheLimitAndAllEnd(seed: UInt64) {
        var (rig, random) = (Rig(), SeededGenerator(seed: seed))
        func user(_ id: UInt64) -> String? { id % 5 == 0 ? nil : "user\(id % 5)" }
        for _ in 0..<300 {
            let id = UInt64.random(in: 1...30, using: &random)
            switch Int.random(in: 0..<6, using: &random) {
            case 0: _ = rig.relieve(after: stall / 3)
            case 1: rig.set(id, rig.budget.bytes(of: id) / 2, of: user(id))
            case let kind:
                rig.request(
                    id, .random(in: 1...300, using: &random), kind == 2 ? .input : .page, of: user(id))
            }
            #expect(rig.budget.bytes <= 1_000)
        }
        for _ in 1...30 { _ = rig.relieve(after: stall) }
        #expect(!rig.budget.isShort)
        for id: UInt64 in 1...30 { rig.set(id, 0, of: user(id)) }
        #expect(rig.budget.bytes == 0)
    }

    @Test(arguments: [(1, 65_536, true), (3, 196_608, true), (500, 480_000, false)] as [(UInt64, Int, Bool)])
    func aCatchUpReservesForWhatWasMissed(missed: UInt64, bytes: Int, isEstimate: Bool) throws {
        var rig = SessionRig()
        rig.opened()
        let chat = SessionOpened.Missed(
            conversation: SessionRig.conversation(1), position: .start,
            head: SessionRig.position(missed, missed))
        rig.respond(.opened(SessionOpened(version: InboxVersion(3), missed: [chat])))
        let asked = try #require(rig.asked.last)
        let page = try #require(rig.machine.pageRead(asked.operation, asked.token))
        #expect(page.bytes == bytes && page.isEstimate == isEstimate)
    }
}
