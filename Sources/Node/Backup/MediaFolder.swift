import Backup
import Foundation

/// The uploaded files in a data directory, as `ChunkStore` lays them out:
/// `media/chunks/ab/HASH` and, as hard links to those, `media/files/PARTITION/MEDIA_ID/HASH`.
struct MediaFolder: Sendable {
    private let path: String

    init(dataDirectory: String) { path = dataDirectory + "/media" }

    /// Durable after the next `sync`.
    func write(_ bytes: [UInt8], as hash: String, of media: BackupManifest.Media) throws {
        // Validate the ID, because it becomes part of a file path.
        guard UUID(uuidString: media.mediaID) != nil else {
            throw BackupFailure.damaged("'\(media.mediaID)' is not a valid media ID")
        }
        let files = FileManager.default
        let chunks = "\(path)/chunks/\(hash.prefix(2))"
        let directory = "\(path)/files/\(media.partition)/\(media.mediaID)"
        for directory in [chunks, directory] {
            try files.createDirectory(
                atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o750])
        }
        let chunk = "\(chunks)/\(hash)"
        if !files.fileExists(atPath: chunk) {
            guard
                files.createFile(atPath: chunk, contents: Data(bytes), attributes: [.posixPermissions: 0o600])
            else { throw BackupFailure.failed("cannot write \(chunk)") }
        }
        try files.linkItem(atPath: chunk, toPath: "\(directory)/\(hash)")
    }
}
