import NodeConfig

/// Why a backup cannot be written, read or restored.
package struct BackupFailure: ProcessEnding, Hashable {
    package var exit: ProcessExit
    package var description: String

    package init(_ exit: ProcessExit, _ description: String) {
        self.exit = exit
        self.description = description
    }

    /// A file of the backup is missing, or is not what was written.
    package static func damaged(_ reason: String) -> BackupFailure {
        BackupFailure(.storageCorrupt, "the backup is damaged: \(reason)")
    }

    static func locked(_ backup: String, _ alternative: String = "") -> BackupFailure {
        BackupFailure(
            .tryAgain,
            "the backup \(backup) is locked by another process; retry when it has finished\(alternative)")
    }

    package static func failed(_ reason: String) -> BackupFailure { BackupFailure(.failed, reason) }
}
