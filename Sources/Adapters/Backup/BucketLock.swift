import Foundation
import NodeConfig
import ObjectStorage
import Synchronization

/// Keeps a backup run apart from other runs and from restores, because it deletes pieces.
///
/// Not every service has conditional writes. So a process writes an object under `locks/`, then lists that folder and
/// withdraws if it finds a conflicting one. A lock expires unless it is refreshed.
final class BucketLock: Sendable {
    private static let refreshPause = Duration.seconds(60)
    private static let lifetimeSeconds = 600.0

    private let bucket: Bucket
    private let key: String
    private let refresher: Task<Void, Never>
    /// When the last refresh began that continued an unexpired lock.
    private let refreshed: Stamp

    private final class Stamp: Sendable {
        let time = Mutex(ContinuousClock.now)

        /// Half the lifetime leaves room for a request that is under way.
        var isFresh: Bool { time.withLock { .now - $0 < .seconds(lifetimeSeconds / 2) } }
    }

    init(in bucket: Bucket, prefix: String, isExclusive: Bool, name: String) async throws {
        let folder = prefix + "locks/"
        let key =
            folder
            + [isExclusive ? "write" : "read", Self.host, "\(getpid())", UUID().uuidString].joined(
                separator: "_")
        let refreshed = Stamp()
        try await bucket.put(key, [0])
        do {
            let locks = try await bucket.objects(folder)
            guard let now = locks.first(where: { $0.key == key })?.modified else {
                throw BackupFailure.failed(
                    "\(name) cannot be locked, because the service does not list a new object at once")
            }
            for lock in locks where lock.key != key {
                let parts = lock.key.dropFirst(folder.count).split(separator: "_")
                if now.timeIntervalSince(lock.modified) > Self.lifetimeSeconds || Self.hasEnded(parts) {
                    try? await bucket.delete(lock.key)
                } else if isExclusive || parts.first == "write" {
                    throw BackupFailure.locked(name, ", or ten minutes after it has died")
                }
            }
        } catch {
            try? await bucket.delete(key)
            throw error
        }
        (self.bucket, self.key, self.refreshed) = (bucket, key, refreshed)
        refresher = Task {
            while (try? await Task.sleep(for: Self.refreshPause)) != nil {
                let start = ContinuousClock.now
                if (try? await bucket.put(key, [0])) != nil, refreshed.isFresh {
                    refreshed.time.withLock { $0 = start }
                }
            }
        }
    }

    /// Call this before anything is replaced or deleted.
    func check() throws {
        guard !refreshed.isFresh else { return }
        throw BackupFailure(
            .tryAgain,
            "the backup's lock has expired, because the bucket was unreachable; run the command again")
    }

    func release() async {
        refresher.cancel()
        await refresher.value
        try? await bucket.delete(key)
    }

    /// The same for all processes that can see each other's process IDs.
    private static let host: String = {
        let boot = try? String(contentsOfFile: "/proc/sys/kernel/random/boot_id", encoding: .utf8)
        let namespace = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/pid")
        guard let boot, let namespace else { return UUID().uuidString }
        return String(BackupPiece.name(of: Array((boot + namespace).utf8)).prefix(16))
    }()

    /// Whether the lock belongs to a process of this host that no longer exists.
    private static func hasEnded(_ parts: [Substring]) -> Bool {
        guard parts.count == 4, parts[1] == host, let process = Int32(parts[2]), process > 0 else {
            return false
        }
        return kill(process, 0) != 0 && errno == ESRCH
    }
}
