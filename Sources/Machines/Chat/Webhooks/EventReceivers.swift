import Codec
import Model
import Vocabulary

/// A partition's `EventMachine`s. Each receiver has its own, so that one that is down blocks no other.
struct EventReceivers: Sendable {
    /// `nil` unless outgoing events are configured or have a backlog.
    var backend: EventMachine?
    /// Only bots with pending events.
    private var bots: [UserID: EventMachine] = [:]
    /// Skipped events are remembered after their machine has become idle.
    private var skips: [UserID: BotHealth] = [:]
    var loops = BotLoops()
    private var sizes = Sizes.usual

    init() {}

    init<View: StateView>(types: EventTypes, sizes: Sizes, now: Tick, reader: ChatReader<View>) {
        self.sizes = sizes
        backend = EventMachine(types: types, sizes: sizes, now: now, reader: reader)
        for bot in reader.botsWithBacklog { bots[bot] = EventMachine(bot: bot, sizes: sizes) }
    }

    var isEmpty: Bool { backend == nil && bots.isEmpty }

    /// The IDs of the bots; `nil` stands for the backend.
    var receivers: [UserID?] { (backend == nil ? [] : [nil]) + bots.keys.sorted() }

    /// Removes the machine, so that mutating it does not trigger a copy.
    mutating func take(_ receiver: UserID?) -> EventMachine? {
        guard let receiver else { return backend.take() }
        return bots.removeValue(forKey: receiver)
    }

    mutating func putBack(_ machine: EventMachine, of receiver: UserID?) {
        guard let receiver else { return backend = machine }
        if !machine.isIdle { bots[receiver] = machine }
    }

    mutating func takeJobs<View: ClientView>(
        of machine: inout EventMachine, now: Moment, reader: ChatReader<View>
    ) -> [EventMachine.Batch] {
        machine.takeJobs(now: now, loops: &loops, reader: reader)
    }

    mutating func finished(_ result: EventJobResult, now: Moment) {
        guard let bot = result.bot else {
            backend?.finished(result, now: now.tick)
            return
        }
        bots[bot]?.finished(result, now: now.tick)
        if result.hasDeliveredMessage { loops.noteListener(bot, in: result.conversation) }
        guard let reason = result.skipReasons.last else { return }
        skips[bot, default: BotHealth(bot: bot)].skippedEvents += result.skipReasons.count
        skips[bot]?.lastSkip = .init(conversation: result.conversation, at: now.wall, reason: reason)
    }

    /// This partition's rows of `ListKind.botHealth`. Bots are few, so one page has them all.
    func health(in partition: PartitionID, after: [UInt8]) -> ListPage {
        let rows = Set(bots.keys).union(skips.keys).union(loops.incidents.keys).compactMap {
            bot -> ListRow? in
            var health = skips[bot] ?? BotHealth(bot: bot)
            let failures = bots[bot]?.failures ?? []
            health.failingConversations = failures.count
            health.failure = failures.min { ($0.at, $0.conversation) < ($1.at, $1.conversation) }
            health.lastLoop = loops.incidents[bot]
            let key = Tables.bot(bot) + partition.encoded()
            guard health != BotHealth(bot: bot), after.lexicographicallyPrecedes(key) else { return nil }
            return ListRow(key: key, item: .botHealth(health))
        }
        return ListPage(rows: rows.sorted { $0.key.lexicographicallyPrecedes($1.key) }, frontier: nil)
    }

    mutating func committed<View: StateView>(_ change: ConversationChange, reader: ChatReader<View>) {
        backend?.committed(change, reader: reader)
        // A bot that has just left a group is among the changed members.
        for bot in change.bots { committed(change, for: bot, reader) }
        for user in change.pair where user.isBotAccount { committed(change, for: user, reader) }
        for member in change.members where !member.isMember && member.user.isBotAccount {
            if !Mutant.plants(.botMissesRemoval) { committed(change, for: member.user, reader) }
        }
    }

    private mutating func committed<View: StateView>(
        _ change: ConversationChange, for bot: UserID, _ reader: ChatReader<View>
    ) {
        let sizes = sizes
        bots[bot, default: EventMachine(bot: bot, sizes: sizes)].committed(change, reader: reader)
    }
}
