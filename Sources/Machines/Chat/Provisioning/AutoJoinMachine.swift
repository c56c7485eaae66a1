import Model
import Vocabulary

/// Adds new users to the auto-join groups if the node that handled their sign-up has not. Pending users are
/// stored, so a new leader resumes the work. Every step is idempotent.
struct AutoJoinMachine: Sendable {
    private let inFlightMax: Int
    /// The node that handled the sign-up normally finishes well within this time.
    private static let graceMilliseconds: UInt64 = 5_000
    private static let timeoutMilliseconds: UInt64 = 15_000
    private static let retryMilliseconds: UInt64 = 1_000

    /// When each user in progress may be retried.
    private var started: [UserID: Tick] = [:]
    /// `nil` while nobody is waiting.
    private var nextScan: Tick?

    init(sizes: Sizes) { inFlightMax = sizes.autoJoinsInFlight }

    var isQuiet: Bool { nextScan == nil }

    mutating func resume<View: StateView>(_ reader: ChatReader<View>) {
        if !reader.view.newcomers(limit: 1).isEmpty { nextScan = .zero }
    }

    mutating func noteNewcomer(now: Tick) { nextScan = nextScan ?? now + Self.graceMilliseconds }

    /// Returns the steps that are due. Call this periodically.
    mutating func poll<View: StateView>(now: Tick, membersMax: Int, reader: ChatReader<View>)
        -> [ChatDirective]
    {
        guard let due = nextScan, now >= due else { return [] }
        started = started.filter { $0.value > now }
        let waiting = reader.view.newcomers(limit: inFlightMax)
        nextScan = waiting.isEmpty ? nil : now + Self.retryMilliseconds
        let fresh = waiting.filter { started[$0] == nil }
        for user in fresh { started[user] = now + Self.timeoutMilliseconds }
        return fresh.map { .autoJoin(AutoJoinStep(user: $0, membersMax: membersMax)) }
    }

    mutating func handleResponse(to step: AutoJoinStep, result: OperationResponse, now: Moment)
        -> [ChatDirective]
    {
        var next = step
        started[step.user] = now.tick + Self.retryMilliseconds
        if let groups = step.groups {
            // Only server errors are retried. A group that is closed, empty or full is skipped.
            if case .refused(let refusal) = result, refusal.code.status >= 500 { return [] }
            next.groups = Array(groups.dropFirst())
        } else {
            guard case .admin(.provision(.groups(let groups))) = result else { return [] }
            next.groups = groups
        }
        if next.groups == [] {
            return [.propose(.admin(AdminCommand(.provision(.joined(step.user)), audit: nil, at: now.wall)))]
        }
        started[step.user] = now.tick + Self.timeoutMilliseconds
        return [.autoJoin(next)]
    }
}

/// One request to another partition on behalf of a new user.
package struct AutoJoinStep: Hashable, Sendable {
    var user: UserID
    var membersMax: Int
    /// The groups that the user has yet to join; `nil` until their list has been read.
    var groups: [ConversationID]?

    var operation: Operation {
        guard let group = groups?.first else { return .provision(.autoJoinGroups) }
        return .provision(.addMembers(group, [user], readmits: false, membersMax: membersMax), audit: nil)
    }
}

extension Sizes {
    var autoJoinsInFlight: Int { size(8) }
}
