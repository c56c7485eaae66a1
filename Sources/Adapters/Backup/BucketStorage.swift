import Foundation
import ObjectStorage

/// A backup under a prefix of a bucket.
actor BucketStorage: BackupStorage {
    private static let requestsMax = 8
    private static let fileBytesMax = 512 << 20
    private static let journalFolder = "unfinished"

    private let bucket: Bucket
    private let prefix: String
    private let lock: BucketLock?
    /// The sizes of all pieces, from one listing. Asking for each would cost a request each.
    private var listing: Task<[String: Int], any Error>?
    private var written: [String: Int] = [:]
    private var uploads: [Task<Void, any Error>] = []

    nonisolated var needsScrubbing: Bool { false }

    init(_ bucket: Bucket, prefix: String, access: BackupAccess, name: String) async throws {
        self.bucket = bucket
        self.prefix = prefix
        do {
            lock =
                access == .list
                ? nil
                : try await BucketLock(in: bucket, prefix: prefix, isExclusive: access == .write, name: name)
        } catch let failure as BucketFailure where access == .read && [.denied, .full].contains(failure.kind)
        {
            // Read-only credentials are enough for a restore.
            lock = nil
        }
    }

    func close() async { await lock?.release() }

    func read(_ file: String) async throws -> [UInt8]? {
        try await bucket.get(prefix + file, bytesMax: Self.fileBytesMax)
    }

    func size(ofPiece file: String) async throws -> Int? {
        if let size = written[file] { return size }
        let listing = listing ?? Task { Dictionary(try await list("pieces")) { first, _ in first } }
        self.listing = listing
        return try await listing.value[file]
    }

    func files(in folder: String) async throws -> [String] { try await list(folder).map(\.0) }

    private func list(_ folder: String) async throws -> [(String, Int)] {
        try await bucket.objects("\(prefix)\(folder)/").map { object in
            (String(decoding: object.key.utf8.dropFirst(prefix.utf8.count), as: UTF8.self), object.size)
        }
    }

    func write(piece file: String, _ bytes: [UInt8]) async throws {
        guard written.updateValue(bytes.count, forKey: file) == nil else { return }
        uploads.append(Task { [bucket, prefix] in try await bucket.put(prefix + file, bytes) })
        if uploads.count >= Self.requestsMax { try await uploads.removeFirst().value }
    }

    func settle() async throws {
        while !uploads.isEmpty { try await uploads.removeFirst().value }
    }

    func replace(_ file: String, _ bytes: [UInt8]) async throws {
        try lock?.check()
        try await bucket.put(prefix + file, bytes)
    }

    func remove(_ files: [String]) async throws {
        try await files.forEach(atOnce: Self.requestsMax) { [bucket, prefix, lock] file in
            try lock?.check()
            try await bucket.delete(prefix + file)
        }
    }

    // MARK: The journal

    /// An object cannot be appended to, so each line is one, named by its time.
    func journal() async -> [String] {
        var lines: [String] = []
        for file in (try? await files(in: Self.journalFolder))?.sorted() ?? [] {
            if let bytes = try? await read(file) { lines.append(String(decoding: bytes, as: UTF8.self)) }
        }
        return lines
    }

    func append(toJournal line: String) async throws {
        let microseconds = Int64(Date().timeIntervalSince1970 * 1_000_000)
        try await bucket.put("\(prefix)\(Self.journalFolder)/\(microseconds)", Array(line.utf8))
    }

    func clearJournal() async { try? await remove(files(in: Self.journalFolder)) }
}
