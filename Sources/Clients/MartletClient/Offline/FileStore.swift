import Foundation
import NIOCore
import NIOPosix

/// A store in a directory, with one file per key. Only the owner can read the files.
///
/// A lock keeps other processes out, because two clients that refresh one session would sign the device out.
/// A process's `FileStore`s for one directory share the lock until the last is released. A suspended client
/// gives it up.
public final class FileStore: ClientStore {
    private static let suffix = ".json"

    private let directory: URL
    /// `nil` if the store only reads.
    private let lock: DirectoryLock?

    /// Opens the directory, and creates it if needed. Throws ``ClientError/Code/storage`` if another process uses it.
    public init(directory: URL) throws {
        do {
            try FileManager.default.createDirectory(
                at: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw ClientError(
                .storage, "cannot create the directory \(directory.path); check its path and permissions")
        }
        self.directory = directory.absoluteURL
        lock = try DirectoryLock(directory: directory.path) {
            // A process that was killed while writing leaves a temporary file behind.
            for name in (try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? []
            where name.hasSuffix(Self.suffix + ".tmp") {
                unlink(directory.appendingPathComponent(name).path)
            }
        }
    }

    private init(reading directory: URL) {
        self.directory = directory.absoluteURL
        lock = nil
    }

    /// Opens the directory at a path.
    public convenience init(path: String) throws { try self.init(directory: URL(fileURLWithPath: path)) }

    /// Opens the directory without its lock, for ``MartletClient/openPush(_:at:store:as:timeout:)``. Writes fail.
    public static func reading(_ directory: URL) -> FileStore { FileStore(reading: directory) }

    /// Takes the lock again. Throws ``ClientError/Code/storage`` if another process has it.
    public func acquireLock() async throws { try writersLock().acquire() }

    /// Lets other processes open the store.
    public func releaseLock() async { lock?.release() }

    /// Returns the value of a key, or `nil` if it has none.
    public func data(forKey key: String) async throws -> Data? {
        let path = try path(key)
        return try await blocking {
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            if descriptor < 0, errno == ENOENT { return nil }
            guard descriptor >= 0 else { throw Self.failure("read", path) }
            do {
                return try FileHandle(fileDescriptor: descriptor, closeOnDealloc: true).readToEnd() ?? Data()
            } catch {
                throw ClientError(.storage, "cannot read \(path); check that it is a regular file")
            }
        }
    }

    /// Replaces or removes a value, and waits until the change is on disk.
    public func setData(_ data: Data?, forKey key: String) async throws {
        let path = try path(key)
        _ = try writersLock()
        try await blocking { [directory] in
            if let data {
                try Self.replace(
                    path, with: data,
                    via: directory.appendingPathComponent(randomID() + Self.suffix + ".tmp").path)
            } else if unlink(path) != 0 {
                guard errno == ENOENT else { throw Self.failure("remove", path) }
                return
            }
            let folder = open(directory.path, O_RDONLY | O_CLOEXEC)
            guard folder >= 0 else { throw Self.failure("open", directory.path) }
            defer { close(folder) }
            guard fsync(folder) == 0 else { throw Self.failure("write", directory.path) }
        }
    }

    /// Returns all keys that have a value.
    public func keys() async throws -> [String] {
        try await blocking { [directory] in
            guard let names = try? FileManager.default.contentsOfDirectory(atPath: directory.path) else {
                throw ClientError(.storage, "cannot list \(directory.path); check its path and permissions")
            }
            // Ignore copies from file managers and sync services, such as "outbox-1 (conflict).json".
            return names.filter { $0.hasSuffix(Self.suffix) }.map { String($0.dropLast(Self.suffix.count)) }
                .filter(Self.isKey)
        }
    }

    private func writersLock() throws -> DirectoryLock {
        guard let lock else {
            throw ClientError(.storage, "the store \(directory.path) is open only for reading")
        }
        return lock
    }

    private static func replace(_ path: String, with data: Data, via temporary: String) throws {
        let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw failure("write", path) }
        defer {
            close(descriptor)
            unlink(temporary)
        }
        guard (try? FileHandle(fileDescriptor: descriptor).write(contentsOf: data)) != nil,
            fsync(descriptor) == 0,
            rename(temporary, path) == 0
        else { throw failure("write", path) }
    }

    private static func isKey(_ text: String) -> Bool {
        (1...128).contains(text.utf8.count) && text.percentEncoded == text
    }

    func path(_ key: String) throws -> String {
        guard Self.isKey(key) else {
            throw ClientError(.invalid, "a key must have 1 to 128 characters from A-Z a-z 0-9 . _ ~ @ -")
        }
        // The lease holder's file ends in `.tmp`, so opening the store deletes it. A suspended client thus
        // detects that another client has used the store.
        return directory.appendingPathComponent(
            key + Self.suffix + (key == StoreKey.holder.name ? ".tmp" : "")
        ).path
    }

    /// Runs on a thread that may block, and to its end even if the task is cancelled.
    private func blocking<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws
        -> Value
    {
        try await NIOThreadPool.singleton.runIfActive(
            eventLoop: MultiThreadedEventLoopGroup.singleton.any(), work
        ).get()
    }

    static func failure(_ action: String, _ path: String) -> ClientError {
        ClientError(.storage, "cannot \(action) \(path): \(String(cString: strerror(errno)))")
    }
}
