import Model
import Vocabulary

/// What a user's live sessions have been sent about one conversation.
struct LiveConversation: Hashable, Sendable {
    var position: ConversationPosition
    /// The rev of the latest receipt that was sent, for each member and status.
    var statuses: [StatusKey: Rev] = [:]
    /// The rev of the latest receipt counts that were sent.
    var countedRev = Rev.zero
}

/// One event for one session, and its position among the events of the same item.
package struct LivePush: Hashable, Sendable {
    package var node: NodeID
    package var addressee: SessionPush.Addressee
    package var event: SessionPush.Event
    package var eventIndex: Int
}

extension UserMachine {
    /// Pushes an item's new events to all of the user's sessions, without waiting for a commit (step 5 on the
    /// path of a message).
    ///
    /// A device does not get its own messages, because it has `sent`. If this leader missed a message's body,
    /// it pushes `advanced`, so that sessions catch up. A later message would reveal the gap too, but not to
    /// the device that sent it.
    ///
    /// - Parameter before: returns the user's row before this item, committed or not. Called once for each
    ///   conversation.
    package mutating func deliver(
        _ item: FanoutItem, to target: FanoutItem.Target, before: @Sendable () -> InboxRow?,
        positions: Positions
    ) -> [LivePush] {
        guard sessionCount > 0 else { return [] }
        positionDiscardingSessions(in: item.conversation, row: before, positions: positions)
        var known =
            live.removeValue(forKey: item.conversation)
            ?? LiveConversation(position: before()?.position ?? .start)
        let statuses = item.statuses.filter { known.isNews($0, for: target) }
        let isVisible = { (message: MessageRecord) in
            message.seq >= target.first && message.seq <= target.head
        }
        let messages = item.messages.allSatisfy(isVisible) ? item.messages : item.messages.filter(isVisible)
        let updates = item.updates.filter { known.isNews($0, for: target) }
        var pushes: [LivePush] = []
        for (place, event) in events(messages: messages, statuses: statuses, updates: updates, rev: item.rev)
            .enumerated()
        {
            push(event, in: item.conversation, place: place, positions: positions, into: &pushes)
        }
        if var counts = target.counts, target.isMember, counts.rev > known.countedRev {
            known.countedRev = counts.rev
            // This is the last event of the item, so everything up to the item's rev has been sent.
            counts.rev = item.rev
            push(.counts(counts), in: item.conversation, place: .max - 1, positions: positions, into: &pushes)
        }
        let head = ConversationPosition(seq: target.head, rev: item.rev)
        if !Mutant.plants(.lostBodyForgotten),
            known.hasGap(upTo: head, first: target.first, messages: messages, isBare: item.isRepairOnly)
        {
            push(
                .advanced(item.conversation, head: head), in: item.conversation, place: .max,
                positions: positions,
                into: &pushes)
        }
        known.position = known.position.merged(with: head)
        for status in statuses { known.statuses[StatusKey(status)] = status.rev }
        live[item.conversation] = known
        return pushes
    }

    /// Pushes the changed settings and the new inbox version after a commit. All events up to that version
    /// were pushed earlier.
    package func committed(_ outcome: InboxOutcome) -> [LivePush] {
        let events = outcome.changed.map { SessionPush.Event.settings($0) } + [.version(outcome.version)]
        return events.enumerated().flatMap { place, event in
            sessions.map { session in
                LivePush(
                    node: session.key.node,
                    addressee: SessionPush.Addressee(session: session.key.number, position: .start),
                    event: event, eventIndex: place)
            }
        }
    }

    /// Orders messages, receipts and changes so that the rev of each event is correct: a device with the event has
    /// all receipts and changes up to that rev.
    private func events(
        messages: [MessageRecord], statuses: [StatusEvent], updates: [UpdateEvent], rev: Rev
    ) -> [SessionPush.Event] {
        var others: [(rev: Rev, event: SessionPush.Event)] = statuses.map { ($0.rev, .status($0)) }
        others += updates.map { ($0.rev, .update($0)) }
        if !statuses.isEmpty && !updates.isEmpty { others.sort { $0.rev < $1.rev } }
        guard let first = others.first, let last = others.last else {
            return messages.map { .message($0, rev: rev) }
        }
        let before = first.rev.previous
        // A message must come before its own changes.
        let isLastChanged = updates.contains { $0.seq == messages.last?.seq }
        let endsWithMessage = rev > last.rev && !isLastChanged
        let early = endsWithMessage ? messages.dropLast() : messages[...]
        var events: [SessionPush.Event] = early.map { .message($0, rev: before) }
        events += others.map(\.event)
        if endsWithMessage, let last = messages.last { events.append(.message(last, rev: rev)) }
        return events
    }

    private mutating func push(
        _ event: SessionPush.Event, in conversation: ConversationID, place: Int, positions: Positions,
        into pushes: inout [LivePush]
    ) {
        for index in sessions.indices where !event.isOwn(of: user, sessions[index].device) {
            let position = position(ofSession: index, in: conversation, positions: positions)
            let key = sessions[index].key
            pushes.append(
                LivePush(
                    node: key.node,
                    addressee: SessionPush.Addressee(session: key.number, position: position), event: event,
                    eventIndex: place))
        }
    }
}

extension LiveConversation {
    /// Whether the target's sessions need this receipt. They do not need their own `delivered`, or receipts
    /// in a conversation that the user has left. A sender in a large group gets only counts.
    fileprivate func isNews(_ status: StatusEvent, for target: FanoutItem.Target) -> Bool {
        let isOwn = status.user == target.user
        guard target.isMember, isOwn ? status.status == .read : !status.isPrivate && target.counts == nil
        else { return false }
        return status.rev > statuses[StatusKey(status)] ?? .zero
    }

    /// Whether the target may see this change and has not had it yet. Items repeat unacknowledged changes.
    fileprivate func isNews(_ update: UpdateEvent, for target: FanoutItem.Target) -> Bool {
        target.isMember && update.seq <= target.head
            && (update.seq >= target.first || target.earlierChanged.contains(update.seq))
            && update.concerns(target.user)
            && update.rev > position.rev
    }

    fileprivate func hasGap(
        upTo head: ConversationPosition, first: Seq, messages: [MessageRecord], isBare: Bool
    ) -> Bool {
        var sent = max(position.seq, first.previous)
        for message in messages where message.seq == sent.next { sent = message.seq }
        return head.seq > sent || isBare && head.rev > position.rev
    }
}

extension FanoutItem {
    /// Whether the item carries no events, only inbox rows to repair. Sessions may then have missed events.
    var isRepairOnly: Bool {
        messages.isEmpty && statuses.isEmpty && updates.isEmpty && !targets.contains { $0.counts != nil }
    }
}

extension SessionPush.Event {
    fileprivate func isOwn(of user: UserID, _ device: DeviceID) -> Bool {
        guard case .message(let message, _) = self else { return false }
        return message.sender == user && message.senderDevice == device && message.type != .system
    }
}

extension [LivePush] {
    /// Combines pushes of the same event to one node, and keeps the order of the events.
    package var merged: [ChatDirective] {
        if count == 1 {
            return map { .push($0.node, SessionPush(addressees: [$0.addressee], event: $0.event)) }
        }
        var groups: [(node: NodeID, place: Int, push: SessionPush)] = []
        for push in self {
            let same = groups.firstIndex {
                $0.node == push.node && $0.place == push.eventIndex && $0.push.event == push.event
            }
            if let same {
                groups[same].push.addressees.append(push.addressee)
            } else {
                groups.append(
                    (push.node, push.eventIndex, SessionPush(addressees: [push.addressee], event: push.event))
                )
            }
        }
        // A session has at most one event per position, so the order among equal positions does not matter.
        return groups.sorted { $0.place < $1.place }.map { .push($0.node, $0.push) }
    }
}
