import Model
import Vocabulary

@testable import Chat

/// One partition's leader, and receivers that respond at once.
final class EventRig {
    let cluster: TestCluster
    /// The events that each bot has received. The key `nil` stands for the operator's backend.
    var events: [UserID?: [OutgoingEvent]] = [:]
    var attempts = 0
    /// Whether the backend accepts a message.
    var accepts: (MessageRecord) -> Bool = { _ in true }
    var isUp: (_ receiver: UserID?) -> Bool = { _ in true }
    var pauseMilliseconds: UInt64 = 0
    /// A bot's receiver. It returns false to reject the event.
    var handle: (_ bot: UserID, OutgoingEvent) -> Bool = { _, _ in true }
    var botsWithoutURL: Set<UserID?> = []

    init(types: EventTypes = .standard, sizes: Sizes = .usual) {
        var limits = Limits()
        limits.sizes = sizes
        cluster = TestCluster(partitions: 1, limits: limits)
        failover(types: types)
    }

    var store: TestStore { cluster.partitions[0].store }

    var backlogRows: Int {
        store.content.keys.count { [Tables.Table.eventBacklog, .botBacklog].map(\.rawValue).contains($0[0]) }
    }

    /// The messages that the backend has received.
    var received: [MessageRecord] {
        (events[nil] ?? []).compactMap { if case .message(let message) = $0 { message } else { nil } }
    }

    /// A receiver's events as short texts.
    func summaries(_ receiver: UserID? = nil) -> [String] {
        (events[receiver] ?? []).map { event in
            switch event {
            case .message(let message): "\(message.type == .system ? "group" : "message") \(message.seq.raw)"
            case .read(let status): "\(status.user) read \(status.seq.raw)"
            case .update(let update):
                switch update.change {
                case .edited(let content): "\(update.seq.raw) is \(content)"
                case .reaction(let emoji): "\(update.user) gave \(update.seq.raw) \(emoji ?? "nothing")"
                case .deleted(.everyone): "deleted \(update.seq.raw)"
                default: "\(update.change)"
                }
            }
        }
    }

    func failover(types: EventTypes = .standard) {
        cluster.eventJobs = []
        cluster.host.eventTypes = types
        cluster.failover(0)
    }

    func seqs(of conversation: ConversationID) -> [UInt64] {
        received.filter { $0.conversation == conversation }.map(\.seq.raw)
    }

    func send(_ count: Int, to user: UserID = bob) {
        for _ in 0..<count { _ = cluster.send(ann, to: .user(user), "\(cluster.number())") }
    }

    func change(
        _ seq: UInt64, by actor: UserID, _ change: MessageChangeRequest.Change, in id: ConversationID = annBob
    ) {
        let message = MessageID(conversation: id, seq: Seq(seq))
        _ = cluster.call(.changeMessage(MessageChangeRequest(message: message, actor: actor, change: change)))
    }

    func read(_ seq: UInt64, by user: UserID, in id: ConversationID = annBob) {
        _ = cluster.submit(.receipt(ReceiptRequest(user: user, status: .read, target: .upTo(id, Seq(seq)))))
        cluster.advance(1_000)
    }

    func health(of bot: UserID) -> BotHealth? {
        for case .botHealth(let health) in cluster.list(.botHealth) where health.bot == bot { return health }
        return nil
    }

    private func isAccepted(_ event: OutgoingEvent, by bot: UserID?) -> Bool {
        if let bot { return handle(bot, event) }
        if case .message(let message) = event { return accepts(message) }
        return true
    }

    func respond() {
        while !cluster.eventJobs.isEmpty {
            let job = cluster.eventJobs.removeFirst()
            var attempt = EventAttempt(
                job, types: botsWithoutURL.contains(job.bot) ? [] : EventTypes(rawValue: .max))
            while let event = attempt.next {
                if isUp(job.bot), isAccepted(event, by: job.bot) {
                    events[job.bot, default: []].append(event)
                    attempt.accepted()
                } else {
                    attempt.failed("no", isRejection: isUp(job.bot), pauseMilliseconds: pauseMilliseconds)
                }
            }
            attempts += 1
            let state = PartitionState(now: cluster.now, reader: store.reader)
            cluster.host.delivered(attempt.result, logs: &cluster.logs) { _ in state }
            cluster.collect()
        }
    }

    /// Advances time. As on a node, the partition is ticked only when the host has scheduled it.
    func run(seconds: UInt64, step: UInt64 = 250) {
        for _ in 0..<seconds * 1_000 / step {
            respond()
            cluster.now.tick = cluster.now.tick + step
            cluster.now.wall = cluster.now.wall.advanced(by: step)
            for group in cluster.host.takeDue(now: cluster.now.tick) { cluster.tick(group) }
            cluster.settle()
        }
    }
}
