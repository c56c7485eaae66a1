import Testing
import Vocabulary

@testable import Node

struct LoopPaceTests {
    /// The time between two turns, in milliseconds, after `seconds` in which the thread waited for a core for this part of the time.
    private func spacing(
        afterWaiting share: Double, seconds: Double, pace: inout LoopPace,
        clock: inout (at: UInt64, waited: UInt64)
    ) -> Double {
        for _ in 0..<Int(seconds * 10) {
            clock.at += LoopPace.lookNanoseconds
            clock.waited += UInt64(share * Double(LoopPace.lookNanoseconds))
            pace.look(at: clock.at, waited: clock.waited)
        }
        return Double(pace.spacing) / 1_000_000
    }

    @Test func pausesOnlyWhileCoresAreScarce() {
        var pace = LoopPace(spacingMax: 3_500_000)
        var clock: (at: UInt64, waited: UInt64) = (1, 0)
        #expect(spacing(afterWaiting: 0.01, seconds: 5, pace: &pace, clock: &clock) == 0)
        let busy = spacing(afterWaiting: 0.02, seconds: 5, pace: &pace, clock: &clock)
        #expect(busy > 1 && busy < 2)
        #expect(spacing(afterWaiting: 0.9, seconds: 5, pace: &pace, clock: &clock) == 3.5)
        #expect(spacing(afterWaiting: 0, seconds: 3, pace: &pace, clock: &clock) == 0)
    }

    @Test(arguments: [UInt64(0), 1_750_000, 10_000_000])
    func theOperatorLimitsTheSpacing(limit: UInt64) {
        var pace = LoopPace(spacingMax: limit)
        var clock: (at: UInt64, waited: UInt64) = (1, 0)
        _ = spacing(afterWaiting: 0.9, seconds: 5, pace: &pace, clock: &clock)
        #expect(pace.spacing == limit)
        #expect(pace.isCrowded, "merges give way also where loops never pause")
    }

    @Test func aCrowdIsNoticedAtOnceAndSoonForgotten() {
        var pace = LoopPace(spacingMax: 3_500_000)
        var clock: (at: UInt64, waited: UInt64) = (1, 0)
        let crowded = [(0.05, 5), (0.3, 0.1), (0.3, 5), (0.05, 2)].map { share, seconds in
            _ = spacing(afterWaiting: share, seconds: seconds, pace: &pace, clock: &clock)
            return pace.isCrowded
        }
        #expect(crowded == [false, true, true, false])
    }

    @Test func oneBusyMomentIsNoReasonToPause() {
        var pace = LoopPace(spacingMax: 3_500_000)
        var clock: (at: UInt64, waited: UInt64) = (1, 0)
        #expect(spacing(afterWaiting: 0, seconds: 1, pace: &pace, clock: &clock) == 0)
        #expect(spacing(afterWaiting: 0.4, seconds: 0.1, pace: &pace, clock: &clock) == 0)
    }

    @Test func whatIsNotKnownIsNoReasonToPause() {
        var pace = LoopPace(spacingMax: 3_500_000)
        #expect(pace.isDue(at: 7))
        for turn in 1...50 as ClosedRange<UInt64> {
            pace.look(at: turn * LoopPace.lookNanoseconds, waited: 0)
        }
        #expect(pace.spacing == 0 && !pace.isDue(at: 50 * LoopPace.lookNanoseconds + 1))
    }

    /// However they began, and although they wait for a core to different degrees.
    @Test func theNodesOfAHostTakeTurnsInOrder() {
        let nodes = (1...3).map { NodeID(high: 0, low: $0) }
        let phases = zip(nodes, [0.9, 0.025, 0.05]).map { own, share in
            var neighbours = HostNeighbours()
            for node in nodes { neighbours.note(node, isHere: true, own: own) }
            var pace = LoopPace(spacingMax: 3_000_000)
            pace.place = neighbours.place(ofLoop: 0, of: 1)
            var clock: (at: UInt64, waited: UInt64) = (own.raw.low * 777_777, 0)
            _ = spacing(afterWaiting: share, seconds: 5, pace: &pace, clock: &clock)
            for _ in 0..<5 {
                let pause = pace.pause(at: clock.at + 100_000)
                #expect(pause <= 3_000_000)
                clock.at += 100_000 + pause
            }
            return clock.at % 3_000_000
        }
        #expect(phases == [0, 1_000_000, 2_000_000])
    }

    @Test func aNodeThatIsGoneHasNoPlace() {
        let (own, other) = (NodeID(high: 0, low: 2), NodeID(high: 0, low: 1))
        var neighbours = HostNeighbours()
        neighbours.note(other, isHere: true, own: own)
        #expect(neighbours.place(ofLoop: 1, of: 2).map { $0 == (3, 4) } == true)
        neighbours.note(other, isHere: false, own: own)
        #expect(neighbours.place(ofLoop: 1, of: 2) == nil)
    }

    @Test func onlyTurnsThatFollowClosely() {
        var pace = LoopPace(spacingMax: 3_500_000)
        var clock: (at: UInt64, waited: UInt64) = (1, 0)
        _ = spacing(afterWaiting: 0.9, seconds: 5, pace: &pace, clock: &clock)
        let start = clock.at
        let pauses = [1_000_000, 6_000_000, 20_000_000].map { pace.pause(at: start + $0) }
        #expect(pauses == [0, 0, 0], "each turn ended 3.5 ms after the one before, or later")
        #expect(pace.pause(at: start + 20_500_000) == 3_000_000)
        #expect(pace.pause(at: start + 25_000_000) == 2_000_000, "the last pause ended at 23.5 ms")
    }
}
