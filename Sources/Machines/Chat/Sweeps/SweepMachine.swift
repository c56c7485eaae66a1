import Model
import Vocabulary

/// Runs on a partition's leader. Proposes the steps that remove erased accounts and build the index of marks, one
/// at a time. Their progress is stored, so a new leader continues them.
struct SweepMachine: Sendable {
    private let rows: Int
    /// Whether `SweepCommand.begin` is stored or proposed.
    private var hasBegun = false
    private var mayHaveWork = true
    private var isStepping = false
    /// The account of the last step. Accounts take turns, so that a large one does not hold up the others.
    private var lastAccount: UserID?

    init(sizes: Sizes) { rows = sizes.sweepRows }

    mutating func started<View: StateView>(_ reader: ChatReader<View>) {
        hasBegun = reader.view.stepRows == rows
    }

    /// The entry that must precede `command`, if any. Partitions without such commands stay idle.
    mutating func beginning(before command: Command, now: Moment) -> Command? {
        guard !hasBegun, command.worksInSteps, now.featureLevel >= FeatureLevel.boundedWork else {
            return nil
        }
        hasBegun = true
        return .sweep(.begin(rows: rows, level: UInt64(now.featureLevel)))
    }

    func isDue(now: Moment) -> Bool {
        mayHaveWork && !isStepping && now.featureLevel >= FeatureLevel.boundedWork
    }

    mutating func poll<View: StateView>(now: Moment, reader: ChatReader<View>) -> [ChatDirective] {
        guard isDue(now: now) else { return [] }
        let view = reader.view
        lastAccount = lastAccount.flatMap { view.sweptAccount(after: $0) } ?? view.sweptAccount(after: nil)
        mayHaveWork = lastAccount != nil || !view.areMarksIndexed && (hasBegun || view.hasMarks)
        isStepping = mayHaveWork
        return mayHaveWork ? [.propose(.sweep(lastAccount.map { .account($0) } ?? .indexMarks))] : []
    }

    mutating func applied<View: StateView>(_ outcome: CommandOutcome, now: Moment, reader: ChatReader<View>)
        -> [ChatDirective]
    {
        switch outcome {
        case .account(let outcome) where outcome.isErased: mayHaveWork = true
        case .swept(.account):
            isStepping = false
            return poll(now: now, reader: reader)
        // Nobody waits for the index, so its next step waits for a tick.
        case .swept(.indexMarks): isStepping = false
        case .swept(.begin): mayHaveWork = mayHaveWork || !reader.view.areMarksIndexed
        default: break
        }
        return []
    }

    mutating func refused(_ command: Command) {
        switch command {
        case .sweep(.begin): hasBegun = false
        case .sweep(.account), .sweep(.indexMarks): isStepping = false
        default: break
        }
    }
}

extension Command {
    /// Whether the command may erase an account, add or remove a device, or write a name or a mark.
    fileprivate var worksInSteps: Bool {
        switch self {
        case .account, .admin, .registerDevice, .eraseMember, .changeMessage, .countUnread, .sweep: true
        default: false
        }
    }
}

extension Sizes {
    /// The rows of one step of erasing, of counting unread messages, of building an index and of a restore.
    package var sweepRows: Int { size(256) }

    /// The most rows that a leader reads at once from a table of pending work.
    package var queuePageMax: Int {
        max(erasuresInFlight, autoJoinsInFlight, fanoutResumeRows, privacyPage, pushPage, eventPage)
    }
}
