import Foundation
import NodeCore

/// A marker file shows that a backup is being restored into a data directory.
extension DataDirectory {
    private var restoreMark: String { path + "/RESTORING" }

    /// Whether a restore was started here and did not finish.
    func hasUnfinishedRestore() throws(DataDirectoryFailure) -> Bool {
        try readIdentity() == nil && FileManager.default.fileExists(atPath: restoreMark)
    }

    /// Removes the remains of an earlier restore, and nothing else.
    func beginRestore() throws(DataDirectoryFailure) {
        if try readIdentity() != nil { throw .alreadyFormed(path: path) }
        let files = FileManager.default
        let leftovers = [walPath, storePath, path + "/media", path + "/LOG_END"].filter {
            files.fileExists(atPath: $0)
        }
        let isRepeated = try hasUnfinishedRestore()
        guard isRepeated || leftovers.isEmpty else {
            throw .cannotWrite(
                path: leftovers[0], reason: "it already exists and was not created by a restore")
        }
        try write(true, named: "RESTORING")
        RestorePlan.remove(from: self)
        for leftover in leftovers {
            do { try files.removeItem(atPath: leftover) } catch {
                throw .cannotWrite(path: leftover, reason: error.localizedDescription)
            }
        }
    }

    /// Call this after the identity has been written.
    func endRestore() { unlink(restoreMark) }
}
