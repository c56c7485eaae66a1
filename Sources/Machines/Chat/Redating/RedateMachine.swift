import Model
import Vocabulary

/// Runs on a partition's leader, finds messages dated in the future, and proposes their correction (rule
/// H11). New ones are rare, because leaders compare clocks.
package struct RedateMachine: Sendable {
    /// The pause between two passes.
    private static let restMilliseconds: UInt64 = 600_000

    private let batchMax: Int
    private var nextScan: Tick = .zero
    /// The key at which the scan of disappearing messages resumes.
    private var cursor: [UInt8]?

    package init(sizes: Sizes) { batchMax = sizes.redateRows }

    func millisecondsUntilDue(now: Moment) -> UInt64 { nextScan > now.tick ? nextScan.since(now.tick) : 0 }

    /// Returns the next correction. Call this about once a second.
    package mutating func poll<View: StateView>(now: Moment, reader: ChatReader<View>) -> Command? {
        guard now.canDetectFutureDates, now.tick >= nextScan else { return nil }
        let latest = now.wall.advanced(by: ChatRules.clockToleranceMilliseconds)
        let conversations = reader.conversationsBegun(after: latest, limit: batchMax)
        let (expiries, next) = reader.misdatedExpiries(from: cursor, at: now.wall, limit: batchMax)
        cursor = next
        if next == nil && conversations.count < batchMax { nextScan = now.tick + Self.restMilliseconds }
        if conversations.isEmpty && expiries.isEmpty { return nil }
        return .redate(RedateCommand(at: now.wall, conversations: conversations, expiries: expiries))
    }

    /// The correction that a conversation needs after one of its messages got a date in the future.
    package static func correction(after message: MessageRecord?, now: Moment) -> [ChatDirective] {
        guard now.canDetectFutureDates, let message,
            message.timestamp > now.wall.advanced(by: ChatRules.clockToleranceMilliseconds)
        else { return [] }
        return [.propose(.redate(RedateCommand(at: now.wall, conversations: [message.conversation])))]
    }

    /// The correction that a conversation needs before anything is written to it.
    package static func correction<View: StateView>(
        of id: ConversationID, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        guard now.canDetectFutureDates, reader.conversation(id)?.isAhead(of: now.wall) == true else {
            return []
        }
        return [.propose(.redate(RedateCommand(at: now.wall, conversations: [id])))]
    }
}

extension Sizes {
    fileprivate var redateRows: Int { size(16) }
}
