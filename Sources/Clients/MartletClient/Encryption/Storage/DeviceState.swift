import EncryptionRules
import Foundation

/// What a device stores for all conversations together. A new field must be optional: decoding ignores default values,
/// so it would reject existing stores.
struct DeviceState: Codable, Equatable {
    struct Package: Codable, Equatable {
        var message, initKey, leafKey: Data
        var expiresAt: Int
    }

    /// The seed of the signature key.
    var seed = Data()
    var deviceID = ""
    var keyring: JSON?
    /// Whether the server listed this device's account key at the last lookup.
    var isUnlocked = false
    /// Whether the account is known to have a key. If so, the device never creates an initial secret, even if
    /// the server lists no key.
    var hasAccountKey = false
    /// The account key that a bot is replacing because it has lost the secret.
    var lostKey: String?
    /// This device's key packages, by `KeyPackageRef`.
    var packages: [String: Package] = [:]
    var lastResortAt, standbyAt: Int?
    /// Only in older stores: the signature keys of the account's devices that need no notice.
    var knownDevices: Set<String>?
    var ownDevices: OwnDevices?
    var replacement: Replacement?
    var rekeying: Rekeying?
    var pins = Pins()
    var notices: [EncryptionNotice] = []
    /// The encrypted conversations, each with the seq at which encryption began, if that is known.
    var encrypted: [String: Int?] = [:]
    /// Conversations that this device has encrypted, but not yet reported to the account's other devices.
    var unannounced: Set<String> = []
    /// The conversations with a change by this user that is not committed yet.
    var undecided: Set<String> {
        get { undecidedChats ?? [] }
        set { undecidedChats = newValue.isEmpty ? nil : newValue }
    }
    var undecidedChats: Set<String>?
    var plaintextAllowed: Set<String> = []
    var hasSeenDefault = false
    /// The conversations with missing keys, and the highest seq that a receipt may name in each.
    var waiting: [String: Int?] = [:]
    /// The `KeyPlace` values that are still to be deleted from the archive, by conversation.
    var archiveDeletions: [String: [JSON]] = [:]
    /// `ArchiveRetention.keptFrom` by conversation.
    var archivedFrom: [String: Int]?
    /// The cluster whose archive has the keys that others shared. A restore changes its ID, and a failed
    /// upload clears this.
    var sharedKeysCluster: String?
}
