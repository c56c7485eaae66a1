import Chat
import Model
import Shard
import Vocabulary

/// The operator's backend. While faults are on it has outages, rejects events, and accepts some whose response is lost.
struct EventReceiver {
    /// For each conversation, the last event that has arrived.
    var received: [ConversationID: Seq] = [:]
    var isDownUntil: UInt64 = 0
    /// The newest change of each kind that has arrived.
    var updates: [ConversationID: [UpdateKey: UpdateEvent]] = [:]
}

/// One step of an `EventJob`, as `EventService` runs it.
enum EventStep {
    /// The request for the job's event at this index reaches the receiver, even if its sender has died since.
    case request(EventJob, index: Int)
    /// The node learns how many events were accepted. If `continues`, it sends the next event.
    case response(EventJob, accepted: Int, continues: Bool)
}

extension Simulation {
    func start(_ job: EventJob, on node: SimulatedNode) {
        if let bots = chat.bots, let bot = job.bot { return bots.deliver(job, to: bot, from: node) }
        schedule(.request(job, index: 0), node: node.number, boot: node.boots)
    }

    func run(_ eventStep: EventStep, node number: Int, boot: Int) {
        switch eventStep {
        case .request(let job, let index):
            let isAccepted = receive(job.events[index], from: number)
            let accepted = isAccepted ? index + 1 : index
            schedule(
                .response(job, accepted: accepted, continues: isAccepted && accepted < job.events.count),
                node: number, boot: boot)
        case .response(let job, let accepted, let continues):
            onNode(number, .chat(.event(eventStep, node: number, boot: boot)), boot: boot) { node in
                if continues { return schedule(.request(job, index: accepted), node: number, boot: boot) }
                node.inputs.append(.work(.eventsSent(job.result(accepted: accepted))))
            }
        }
    }

    private func schedule(_ step: EventStep, node: Int, boot: Int) {
        schedule(
            .chat(.event(step, node: node, boot: boot)),
            after: UInt64.random(in: 1_000...40_000, using: &chat.random))
    }

    /// Returns whether the sender gets a successful response.
    private func receive(_ event: OutgoingEvent, from node: Int) -> Bool {
        let dice = areFaultsOn ? Int.random(in: 0..<100, using: &chat.random) : 100
        if dice < 1, now >= chat.receiver.isDownUntil + 2_000_000 {
            chat.receiver.isDownUntil = now + UInt64.random(in: 500_000...5_000_000, using: &chat.random)
            note("the receiver of events goes down")
        }
        if areFaultsOn && now < chat.receiver.isDownUntil || dice < 5 { return false }
        note("the receiver gets \(event.id) from \(node)")
        switch event {
        case .message(let message): check(message)
        case .update(let update): check(update)
        case .read(let status):
            if status.seq > chat.checker.ledger[status.conversation]?.watermarks[status.user]?.read ?? .zero {
                chat.checker.fail("event \(event.id) is a read that \(status.user) has not made")
            }
        }
        return dice >= 10
    }

    /// Checks that an event is a committed message, and that events first arrive in order.
    private func check(_ event: MessageRecord) {
        let id = event.conversation
        guard let known = chat.checker.ledger[id], let message = known.message(event.seq),
            message.messageID == event.messageID, message.sender == event.sender,
            message.timestamp == event.timestamp
        else { return chat.checker.fail("event \(event.seq) of \(id) is not a committed message") }
        let last = chat.receiver.received[id] ?? .zero
        if event.amendments.deletedAt == nil { chat.checker.checkNotExpired(event.seq, of: id, on: nil) }
        if event.seq > max(last, known.gone).next, !chat.checker.maySkipEvent(event.seq.previous, of: id) {
            chat.checker.fail("event \(event.seq) of \(id) arrives after \(last)")
        }
        chat.receiver.received[id] = max(last, event.seq)
    }

    private func check(_ update: UpdateEvent) {
        let id = update.conversation
        if update.seq > chat.receiver.received[id] ?? .zero, !chat.checker.maySkipEvent(update.seq, of: id) {
            chat.checker.fail("a change of \(update.seq) of \(id) arrives before the message")
        }
        let key = UpdateKey(update)
        if update.rev > chat.receiver.updates[id]?[key]?.rev ?? .zero {
            chat.receiver.updates[id, default: [:]][key] = update
        }
    }

    /// Returns an edit, deletion or reaction of a retained message that the receiver is missing.
    private func missingChange(of id: ConversationID, _ known: ChatLedger.Conversation) -> String? {
        let updates = Dictionary(grouping: (chat.receiver.updates[id] ?? [:]).values, by: \.seq)
        for message in known.messages where message.seq > known.gone {
            if message.lastChange > 0, chat.checker.mayHaveBeenWithheld(command: message.lastChange, in: id) {
                continue
            }
            var told = ChatLedger.Fate()
            for update in updates[message.seq] ?? [] {
                switch update.change {
                case .edited(let content): told.edits = [content]
                case .deleted: told.isDeleted = true
                case .reaction(let emoji): told.reactions[update.user] = emoji
                case .pinned, .annotation: return "the receiver is told of \(update)"
                }
            }
            let fate = message.fate
            let isSame =
                told.edits.last == fate.edits.last
                && told.reactions == fate.reactions.filter { !$0.value.isEmpty }
            guard told.isDeleted == fate.isDeleted, fate.isDeleted || isSame else {
                return "the receiver has \(told) for \(message.seq) of \(id), which is \(fate)"
            }
        }
        return nil
    }

    /// Returns an event that has not arrived yet, or a leader that still has a backlog.
    func missingEvents() -> String? {
        guard chat.plan.sendsEvents else { return nil }
        for (id, known) in chat.checker.ledger.conversations.sorted(by: { $0.key < $1.key }) {
            let last = max(chat.receiver.received[id] ?? .zero, known.gone)
            if last < known.head, !chat.checker.maySkipEvent(known.head, of: id) {
                return "the receiver has \(last) of the \(known.head) events of \(id)"
            }
            if chat.plan.sendsChanges, let missing = missingChange(of: id, known) { return missing }
        }
        let busy = nodes.first { $0.isUp && $0.chat.shell?.partitions.eventBacklog.events ?? 0 > 0 }
        return busy.map { "node \($0.number) still has a backlog of events" }
    }
}
