import Model
import Placement
import Vocabulary

/// Delivers a partition's committed changes to the members' partitions, at least once (step 4 on the path of
/// a message). It keeps no queue, only the merged unacknowledged state for each conversation and target
/// partition.
///
/// Message bodies are sent once, for live sessions, which fetch a lost one from the conversation. Receipts
/// are resent until they are acknowledged, so a partition that has a rev also has all receipts before it.
///
/// An item for a small group lists its targets. For a large group it lists only members whose own data
/// changed, and the receiver adds the others from a member snapshot. So the cost of a message grows with
/// partitions, not members.
package struct FanoutMachine: Sendable {
    private let partitionCount: Int
    private let directMax: Int
    var outstanding: [ConversationID: Outstanding] = [:]
    /// Large groups with receipts that have not been counted for their senders yet.
    var uncounted: Set<ConversationID> = []
    /// The earliest time at which each group's next counts may be sent.
    var countsDue: [ConversationID: Tick] = [:]
    /// Destinations with unsent changes, in order of arrival.
    private var unsent: [Destination] = []
    /// Conversations that all targets have acknowledged, with the rev to record in the log.
    var finished: [ConversationID: Rev] = [:]

    private var nextResends = Tick.zero

    /// The scan of conversations that the previous leader left dirty; `nil` once it is complete.
    private var resumeScan: ResumeScan?

    private struct Destination: Hashable, Sendable {
        var conversation: ConversationID
        var partition: PartitionID
    }

    private struct ResumeScan: Sendable {
        /// The last conversation that was read.
        var after: ConversationID?
    }

    /// How long to wait for an acknowledgement: longer than a target partition may delay its commit. A new
    /// leader or link triggers a resend at once.
    package static let resendMilliseconds = InboxMerger.holdMilliseconds + 1_500
    /// The most rows to read in one turn (rule H12).
    private let rowsPerTurnMax: Int

    /// - Parameter directMax: the largest group for which fan-out items list the recipients explicitly.
    package init(partitionCount: Int, directMax: Int = Limits().fanoutDirectMax, sizes: Sizes = .usual) {
        rowsPerTurnMax = sizes.fanoutResumeRows
        self.partitionCount = partitionCount
        self.directMax = directMax
    }

    /// Whether every target has acknowledged everything, as far as this leader knows.
    package var isFullyAcknowledged: Bool { outstanding.isEmpty && resumeScan == nil }
    /// Whether the machine has no work until the next change.
    var isIdle: Bool {
        isFullyAcknowledged && unsent.isEmpty && finished.isEmpty && uncounted.isEmpty && countsDue.isEmpty
    }
    /// Whether the only timed work left is resending and recording progress. `unsent` needs no timer.
    var isWaiting: Bool { resumeScan == nil && uncounted.isEmpty && countsDue.isEmpty }
    /// Conversations with unacknowledged fan-out. An unfinished scan counts as one.
    package var outstandingCount: Int { outstanding.count + (resumeScan == nil ? 0 : 1) }

    /// Merges a committed change into the pending state of each target partition.
    ///
    /// - Parameter roster: a group's members; `nil` for a direct conversation.
    package mutating func committed(_ change: ConversationChange, roster: GroupRoster?) {
        finished[change.conversation] = nil
        // Removing the entry avoids a copy on write.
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

    /// Starts repeating the fan-out of all dirty conversations, one page at a time, after an election.
    package mutating func resume<View: StateView>(_ reader: ChatReader<View>) {
        if Mutant.plants(.outboxForgotten) { return }
        resumeScan = ResumeScan()
        continueResuming(reader)
    }

    /// Resumes the next page of dirty conversations.
    package mutating func continueResuming<View: StateView>(_ reader: ChatReader<View>) {
        guard let place = resumeScan else { return }
        // Each conversation costs at least three rows.
        let limit = rowsPerTurnMax / 3
        let ids = reader.dirtyConversations(after: place.after, limit: limit)
        var rows = 0
        for id in ids {
            resumeScan = ResumeScan(after: id)
            if outstanding[id] == nil { rows += queueRepair(of: id, reader: reader) }
            if rows >= rowsPerTurnMax { return }
        }
        if ids.count < limit { resumeScan = nil }
    }

    /// Resumes a conversation that the scan has not reached yet. Call it before `committed`, or the
    /// conversation could be marked clean while the previous leader's fan-out is incomplete.
    package mutating func resumeIfNeeded<View: StateView>(_ id: ConversationID, reader: ChatReader<View>) {
        guard let place = resumeScan, outstanding[id] == nil, place.after.map({ $0 < id }) ?? true else {
            return
        }
        _ = queueRepair(of: id, reader: reader)
    }

    /// Queues a repair item, without message bodies, for all members. Returns the number of rows read.
    private mutating func queueRepair<View: StateView>(of id: ConversationID, reader: ChatReader<View>) -> Int
    {
        guard let record = reader.conversation(id) else { return 1 }
        let last = reader.view.message(id, record.head, hash60: record.hash60)
        let members = reader.members(of: id)
        var change = ConversationChange(id, record, message: last, members: members, audience: .none)
        if record.isHeadGone { change.clearPreview(of: record) }
        committed(change, roster: nil)
        outstanding[id]?.becomeRepair()
        return 3 + members.count
    }

    /// Resends these partitions' unacknowledged items at the next tick. Returns whether there are any.
    @discardableResult
    package mutating func resend(to isConcerned: (PartitionID) -> Bool) -> Bool {
        var owed: [Destination] = []
        for (id, entry) in outstanding {
            for partition in entry.pending.keys where isConcerned(partition) {
                owed.append(Destination(conversation: id, partition: partition))
            }
        }
        for place in owed { outstanding[place.conversation]?.pending[place.partition]?.dueAt = .zero }
        if !owed.isEmpty { nextResends = .zero }
        return !owed.isEmpty
    }

    /// Handles a target partition's acknowledgement that it has committed its inbox rows.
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

    /// Takes the new items, one for each conversation and target partition.
    package mutating func takeItems(now: Tick) -> [FanoutItem] {
        var items: [FanoutItem] = []
        takeItems(now: now, into: &items)
        return items
    }

    mutating func takeItems(now: Tick, into items: inout [FanoutItem]) {
        for place in unsent {
            if let item = takeItem(for: place, now: now) { items.append(item) }
        }
        unsent.removeAll(keepingCapacity: true)
    }

    /// Takes the items that have been unacknowledged for `resendMilliseconds`.
    package mutating func takeResends(now: Tick) -> [FanoutItem] {
        guard now >= nextResends, !Mutant.plants(.resendSkipped) else { return [] }
        nextResends = now + 1_000
        var due: [Destination] = []
        for (id, entry) in outstanding {
            for (partition, pending) in entry.pending where !pending.isQueued && pending.dueAt <= now {
                due.append(Destination(conversation: id, partition: partition))
            }
        }
        due.sort { ($0.conversation, $0.partition) < ($1.conversation, $1.partition) }
        return due.compactMap { takeItem(for: $0, now: now) }
    }

    /// Takes the revs that all targets have acknowledged, for the log. Losing them only repeats some fan-out.
    package mutating func takeProgress() -> [FanoutMark] {
        let marks = finished.keys.sorted().compactMap { id in
            finished[id].map { FanoutMark(conversation: id, rev: $0) }
        }
        finished.removeAll(keepingCapacity: true)
        return marks
    }

    mutating func queue(_ entry: inout Outstanding, _ id: ConversationID) {
        entry.unqueued.sort()
        for partition in entry.unqueued { unsent.append(Destination(conversation: id, partition: partition)) }
        entry.unqueued.removeAll(keepingCapacity: true)
    }

    private mutating func takeItem(for place: Destination, now: Tick) -> FanoutItem? {
        outstanding[place.conversation]?.take(place.conversation, place.partition, now: now)
    }
}

extension Sizes {
    /// A conversation costs three rows, so fewer would resume none.
    var fanoutResumeRows: Int { size(1_000, tiny: 3...9) }
}
