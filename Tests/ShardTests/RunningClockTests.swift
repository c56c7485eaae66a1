import Testing
import Vocabulary

@testable import Shard

struct RunningClockTests {
    @Test func aStallCountsAsOneShortGap() {
        var clock = RunningClock(now: Tick(1_000))
        clock.advance(to: Tick(1_100))
        #expect(clock.now == Tick(1_100))
        clock.advance(to: Tick(9_000))
        #expect(clock.now == Tick(1_100) + RunningClock.gapMillisecondsMax)
        clock.advance(to: Tick(9_020))
        #expect(clock.now == Tick(1_120) + RunningClock.gapMillisecondsMax)
    }
}
