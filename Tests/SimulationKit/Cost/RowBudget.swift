import Chat
import Model
import Vocabulary

/// Counts the rows that pass through a `MeteredStateView`. It is always on, so it only adds up numbers.
final class RowTally {
    /// The tables in which one user or sender can have any number of rows: dedup, positions, inbox, blocks,
    /// flagsDue, pushOutbox, files, personalAudit and archive.
    private static let growing: [UInt8] = [0x04, 0x11, 0x12, 0x16, 0x17, 0x1F, 0x40, 0x91, 0xBB]
    /// The tables of a leader's pending work: dirty, flagsDue, erasures, pushOutbox and newcomers.
    private static let queues: [UInt8] = [0x06, 0x17, 0x1C, 0x1F, 0x3A]
    private static let messages: UInt8 = 0x03
    private static let members: UInt8 = 0x05

    struct Counts {
        /// Rows read or written.
        var rows = 0
        var scannedInGrowingTables = 0
        var messagesRead = 0
        /// The longest scan of a whole table of pending work.
        var longestQueuePage = 0
        var entries = 0
    }

    private var counts = Counts()
    /// The largest group that was read, including its former members.
    private(set) var membersMax = 8

    func take() -> Counts { exchange(&counts, with: Counts()) }

    func read(_ key: [UInt8]) {
        counts.rows += 1
        if key.first == Self.messages { counts.messagesRead += 1 }
    }

    func scanned(from lower: [UInt8], to upper: [UInt8], rows: Int) {
        counts.rows += max(1, rows)
        guard rows > 0, let table = lower.first else { return }
        if table == Self.members { membersMax = max(membersMax, rows) }
        if Self.growing.contains(table) { counts.scannedInGrowingTables += rows }
        if upper.count == 1, Self.queues.contains(table) {
            counts.longestQueuePage = max(counts.longestQueuePage, rows)
        }
    }

    func wrote(_ changes: StateChanges, entries: Int) {
        var keys = 0
        changes.writes.forEachKey { _ in keys += 1 }
        counts.rows += keys
        counts.entries += entries
    }
}

/// The rows that a log entry and a turn may touch (rule B3).
enum RowBudget {
    /// The rows of one request, entry or poll in a turn. The largest page has 1,000 items, of a few rows each.
    private static let rowsPerTask = 4_096

    /// The rows that an entry may read and write. Each item that it carries or visits may touch all of a group.
    ///
    /// - Parameter step: `nil` until the partition works in steps.
    static func rows(of commands: [Command], bytes: Int, step: Int?, members: Int) -> Int {
        let visited = commands.reduce(0) { sum, command in
            switch command {
            case .account, .admin, .sweep, .eraseMember, .countUnread, .registerDevice: sum + (step ?? 256)
            case .sendMessage, .receipts, .changeGroup, .changeMessage, .deviceAcks, .pushed: sum + 1
            default: sum + 256
            }
        }
        // An item takes at least 16 bytes of an entry.
        return (visited + bytes / 16) * (32 + 8 * members)
    }

    /// Checks that a command has taken no more than one step through a user's rows or a group's messages.
    static func violation(by command: Command, _ counts: RowTally.Counts, step: Int?) -> String? {
        guard let step else { return nil }
        switch command {
        // These may read an inbox that is too small to have indexes.
        case .inboxBatch: return nil
        case .account(let account): if case .settings = account.change { return nil }
        case .eraseMember where counts.messagesRead > min(step, ChatRules.erasureStep) + 1:
            return "a step of \(step) rows reads \(counts.messagesRead) messages"
        default: break
        }
        guard counts.scannedInGrowingTables > step else { return nil }
        return
            "\(CostNames.cases(of: command)) scans \(counts.scannedInGrowingTables) rows, a step has \(step)"
    }

    /// - Parameter tasks: the turn's inputs, requests and polled replicas.
    static func violation(byTurn counts: RowTally.Counts, tasks: Int, sizes: Sizes) -> String? {
        let budget = (1 + tasks + counts.entries) * rowsPerTask
        if counts.rows > budget { return "a turn touches \(counts.rows) rows, not at most \(budget)" }
        guard counts.longestQueuePage > 1, counts.longestQueuePage > sizes.queuePageMax else { return nil }
        return
            "a turn reads \(counts.longestQueuePage) rows of pending work, a page has \(sizes.queuePageMax)"
    }
}
