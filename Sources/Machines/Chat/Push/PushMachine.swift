import Model
import Vocabulary

/// Decides which push notifications to send, and when, on the leader of a users' partition. It first waits
/// for a grace period, in which a connected device would acknowledge the message. Each device is notified
/// once per message. A failing provider is retried with backoff, and delays only its own devices.
///
/// Pending notifications are stored in the replicated outbox. This machine holds only their schedule, so a
/// new leader calls `resume` and loses nothing. The shell handles providers, message bodies and time zones.
package struct PushMachine: Sendable {
    package struct Rules: Hashable, Sendable {
        package var isEnabled: Bool
        /// A device that acknowledges within this time gets no notification.
        package var graceMilliseconds: UInt64
        /// Messages older than this cause no notification.
        package var lifetimeMilliseconds: UInt64

        package init(isEnabled: Bool, graceMilliseconds: UInt64, lifetimeMilliseconds: UInt64) {
            self.isEnabled = isEnabled
            self.graceMilliseconds = graceMilliseconds
            self.lifetimeMilliseconds = lifetimeMilliseconds
        }

        package static let off = Rules(isEnabled: false, graceMilliseconds: 0, lifetimeMilliseconds: 0)
    }

    private let partition: PartitionID
    private let rules: Rules
    private var waiting: [PushKey: Waiting] = [:]
    /// When each key of `waiting` is due.
    private var schedule = DueQueue<PushKey>()
    /// Outbox rows whose job is running, or whose job's result is not applied yet.
    private var inFlight: [PushKey: Waiting] = [:]
    private var running: Set<PushKey> = []
    var marks = WaitingMarks()

    fileprivate struct Waiting: Hashable, Sendable {
        var dueAt: Tick
        /// The last message when the grace period began. Later messages have not had a full grace period at
        /// `dueAt`.
        var lastAtGraceStart: Seq?
        /// Failed attempts to clear notifications.
        var clears = 0
        /// The last message that each device was notified of, kept while other devices are retried.
        var notified: [DeviceID: Seq] = [:]
        /// The seq up to which each device needs no more notifications.
        var done: [DeviceID: Seq] = [:]
        var retries: [DeviceID: Retry] = [:]
        /// The last seq of the running job. `nextDueAt` is when the messages that arrived since are due.
        var jobThrough = Seq.zero
        var nextDueAt: Tick?
        /// The running job clears notifications, and messages wait behind it.
        var hasMessagesAfterClear = false
    }

    /// The backoff of a device whose provider failed.
    fileprivate struct Retry: Hashable, Sendable {
        /// Consecutive attempts in which the provider accepted nothing.
        var attempt: Int
        var dueAt: Tick
    }

    /// The most concurrent jobs of one partition. `waitingMax` limits the outbox rows in memory.
    private let inFlightMax: Int
    private let waitingMax: Int
    /// The most outbox rows to read in one turn (rule H12).
    private let rowsPerTurnMax: Int

    /// Caches users' badge counts for one turn, and limits the rows read for them (rule H12).
    private struct Badges {
        var rowsLeft = 1_000
        /// Users without a valid stored unread total, whose badges were counted from their conversation
        /// lists.
        private(set) var uncounted: [UserID] = []
        private var known: [UserID: Int] = [:]

        mutating func count<View: StateView>(
            of user: UserID, pending: [InboxRow], at time: Timestamp, _ reader: ChatReader<View>
        ) -> Int {
            if let badge = known[user] { return badge }
            if let badge = reader.storedBadge(of: user, pending: pending, at: time) {
                rowsLeft -= pending.count
                known[user] = badge
                return badge
            }
            uncounted.append(user)
            let badge = reader.badge(of: user, pending: pending, at: time)
            rowsLeft -= badge.rows
            known[user] = badge.unread
            return badge.unread
        }
    }

    /// Rows were skipped because `waiting` was full. The outbox is scanned again as soon as there is room.
    private var hasSkippedRows = false
    /// The scan of the outbox that the previous leader left; `nil` once it is complete.
    private var resumeScan: ResumeScan?

    private struct ResumeScan: Sendable {
        /// The last row that was read.
        var after: PushKey?
    }
    private static let backoffMilliseconds: [UInt64] = [1_000, 2_000, 5_000, 15_000, 60_000, 300_000]

    package init(partition: PartitionID, rules: Rules, sizes: Sizes = .usual) {
        (inFlightMax, waitingMax, rowsPerTurnMax) = (sizes.pushJobs, sizes.pushWindow, sizes.pushPage)
        self.partition = partition
        self.rules = rules
    }

    var isEnabled: Bool { rules.isEnabled }
    package var isIdle: Bool { waiting.isEmpty && !hasSkippedRows && resumeScan == nil }
    package var count: Int { waiting.count + inFlight.count }

    /// Milliseconds until a job is due, or finished jobs must be recorded in the log.
    func millisecondsUntilDue(now: Tick) -> UInt64 {
        if hasSkippedRows || resumeScan != nil { return 0 }
        return min(
            marks.millisecondsUntilDue(now: now), waiting.isEmpty ? .max : schedule.next?.since(now) ?? 0)
    }

    /// Starts scanning the outbox after an election. Reads one page now, and another with every `takeDueJobs`.
    package mutating func resume<View: StateView>(_ reader: ChatReader<View>, now: Tick) {
        if Mutant.plants(.pushNotResumed) { return }
        guard rules.isEnabled else { return }
        hasSkippedRows = false
        resumeScan = ResumeScan()
        continueResuming(reader, now: now)
    }

    private mutating func continueResuming<View: StateView>(_ reader: ChatReader<View>, now: Tick) {
        guard let place = resumeScan, waiting.count < waitingMax else { return }
        // A whole page even if there is little room, because most of its rows may be in the window already.
        let page = reader.pushOutbox(after: place.after, limit: rowsPerTurnMax)
        resumeScan = page.last.map { ResumeScan(after: $0) }
        for key in page.keys where waiting[key] == nil && inFlight[key] == nil {
            startGrace(key, now: now, reader: reader)
            if waiting.count < waitingMax { continue }
            resumeScan = ResumeScan(after: key)
            return
        }
    }

    /// Schedules outbox rows that have new work.
    package mutating func note<View: StateView>(_ keys: [PushKey], now: Tick, reader: ChatReader<View>) {
        guard rules.isEnabled else { return }
        for key in keys {
            if let entry = inFlight[key] {
                inFlight[key]?.nextDueAt = entry.nextDueAt ?? now + rules.graceMilliseconds
                if !running.contains(key) { marks.hurry() }
                continue
            }
            if let entry = waiting[key] {
                // One device's backoff must not delay new messages for the other devices.
                guard entry.dueAt > now + rules.graceMilliseconds else { continue }
                waiting[key]?.dueAt = now + rules.graceMilliseconds
                schedule.add(key, due: now + rules.graceMilliseconds)
                continue
            }
            if waiting.count < waitingMax {
                startGrace(key, now: now, reader: reader)
            } else {
                hasSkippedRows = true
            }
        }
    }

    private mutating func startGrace<View: StateView>(_ key: PushKey, now: Tick, reader: ChatReader<View>) {
        wait(
            Waiting(dueAt: now + rules.graceMilliseconds, lastAtGraceStart: reader.pushOutbox(key)?.through),
            for: key)
    }

    private mutating func wait(_ entry: Waiting, for key: PushKey) {
        waiting[key] = entry
        schedule.add(key, due: entry.dueAt)
    }

    /// Takes the jobs that are due. For a due row that needs no notification, it queues a `PushedMark`
    /// instead.
    /// - Parameter isQuiet: whether the user wants no notifications at this time.
    package mutating func takeDueJobs<View: StateView>(
        now: Moment, reader: ChatReader<View>, pending: (UserID) -> [InboxRow],
        positions: (UserID) -> UserMachine.Positions, isQuiet: (UserID) -> Bool
    ) -> [ChatDirective] {
        if hasSkippedRows, resumeScan == nil { (hasSkippedRows, resumeScan) = (false, ResumeScan()) }
        continueResuming(reader, now: now.tick)
        var directives: [ChatDirective] = []
        var slots = inFlightMax - running.count
        var badges = Badges()
        while slots > 0, badges.rowsLeft > 0, let key = schedule.popDue(now: now.tick) {
            guard var entry = waiting[key], entry.dueAt <= now.tick else { continue }
            slots -= 1
            waiting[key] = nil
            guard var record = reader.pushOutbox(key) else { continue }
            entry.nextDueAt = nil
            if let last = entry.lastAtGraceStart.take(), last < record.through, entry.retries.isEmpty,
                Self.keepsUp(key, through: last, positions(key.user), reader)
            {
                // Later messages stay in the outbox, and get their own grace period.
                record.through = last
                entry.nextDueAt = now.tick + rules.graceMilliseconds
            }
            let rows = pending(key.user)
            let job = job(
                key, record, &entry, now: now, reader: reader, rows: rows, positions: positions(key.user),
                isQuiet: isQuiet(key.user))
            if job == nil, let first = entry.firstRetry {
                entry.dueAt = first
                wait(entry, for: key)
                continue
            }
            entry.jobThrough = job?.through ?? .zero
            entry.hasMessagesAfterClear = job?.isClear == true && record.isWaiting
            inFlight[key] = entry
            if var job {
                job.badge = badges.count(of: key.user, pending: rows, at: now.wall, reader)
                running.insert(key)
                directives.append(.notify(job))
            } else {
                let mark = PushedMark(
                    user: key.user, conversation: key.conversation,
                    through: max(record.through, record.from.previous),
                    shown: entry.notified.values.max() ?? .zero, isCleared: record.isClearDue)
                marks.add(mark, isUrgent: entry.nextDueAt != nil, now: now.tick)
            }
        }
        return directives + badges.uncounted.flatMap { countUnread(of: $0, now: now) }
    }

    /// Proposes to count the user's unread messages, so that later badges need only one row.
    func countUnread(of user: UserID, now: Moment) -> [ChatDirective] {
        rules.isEnabled ? [.propose(.countUnread(user, at: now.wall))] : []
    }

    /// Whether a device with a push registration has acknowledged `seq`. It will then probably acknowledge
    /// later messages too.
    private static func keepsUp<View: StateView>(
        _ key: PushKey, through seq: Seq, _ positions: UserMachine.Positions, _ reader: ChatReader<View>
    ) -> Bool {
        reader.pushRegistrations(of: key.user).contains { positions($0.device, key.conversation).seq >= seq }
    }

    /// Builds a row's job. Returns `nil` if no device needs a notification now; `entry.retries` then has
    /// those that are backing off.
    private func job<View: StateView>(
        _ key: PushKey, _ record: PushOutboxRecord, _ entry: inout Waiting, now: Moment,
        reader: ChatReader<View>, rows: [InboxRow], positions: UserMachine.Positions, isQuiet: Bool
    ) -> PushJob? {
        let later = rows.first { $0.conversation == key.conversation }
        // Retries are rebuilt below, which drops those of devices that need nothing more.
        let retries = entry.retries
        entry.retries = [:]
        guard var row = reader.inboxRow(key.user, key.conversation) ?? later else { return nil }
        if let later { row.merge(later) }
        let registrations = reader.pushRegistrations(of: key.user)
        let isClear = record.isClearDue || record.shown > .zero && row.read >= record.shown
        var job = PushJob(
            partition: partition, key: key, kind: row.kind, title: row.title, devices: [],
            through: isClear ? min(record.shown, row.read) : record.through, badge: 0,
            isMuted: row.settings.isMuted(at: now.wall), isClear: isClear)
        if row.kind == .group {
            job.mayHaveBlocked = reader.hasBlocks(key.user)
        }
        if isClear {
            entry.retries = retries
            job.devices = registrations.map {
                .init(id: $0.device, registration: $0.registration, after: record.shown)
            }
            if !job.devices.isEmpty { return job }
            entry.retries = [:]
            return nil
        }
        if Mutant.plants(.pushMuted) { job.isMuted = false }
        if row.kind == .direct, let peer = row.peer, reader.isBlocked(peer, by: key.user) { return nil }
        let age = now.wall.since(record.at)
        guard row.isMember, !isQuiet, age <= Int64(rules.lifetimeMilliseconds) else { return nil }
        let start = max(record.from.previous, row.read)
        for (device, registration) in registrations {
            let position =
                Mutant.plants(.pushPositionIgnored) ? .zero : positions(device, key.conversation).seq
            let dealtWith = max(entry.notified[device] ?? .zero, entry.done[device] ?? .zero)
            let after = max(start, position, dealtWith)
            guard after < record.through else { continue }
            entry.retries[device] = retries[device]
            if let retry = retries[device], retry.dueAt > now.tick { continue }
            job.devices.append(.init(id: device, registration: registration, after: after))
        }
        return job.devices.isEmpty ? nil : job
    }

    /// Handles a finished job: queues a `PushedMark` if all devices are done, and otherwise schedules a
    /// retry.
    package mutating func finished(_ result: PushJobResponse, now: Moment) -> [ChatDirective] {
        guard running.remove(result.key) != nil, var entry = inFlight[result.key] else { return [] }
        var directives: [ChatDirective] = []
        var clearPause: UInt64?
        for device in result.devices {
            if Mutant.plants(.pushToldForgotten) { (entry.notified, entry.done) = ([:], [:]) }
            let before = entry.notified[device.id] ?? .zero
            entry.notified[device.id] = max(before, device.notified)
            switch device.status {
            case .done:
                entry.retries[device.id] = nil
                if !result.isClear {
                    entry.done[device.id] = max(entry.done[device.id] ?? .zero, result.through)
                }
            case .dead:
                entry.retries[device.id] = nil
                let change = AccountChange.removePush(device.id, registeredUpTo: device.registeredAt)
                directives.append(
                    .propose(
                        .account(
                            AccountCommand(user: result.key.user, change: change, at: now.wall))))
            case .retry(let afterMilliseconds):
                // The backoff restarts if the provider accepted any notification.
                let known = result.isClear ? entry.clears : entry.retries[device.id]?.attempt ?? 0
                let attempt = device.notified > before ? 0 : known
                let step = min(attempt, Self.backoffMilliseconds.count - 1)
                let pause = max(afterMilliseconds ?? 0, Self.backoffMilliseconds[step])
                if result.isClear {
                    clearPause = max(clearPause ?? 0, pause)
                } else {
                    entry.retries[device.id] = Retry(attempt: attempt + 1, dueAt: now.tick + pause)
                }
            }
        }
        // A job that clears notifications is best effort, so it is retried only three times.
        if let clearPause, entry.clears < 3 {
            entry.clears += 1
            entry.dueAt = now.tick + clearPause
        } else if !result.isClear, let first = entry.firstRetry {
            // New messages are due after their grace period. The rest of a truncated job is due now.
            let rest = result.through < entry.jobThrough ? now.tick : nil
            entry.dueAt = [first, entry.nextDueAt, rest].compactMap(\.self).min() ?? first
        } else {
            mark(result, entry, now: now.tick)
            return directives
        }
        inFlight[result.key] = nil
        wait(entry, for: result.key)
        return directives
    }

    /// Queues a `PushedMark`, which records in the log that a job is done for all of its devices.
    private mutating func mark(_ result: PushJobResponse, _ entry: Waiting, now: Tick) {
        // Keeps the devices' progress, in case the `PushedMark` cannot be proposed.
        inFlight[result.key] = entry
        let shown = result.isClear ? .zero : entry.notified.values.max() ?? .zero
        let mark = PushedMark(
            user: result.key.user, conversation: result.key.conversation,
            through: result.through, shown: shown, isCleared: result.isClear)
        let hasMore =
            entry.nextDueAt != nil || entry.hasMessagesAfterClear || result.through < entry.jobThrough
        marks.add(mark, isUrgent: hasMore, now: now)
    }

    /// Handles applied `PushedMark`s, and schedules the rows that still have work.
    package mutating func applied<View: StateView>(
        _ marks: [PushKey], left: [PushKey], now: Tick, reader: ChatReader<View>
    ) {
        for key in marks {
            guard let entry = inFlight.removeValue(forKey: key), left.contains(key) else { continue }
            // The row keeps its place even if `waiting` is full, or its devices would be notified twice.
            startGrace(key, now: now, reader: reader)
            // The job may only have cleared notifications, so remember which messages were already notified.
            waiting[key]?.keep(entry)
        }
        note(left, now: now, reader: reader)
    }

    /// Reschedules the rows whose `PushedMark`s could not be proposed.
    package mutating func refused(_ marks: [PushedMark], now: Tick) {
        for mark in marks {
            let key = PushKey(user: mark.user, conversation: mark.conversation)
            guard var entry = inFlight.removeValue(forKey: key) else { continue }
            entry.dueAt = now + 1_000
            wait(entry, for: key)
        }
    }
}

extension PushMachine.Waiting {
    fileprivate var firstRetry: Tick? { retries.values.map(\.dueAt).min() }

    fileprivate mutating func keep(_ before: Self) {
        notified = before.notified
        done = before.done
        retries = before.retries
    }
}

extension Sizes {
    fileprivate var pushJobs: Int { size(16) }
    package var pushWindow: Int { size(65_536, tiny: 2...8) }
    var pushPage: Int { size(256) }
}
