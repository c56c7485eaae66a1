import Model
import Vocabulary

/// Decides when the author of a message is notified of reactions to it, and when browsers are told that an unread
/// message was edited or deleted.
///
/// Unlike notifications of messages, these are not replicated: those that wait are lost with the leadership. Reactions
/// to one message within the grace period cause one notification.
struct UpdatePushes: Sendable {
    private struct Key: Hashable, Comparable, Sendable {
        var row: PushKey
        var seq: Seq

        static func < (a: Key, b: Key) -> Bool { (a.row, a.seq) < (b.row, b.seq) }
    }

    private struct Entry: Sendable {
        /// The latest is last.
        var reactors: [UserID] = []
        /// Devices that were in the foreground at every reaction. Devices do not acknowledge reactions.
        var witnesses: Set<DeviceID>
        /// Devices that need no further attempt.
        var done: Set<DeviceID> = []
        var attempts = 0
        var retraction: PushJob.Retraction?
    }

    static let waitingMax = 4_096
    private static let inFlightMax = 16
    private static let reactorsMax = 8
    private static let backoffMilliseconds: [UInt64] = [2_000, 15_000, 60_000]

    private let partition: PartitionID
    private let rules: PushMachine.Rules
    private var waiting: [Key: Entry] = [:]
    private var inFlight: [Key: Entry] = [:]
    /// Has each key of `waiting` once.
    private var schedule = DueQueue<Key>()

    init(partition: PartitionID, rules: PushMachine.Rules) {
        self.partition = partition
        self.rules = rules
    }

    var isIdle: Bool { waiting.isEmpty }

    /// Takes a change that has reached this partition for the first time.
    mutating func note(_ update: UpdateEvent, foreground: Set<DeviceID>, now: Tick) {
        guard rules.isEnabled, let author = update.author, author != update.user,
            case .reaction(_?) = update.change
        else { return }
        let key = Key(row: PushKey(user: author, conversation: update.conversation), seq: update.seq)
        guard admit(key, now: now) else { return }
        var entry = waiting[key] ?? Entry(witnesses: foreground)
        entry.reactors = (entry.reactors.filter { $0 != update.user } + [update.user]).suffix(
            Self.reactorsMax)
        entry.witnesses.formIntersection(foreground)
        entry.done = []
        waiting[key] = entry
    }

    /// Takes a change of a message that `user` has not read, and whose notification may show the old text.
    mutating func retract<View: StateView>(
        _ update: UpdateEvent, for user: UserID, reader: ChatReader<View>, now: Tick
    ) {
        let key = Key(row: PushKey(user: user, conversation: update.conversation), seq: update.seq)
        let retraction: PushJob.Retraction
        switch update.change {
        case .edited where update.user != user: retraction = .edited
        case .deleted(.everyone) where update.user != user: retraction = .deleted
        case .deleted(.me) where update.user == user: retraction = .deleted
        // Hundreds can expire at once, and browsers allow few pushes that display nothing.
        case .deleted(.expired) where reader.pushOutbox(key.row)?.shown == update.seq: retraction = .deleted
        default: return
        }
        guard reader.pushRegistrations(of: user).contains(where: { $0.registration.isBrowser }),
            admit(key, now: now)
        else { return }
        waiting[key] = Entry(witnesses: [], retraction: retraction)
    }

    private mutating func admit(_ key: Key, now: Tick) -> Bool {
        if waiting[key] != nil { return true }
        guard waiting.count < Self.waitingMax else { return false }
        schedule.add(key, due: now + rules.graceMilliseconds)
        return true
    }

    /// The jobs that are due.
    mutating func take<View: StateView>(
        now: Moment, reader: ChatReader<View>, foreground: (UserID) -> Set<DeviceID>,
        isQuiet: (UserID) -> Bool
    ) -> [ChatDirective] {
        var directives: [ChatDirective] = []
        for _ in inFlight.count..<Self.inFlightMax {
            guard let key = schedule.take(now: now.tick) else { break }
            if inFlight[key] != nil {
                schedule.add(key, due: now.tick + 1_000)
                continue
            }
            let user = key.row.user
            guard let entry = waiting.removeValue(forKey: key),
                let row = reader.inboxRow(user, key.row.conversation), row.isMember
            else { continue }
            let isRetraction = entry.retraction != nil
            if isRetraction, row.read >= key.seq { continue }
            if isQuiet(user) || row.settings.isMuted(at: now.wall) {
                guard isRetraction, reader.pushOutbox(key.row)?.shown ?? .zero >= key.seq else { continue }
            }
            let informed = entry.done.union(entry.witnesses.intersection(foreground(user)))
            let devices = reader.pushRegistrations(of: user).filter {
                !informed.contains($0.device) && (!isRetraction || $0.registration.isBrowser)
            }
            var job = PushJob(
                partition: partition, key: key.row, kind: row.kind, title: row.title,
                devices: devices.map {
                    .init(id: $0.device, registration: $0.registration, after: key.seq.previous)
                },
                through: key.seq, badge: 0, isMuted: false, isClear: false)
            job.reactors = entry.reactors.filter { !reader.isBlocked($0, by: user) }
            job.retraction = entry.retraction
            guard job.isUpdate, !devices.isEmpty else { continue }
            inFlight[key] = entry
            directives.append(.notify(job))
        }
        return directives
    }

    mutating func finished(_ result: PushJobResult, now: Moment) -> [ChatDirective] {
        let key = Key(row: result.key, seq: result.through)
        guard var entry = inFlight.removeValue(forKey: key) else { return [] }
        var pause: UInt64?
        for device in result.devices {
            if case .retry(let wait) = device.ending {
                pause = max(pause ?? 0, wait ?? 0)
                continue
            }
            entry.done.insert(device.id)
        }
        // A later change of the same message takes the place of a retry.
        if let pause, let backoff = Self.backoffMilliseconds.dropFirst(entry.attempts).first,
            waiting[key] == nil, waiting.count < Self.waitingMax
        {
            entry.attempts += 1
            waiting[key] = entry
            schedule.add(key, due: now.tick + max(pause, backoff))
        }
        return result.removals(now: now)
    }
}

extension PushRegistration {
    fileprivate var isBrowser: Bool { if case .webpush = target { true } else { false } }
}
