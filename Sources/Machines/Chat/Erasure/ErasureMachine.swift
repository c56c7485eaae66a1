import Model
import Vocabulary

/// Runs on a partition's leader, and erases its deleted users from their conversations, at least once and a
/// few at a time. Pending work is stored, so a new leader resumes it.
package struct ErasureMachine: Sendable {
    private static let timeoutMilliseconds: UInt64 = 15_000
    private static let retryMilliseconds: UInt64 = 1_000
    /// The minimum time until the next scan, after one that found no work.
    private static let idleScanMilliseconds: UInt64 = 10_000

    private struct Target: Hashable, Sendable {
        var user: UserID
        var conversation: ConversationID
    }

    private let inFlightMax: Int
    /// When each request in flight may be retried.
    private var inFlight: [Target: Tick] = [:]
    /// The last row that the current scan has read. Conversations that fail wait for the next scan, so they do
    /// not hold up the others.
    private var scanned: (user: UserID, conversation: ConversationID)?
    private var nextScan: Tick = .zero
    private var mayHaveWork = true
    private var hasNewRows = false

    package init(sizes: Sizes) { inFlightMax = sizes.erasuresInFlight }

    package var isQuiet: Bool { inFlight.isEmpty && !mayHaveWork }

    /// Makes the next `poll` scan for pending erasures.
    package mutating func scheduleScan() { (nextScan, mayHaveWork) = (.zero, true) }

    /// Call after inbox rows were written. A late row of an erased user adds a pending erasure.
    mutating func rowsWritten() { hasNewRows = true }

    /// Returns the requests that are due. Call this periodically.
    package mutating func poll<View: StateView>(now: Tick, reader: ChatReader<View>) -> [ChatDirective] {
        guard now >= nextScan, hasNewRows || !isQuiet else { return [] }
        inFlight = inFlight.filter { $0.value > now }
        let room = inFlightMax - inFlight.count
        guard room > 0 else { return [] }
        hasNewRows = false
        let owed = reader.erasures(after: scanned, limit: room)
        mayHaveWork = !owed.isEmpty || scanned != nil
        scanned = owed.count < room ? nil : owed.last
        if scanned == nil {
            nextScan = now + (mayHaveWork ? Self.retryMilliseconds : Self.idleScanMilliseconds)
        }
        var directives: [ChatDirective] = []
        for (user, conversation) in owed {
            let place = Target(user: user, conversation: conversation)
            guard inFlight[place] == nil else { continue }
            inFlight[place] = now + Self.timeoutMilliseconds
            let keepsImports = reader.view.user(user)?.keepsImports == true
            let first = EraseMemberRequest(
                user: user, conversation: conversation, from: Seq(1), keepsImports: keepsImports)
            directives.append(.eraseMember(first))
        }
        return directives
    }

    /// Call once a conversation's completion is applied. The next conversation takes its place at once.
    mutating func completed<View: StateView>(
        _ conversation: ConversationID, of user: UserID, now: Tick, reader: ChatReader<View>
    ) -> [ChatDirective] {
        inFlight[Target(user: user, conversation: conversation)] = nil
        return scanned == nil ? [] : poll(now: now, reader: reader)
    }

    /// Handles a conversation's response: requests the next step, records completion, or schedules a retry.
    package mutating func handleResponse(
        to request: EraseMemberRequest, result: OperationResponse, now: Moment
    ) -> [ChatDirective] {
        let place = Target(user: request.user, conversation: request.conversation)
        inFlight[place] = now.tick + Self.timeoutMilliseconds
        switch result {
        case .account(.erased(let next?)) where !Mutant.plants(.erasureOneStep):
            var following = request
            following.from = next
            return [.eraseMember(following)]
        case .account(.erased):
            scheduleScan()
            let change = AccountChange.forgotten(request.conversation)
            return [.propose(.account(AccountCommand(user: request.user, change: change, at: now.wall)))]
        default:
            inFlight[place] = nil
            mayHaveWork = true
            return []
        }
    }
}

extension Sizes {
    /// The most conversations that one partition asks at a time to erase a member.
    var erasuresInFlight: Int { size(16) }
}
