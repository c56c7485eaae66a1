import Foundation
import Storage
import Synchronization
import Testing
import Vocabulary

@testable import RocksStorage

/// A row that the filter hid would let a repeated send in a second time.
@Suite struct KnownKeysTests {
    private static let table: UInt8 = 4
    private let group = RaftGroupID(1)

    private func key(_ number: Int, table: UInt8 = table) -> [UInt8] {
        [table] + withUnsafeBytes(of: UInt32(number).bigEndian, Array.init)
    }

    private func withStore(filterBytes: Int = 1 << 20, _ body: (RocksStateStore) throws -> Void) throws {
        let path = NSTemporaryDirectory() + "/martlet-rocks-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: path) }
        var settings = RocksStateStore.Settings()
        settings.filteredTable = Self.table
        settings.filterBytes = filterBytes
        settings.filterMissesMin = 1
        settings.recentBytesEach = 2 << 10
        try body(RocksStateStore(path: path, settings: settings))
    }

    private func write(
        _ keys: [[UInt8]], _ value: [UInt8]? = [1], to store: RocksStateStore, group: RaftGroupID? = nil
    ) throws {
        let group = group ?? self.group
        var changes = StateChanges()
        for key in keys {
            if let value { changes.set(key, value) } else { changes.remove(key) }
        }
        try store.write(
            changes, group: group, generation: 0, applied: store.applied(group: group, generation: 0).next)
    }

    private func miss(in store: RocksStateStore) {
        #expect(store.view(group: group, generation: 0).value(of: [Self.table]) == nil)
    }

    private func learn(_ store: RocksStateStore) throws {
        miss(in: store)
        while try store.learnKeys() {}
    }

    /// Of a thousand keys that were never written.
    private func ruledOut(in store: RocksStateStore) -> Int {
        (1_000_000..<1_001_000).count { number in
            let keys = StateKeys(group: group, generation: 0)
            let hash = key(number).withUnsafeBytes { KeyFilter.hash($0, in: keys) }
            return store.known.withLock { $0.rulesOut(hash) }
        }
    }

    private func hidden(_ keys: [[UInt8]], in store: RocksStateStore, group: RaftGroupID? = nil) -> Int {
        let view = store.view(group: group ?? self.group, generation: 0)
        return keys.count { view.value(of: $0) == nil }
    }

    @Test func aQuietStoreHasNoFilter() throws {
        try withStore { store in
            try write([key(1)], to: store)
            #expect(try !store.learnKeys())
            #expect(store.known.withLock(\.bytes) == 0)
        }
    }

    @Test func theWalkFindsTheTableOfEveryGeneration() throws {
        try withStore { store in
            // Groups with tables before it, after it, both, or neither, and one without it.
            let tables: [[UInt8]] = [[4], [0, 3, 4], [4, 5, 255], [3, 5], [3, 4, 5]]
            let groups = (0..<20).map { RaftGroupID($0) } + [.metadata]
            let rows = groups.indices.map { place in
                tables[place % tables.count].flatMap { table in (0..<700).map { key($0, table: table) } }
            }
            for (group, keys) in zip(groups, rows) { try write(keys, to: store, group: group) }
            try store.flush()
            try learn(store)
            #expect(ruledOut(in: store) > 990)
            for (group, keys) in zip(groups, rows) { #expect(hidden(keys, in: store, group: group) == 0) }
        }
    }

    @Test func rowsThatComeDuringAndAfterTheWalkAreFound() throws {
        try withStore { store in
            var keys = (10_000..<20_000).map { key($0) }
            try write(keys, to: store)
            miss(in: store)
            var isLearning = true
            for round in 0..<10 {
                isLearning = try store.learnKeys()
                // Behind the walk, which will not see them.
                let (written, ingested) = ([key(2 * round)], [key(2 * round + 1)])
                try write(written, to: store)
                try store.ingest(ingested.map { StatePair(key: $0, value: [1]) }, group: group, generation: 0)
                keys += written + ingested
                #expect(hidden(keys, in: store) == 0)
                if round == 0 { #expect(isLearning) }
            }
            #expect(!isLearning && ruledOut(in: store) > 990)
        }
    }

    @Test func writersRaceWithTheBeginningOfTheWalk() throws {
        for _ in 0..<20 {
            try withStore { store in
                let keys = (0..<2_000).reversed().map { key($0) }
                let written = Atomic(0)
                DispatchQueue.concurrentPerform(iterations: 2) { thread in
                    #expect(throws: Never.self) {
                        guard thread == 0 else {
                            while written.load(ordering: .relaxed) < 500 { sched_yield() }
                            return try learn(store)
                        }
                        defer { written.store(keys.count, ordering: .relaxed) }
                        for key in keys {
                            try write([key], to: store)
                            try store.settle(StateKeys(group: group, generation: 0))
                            written.add(1, ordering: .relaxed)
                        }
                    }
                }
                #expect(ruledOut(in: store) > 990 && hidden(keys, in: store) == 0)
            }
        }
    }

    @Test func closingEndsTheWalk() throws {
        try withStore { store in
            try write((0..<10_000).map { key($0) }, to: store)
            miss(in: store)
            #expect(try store.learnKeys())
            try store.close()
            #expect(try !store.learnKeys())
        }
    }

    @Test func aFilterFullOfRemovedKeysIsMadeAnew() throws {
        try withStore(filterBytes: 1 << 10) { store in
            try learn(store)
            let keys = (0..<3_000).map { key($0) }
            try write(keys, to: store)
            #expect(ruledOut(in: store) == 0)
            try write(Array(keys[100...]), nil, to: store)
            try learn(store)
            #expect(ruledOut(in: store) > 950 && hidden(keys, in: store) == 2_900)
            #expect(!store.hasOutgrownFilter)
        }
    }

    @Test func aTableThatHasOutgrownTheFilterGoesWithout() throws {
        try withStore(filterBytes: 1 << 10) { store in
            let keys = (0..<3_000).map { key($0) }
            try write(keys, to: store)
            try learn(store)
            miss(in: store)
            #expect(store.known.withLock { $0.bytes == 0 && !$0.wantsFilter })
            #expect(store.hasOutgrownFilter && hidden(keys, in: store) == 0)
        }
    }
}
