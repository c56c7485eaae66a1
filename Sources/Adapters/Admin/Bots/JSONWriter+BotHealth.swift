import Codec
import Model
import Vocabulary

extension JSONWriter {
    /// - Parameter health: the health of all bots with problems.
    mutating func fields(of bot: BotSummary, health: [UserID: BotHealth], sendsEvents: Bool) {
        fields(of: bot)
        var own = health[bot.user] ?? BotHealth(bot: bot.user)
        if !sendsEvents || bot.endpoint.url == nil || bot.credentials == nil || bot.isSuspended {
            // Delivery is off, so past failures are hidden. The next retry drops the pending events.
            (own.failure, own.failingConversations) = (nil, 0)
            field("delivery", "off")
        } else {
            field("delivery", own.failure == nil ? "ok" : "failing")
        }
        fields(of: own)
    }

    mutating func fields(of health: BotHealth) {
        field("failing_conversations", health.failingConversations)
        incident("failure", health.failure)
        field("skipped_events", health.skippedEvents)
        incident("last_skip", health.lastSkip)
        incident("last_loop", health.lastLoop)
    }

    private mutating func incident(_ name: String, _ incident: BotHealth.Incident?) {
        key(name)
        guard let incident else { return null() }
        beginObject()
        field("conversation_id", incident.conversation)
        field("at", incident.at)
        field("reason", incident.reason)
        endObject()
    }
}
