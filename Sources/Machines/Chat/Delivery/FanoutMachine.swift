import Model
import Placement
import Vocabulary

/// Drives committed changes of one led partition's conversations into the users' inboxes, at least once and
/// without a queue: what is kept is, per conversation and target partition, the merged state that it has not
/// acknowledged.
///
/// Bodies travel once: they are for live sessions, and a lost one is read from the conversation. Receipts
/// travel until they are acknowledged, so whoever has a change of some rev has all receipts before it.
/// Small groups name their targets. Of large ones only those are named whose own part changed; the receiving
/// leader knows the others from a snapshot of the members, so that a message costs the number of partitions and
/// not of members.
package struct FanoutMachine: Sendable {
    private let partitionCount: Int
    private let directMax: Int
    var outstanding: [ConversationID: Outstanding] = [:]
    /// Large groups with receipts that their senders were not told the counts of.
    var uncounted: Set<ConversationID> = []
    /// When the next counts of a group may go out.
    var countsDue: [ConversationID: Tick] = [:]
    /// What has news to send, in the order it came.
    private var fresh: [Place] = []
    /// Conversations whose targets have all acknowledged; written down lazily.
    var finished: [ConversationID: Rev] = [:]

    private var nextResends = Tick.zero

    /// The rest of what an earlier leader may not have finished.
    private var inherited: Inherited?

    private struct Place: Hashable, Sendable {
        var conversation: ConversationID
        var partition: PartitionID
    }

    private struct Inherited: Sendable {
        /// The last conversation that was read.
        var after: ConversationID?
    }

    /// Longer than a target holds its rows. A new leader or a new link does not wait for this.
    package static let resendMilliseconds = InboxMerger.holdMilliseconds + 1_500
    /// Rows of the state that are read in one turn (rule H12).
    package static let rowsRead = 1_000

    /// - Parameter directMax: members of a group that are named.
    package init(partitionCount: Int, directMax: Int = Limits().fanoutDirectMax) {
        self.partitionCount = partitionCount
        self.directMax = directMax
    }

    /// Whether every target has acknowledged everything, as far as this leader knows.
    package var isQuiet: Bool { outstanding.isEmpty && inherited == nil }
    /// Whether only news can give it something to do.
    var isAtRest: Bool {
        isQuiet && fresh.isEmpty && finished.isEmpty && uncounted.isEmpty && countsDue.isEmpty
    }
    /// Whether it only waits for acknowledgements, and to note what has all of them.
    /// `fresh` does not count: it leaves at the end of the turn.
    var isWaiting: Bool { inherited == nil && uncounted.isEmpty && countsDue.isEmpty }
    /// Conversations that some target has not acknowledged, as far as they are read.
    package var outstandingCount: Int { outstanding.count + (inherited == nil ? 0 : 1) }

    /// Takes a committed change.
    ///
    /// - Parameter roster: a group's members; `nil` for a direct conversation.
    package mutating func committed(_ change: ConversationChange, roster: GroupRoster?) {
        finished[change.conversation] = nil
        // Taken out, so that it is changed in place.
        var entry = outstanding.removeValue(forKey: change.conversation) ?? Outstanding(change)
        entry.header.merge(change)
        for member in change.members {
            let partition = PartitionID.of(member.user, count: partitionCount)
            var target = FanoutItem.Target(member, head: change.head)
            target.earlierChanged = member.earlierSeqs(in: change)
            entry[partition].add(target, change)
        }
        if case .countedAfter(let seq) = change.audience {
            entry.uncountedAfter = min(entry.uncountedAfter ?? seq, seq)
            uncounted.insert(change.conversation)
        } else if let roster, change.audience == .everyone, change.memberCount > directMax {
            entry.addMembers(change, roster)
        } else if let roster, change.audience != .none {
            let named = Set(change.members.map(\.user))
            for (partition, users) in roster.byPartition {
                entry.add(users.filter { !named.contains($0) }, change, roster, to: partition)
            }
        }
        if entry.isDone {
            finished[change.conversation] = entry.header.rev
            return
        }
        queue(&entry, change.conversation)
        outstanding[change.conversation] = entry
    }

    /// Begins as leader: every conversation that may have unacknowledged targets is driven again, some now and the
    /// rest with every `readOn`.
    package mutating func resume<View: StateView>(_ reader: ChatReader<View>) {
        if Mutant.plants(.outboxForgotten) { return }
        inherited = Inherited()
        readOn(reader)
    }

    /// Takes up some more of what an earlier leader may not have finished.
    package mutating func readOn<View: StateView>(_ reader: ChatReader<View>) {
        guard let place = inherited else { return }
        // One conversation takes three rows at least.
        let limit = Self.rowsRead / 3
        let ids = reader.dirtyConversations(after: place.after, limit: limit)
        var rows = 0
        for id in ids {
            inherited = Inherited(after: id)
            if outstanding[id] == nil { rows += takeUp(id, reader) }
            if rows >= Self.rowsRead { return }
        }
        if ids.count < limit { inherited = nil }
    }

    /// Before a change of a conversation is committed: what an earlier leader owes its targets is driven with it, or
    /// the conversation would seem finished too early.
    package mutating func takeUpInherited<View: StateView>(_ id: ConversationID, _ reader: ChatReader<View>) {
        guard let place = inherited, outstanding[id] == nil, place.after.map({ $0 < id }) ?? true else {
            return
        }
        _ = takeUp(id, reader)
    }

    /// Drives rows without bodies to all targets; returns how many rows were read.
    private mutating func takeUp<View: StateView>(_ id: ConversationID, _ reader: ChatReader<View>) -> Int {
        guard let record = reader.conversation(id) else { return 1 }
        let last = reader.view.message(id, record.head, hash60: record.hash60)
        let members = reader.members(of: id)
        var change = ConversationChange(id, record, message: last, members: members, audience: .none)
        if record.isHeadGone { change.showsNothing(of: record) }
        committed(change, roster: nil)
        outstanding[id]?.becomeRepair()
        return 3 + members.count
    }

    /// What these target partitions have not acknowledged goes out again at the next tick. Returns whether there is any.
    @discardableResult
    package mutating func resend(to isConcerned: (PartitionID) -> Bool) -> Bool {
        var owed: [Place] = []
        for (id, entry) in outstanding {
            for partition in entry.pending.keys where isConcerned(partition) {
                owed.append(Place(conversation: id, partition: partition))
            }
        }
        for place in owed { outstanding[place.conversation]?.pending[place.partition]?.dueAt = .zero }
        if !owed.isEmpty { nextResends = .zero }
        return !owed.isEmpty
    }

    /// A target partition has committed its rows.
    package mutating func acknowledged(_ ack: FanoutAck) {
        guard let pending = outstanding[ack.conversation]?.pending[ack.partition], ack.rev >= pending.rev
        else {
            return
        }
        outstanding[ack.conversation]?.pending[ack.partition] = nil
        if Mutant.plants(.outboxScalar) { outstanding[ack.conversation]?.pending = [:] }
        if outstanding[ack.conversation]?.isDone == true {
            finished[ack.conversation] = outstanding.removeValue(forKey: ack.conversation)?.header.rev
        }
    }

    /// News to send now, each place once.
    package mutating func takeItems(now: Tick) -> [FanoutItem] {
        var items: [FanoutItem] = []
        takeItems(now: now, into: &items)
        return items
    }

    mutating func takeItems(now: Tick, into items: inout [FanoutItem]) {
        for place in fresh {
            if let item = take(place, now: now) { items.append(item) }
        }
        fresh.removeAll(keepingCapacity: true)
    }

    /// What nobody has acknowledged for `resendMilliseconds`.
    package mutating func takeResends(now: Tick) -> [FanoutItem] {
        guard now >= nextResends, !Mutant.plants(.resendSkipped) else { return [] }
        nextResends = now + 1_000
        var due: [Place] = []
        for (id, entry) in outstanding {
            for (partition, pending) in entry.pending where !pending.isQueued && pending.dueAt <= now {
                due.append(Place(conversation: id, partition: partition))
            }
        }
        due.sort { ($0.conversation, $0.partition) < ($1.conversation, $1.partition) }
        return due.compactMap { take($0, now: now) }
    }

    /// Conversations that are clean now; lose them, and a later leader drives a little more than it must.
    package mutating func takeProgress() -> [FanoutMark] {
        let marks = finished.keys.sorted().compactMap { id in
            finished[id].map { FanoutMark(conversation: id, rev: $0) }
        }
        finished.removeAll(keepingCapacity: true)
        return marks
    }

    mutating func queue(_ entry: inout Outstanding, _ id: ConversationID) {
        entry.unqueued.sort()
        for partition in entry.unqueued { fresh.append(Place(conversation: id, partition: partition)) }
        entry.unqueued.removeAll(keepingCapacity: true)
    }

    private mutating func take(_ place: Place, now: Tick) -> FanoutItem? {
        outstanding[place.conversation]?.take(place.conversation, place.partition, now: now)
    }
}
