import Foundation
import NodeCore
import Vocabulary

/// Repairs for a data directory that a release before 0.6.0 has written. Each matters only until this build has run in
/// the directory once.
enum EarlierDirectory {
    /// Deletes obsolete tables that were renamed for gradual deletion. They would count as state when the store
    /// chooses its compaction style.
    static func removeTrash(in directory: DataDirectory) {
        for path in paths(in: directory.storePath) where path.hasSuffix(".sst.trash") { unlink(path) }
    }

    /// A lower bound for the proven time, in place of the file `CLOCK`. It is the log's modification time, because
    /// the release that wrote the log trusted that clock.
    static func lastWrite(to directory: DataDirectory) -> Timestamp? {
        let seconds = paths(in: directory.walPath).compactMap { path -> Int64? in
            let date = (try? FileManager.default.attributesOfItem(atPath: path))?[.modificationDate] as? Date
            return date.flatMap { Int64(exactly: $0.timeIntervalSince1970.rounded(.down)) }
        }
        return seconds.filter { (0..<1 << 40).contains($0) }.max().map { Timestamp($0 * 1_000) }
    }

    /// When the last backup began, in place of the file `BACKUP_STATUS`.
    static func lastBackup(of directory: DataDirectory) -> Timestamp? {
        LastBackup(dataDirectory: directory.path).begun
    }

    /// Whether the node has ever admitted a peer, in place of the member file.
    static func hasMetPeers(dataDirectory: String) -> Bool {
        FileManager.default.fileExists(atPath: "\(dataDirectory)/\(BootStampStore.fileName)")
    }

    private static func paths(in folder: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).map { folder + "/" + $0 }
    }
}
