/// The limits of end-to-end encryption. Replicas apply them, so they are not configurable.
package enum EncryptionLimits {
    /// An MLS application message. It carries only a key and a hash.
    package static let keyMessageBytesMax = 4_096
    package static let reactionBodyBytesMax = 256
    package static let commitBytesMax = 700_000
    /// A welcome or a group info. Each has the ratchet tree, which takes up to 1.4 MB for 4,096 leaves.
    package static let handshakeBytesMax = 1_500_000
    package static let proofsBytesMax = 262_144
    /// A whole commit request. Its log entry fits into a quarter of a peer's queue (rule H4).
    package static let commitRequestBytesMax = 5_000_000
    package static let keyPackageBytesMax = 4_096
    package static let keyPackagesMax = 100
    /// The devices of one user whose keys are kept after their sessions have ended.
    package static let signedOutDevicesMax = 10
    /// An account key, a device key or a certificate.
    package static let keyBytesMax = 256
    package static let backupBytesMax = 16_384
    /// Users in a lookup, devices in a claim, or records in a request to the archive.
    package static let batchMax = 200
    package static let archiveIDBytesMax = 64
    package static let archiveRecordBytesMax = 2_048
    /// The limit of records in a user's key archive for stored `archive` entries, which carry none.
    package static let earlierArchiveRecordsMax = 500_000
    package static let archiveRecordsMax = 2_000_000
    /// Extra archive records beyond `archiveRecordsMax`, for the account's own data and not message keys.
    package static let archiveRecordsReserved = 10_000
    package static let noteBytesMax = 32_768
    /// The most pending notes for one user, in total and per sender.
    package static let notesMax = 1_024
    package static let notesPerSenderMax = 256
    /// A note older than this is evicted if a new one would not fit.
    package static let noteKeptMilliseconds: Int64 = 30 * 86_400_000
    package static let pageEntriesMax = 500
    package static let pageBytes = 480_000
}
