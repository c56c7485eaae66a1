import Chat
import Model
import Shard
import Vocabulary

/// Runs a `BotScript` and two bots that answer every message, including each other's. A bot must get exactly
/// the events from its periods of membership, in order.
final class SimulatedBots {
    private unowned let simulation: Simulation
    private var random: SeededGenerator
    private let client: RetryingClient
    private var script: BotScript
    /// The last event that each bot has received in each conversation.
    private var received: [UserID: [ConversationID: Seq]] = [:]
    /// A bot sends one answer at a time, to the newest message.
    private var unanswered: [UserID: MessageRecord] = [:]
    private var answering: Set<UserID> = []
    private(set) var figures: [String: Int] = [:]

    private var checker: ChatChecker { simulation.chat.checker }

    init(_ simulation: Simulation, random: SeededGenerator) {
        var random = random
        self.simulation = simulation
        client = RetryingClient(simulation, random: random.split())
        script = BotScript(
            partitions: simulation.plan.partitions, onlooker: simulation.chat.plan.users[0],
            random: random.split())
        self.random = random
        runScript()
    }

    private func runScript() {
        guard simulation.areFaultsOn else { return }
        guard simulation.chat.isWarm else { return simulation.after(milliseconds: 200, runScript) }
        let step = script.next()
        simulation.note("bots: \(step.name)")
        client.perform(step.operation) { [self] refusal in
            if refusal?.code != step.refusal {
                checker.fail(step.name + (refusal.map { " is refused: \($0.message)" } ?? " succeeds"))
            }
            let pause = script.isBetweenActivities ? UInt64.random(in: 100...1_500, using: &random) : 0
            simulation.after(milliseconds: pause, runScript)
        }
    }

    // MARK: Events

    func deliver(_ job: EventJob, to bot: UserID, from node: SimulatedNode) {
        deliver(EventAttempt(job, types: .standard), to: bot, from: SimulatedGateway(node, in: simulation))
    }

    /// While faults are on, some requests and some responses are lost.
    private func deliver(_ attempt: EventAttempt, to bot: UserID, from sender: SimulatedGateway) {
        simulation.after(milliseconds: .random(in: 1...40, using: &random)) { [self] in
            guard case .message(let message)? = attempt.next else {
                return sender.run { $0.inputs.append(.work(.eventsSent(attempt.result))) }
            }
            let dice = simulation.areFaultsOn ? Int.random(in: 0..<100, using: &random) : 100
            if dice >= 3 { receive(message, as: bot) }
            var rest = attempt
            if dice >= 6 { rest.accepted() } else { rest.failed("timeout", isRejection: false) }
            if sender.isAlive { deliver(rest, to: bot, from: sender) }
        }
    }

    private func receive(_ message: MessageRecord, as bot: UserID) {
        let (id, seq) = (message.conversation, message.seq)
        guard let known = checker.ledger[id], known.message(seq)?.messageID == message.messageID,
            known.shows(seq, to: bot), message.sender != bot
        else { return checker.fail("\(bot) gets event \(seq) of \(id), which is not meant for it") }
        if let owed = firstOwed(to: bot, in: id), owed < seq {
            checker.fail("\(bot) gets event \(seq) of \(id) before \(owed)")
        }
        guard seq > received[bot]?[id] ?? .zero else { return }
        received[bot, default: [:]][id] = seq
        figures["bot_events", default: 0] += 1
        if message.type != .system { unanswered[bot] = message }
        answer(as: bot)
    }

    /// The first event that the bot should have received but has not. Other bots' messages do not count,
    /// because a leader may drop them to end a loop.
    private func firstOwed(to bot: UserID, in id: ConversationID) -> Seq? {
        guard let known = checker.ledger[id], known.stays[bot] != nil else { return nil }
        let last = max(received[bot]?[id] ?? .zero, known.gone)
        return known.messages.dropFirst(Int(last.raw)).first {
            !$0.sender.isBotAccount && known.shows($0.seq, to: bot) && !checker.maySkipEvent($0.seq, of: id)
        }?.seq
    }

    private func answer(as bot: UserID) {
        guard !answering.contains(bot), let message = unanswered.removeValue(forKey: bot) else { return }
        answering.insert(bot)
        let isGroup = checker.ledger[message.conversation]?.isGroup == true
        let request = SendRequest(
            sender: bot, device: nil, clientMessageID: ClientMessageID(unchecked: "answer\(message.seq)"),
            recipient: isGroup ? .group(message.conversation) : .user(message.sender), type: .text,
            content: "answer", clientTimestamp: nil, replyTo: message.messageID)
        client.perform(.send(request)) { [self] refusal in
            if refusal?.details.contains(RefusalDetail("reason", .text("bot_loop"))) == true {
                if !isGroup { checker.fail("\(bot) is stopped although it only answers a person") }
                figures["bot_loop_refusals", default: 0] += 1
            }
            answering.remove(bot)
            answer(as: bot)
        }
    }

    /// Why the run cannot end yet: a request is pending, or a bot is missing an event.
    var missing: String? {
        if client.pendingRequests > 0 { return "a request of the bots or their operator does not complete" }
        for id in checker.ledger.conversations.keys.sorted() {
            for bot in BotScript.bots {
                if let owed = firstOwed(to: bot, in: id) { return "\(bot) is missing event \(owed) of \(id)" }
            }
        }
        return nil
    }
}
