import Model
import Vocabulary

/// Delivers one receiver's backlog from a partition's leader: at least once, and in order within each
/// conversation.
///
/// A conversation has at most one job at a time, and a job starts after the last accepted event. Progress is
/// committed in batches, so a new leader repeats a few events but never skips one. Memory is bounded: the
/// machine holds a window of conversations, and finds the others by scanning the backlog.
///
/// Each conversation backs off on its own, so an event that the receiver always rejects blocks only its
/// conversation. A bot's event may then be skipped; see `EventAttempt`. When several conversations fail in a
/// row, the receiver counts as down and gets one attempt at a time.
struct EventMachine: Sendable {
    typealias Batch = (conversation: ConversationID, batch: EventBatch, maySkip: Bool)

    /// The receiver counts as down when this many conversations have failed since its last success.
    private static let failedWhenDown = 4
    /// With the backoff, this many failures take about 15 seconds.
    private static let failuresBeforeSkipping = 5
    /// The most events that a job tries while skipping those that the receiver rejects.
    private static let skippingEventsMax = 64
    private static let pausePollMilliseconds: UInt64 = 500
    private static let commitMilliseconds: UInt64 = 250
    private static let retryMillisecondsMax: UInt64 = 30_000
    /// How long a leader without `events.url` keeps the backlog. The setting may only be missing on this node.
    static let abandonMilliseconds: UInt64 = 24 * 3_600_000

    private struct Pending: Sendable {
        /// The last accepted event.
        var position: ConversationPosition
        /// The position of the last pending event. Its rev is zero if no change is pending.
        var end: ConversationPosition
        /// A lower bound for the timestamp of the first pending event.
        var since: Timestamp
        var failures = 0
        var lastFailure = ""
    }

    /// The bot that receives the events; `nil` for the operator's backend.
    private let bot: UserID?
    private let sizes: Sizes
    /// When to discard the backlog; `nil` if this node has a receiver configured.
    private var abandonAt: Tick?
    private var isRecording: Bool
    private let wantsChanges: Bool
    private var isRecordingChanges: Bool
    private var window: [ConversationID: Pending] = [:]
    /// Each conversation in `window` is in exactly one of `ready`, `retries` and `running`.
    private var ready: [ConversationID] = []
    private var retries = DueQueue<ConversationID>()
    private var running: Set<ConversationID> = []
    /// Failing conversations that gave up their place in the window. Without their failures, they would never back
    /// off, and a bot's rejected event would never be skipped.
    private var displaced: [ConversationID: (failures: Int, lastFailure: String, dueAt: Tick)] = [:]

    /// A scan is looking for conversations with pending events that are not in the window.
    private var isScanning = true
    private var scannedThrough: ConversationID?
    private var needsRescan = false

    /// Accepted events that the replicated state does not reflect yet.
    private var uncommitted: [ConversationID: ConversationPosition] = [:]
    private var nextCommit = Tick.zero

    private var failedSinceSuccess: Set<ConversationID> = []
    private var failuresWhileDown = 0
    private var pausedUntil = Tick.zero
    private var isDown: Bool { failedSinceSuccess.count >= Self.failedWhenDown }

    /// The backend's machine; `nil` if there is neither a receiver nor a backlog.
    ///
    /// - Parameter types: the event types that this node sends to the backend; empty without a backend.
    init?<View: StateView>(types: EventTypes, sizes: Sizes, now: Tick, reader: ChatReader<View>) {
        let recording = reader.view.eventRecording
        guard !types.isEmpty || recording != nil else { return nil }
        bot = nil
        self.sizes = sizes
        (isRecording, isRecordingChanges) = (recording != nil, recording?.isEmpty == false)
        wantsChanges = !types.isDisjoint(with: .changes)
        abandonAt = types.isEmpty ? now + Self.abandonMilliseconds : nil
    }

    init(bot: UserID, sizes: Sizes) {
        self.sizes = sizes
        self.bot = bot
        (isRecording, isRecordingChanges, wantsChanges) = (true, true, true)
    }

    var isIdle: Bool { window.isEmpty && uncommitted.isEmpty && !isScanning && !needsRescan }

    // MARK: Recording

    /// The commands that turn on event recording, which must precede the first message or change. Call
    /// `started` once they are proposed.
    func start() -> [WebhookCommand] {
        guard abandonAt == nil else { return [] }
        let switchesChanges = wantsChanges != isRecordingChanges
        return (isRecording ? [] : [.startEvents]) + (switchesChanges ? [.recordChanges(wantsChanges)] : [])
    }

    mutating func started(_ commands: [WebhookCommand]) {
        isRecording = true
        for case .recordChanges(let isOn) in commands { isRecordingChanges = isOn }
    }

    /// Call for each committed change of a conversation.
    mutating func committed<View: StateView>(_ change: ConversationChange, reader: ChatReader<View>) {
        let id = change.conversation
        let hasChanges =
            isRecordingChanges && (!change.updates.isEmpty || change.statuses.contains { $0.status == .read })
        guard hasChanges || change.message != nil else { return }
        if bot == nil, !hasChanges, let pending = window[id] {
            window[id]?.end.seq = max(pending.end.seq, change.head)
        } else if window[id] != nil || window.count < sizes.eventWindow {
            load(id, reader)
        } else {
            needsRescan = true
        }
    }

    // MARK: Delivery

    mutating func takeJobs<View: ClientView>(
        now moment: Moment, loops: inout BotLoops, reader: ChatReader<View>
    ) -> [Batch] {
        let now = moment.tick
        scan(reader)
        var jobs: [Batch] = []
        for _ in 0..<sizes.eventPage {
            guard canStartJob, now >= pausedUntil, let id = takeNext(now: now) else { break }
            guard let pending = window[id], let record = reader.conversation(id) else { continue }
            if bot != nil, loops.pausesEvents(of: id, now: now) {
                retries.add(id, due: now + Self.pausePollMilliseconds)
                continue
            }
            let maySkip = bot != nil && pending.failures >= Self.failuresBeforeSkipping
            // After a failure, a single event is enough to probe the receiver.
            let isShort =
                pending.failures > 0 || isDown || bot != nil && loops.mayPauseEvents(of: id, now: now)
            let limit = maySkip ? Self.skippingEventsMax : isShort ? 1 : sizes.jobEvents
            var batch = reader.events(
                of: id, record, for: bot, after: pending.position,
                hasChanges: pending.position.rev < pending.end.rev, limit: limit)
            if let bot {
                loops.filter(&batch.events, of: id, for: bot, isRetry: pending.failures > 0, now: moment)
            }
            guard let first = batch.events.first else {
                // The events are irrelevant to the receiver, or retention has removed them.
                uncommitted[id] = batch.end
                window[id]?.position = batch.end
                if batch.end.covers(pending.end) { window[id] = nil } else { ready.append(id) }
                continue
            }
            window[id]?.since = first.timestamp
            running.insert(id)
            jobs.append((id, batch, maySkip))
        }
        return jobs
    }

    private var canStartJob: Bool { abandonAt == nil && running.count < (isDown ? 1 : sizes.eventJobs) }

    /// Retries go first, so that steady traffic cannot starve them. While the receiver seems down, untried conversations
    /// go first, because it may only be rejecting the others.
    private mutating func takeNext(now: Tick) -> ConversationID? {
        if !isDown || ready.isEmpty, let id = retries.popDue(now: now) { return id }
        return ready.isEmpty ? nil : ready.removeFirst()
    }

    mutating func finished(_ result: EventJobResult, now: Tick) {
        let id = result.conversation
        guard running.remove(id) != nil, var pending = window.removeValue(forKey: id) else { return }
        if let through = result.through {
            (pending.position, pending.failures) = (pending.position.merged(with: through), 0)
            uncommitted[id] = pending.position
            (failedSinceSuccess, failuresWhileDown) = ([], 0)
        }
        if let date = result.failedAt {
            pending.since = date
            pending.failures += 1
            pending.lastFailure = result.failure
            noteFailure(of: id, result, now: now)
        }
        if pending.position.covers(pending.end) { return }
        let dueAt = now + Self.backoff(after: pending.failures)
        if window.count + 1 >= sizes.eventWindow, isScanning || needsRescan {
            // Give this conversation's place in the window to a waiting one. A later scan reloads it.
            if pending.failures > 0 { displaced[id] = (pending.failures, pending.lastFailure, dueAt) }
            needsRescan = true
            return
        }
        window[id] = pending
        if pending.failures == 0 {
            ready.append(id)
        } else {
            retries.add(id, due: dueAt)
        }
    }

    private mutating func noteFailure(of id: ConversationID, _ result: EventJobResult, now: Tick) {
        var pause = result.pauseMilliseconds
        if isDown {
            failuresWhileDown += 1
            pause = max(pause, Self.backoff(after: failuresWhileDown))
        } else {
            failedSinceSuccess.insert(id)
        }
        pausedUntil = max(pausedUntil, now + pause)
    }

    private static func backoff(after failures: Int) -> UInt64 {
        min(250 << UInt64(min(failures, 8)), retryMillisecondsMax)
    }

    // MARK: The window

    private var canScan: Bool { (isScanning || needsRescan) && window.count < sizes.eventWindow }

    private mutating func scan<View: StateView>(_ reader: ChatReader<View>) {
        guard canScan else { return }
        if !isScanning { (isScanning, needsRescan, scannedThrough) = (true, false, nil) }
        let found = reader.eventBacklog(after: scannedThrough, of: bot, limit: sizes.eventPage)
        for id in found {
            guard window.count < sizes.eventWindow else { return }
            if window[id] == nil { load(id, reader) }
            scannedThrough = id
        }
        isScanning = found.count == sizes.eventPage
    }

    /// Adds a conversation to the window, or updates it there.
    private mutating func load<View: StateView>(_ id: ConversationID, _ reader: ChatReader<View>) {
        let earlier = displaced.removeValue(forKey: id)
        guard let cursor = reader.view.eventCursor(id, of: bot), let record = reader.conversation(id) else {
            return
        }
        let position = cursor.accepted.merged(with: window[id]?.position ?? uncommitted[id] ?? .start)
        let head = bot == nil ? record.head : reader.view.lastEvent(of: id, for: bot)
        let end = ConversationPosition(seq: head, rev: cursor.lastChange)
        if window[id] != nil {
            window[id]?.position = position
            window[id]?.end = end
            return
        }
        if position.covers(end) { return }
        let next = reader.view.message(id, max(position.seq, record.gone).next, hash60: record.hash60)
        window[id] = Pending(position: position, end: end, since: next?.timestamp ?? record.lastTimestamp)
        guard let earlier else { return ready.append(id) }
        window[id]?.failures = earlier.failures
        window[id]?.lastFailure = earlier.lastFailure
        retries.add(id, due: earlier.dueAt)
    }

    // MARK: Time

    /// The command that is due, if any. Progress is proposed again until the state shows it.
    mutating func takeCommand<View: StateView>(now: Tick, reader: ChatReader<View>) -> Command? {
        if let due = abandonAt {
            guard now >= due else { return nil }
            (window, ready) = ([:], [])
            isRecording = reader.view.eventRecording != nil
            abandonAt = isRecording ? now + 1_000 : Tick(.max)
            return isRecording ? .webhook(.stopEvents) : nil
        }
        guard !uncommitted.isEmpty, now >= nextCommit else { return nil }
        nextCommit = now + Self.commitMilliseconds
        uncommitted = uncommitted.filter { id, through in
            var cursor = reader.view.eventCursor(id, of: bot)
            return cursor?.advance(to: through) == true
        }
        let marks = uncommitted.sorted { $0.key < $1.key }.map {
            EventProgress(conversation: $0.key, through: $0.value)
        }
        if marks.isEmpty { return nil }
        // The `eventsDelivered` command cannot encode a bot or a rev.
        guard bot == nil, marks.allSatisfy({ $0.through.rev == .zero }) else {
            return .webhook(.eventsAccepted(marks, bot: bot))
        }
        return .webhook(
            .eventsDelivered(marks.map { EventMark(conversation: $0.conversation, through: $0.through.seq) }))
    }

    /// When the machine next has work that no message or result will trigger.
    func nextDue(now: Tick) -> Tick? {
        if canScan { return now }
        let attempt = ready.isEmpty ? retries.next : now
        return [
            abandonAt, uncommitted.isEmpty ? nil : nextCommit,
            canStartJob ? attempt.map { max($0, pausedUntil) } : nil,
        ].compactMap { $0 }.min()
    }

    /// The events whose last attempt has failed.
    var failures: [BotHealth.Incident] {
        window.filter { $0.value.failures > 0 }.map {
            BotHealth.Incident(conversation: $0.key, at: $0.value.since, reason: $0.value.lastFailure)
        }
    }

    var backlog: EventBacklog {
        var backlog = EventBacklog()
        for pending in window.values {
            // Counts each pending message, and all pending changes of a conversation as one event.
            backlog.events += max(pending.end.seq, pending.position.seq).distance(after: pending.position.seq)
            if pending.position.rev < pending.end.rev { backlog.events += 1 }
            backlog.oldest = min(backlog.oldest ?? pending.since, pending.since)
        }
        return backlog
    }
}

extension Sizes {
    /// The most conversations of one receiver in memory.
    var eventWindow: Int { size(256) }
    /// Rows that one turn reads from the backlog (rule H12).
    var eventPage: Int { size(64) }
    fileprivate var eventJobs: Int { size(4) }
    fileprivate var jobEvents: Int { size(32) }
}
