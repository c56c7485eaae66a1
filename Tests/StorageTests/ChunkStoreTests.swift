import Foundation
import Testing
import Vocabulary

@testable import Storage

struct ChunkStoreTests {
    private let directory: String
    private let store: ChunkStore
    private let partition = PartitionID(3)
    private let first = MediaID(high: 1, low: 1)
    private let second = MediaID(high: 1, low: 2)

    init() throws {
        directory = FileManager.default.temporaryDirectory.appendingPathComponent("chunks-\(UUID())").path
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        store = try ChunkStore(dataDirectory: directory)
    }

    private func remove() { try? FileManager.default.removeItem(atPath: directory) }

    private func adopt(_ text: String) throws -> (chunk: MediaChunk, pin: ChunkPin) {
        let draft = try store.draft()
        try draft.write(Array(text.utf8))
        return try store.adopt(draft)
    }

    private func read(_ chunk: MediaChunk, of media: MediaID) -> String? {
        store.open(chunk.hash, of: media, in: partition)?.read(at: 0, count: 99)
            .map { String(decoding: $0, as: UTF8.self) }
    }

    private var chunkFiles: [String] {
        (FileManager.default.subpaths(atPath: "\(directory)/media/chunks") ?? []).filter { $0.count > 2 }
    }

    @Test func releaseSkipsAFileThatGainedAChunkMeanwhile() throws {
        defer { remove() }
        let (chunk, pin) = try adopt("hello")
        defer { withExtendedLifetime(pin) {} }
        let before = store.holdCount
        #expect(try store.hold(chunk.hash, for: first, in: partition))
        #expect(!store.release(first, in: partition, unlessHeldSince: before))
        #expect(store.files(in: partition) == [first])
        #expect(store.release(first, in: partition, unlessHeldSince: store.holdCount))
        #expect(store.files(in: partition) == [])
    }

    @Test func cacheKeepsItsLimitAndEvictsIdleAndDamagedChunks() throws {
        defer { remove() }
        let cache = try ChunkCache(beside: store, bytesMax: 3 * 4_096)
        var chunks: [ChunkHash] = []
        for number in UInt64(0)..<4 {
            let draft = try store.draft()
            try draft.write([UInt8(number)])
            let chunk = try draft.finish()
            chunks.append(chunk.hash)
            #expect(try cache.add(draft, as: chunk, now: 2 * number).read(at: 0, count: 9) == [UInt8(number)])
            _ = cache.open(chunks[0], now: 2 * number + 1)
        }
        #expect(chunks.map { cache.open($0, now: 9) != nil } == [true, false, false, true])
        try Data([9]).write(to: URL(fileURLWithPath: "\(directory)/media/cache/\(chunks[0])"))
        #expect(cache.open(chunks[0], now: 9) == nil)
        cache.removeIdle(now: 9 + ChunkCache.idleMicroseconds)
        #expect(
            try cache.bytes == 0
                && FileManager.default.contentsOfDirectory(atPath: "\(directory)/media/cache") == [])
    }

    @Test func chunkCacheShrinksTo16MiBWhileDiskSpaceIsLow() throws {
        defer { remove() }
        let cache = try ChunkCache(beside: store, bytesMax: 1 << 30) { true }
        for number in UInt8(0)..<20 {
            let draft = try store.draft()
            try draft.write([UInt8](repeating: number, count: 1 << 20))
            #expect(try cache.add(draft, as: draft.finish(), now: 1).read(at: 0, count: 1) == [number])
        }
        #expect((1...16 << 20).contains(cache.bytes))
    }

    @Test func equalChunksAreStoredOnceUntilTheLastFileIsReleased() throws {
        defer { remove() }
        var adopted: (chunk: MediaChunk, pin: ChunkPin)? = try adopt("hello")
        let chunk = try #require(adopted?.chunk)
        #expect(try store.hold(chunk.hash, for: first, in: partition))
        adopted = nil
        _ = try adopt("hello")
        #expect(try store.hold(chunk.hash, for: second, in: partition))
        #expect(chunkFiles.count == 1)
        store.release(first, in: partition)
        #expect(read(chunk, of: second) == "hello" && store.files(in: partition) == [second])
        store.release(second, in: partition)
        store.removeIfEmpty(partition)
        #expect(chunkFiles.isEmpty && store.partitions().isEmpty)
    }

    @Test func unreferencedChunkIsDeletedWithItsLastPin() throws {
        defer { remove() }
        var adopted: (chunk: MediaChunk, pin: ChunkPin)? = try adopt("hello")
        #expect(chunkFiles.count == 1)
        #expect(adopted?.chunk.size == 5)
        adopted = nil
        #expect(chunkFiles.isEmpty)
    }

    /// Links from outside the store stand in for earlier copies. On a file system without a limit, they change nothing.
    @Test func aChunkIsSharedBeyondTheLimitOfLinks() throws {
        defer { remove() }
        var adopted: (chunk: MediaChunk, pin: ChunkPin)? = try adopt("hello")
        let chunk = try #require(adopted?.chunk)
        #expect(try store.hold(chunk.hash, for: first, in: partition))
        adopted = nil
        let shared = store.path(of: chunk.hash)
        _ = (0..<66_000).first { link(shared, "\(directory)/\($0)") != 0 }
        let third = MediaID(high: 1, low: 3)
        let held = { "\(store.path(of: $0, in: partition))/\(chunk.hash)" }
        for media in [second, third] { #expect(try store.hold(chunk.hash, for: media, in: partition)) }
        #expect(FileSystem.isSameFile(held(second), held(third)))
        #expect([first, second, third].allSatisfy { read(chunk, of: $0) == "hello" })

        // The new copy leaves with its last file, and the first file can still be forwarded.
        for media in [second, third] { store.release(media, in: partition) }
        #expect(read(chunk, of: first) == "hello")
        #expect(try store.hold(chunk.hash, for: second, in: partition))
        #expect(read(chunk, of: second) == "hello")
        #expect(FileSystem.names(in: "\(directory)/media/drafts").isEmpty)
    }

    @Test func runningOutOfDescriptorsRemovesNoChunk() async {
        await #expect(processExitsWith: .success) { try ChunkStoreTests().runOutOfDescriptors() }
    }

    private func runOutOfDescriptors() throws {
        defer { remove() }
        let (chunk, pin) = try adopt("hello")
        defer { withExtendedLifetime(pin) {} }
        try #require(try store.hold(chunk.hash, for: first, in: partition))
        let later = try ChunkStore(dataDirectory: directory)
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var usual = rlimit()
        getrlimit(resource, &usual)
        var none = rlimit(rlim_cur: 0, rlim_max: usual.rlim_max)
        setrlimit(resource, &none)
        let successes = [
            later.open(chunk.hash, of: first, in: partition) != nil,
            later.scrub(chunk.hash, of: first, in: partition),
            (try? store.hold(chunk.hash, for: second, in: partition)) == true,
            store.listFiles(in: partition) != nil, store.release(first, in: partition),
        ]
        setrlimit(resource, &usual)
        try #require(!successes.contains(true))
        try #require(chunkFiles.count == 1 && store.chunks(of: first, in: partition) == [chunk.hash])
        try #require(read(chunk, of: first) == "hello")
    }

    @Test func damagedBytesAreNeverRead() throws {
        defer { remove() }
        let (chunk, pin) = try adopt("hello")
        #expect(try store.hold(chunk.hash, for: first, in: partition))
        let path = "\(directory)/media/chunks/\(chunk.hash.description.prefix(2))/\(chunk.hash)"
        let file = try #require(FileHandle(forWritingAtPath: path))
        try file.write(contentsOf: Data("j".utf8))
        try file.close()
        // A new store simulates a restart, so no chunk counts as verified.
        let later = try ChunkStore(dataDirectory: directory)
        #expect(later.open(chunk.hash, of: first, in: partition) == nil)
        #expect(try !later.hold(chunk.hash, for: second, in: partition))
        #expect(later.chunks(of: first, in: partition).isEmpty, "it is to be fetched again")
        let draft = try later.draft()
        try draft.write(Array("hello".utf8))
        let again = try later.adopt(draft)
        #expect(try later.hold(chunk.hash, for: first, in: partition))
        #expect(later.open(chunk.hash, of: first, in: partition)?.read(at: 1, count: 2) == Array("el".utf8))
        withExtendedLifetime((pin, again.pin)) {}
    }
}
