import Storage
import Testing

@Suite struct MergePaceTests {
    @Test func mergesPauseUntilTablesWait() {
        #expect(MergePace.pause(worked: 1_000, tables: 0) == 9_000)
        #expect(MergePace.pause(worked: 1_000, tables: 22) == 9_000)
        #expect(MergePace.pause(worked: 1_000, tables: 40) == 0)
        #expect(MergePace.pause(worked: 1_000, tables: 1_000) == 0)
        let pauses = (22...40).map { MergePace.pause(worked: 1_000_000, tables: $0) }
        #expect(pauses == pauses.sorted(by: >) && Set(pauses).count == pauses.count)
    }
}
