import Model
import Vocabulary

/// Runs on a partition's leader, and reindexes the names that another release stored with different search
/// keys.
///
/// It reads all profiles, a few at a time. A name that is missing keys is set again with an ordinary
/// `setProfile`. That command carries its keys, so every release applies it alike and it needs no feature level.
///
/// Progress is stored once the cluster has this release's feature level, because until then an older node can
/// write other keys. So a release that changes `NameKeys` must take a new level.
struct NameIndexMachine: Sendable {
    private let batchMax: Int
    private let batchesPerRecord: Int
    private var batches = 0
    /// The feature level at which the scan began.
    private var level: UInt32?

    /// The first profile that has not been checked; `nil` when all have been.
    private var cursor: [UInt8]? = Tables.allProfiles.lower
    /// Users whose reindexing is proposed and not yet applied.
    private var reindexing: Set<UserID> = []
    /// The request tokens of name changes in flight. A reindex proposed after one would undo it.
    private var renaming: [UserID: [UInt64]] = [:]

    init(sizes: Sizes) { (batchMax, batchesPerRecord) = (sizes.nameBatch, sizes.nameBatchesPerRecord) }

    var isDone: Bool { cursor == nil }

    /// Checks the next batch of profiles. A batch that needed commands is checked again after they are applied.
    mutating func poll<View: StateView>(now: Moment, reader: ChatReader<View>) -> [ChatDirective] {
        if level != now.featureLevel {
            level = now.featureLevel
            cursor = Tables.allProfiles.lower
            if let stored = reader.view.progress(of: .names), stored.level >= FeatureLevel.supported {
                cursor = stored.next
            }
        }
        guard let start = cursor, reindexing.isEmpty else { return [] }
        let range = KeyRange(lower: start, upper: Tables.allProfiles.upper)
        let pairs = reader.view.pairs(in: range, limit: batchMax)
        var directives: [ChatDirective] = []
        var isCurrent = true
        for pair in pairs {
            let record: ProfileRecord = reader.view.decoded(pair)
            guard let change = record.reindexing else { continue }
            isCurrent = false
            let user = Tables.user(ofProfile: pair.key)
            guard renaming[user] == nil else { continue }
            reindexing.insert(user)
            let command = AccountCommand(user: user, change: .setProfile(change), at: now.wall)
            directives.append(.propose(.account(command)))
        }
        guard isCurrent else { return directives }
        cursor = pairs.count < batchMax ? nil : pairs.last.map { $0.key + [0] }
        batches += 1
        // A partition without profiles stays idle. `SweepCommand.begin` records that it has nothing to check.
        let hasProfiles = !pairs.isEmpty || start != Tables.allProfiles.lower
        guard hasProfiles, isDone || batches % batchesPerRecord == 0,
            now.featureLevel >= FeatureLevel.supported
        else { return [] }
        return [.propose(.sweep(.namesChecked(next: cursor, level: UInt64(now.featureLevel))))]
    }

    /// Call before a client's command is proposed.
    mutating func proposed(_ command: AccountCommand, for token: UInt64) {
        if command.setsName { renaming[command.user, default: []].append(token) }
    }

    /// - Parameter token: `nil` if no client waited for the command.
    mutating func applied(to user: UserID, for token: UInt64?) {
        guard let token else {
            reindexing.remove(user)
            return
        }
        renaming[user]?.removeAll { $0 == token }
        if renaming[user]?.isEmpty == true { renaming[user] = nil }
    }

    /// Call for requests that ended without an `AccountOutcome`.
    mutating func ended(_ tokens: [UInt64]) {
        for user in renaming.keys { for token in tokens { applied(to: user, for: token) } }
    }

    /// Call if the command that was proposed last did not enter the log.
    mutating func refused(_ command: AccountCommand) {
        if command.setsName { applied(to: command.user, for: renaming[command.user]?.last) }
    }
}

extension AccountCommand {
    fileprivate var setsName: Bool {
        if case .setProfile(let profile) = change { profile.name != nil } else { false }
    }
}

extension ProfileRecord {
    /// The change that adds the missing keys; `nil` if none is missing. Existing keys stay, because nodes of the
    /// previous release search for them.
    fileprivate var reindexing: ProfileChange? {
        guard let name else { return nil }
        let missing = NameKeys.of(name).filter { key in !words.contains { $0.utf8.elementsEqual(key.utf8) } }
        if missing.isEmpty { return nil }
        // `setProfile` treats canonically equivalent keys as one, although their bytes differ. Such a key is removed
        // first, and the next round adds its replacement.
        let kept = keys.filter { !missing.contains($0) }
        return replacingKeys(with: kept.count < keys.count ? kept : NameKeys.of(name, keeping: keys))
    }
}

extension Sizes {
    fileprivate var nameBatch: Int { size(16) }
    fileprivate var nameBatchesPerRecord: Int { size(16) }
}
