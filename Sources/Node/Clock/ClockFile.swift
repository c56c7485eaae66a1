import Consensus
import Foundation
import Logging
import NodeCore
import Vocabulary

/// The file `CLOCK` of a data directory, which carries the `TimeProof` from one process to the next. A restore
/// writes it with the time of the backup.
struct ClockFile: Codable {
    private static let name = "CLOCK"

    private let proof: TimeProof.Record
    /// Until the machine reboots, the kernel's uptime proves how long the node was stopped.
    private let bootID: String?
    private let uptime: Int64?
    /// A second copy of the proven time, to detect a corrupted file.
    private let check: Int64?
    /// The process's `limits.retention_ms`.
    private let retention: UInt64?

    private enum CodingKeys: String, CodingKey {
        case proof, uptime, check
        case bootID = "boot_id"
        case retention = "retention_ms"
    }

    static func write(_ proof: TimeProof.Record, retention: UInt64? = nil, in directory: DataDirectory) throws
    {
        try directory.write(
            ClockFile(
                proof: proof, bootID: MachineBoot.id, uptime: MachineBoot.uptime, check: check(of: proof),
                retention: retention),
            named: name)
    }

    /// The retention period of the previous process, if it is known.
    static func retention(in directory: DataDirectory) -> UInt64? {
        (try? directory.read(ClockFile.self, named: name))?.retention
    }

    /// Reads the proof and advances it to now. Call this before a starting node writes to the directory.
    static func read(in directory: DataDirectory, clock: Timestamp, logger: Logger) -> TimeProof.Record {
        do {
            // A node that joins learns the time from the members.
            guard let identity = try directory.readIdentity(), identity.cluster != nil else { return .init() }
            guard let file = try directory.read(ClockFile.self, named: name) else {
                return identity.bootEpoch == 0
                    ? .init(foundedAt: clock) : .init(lowerBound: EarlierDirectory.lastWrite(to: directory))
            }
            guard file.proof.isPlausible, file.check == check(of: file.proof) else {
                throw DataDirectoryFailure.unreadableIdentity(
                    path: directory.path + "/" + name, reason: "it is damaged")
            }
            var proof = file.proof
            if file.bootID != nil, file.bootID == MachineBoot.id, let before = file.uptime,
                let now = MachineBoot.uptime,
                before >= 0, before <= now
            {
                proof.advance(by: now - before)
            }
            return proof
        } catch {
            logger.warning("ignoring the stored time", metadata: ["error": "\(error)"])
            return .init()
        }
    }

    private static func check(of proof: TimeProof.Record) -> Int64? {
        TimeProof(proof).provenTime(at: .zero)?.milliseconds
    }

}
