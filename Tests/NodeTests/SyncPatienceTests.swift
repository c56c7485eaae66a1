import Testing
import Vocabulary

@testable import Node

struct SyncPatienceTests {
    private var patience = SyncPatience()

    @Test mutating func withCoresToSpareNothingWaits() {
        let mayWait = patience.mayWait(isAwaited: false, now: Tick(1))
        #expect(!mayWait && !patience.isWaiting)
    }

    @Test(arguments: [(UInt64(2_000_000), UInt64(6)), (10_000_000, 10)])
    mutating func laterBatchesDoNotProlongTheWait(spacing: UInt64, milliseconds: UInt64) {
        patience.follow(turnSpacing: spacing)
        var ends: [UInt64] = []
        for now in 0...milliseconds {
            let mayWait = patience.mayWait(isAwaited: false, now: Tick(now))
            #expect(mayWait)
            if patience.isOver(now: Tick(now)) { ends.append(now) }
        }
        #expect(ends == [milliseconds] && !patience.isWaiting)
    }

    @Test mutating func anAwaitedBatchTakesTheOthersAlong() {
        patience.follow(turnSpacing: 2_000_000)
        let mayWait = [false, true].map { patience.mayWait(isAwaited: $0, now: Tick(1)) }
        #expect(mayWait == [true, false] && !patience.isWaiting)
    }
}
