import Glibc
import Sealing
import Vocabulary

/// A chunk that is being written: a file without a name, and the hash of its bytes so far.
///
/// Only one caller may use it at a time.
package final class ChunkDraft: @unchecked Sendable {
    let path: String
    private let descriptor: Int32
    private var hash = SHA256()
    package private(set) var size = 0
    /// Writeback has been started up to this offset.
    private var writebackOffset = 0

    init(path: String) throws(StorageFailure) {
        self.path = path
        descriptor = Glibc.open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { throw FileSystem.failure("create", path) }
    }

    deinit {
        close(descriptor)
        unlink(path)
    }

    package func write(_ bytes: UnsafeRawBufferPointer) throws(StorageFailure) {
        var done = 0
        while done < bytes.count {
            let rest = UnsafeRawBufferPointer(rebasing: bytes[done...])
            let written = pwrite(descriptor, rest.baseAddress, rest.count, off_t(size + done))
            if written < 0 && errno == EINTR { continue }
            guard written > 0 else { throw FileSystem.failure("write", path) }
            done += written
        }
        hash.update(bytes.bindMemory(to: UInt8.self))
        size += bytes.count
        if size - writebackOffset >= Self.writebackBytes {
            FileSystem.startWriteback(descriptor, from: writebackOffset, count: size - writebackOffset)
            writebackOffset = size
        }
    }

    /// Writeback starts after this many bytes. Syncing a whole chunk at its end tripled the 99th percentile
    /// of the log's syncs, in a model of three nodes on one disk.
    private static let writebackBytes = 64 << 10

    package func write(_ bytes: [UInt8]) throws(StorageFailure) {
        try bytes.withUnsafeBytes { buffer in
            Result { () throws(StorageFailure) in try write(buffer) }
        }.get()
    }

    package func contents() throws(StorageFailure) -> [UInt8] {
        guard let bytes = ChunkFile(path)?.read(at: 0, count: size), bytes.count == size else {
            throw FileSystem.failure("read", path)
        }
        return bytes
    }

    /// Fills the draft with the bytes of an intact chunk, and makes them durable.
    func copy(_ chunk: ChunkHash, from source: String) throws(StorageFailure) {
        guard let file = ChunkFile(source) else { throw FileSystem.failure("open", source) }
        guard try file.readAll({ piece throws(StorageFailure) in try write(piece) }),
            try finish().hash == chunk
        else { throw StorageFailure(operation: "copy \(source)", reason: "the chunk is damaged") }
        guard fdatasync(descriptor) == 0 else { throw FileSystem.failure("fdatasync", path) }
    }

    /// Returns the chunk with its hash. Nothing may be written afterwards.
    package func finish() throws(StorageFailure) -> MediaChunk {
        var whole = SHA256()
        swap(&whole, &hash)
        let digest = whole.finish()
        guard let hash = ChunkHash(digest) else {
            throw StorageFailure(operation: "hash \(path)", reason: "the digest has \(digest.count) bytes")
        }
        return MediaChunk(hash: hash, size: size)
    }
}

/// The bytes of a chunk, open for reading. They remain readable if the chunk is removed.
package final class ChunkFile: Sendable {
    private let descriptor: Int32

    /// Sets `errno` if it fails.
    init?(_ path: String) {
        let opened = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        if opened < 0 { return nil }
        descriptor = opened
    }

    deinit { close(descriptor) }

    /// Makes the bytes durable. Sets `errno` if it returns false.
    func sync() -> Bool { fdatasync(descriptor) == 0 }

    /// Passes all bytes to `take`, in pieces. Returns false on a disk error.
    func readAll(_ take: ([UInt8]) throws(StorageFailure) -> Void) throws(StorageFailure) -> Bool {
        var offset = 0
        while let piece = read(at: offset, count: 128 << 10) {
            if piece.isEmpty { return true }
            try take(piece)
            offset += piece.count
        }
        return false
    }

    /// Returns at most `count` bytes, and fewer at the end of the chunk; `nil` on a disk error.
    package func read(at offset: Int, count: Int) -> [UInt8]? {
        var isRead = true
        let bytes = [UInt8](unsafeUninitializedCapacity: max(0, count)) { buffer, filled in
            filled = 0
            while filled < count {
                let rest = UnsafeMutableRawBufferPointer(buffer)[filled...]
                let got = pread(
                    descriptor, UnsafeMutableRawBufferPointer(rebasing: rest).baseAddress, rest.count,
                    off_t(offset + filled))
                if got < 0 && errno == EINTR { continue }
                if got < 0 { isRead = false }
                if got <= 0 { return }
                filled += got
            }
        }
        return isRead ? bytes : nil
    }
}
