import Model
import Vocabulary

/// Consecutive events of one conversation. The shell sends them as an `EventAttempt` directs, and passes the result to
/// `PartitionHost.delivered`.
package struct EventJob: Hashable, Sendable {
    package var group: RaftGroupID
    /// The term in which the job was started. Results from an earlier term are ignored.
    package var term: Term
    package var conversation: ConversationID
    /// The receiver; `nil` for the operator's backend.
    package var bot: UserID?
    /// Never empty.
    package var events: [OutgoingEvent]
    /// The receiver's position once it has accepted all of `events`.
    var end: ConversationPosition
    /// The first event has failed so often that it may be skipped.
    var maySkip = false

    /// The result if the receiver accepted the first `count` events.
    ///
    /// - Parameter pauseMilliseconds: the backoff that the receiver requested.
    package func result(accepted count: Int, pauseMilliseconds: UInt64 = 0) -> EventJobResult {
        let through = events.prefix(count).reduce(ConversationPosition.start) { $0.merged(with: $1.position) }
        return EventJobResult(
            group: group, term: term, conversation: conversation, bot: bot,
            through: count == events.count ? end : count == 0 ? nil : through,
            failedAt: events.dropFirst(count).first?.timestamp, pauseMilliseconds: pauseMilliseconds)
    }
}

package struct EventJobResult: Hashable, Sendable {
    package var group: RaftGroupID
    var term: Term
    var conversation: ConversationID
    var bot: UserID?
    /// `nil` if no event was accepted.
    var through: ConversationPosition?
    /// The date of the event that was not accepted; `nil` if all were.
    var failedAt: Timestamp?
    var pauseMilliseconds: UInt64
    var failure = ""
    var skipReasons: [String] = []
    /// Whether an event was really sent. A bot without a URL accepts events without their being sent.
    var hasDeliveredMessage = false
}

/// The size of the backend's backlog, for metrics. It covers the conversations that leaders hold in memory, so both figures are
/// lower bounds if a partition has more than `Sizes.eventWindow` with pending events.
package struct EventBacklog: Hashable, Sendable {
    package var events = 0
    /// The date of the oldest pending event.
    package var oldest: Timestamp?

    package init() {}

    package mutating func add(_ other: EventBacklog) {
        events += other.events
        if let date = other.oldest { oldest = min(oldest ?? date, date) }
    }
}
