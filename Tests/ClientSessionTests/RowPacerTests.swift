import ClientSession
import Testing
import Vocabulary

/// With the default limits, a payer has 128,000 rows and regains 64 each millisecond.
@Suite struct RowPacerTests {
    private var pacer = RowPacer<String, Int>(limits: Limits())
    private let start = Tick(1_000)

    private mutating func spend(_ rows: Int, of payer: String = "ann") {
        #expect(pacer.admit(0, price: 0, for: payer, now: start) == .start)
        #expect(pacer.finish(rows: rows, for: payer, now: start).ready == [])
    }

    @Test mutating func workWaitsInOrderUntilTheDebtIsPaid() {
        spend(128_000 + 6_400)
        for work in 1...2 { #expect(pacer.admit(work, price: 0, for: "ann", now: start) == .queued) }
        #expect(pacer.release("ann", now: start).wakeAt == start + 100)
        #expect(pacer.release("ann", now: start + 99).wakeAt == nil, "one timer is enough")
        // The debt is paid, but earlier work still waits.
        #expect(pacer.admit(3, price: 0, for: "ann", now: start + 100) == .queued)
        #expect(pacer.release("ann", now: start + 100).ready == [1])
        #expect(pacer.finish(rows: 0, for: "ann", now: start + 100).ready == [2])
        #expect(pacer.finish(rows: 0, for: "ann", now: start + 100).ready == [3])
    }

    @Test mutating func aDebtDelaysNobodyElse() {
        spend(10_000_000)
        #expect(pacer.admit(1, price: 24, for: "bob", now: start) == .start)
    }

    @Test mutating func aLongBacklogIsRefusedAndEndsWithinAMinute() {
        spend(1 << 32)
        #expect(pacer.admit(1, price: 0, for: "ann", now: start) == .refused(retryAfterMilliseconds: 60_000))
        #expect(pacer.admit(1, price: 0, for: "ann", now: start + 60_000) == .start)
    }

    @Test mutating func aQueueThatHasWaitedTooLongTakesNoMore() {
        spend(128_000 + 64 * 4_000)
        for work in 1...2 { #expect(pacer.admit(work, price: 0, for: "ann", now: start) == .queued) }
        #expect(pacer.release("ann", now: start + 4_000).ready == [1])
        _ = pacer.finish(rows: 64 * 2_000, for: "ann", now: start + 4_000)
        #expect(
            pacer.admit(3, price: 0, for: "ann", now: start + 5_001)
                == .refused(retryAfterMilliseconds: 5_001))
    }

    /// The work may be waiting for a partition without a leader.
    @Test mutating func unfinishedWorkDelaysMoreOnlyBriefly() throws {
        let started = (0..<40).count { pacer.admit($0, price: 24, for: "ann", now: start) == .start }
        #expect(started == 32)
        let wakeAt = try #require(pacer.release("ann", now: start).wakeAt)
        #expect(wakeAt <= start + 63 && pacer.release("ann", now: wakeAt).ready == [32])
    }

    @Test(arguments: [1, 8, 128], [100, 20_000]) mutating func aGreedyPayerGetsItsRateAndNoMore(
        width: Int, rows: Int
    ) {
        var (running, idle, spent) = (0, width, 0)
        var wakeAt: Tick?
        func note(_ release: RowPacer<String, Int>.Release) {
            running += release.ready.count
            wakeAt = release.wakeAt ?? wakeAt
        }
        for now in (0..<10_000).map({ start + $0 }) {
            if wakeAt == now { note(pacer.release("ann", now: now)) }
            for _ in 0..<exchange(&running, with: 0) {
                (idle, spent) = (idle + 1, spent + rows)
                note(pacer.finish(rows: rows, for: "ann", now: now))
            }
            for _ in 0..<exchange(&idle, with: 0) {
                switch pacer.admit(0, price: 0, for: "ann", now: now) {
                case .start: running += 1
                case .queued: note(pacer.release("ann", now: now))
                case .refused: idle += 1
                }
            }
        }
        let budget = 128_000 + 640_000
        #expect(spent > budget * 9 / 10 && spent <= budget + 33 * rows)
    }

    @Test func theHighestSettingsHoldNothingBack() {
        var limits = Limits()
        (limits.frameRatePerSecond, limits.frameBurst) = (1_000_000, 1_000_000)
        var pacer = RowPacer<String, Int>(limits: limits)
        #expect((0..<10_000).allSatisfy { pacer.admit($0, price: 24, for: "ann", now: start) == .start })
        #expect(pacer.admit(0, price: 24, for: "ann", now: Tick(.max)) == .start)
    }

    @Test mutating func aPauseIsAtMostASecond() {
        #expect(pacer.charge(rows: 128_000, to: "ann", now: start) == 0)
        #expect(pacer.charge(rows: 640, to: "ann", now: start) == 10)
        #expect(pacer.charge(rows: 1 << 32, to: "ann", now: start) == 1_000)
        #expect(pacer.charge(rows: 0, to: "ann", now: start + 1_000) == 0)
    }

    @Test mutating func restedPayersAreForgottenButDebtsAreNot() {
        spend(10_000_000)
        for number in 0..<UInt64(10_000) {
            _ = pacer.charge(rows: 24, to: "user\(number)", now: start + number)
        }
        #expect(pacer.payerCount <= 1_024)
        #expect(
            pacer.admit(1, price: 0, for: "ann", now: start + 10_000)
                == .refused(retryAfterMilliseconds: 50_000))
    }

    @Test func aUsersConnectionsShareTwiceTheFramesOfOne() {
        func pongs(connections: Int) -> Int {
            var pacer = RowPacer<String, Int>(limits: Limits())
            var rigs = (0..<connections).map { _ in SessionRig.synced() }
            var count = 0
            for _ in 0..<1_000 {
                for place in rigs.indices {
                    if rigs[place].frame(#"{"type":"ping"}"#) == ["pong"] { count += 1 }
                    rigs[place].machine.shareCost(now: start) {
                        pacer.charge(rows: $0, to: "ann", now: start)
                    }
                }
            }
            return count
        }
        #expect(pongs(connections: 2) == 2_000)
        #expect(pongs(connections: 8) <= 2_000 + 8 * 16)
    }
}
