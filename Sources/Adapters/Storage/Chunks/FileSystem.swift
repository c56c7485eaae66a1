import Glibc
import Sealing
import Vocabulary

/// The file system calls of the chunk store.
package enum FileSystem {
    static func failure(_ call: String, _ path: String, _ code: Int32 = errno) -> StorageFailure {
        StorageFailure(operation: "\(call) \(path)", reason: systemError(code))
    }

    static func hexadecimal(_ byte: UInt8) -> String { (byte < 16 ? "0" : "") + String(byte, radix: 16) }

    /// Creates a directory. Returns when its name is durable.
    static func makeDirectory(_ path: String, in parent: String) throws(StorageFailure) {
        if mkdir(path, 0o750) == 0 {
            try sync(parent)
        } else if errno != EEXIST {
            throw failure("mkdir", path)
        }
    }

    /// Makes creations, renames and removals in a directory durable.
    static func sync(_ directory: String) throws(StorageFailure) {
        let descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure("open", directory) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw failure("fsync", directory) }
    }

    private typealias SyncFileRange = @convention(c) (Int32, off_t, off_t, UInt32) -> Int32

    /// Linux's `sync_file_range`, looked up at run time because Swift does not import it.
    private static let syncFileRange = dlsym(nil, "sync_file_range").map {
        unsafeBitCast($0, to: SyncFileRange.self)
    }

    /// Starts writeback of a part of a file. Does not wait, and makes nothing durable.
    static func startWriteback(_ descriptor: Int32, from offset: Int, count: Int) {
        let withoutWaiting: UInt32 = 2  // SYNC_FILE_RANGE_WRITE
        _ = syncFileRange?(descriptor, off_t(offset), off_t(count), withoutWaiting)
    }

    /// The names in a directory; empty if it does not exist or cannot be read.
    package static func names(in directory: String) -> [String] { listing(of: directory) ?? [] }

    /// The names in a directory; empty if it does not exist, and `nil` if it cannot be read now.
    package static func listing(of directory: String) -> [String]? {
        guard let stream = opendir(directory) else { return errno == ENOENT ? [] : nil }
        defer { closedir(stream) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = readdir(stream) else { return errno == 0 ? names : nil }
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name != "." && name != ".." { names.append(name) }
        }
    }

    static func linkCount(_ path: String) -> Int {
        var status = stat()
        return stat(path, &status) == 0 ? Int(status.st_nlink) : 0
    }

    static func isDirectory(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    static func isSameFile(_ one: String, _ other: String) -> Bool {
        var (first, second) = (stat(), stat())
        return stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_ino == second.st_ino
    }

    enum Condition {
        /// The bytes match the hash in the file's name.
        case intact
        case damaged
        /// The file is missing, or the disk has failed to read it.
        case unreadable
        /// The process has no descriptor or memory left, which says nothing about the file.
        case unknown
    }

    static func condition(of path: String, _ chunk: ChunkHash) -> Condition {
        guard let file = ChunkFile(path) else {
            let code = errno
            return code == EMFILE || code == ENFILE || code == ENOMEM ? .unknown : .unreadable
        }
        var hash = SHA256()
        guard (try? file.readAll { hash.update($0) }) == true else { return .unreadable }
        return hash.finish() == chunk.bytes ? .intact : .damaged
    }

    static func isIntact(_ path: String, _ chunk: ChunkHash) -> Bool { condition(of: path, chunk) == .intact }
}
