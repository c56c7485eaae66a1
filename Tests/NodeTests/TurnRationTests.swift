import Testing

@testable import NodeCore

struct TurnRationTests {
    private var ration = TurnRation(workMax: 256)

    @Test mutating func manySmallBatchesShareTheWorkOfOneTurn() {
        let allowed = [1, 1, 1, 1, 2].map { (turn: UInt64) in
            defer { ration.spend(100) }
            return ration.allowsWork(in: turn)
        }
        #expect(allowed == [true, true, true, false, true])
    }

    @Test mutating func theSocketsAreReadBetweenTwoTicks() {
        let allowed = [0, 0, 1, 1, 5].map { (turn: UInt64) in ration.takeTick(in: turn) }
        #expect(allowed == [true, false, true, false, true])
    }
}
