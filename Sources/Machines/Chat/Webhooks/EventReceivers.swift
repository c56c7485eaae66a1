import Model
import Vocabulary

/// The `EventMachine`s of one led partition. Each receiver has its own, so that one that is down holds up no other.
struct EventReceivers: Sendable {
    /// `nil` unless outgoing events are configured or have a backlog.
    var backend: EventMachine?
    /// Only bots with pending events.
    private var bots: [UserID: EventMachine] = [:]

    init() {}

    init<View: StateView>(types: EventTypes, now: Tick, reader: ChatReader<View>) {
        backend = EventMachine(types: types, now: now, reader: reader)
        for bot in reader.botsWithBacklog { bots[bot] = EventMachine(bot: bot) }
    }

    var isEmpty: Bool { backend == nil && bots.isEmpty }

    /// `nil` stands for the backend.
    var receivers: [UserID?] { (backend == nil ? [] : [nil]) + bots.keys.sorted() }

    /// Removes the machine, so that changing it copies nothing.
    mutating func take(_ receiver: UserID?) -> EventMachine? {
        guard let receiver else { return backend.take() }
        return bots.removeValue(forKey: receiver)
    }

    mutating func putBack(_ machine: EventMachine, of receiver: UserID?) {
        guard let receiver else { return backend = machine }
        if !machine.isIdle { bots[receiver] = machine }
    }

    mutating func finished(_ result: EventJobResult, now: Tick) {
        if let bot = result.bot {
            bots[bot]?.finished(result, now: now)
        } else {
            backend?.finished(result, now: now)
        }
    }

    mutating func committed<View: StateView>(_ change: ConversationChange, reader: ChatReader<View>) {
        backend?.committed(change, reader: reader)
        // A bot that has just left a group is among the changed members.
        for bot in change.bots { committed(change, for: bot, reader) }
        for user in change.pair where user.isBotAccount { committed(change, for: user, reader) }
        for member in change.members where !member.isMember && member.user.isBotAccount {
            committed(change, for: member.user, reader)
        }
    }

    private mutating func committed<View: StateView>(
        _ change: ConversationChange, for bot: UserID, _ reader: ChatReader<View>
    ) {
        bots[bot, default: EventMachine(bot: bot)].committed(change, reader: reader)
    }
}
