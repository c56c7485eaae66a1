import Glibc
import Sealing
import Synchronization
import Vocabulary

/// The chunks of uploaded files on this node's disk, beside the log.
///
///     chunks/ab/HASH                       the bytes, once, however many files have them
///     files/PARTITION/MEDIA_ID/HASH        the chunks of one file
///     drafts/NUMBER                        not complete; removed at the next start
///
/// The name under `files` is a hard link to the one under `chunks`, so the file system counts the references.
/// Removing a file therefore never deletes another file's chunk, even during concurrent calls. A file system
/// limits the links to one file, ext4 to 65,000. At that limit, `chunks` gets a new copy, and earlier files keep theirs.
///
/// Every call may block on the disk. A call that throws has made nothing durable and damaged nothing, so the
/// caller can simply refuse its request.
package final class ChunkStore: Sendable {
    private struct Verified: Sendable {
        /// When each chunk was last found to be intact, in microseconds.
        var chunks: [ChunkHash: UInt64] = [:]
    }

    /// Gives each call of `hold` a sequence number, and remembers the latest one for each file.
    private struct RecentHolds: Sendable {
        var count: UInt64 = 0
        var last: [MediaID: UInt64] = [:]
        /// Holds up to this number have been evicted from `last`.
        var forgotten: UInt64 = 0
    }

    let directory: String
    private let drafts = Atomic<UInt64>(0)
    /// Chunks that are being read or copied, and must not be removed yet.
    private let pins = Mutex<[ChunkHash: Int]>([:])
    private let verified = Mutex(Verified())
    /// Files whose directories have been synced.
    private let durable = Mutex<Set<MediaID>>([])
    private let holds = Mutex(RecentHolds())

    private static let verifiedMicroseconds: UInt64 = 600_000_000
    private static let rememberedMax = 8_192

    /// Opens `media` in the data directory. Creates it if it is missing.
    package init(dataDirectory: String) throws(StorageFailure) {
        directory = dataDirectory + "/media"
        try FileSystem.makeDirectory(directory, in: dataDirectory)
        for name in ["chunks", "files", "drafts"] {
            try FileSystem.makeDirectory("\(directory)/\(name)", in: directory)
        }
        for number in 0...255 {
            let name = "\(directory)/chunks/\(FileSystem.hexadecimal(UInt8(number)))"
            guard mkdir(name, 0o750) == 0 || errno == EEXIST else { throw FileSystem.failure("mkdir", name) }
        }
        try FileSystem.sync("\(directory)/chunks")
        for name in FileSystem.names(in: "\(directory)/drafts") { unlink("\(directory)/drafts/\(name)") }
    }

    func path(of chunk: ChunkHash) -> String {
        let name = chunk.description
        return "\(directory)/chunks/\(name.prefix(2))/\(name)"
    }

    func path(of media: MediaID, in partition: PartitionID) -> String {
        "\(directory)/files/\(partition)/\(media)"
    }

    // MARK: Writing

    package func draft() throws(StorageFailure) -> ChunkDraft { try ChunkDraft(path: nextDraftPath()) }

    private func nextDraftPath() -> String {
        "\(directory)/drafts/\(drafts.wrappingAdd(1, ordering: .relaxed).newValue)"
    }

    /// Stores a complete chunk under its hash, without making it durable: `hold` does that.
    ///
    /// - Returns: the chunk, and a pin. The chunk is not removed while the pin exists.
    package func adopt(_ draft: ChunkDraft) throws(StorageFailure) -> (chunk: MediaChunk, pin: ChunkPin) {
        let chunk = try draft.finish()
        let pin = pin(chunk.hash)
        let path = path(of: chunk.hash)
        if link(draft.path, path) != 0 {
            guard errno == EEXIST else { throw FileSystem.failure("link", path) }
            // The chunk exists already. If it is damaged, the new bytes replace it.
            if FileSystem.isIntact(path, chunk.hash) { return (chunk, pin) }
            guard rename(draft.path, path) == 0 else { throw FileSystem.failure("rename", path) }
        }
        markVerified(chunk.hash)
        return (chunk, pin)
    }

    /// Adds an existing chunk to a file. Returns when that is durable.
    ///
    /// - Returns: false if the chunk is missing or damaged.
    package func hold(
        _ chunk: ChunkHash, for media: MediaID, in partition: PartitionID
    ) throws(StorageFailure) -> Bool {
        holds.withLock { holds in
            if holds.last.count >= Self.rememberedMax { (holds.last, holds.forgotten) = ([:], holds.count) }
            holds.count += 1
            holds.last[media] = holds.count
        }
        let source = path(of: chunk)
        guard verify(chunk, at: source) else { return false }
        guard let file = ChunkFile(source) else {
            if errno == ENOENT { return false }
            throw FileSystem.failure("open", source)
        }
        guard file.sync() else {
            // Deletes the file: after a failed sync, a retry could succeed without writing the data (rule
            // H10).
            defer { unlink(source) }
            throw FileSystem.failure("fdatasync", source)
        }
        let directory = try directory(of: media, in: partition)
        let name = "\(directory)/\(chunk)"
        if link(source, name) != 0 {
            if errno == ENOENT { return false }
            guard errno == EEXIST || errno == EMLINK else { throw FileSystem.failure("link", name) }
            if !FileSystem.isSameFile(source, name) { try replace(name, by: source, chunk) }
            if !FileSystem.isSameFile(source, name) { try share(name, chunk) }
        }
        try FileSystem.sync(directory)
        return true
    }

    /// The directory of a file. Returns when its name is durable, even if another caller has just created it.
    private func directory(
        of media: MediaID, in partition: PartitionID
    ) throws(StorageFailure) -> String {
        let path = path(of: media, in: partition)
        if durable.withLock({ $0.contains(media) }), FileSystem.isDirectory(path) { return path }
        let parent = "\(directory)/files/\(partition)"
        guard mkdir(parent, 0o750) == 0 || errno == EEXIST else { throw FileSystem.failure("mkdir", parent) }
        guard mkdir(path, 0o750) == 0 || errno == EEXIST else { throw FileSystem.failure("mkdir", path) }
        try FileSystem.sync("\(directory)/files")
        try FileSystem.sync(parent)
        durable.withLock { durable in
            if durable.count >= Self.rememberedMax { durable = [] }
            durable.insert(media)
        }
        return path
    }

    /// Atomically makes `name` a link to `source`, or a copy if `source` has too many links.
    private func replace(_ name: String, by source: String, _ chunk: ChunkHash) throws(StorageFailure) {
        let other = nextDraftPath()
        // `rename` leaves both names if they are the same file.
        defer { unlink(other) }
        var copy: ChunkDraft?
        defer { withExtendedLifetime(copy) {} }
        if link(source, other) != 0 {
            guard errno == EMLINK else { throw FileSystem.failure("link", other) }
            copy = try ChunkDraft(path: other)
            try copy?.copy(chunk, from: source)
        }
        guard rename(other, name) == 0 else { throw FileSystem.failure("rename", name) }
    }

    /// Makes a file's intact chunk the copy that later files link to.
    private func share(_ held: String, _ chunk: ChunkHash) throws(StorageFailure) {
        // Releasing the pin removes the copy if its file was removed meanwhile.
        let pin = pin(chunk)
        defer { withExtendedLifetime(pin) {} }
        try replace(path(of: chunk), by: held, chunk)
        markVerified(chunk)
    }

    // MARK: Reading

    /// Opens a chunk if it exists and is intact. Removes a damaged one, so that it is fetched again.
    package func open(
        _ chunk: ChunkHash, of media: MediaID, in partition: PartitionID
    ) -> ChunkFile? {
        if verify(chunk, at: path(of: chunk)), let file = ChunkFile(path(of: chunk)) { return file }
        // The shared copy is damaged, or was a later one that left with its last file.
        let held = "\(path(of: media, in: partition))/\(chunk)"
        guard check(chunk, at: held) else { return nil }
        try? share(held, chunk)
        return ChunkFile(held)
    }

    /// Reads a file's chunk completely, and returns whether it is intact. Call this for each chunk from time
    /// to time, because disks lose data silently.
    package func scrub(_ chunk: ChunkHash, of media: MediaID, in partition: PartitionID) -> Bool {
        let held = "\(path(of: media, in: partition))/\(chunk)"
        let condition = FileSystem.condition(of: held, chunk)
        if condition == .intact { return true }
        if condition != .unknown { unlink(held) }
        verified.withLock { $0.chunks[chunk] = nil }
        return false
    }

    private func verify(_ chunk: ChunkHash, at path: String) -> Bool {
        let now = monotonicMicroseconds()
        if let at = verified.withLock({ $0.chunks[chunk] }), now - at < Self.verifiedMicroseconds {
            return access(path, R_OK) == 0
        }
        guard check(chunk, at: path) else { return false }
        markVerified(chunk)
        return true
    }

    /// Removes the file only if its bytes are wrong. An error may pass, and this may be the only copy.
    private func check(_ chunk: ChunkHash, at path: String) -> Bool {
        let condition = FileSystem.condition(of: path, chunk)
        if condition == .damaged { unlink(path) }
        return condition == .intact
    }

    private func markVerified(_ chunk: ChunkHash) {
        verified.withLock { verified in
            if verified.chunks.count >= Self.rememberedMax { verified.chunks = [:] }
            verified.chunks[chunk] = monotonicMicroseconds()
        }
    }

    // MARK: Listing

    /// All partitions with files on this node, even if the node no longer has a replica of them.
    package func partitions() -> [PartitionID] {
        FileSystem.names(in: "\(directory)/files").compactMap { UInt32($0).map { PartitionID($0) } }.sorted()
    }

    package func files(in partition: PartitionID) -> [MediaID] { listFiles(in: partition) ?? [] }

    /// `nil` if the partition's directory cannot be read now.
    package func listFiles(in partition: PartitionID) -> [MediaID]? {
        FileSystem.listing(of: "\(directory)/files/\(partition)")?.compactMap { MediaID($0) }.sorted()
    }

    package func chunks(of media: MediaID, in partition: PartitionID) -> Set<ChunkHash> {
        Set(FileSystem.names(in: path(of: media, in: partition)).compactMap { ChunkHash($0) })
    }

    // MARK: Removing

    /// Removes a file. Its chunks are removed unless other files contain them.
    ///
    /// - Returns: false if a part of the file remains.
    @discardableResult
    package func release(_ media: MediaID, in partition: PartitionID) -> Bool {
        for chunk in chunks(of: media, in: partition) { release(chunk, of: media, in: partition) }
        durable.withLock { _ = $0.remove(media) }
        let path = path(of: media, in: partition)
        return rmdir(path) == 0 || errno == ENOENT
    }

    /// How many calls of `hold` have begun. Pass it to `release(_:in:unlessHeldSince:)`.
    package var holdCount: UInt64 { holds.withLock { $0.count } }

    /// Removes a file, unless `hold` may have been called for it since `holdCount` was `count`.
    package func release(_ media: MediaID, in partition: PartitionID, unlessHeldSince count: UInt64) -> Bool {
        holds.withLock { holds in
            guard holds.last[media] ?? holds.forgotten <= count else { return false }
            return release(media, in: partition)
        }
    }

    /// Call this when the partition has moved to other nodes.
    package func removeIfEmpty(_ partition: PartitionID) { rmdir("\(directory)/files/\(partition)") }

    package func release(_ chunk: ChunkHash, of media: MediaID, in partition: PartitionID) {
        unlink("\(path(of: media, in: partition))/\(chunk)")
        removeIfUnreferenced(chunk)
    }

    /// Removes chunks that belong to no file. They remain if the process ends during an upload.
    package func removeOrphans() {
        for number in 0...255 {
            for name in FileSystem.names(in: "\(directory)/chunks/\(FileSystem.hexadecimal(UInt8(number)))") {
                if let chunk = ChunkHash(name) { removeIfUnreferenced(chunk) }
            }
        }
    }

    private func removeIfUnreferenced(_ chunk: ChunkHash) {
        let path = path(of: chunk)
        // The lock is held for both the check and the removal, so that no new pin is created in between. If a file
        // adds the chunk meanwhile, it keeps the bytes by its own hard link.
        pins.withLock { pins in
            guard pins[chunk] == nil, FileSystem.linkCount(path) == 1 else { return }
            unlink(path)
        }
    }

    /// Keeps a chunk from being removed, even if it does not exist yet.
    package func pin(_ chunk: ChunkHash) -> ChunkPin {
        pins.withLock { $0[chunk, default: 0] += 1 }
        return ChunkPin(store: self, chunk: chunk)
    }

    fileprivate func unpin(_ chunk: ChunkHash) {
        let isLast = pins.withLock { pins in
            let left = (pins[chunk] ?? 1) - 1
            pins[chunk] = left > 0 ? left : nil
            return left <= 0
        }
        if isLast { removeIfUnreferenced(chunk) }
    }
}

/// Keeps a chunk on this node while no file contains it yet.
package final class ChunkPin: Sendable {
    private let store: ChunkStore
    private let chunk: ChunkHash

    fileprivate init(store: ChunkStore, chunk: ChunkHash) {
        self.store = store
        self.chunk = chunk
    }

    deinit { store.unpin(chunk) }
}
