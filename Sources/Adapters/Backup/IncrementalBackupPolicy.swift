import Codec
import Model
import Vocabulary

/// Decides whether a generation may consist of earlier rows plus later changes. That is forbidden after an
/// erasure, because the earlier rows would keep the erased text.
package enum IncrementalBackupPolicy {
    /// The longest time between two full reads of the rows. It bounds how long a backup keeps erased text
    /// that `onlyAdds` misses. It is under a day, so that every nightly run is a full read.
    package static let continuationSeconds = 12 * 3_600.0

    package static func onlyAdds(_ changes: PartitionChanges) -> Bool {
        changes.commands.allSatisfy { entry in
            guard let commands = try? Command.decode(entry.bytes) else { return false }
            return commands.allSatisfy { adds($0) }
        }
    }

    private static func adds(_ command: Command) -> Bool {
        switch command {
        case .sendMessage, .receipts, .fanoutProgress, .ensureUsers, .registerDevice, .deviceAcks, .lastSeen,
            .attendance, .pushed, .countUnread, .memberFlags:
            return true
        case .index(.build), .index(.delivered): return true
        case .sweep(.begin), .sweep(.indexMarks), .sweep(.namesChecked): return true
        case .index(.store(let changes, _)): return changes.allSatisfy { $0.value != nil }
        case .inboxBatch(let updates, _):
            // A row whose preview changes without a new message indicates an edit or a deletion.
            return !updates.contains { $0.row.previewRev > Rev.zero && $0.row.lastAt == Timestamp.zero }
        default:
            // Assumes that any other command erases data. A wrong `false` only makes the backup slower.
            return false
        }
    }
}
