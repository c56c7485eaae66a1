import Model
import Vocabulary

extension FanoutMachine {
    /// The changes of one conversation that its members' partitions have not acknowledged yet.
    struct Outstanding: Sendable {
        var header: Header
        var pending: [PartitionID: Pending] = [:]
        /// Partitions that are affected by the current change, but are not in the queue yet.
        var unqueued: [PartitionID] = []
        /// In a large group, members who sent a message after this seq still need updated receipt counts.
        var uncountedAfter: Seq?
        var isDone: Bool { pending.isEmpty && uncountedAfter == nil }

        init(_ change: ConversationChange) { header = Header(change) }

        subscript(partition: PartitionID) -> Pending {
            get { pending[partition] ?? Pending() }
            _modify {
                if !exchange(&pending[partition, default: Pending()].isQueued, with: true) {
                    unqueued.append(partition)
                }
                yield &pending[partition, default: Pending()]
            }
        }

        mutating func take(_ id: ConversationID, _ partition: PartitionID, now: Tick) -> FanoutItem? {
            pending[partition]?.take(header, id, partition, now: now)
        }

        /// Adds as targets those `users` who are in the change's audience.
        mutating func add(
            _ users: [UserID], _ change: ConversationChange, _ roster: GroupRoster, to partition: PartitionID
        ) {
            let concerned = users.filter { user in
                roster.members[user].map { change.concerns($0) } ?? false
            }
            guard !concerned.isEmpty else { return }
            self[partition].add(concerned.compactMap { roster.members[$0] }, change)
        }

        /// Targets all members without listing them, in every partition that has some. Those partitions'
        /// leaders expand the list from `MemberSnapshots`.
        mutating func addMembers(_ change: ConversationChange, _ roster: GroupRoster) {
            for (partition, _) in roster.byPartition { self[partition].addMembers(change) }
            if !change.updates.isEmpty {
                // A member snapshot has only the latest membership period, so list members explicitly if the
                // change affects an earlier period.
                for member in roster.members.values where !member.earlierSeqs(in: change).isEmpty {
                    let partition = PartitionID.of(member.user, count: roster.partitionCount)
                    if change.concerns(member) { self[partition].add([member], change) }
                }
            }
            // Members who have hidden the last message must be listed, so that they get no preview of it. A
            // new message makes that unnecessary.
            guard change.message == nil else { return }
            for member in roster.members.values where member.hides(head: change.head) {
                let partition = PartitionID.of(member.user, count: roster.partitionCount)
                if change.concerns(member) { self[partition].add([member], change) }
            }
        }

        mutating func becomeRepair() {
            for partition in pending.keys { pending[partition]?.becomeRepair() }
        }
    }

    /// The fields that are the same for all partitions, each with its latest value.
    struct Header: Sendable {
        var kind: ConversationKind
        var pair: [UserID]
        var title: String
        var memberEpoch: UInt64
        var head: Seq
        var rev: Rev
        var headOrdinal: Ordinal
        var lastAt: Timestamp
        var preview: String
        var previewRev: Rev

        init(_ change: ConversationChange) {
            kind = change.kind
            pair = change.pair
            title = change.title
            memberEpoch = change.memberEpoch
            head = change.head
            rev = change.rev
            headOrdinal = change.headOrdinal
            lastAt = change.lastAt
            preview = change.preview
            previewRev = change.previewRev
        }

        mutating func merge(_ change: ConversationChange) {
            title = change.title
            memberEpoch = change.memberEpoch
            head = max(head, change.head)
            rev = max(rev, change.rev)
            headOrdinal = max(headOrdinal, change.headOrdinal)
            if change.previewRev > previewRev {
                lastAt = change.lastAt
                preview = change.preview
                previewRev = change.previewRev
            }
        }
    }

    /// Everything that one partition has not acknowledged, so that one acknowledgement covers all of it.
    struct Pending: Sendable {
        var rev: Rev = .zero
        /// Ordered by user.
        private var targets: [FanoutItem.Target] = []
        /// Set if all members in the partition are targets: the last seq that they may see.
        var membersHead: Seq?
        /// Messages that have not been sent yet.
        var messages: [MessageRecord] = []
        /// The latest receipt for each member and status.
        var statuses: [StatusKey: StatusEvent] = [:]
        /// The latest change for each message, kind and user.
        var updates: [UpdateKey: UpdateEvent] = [:]
        /// Bytes of the texts in `messages` and `updates`.
        private var textBytes = 0
        /// Set if a new leader does not know all earlier receipts, or if the events exceed the limits. No
        /// events are sent until the partition acknowledges. Sessions then catch up, instead of assuming that
        /// they have every event.
        var isRepair = false
        /// The partition is in the queue, or in `unqueued`.
        var isQueued = false
        var dueAt: Tick = .zero

        mutating func add(_ target: FanoutItem.Target, _ change: ConversationChange) {
            var target = target
            if target.isMember { target.markOrdinal = max(target.markOrdinal, change.unreadFloor) }
            merge(target)
            note(change)
        }

        mutating func addMembers(_ change: ConversationChange) {
            membersHead = max(membersHead ?? .zero, change.head)
            note(change)
        }

        mutating func add(_ members: [ConversationMember], _ change: ConversationChange) {
            for member in members {
                var target = FanoutItem.Target(
                    user: member.user, markOrdinal: change.unreadFloor, read: .zero, isMember: true,
                    head: change.head)
                target.first = member.firstDelivered
                target.earlierChanged = member.earlierSeqs(in: change)
                target.cleared = member.cleared
                target.isHeadHidden = member.hides(head: change.head)
                merge(target)
            }
            note(change)
        }

        /// Adds the counts for one sender, as of `rev`.
        mutating func add(_ target: FanoutItem.Target, asOf rev: Rev) {
            merge(target)
            self.rev = max(self.rev, rev)
        }

        private mutating func merge(_ target: FanoutItem.Target) {
            var (place, end) = (0, targets.count)
            while place < end {
                let middle = (place + end) / 2
                if targets[middle].user < target.user { place = middle + 1 } else { end = middle }
            }
            guard place < targets.count, targets[place].user == target.user else {
                return targets.insert(target, at: place)
            }
            var known = targets[place]
            known.markOrdinal = max(known.markOrdinal, target.markOrdinal)
            known.read = max(known.read, target.read)
            known.isMember = target.isMember
            if target.head >= known.head {
                known.isHeadHidden = target.isHeadHidden
                known.first = target.first
            }
            known.head = max(known.head, target.head)
            if !target.earlierChanged.isEmpty, !isRepair {
                known.earlierChanged = Set(known.earlierChanged + target.earlierChanged).sorted()
            }
            known.counts = target.counts ?? known.counts
            known.cleared = max(known.cleared, target.cleared)
            targets[place] = known
        }

        private mutating func note(_ change: ConversationChange) {
            // The change may already be included, through another target or because a new leader read later
            // state.
            if rev >= change.rev { return }
            rev = change.rev
            if isRepair { return }
            if let message = change.message {
                messages.append(message)
                textBytes += message.textBytes
            }
            for status in change.statuses { statuses[StatusKey(status)] = status }
            for update in change.updates {
                // An edit is resent until it is acknowledged, but its text must not outlive the message.
                if case .deleted(let deletion) = update.change, deletion != .me {
                    var edit = update
                    edit.change = .edited(content: "")
                    textBytes -= updates.removeValue(forKey: UpdateKey(edit))?.textBytes ?? 0
                }
                let former = updates.updateValue(update, forKey: UpdateKey(update))
                textBytes += update.textBytes - (former?.textBytes ?? 0)
            }
            if updates.count > Self.updatesMax || textBytes > Self.textBytesMax { becomeRepair() }
        }

        /// The most unacknowledged message changes kept per partition. Beyond it, sessions must catch up.
        private static let updatesMax = 512
        /// Limits an item's text, which is resent until acknowledged and must fit into one frame (rule H4).
        private static let textBytesMax = 2 << 20

        mutating func becomeRepair() {
            isRepair = true
            messages = []
            statuses = [:]
            updates = [:]
            textBytes = 0
        }

        mutating func take(
            _ header: Header, _ conversation: ConversationID, _ partition: PartitionID, now: Tick
        ) -> FanoutItem {
            defer {
                textBytes -= messages.reduce(0) { $0 + $1.textBytes }
                messages = []
                isQueued = false
                dueAt = now + FanoutMachine.resendMilliseconds
            }
            var item = FanoutItem(
                partition: partition, conversation: conversation, kind: header.kind, pair: header.pair,
                title: header.title, memberEpoch: header.memberEpoch, rev: rev,
                headOrdinal: header.headOrdinal,
                lastAt: header.lastAt, preview: header.preview,
                targets: listedTargets, messages: messages,
                statuses: statuses.isEmpty
                    ? [] : statuses.values.sorted { ($0.rev, $0.user) < ($1.rev, $1.user) })
            if !updates.isEmpty { item.updates = updates.values.sorted { $0.rev < $1.rev } }
            item.previewRev = header.previewRev
            item.membersHead = membersHead
            return item
        }

        /// The listed targets, with each member's head raised to `membersHead`.
        private var listedTargets: [FanoutItem.Target] {
            var named = targets
            if isRepair { for place in named.indices { named[place].counts = nil } }
            guard let membersHead else { return named }
            for place in named.indices where named[place].isMember && named[place].head < membersHead {
                named[place].head = membersHead
                named[place].isHeadHidden = false
            }
            return named
        }
    }
}

/// Receipts with the same key replace each other: only the latest one matters.
struct StatusKey: Hashable, Sendable {
    var user: UserID
    var status: ReceiptStatus

    init(_ event: StatusEvent) {
        user = event.user
        status = event.status
    }
}

extension UpdateEvent {
    fileprivate var textBytes: Int {
        if case .edited(let content) = change { content.utf8.count + (mentions?.count ?? 0) * 65 } else { 0 }
    }
}

extension FanoutItem.Target {
    init(_ member: ConversationMember, head: Seq) {
        self.init(
            user: member.user, markOrdinal: member.markOrdinal, read: member.read, isMember: member.isMember,
            head: member.lastVisible(head: head))
        first = member.firstDelivered
        cleared = member.cleared
        isHeadHidden = member.hides(head: head)
    }
}

extension ConversationMember {
    fileprivate func hides(head: Seq) -> Bool { hiddenHead == head && head > .zero }

    /// The seqs of the changed messages that predate the member's latest join, but that the member may see.
    func earlierSeqs(in change: ConversationChange) -> [Seq] {
        if earlier.isEmpty && firstVisible >= joinedSeq { return [] }
        return change.updates.filter {
            $0.seq < firstDelivered
                && isNotifiedOfChange(to: $0.seq, isAnnotation: $0.change.isAnnotation, head: change.head)
        }.map(\.seq)
    }
}

extension ConversationChange {
    fileprivate var unreadFloor: Ordinal { Mutant.plants(.goneStillUnread) ? .zero : goneOrdinal }

    /// Whether the member is in the change's audience. The roster may be newer than the change: members who
    /// joined later must not get it, and members who left later must. Leaving is itself a message, so a
    /// member who left at the head is excluded.
    fileprivate func concerns(_ member: ConversationMember) -> Bool {
        guard member.joinedSeq <= head, member.isMember || member.leftSeq > head else { return false }
        switch audience {
        case .none, .countedAfter: return false
        case .everyone: return true
        case .affectedByRetention: return previewRev > .zero || member.markOrdinal < goneOrdinal
        case .sendersAfter(let seq):
            return member.lastSent > seq && !statuses.contains { $0.user == member.user }
        }
    }
}
