import Storage
import Testing

@Suite struct MergePaceTests {
    @Test func mergesGiveWayOnlyWhileTablesAreFew() {
        #expect(MergePace.pause(worked: 1_000, tables: 19, isCrowded: true) == 199_000)
        #expect(MergePace.pause(worked: 1_000, tables: 20, isCrowded: true) == 24_000)
        #expect(MergePace.pause(worked: 1_000, tables: 48, isCrowded: true) == 0)
    }

    @Test func mergesPauseUntilTablesWait() {
        #expect(MergePace.pause(worked: 1_000, tables: 0) == 24_000)
        #expect(MergePace.pause(worked: 1_000, tables: 24) == 24_000)
        #expect(MergePace.pause(worked: 1_000, tables: 48) == 0)
        #expect(MergePace.pause(worked: 1_000, tables: 1_000) == 0)
        let pauses = (24...48).map { MergePace.pause(worked: 1_000_000, tables: $0) }
        #expect(pauses == pauses.sorted(by: >) && Set(pauses).count == pauses.count)
    }
}
