import Foundation
import Storage
import Synchronization
import Testing
import Vocabulary

@testable import RocksStorage

struct FlushLeisureTests {
    private final class Pauses: Sendable { let count = Atomic(0) }

    @Test(arguments: [false, true]) func aTableIsWrittenWithPausesUnlessSomebodyWaits(isHurried: Bool) throws
    {
        let path = NSTemporaryDirectory() + "/martlet-leisure-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: path) }
        let (pauses, group) = (Pauses(), RaftGroupID(1))
        var settings = RocksStateStore.Settings()
        // The database gets the rows at once, so only its own thread has work that is worth a pause.
        settings.recentBytesEach = 0
        settings.sleep = { _ in pauses.count.add(1, ordering: .relaxed) }
        let store = try RocksStateStore(path: path, settings: settings)
        var changes = StateChanges()
        for number in 0..<50_000 { changes.set(Array("\(number)".utf8), [1]) }
        try store.write(changes, group: group, generation: 0, applied: LogIndex(7))
        try store.flush(isHurried: isHurried)
        let count = pauses.count.load(ordering: .relaxed)
        #expect(isHurried ? count == 0 : count > 1)
        #expect(store.persistedApplied(group: group, generation: 0) == LogIndex(7))
        let rows = store.view(group: group, generation: 0).pairs(
            from: [0], to: [255], limit: .max, reverse: false)
        #expect(rows.count == 50_000)
    }

    @Test func aFlushInAHurryHurriesTheOthers() throws {
        let leisure = FlushLeisure()
        var pauses: [UInt64] = []
        try leisure.during(isHurried: false) { () throws(StorageFailure) in
            pauses.append(leisure.pause(worked: 1))
            try leisure.during(isHurried: true) { pauses.append(leisure.pause(worked: 1)) }
        }
        #expect(pauses + [leisure.pause(worked: 1)] == [8, 0, 0])
    }
}
