import Codec
import Model
import Vocabulary

package struct DisappearingOutcome: Hashable, Sendable {
    package var request: DisappearingRequest
    /// `nil` if the disappearing-message timer was set, even to its previous value.
    package var refusal: Refusal?
    package var change: ConversationChange?
}

extension StateTransaction {
    /// Sets the timer for future messages, and announces it in a system message. In a direct conversation
    /// both users may set it, and in a group those who may edit the group.
    mutating func apply(_ request: DisappearingRequest, at: Timestamp) -> DisappearingOutcome {
        var outcome = DisappearingOutcome(request: request, refusal: nil, change: nil)
        guard var record = conversation(request.conversation),
            let actor = member(request.actor, of: request.conversation, record)
        else {
            outcome.refusal = .noSuchConversation
            return outcome
        }
        if !actor.isMember {
            outcome.refusal = .notMember
        } else if record.isClosed {
            outcome.refusal = .groupClosed
        } else if record.kind == .group && !record.settings.allows(actor, in: record.settings.editInfo) {
            outcome.refusal = .mayNotEdit
        }
        if outcome.refusal != nil || record.disappearingMilliseconds == request.milliseconds {
            return outcome
        }
        record.disappearingMilliseconds = request.milliseconds
        let event = SystemEvent(
            event: .disappearing, actor: request.actor, disappearingMilliseconds: request.milliseconds)
        let message = write(event, of: request.conversation, to: &record, at: at)
        put(request.conversation, record)
        outcome.change = ConversationChange(
            request.conversation, record, message: message, members: record.sides, audience: .everyone)
        return outcome
    }

    /// Writes a system message that changes no membership.
    mutating func write(
        _ event: SystemEvent, of id: ConversationID, to record: inout ConversationRecord, at: Timestamp
    ) -> MessageRecord {
        let peer = record.pair.first { $0 != event.actor } ?? event.actor
        let seq = record.head.next
        let message = MessageRecord(
            conversation: id, seq: seq, ordinal: record.ordinal, messageID: record.messageID(seq),
            sender: event.actor, senderDevice: nil,
            recipient: record.kind == .group ? .group(id) : .user(peer),
            clientMessageID: ClientMessageID(unchecked: ""), type: .system, content: event.json,
            timestamp: record.nextTimestamp(at), clientTimestamp: nil)
        write(message, to: &record)
        return message
    }

    /// Deletes messages that have expired. Those that are deleted already are skipped.
    mutating func apply(_ command: ExpiryCommand) -> [ConversationChange] {
        command.places.compactMap { place in
            guard var target = target(expired: place, at: command.at) else { return nil }
            return delete(&target, .expired, at: command.at).change
        }
    }

    /// `nil` unless the message is stored and has expired at `now`.
    func target(expired place: ExpiryCommand.Place, at now: Timestamp) -> ChangeTarget? {
        guard let record = conversation(place.conversation),
            let message = message(place.conversation, place.seq, hash60: record.hash60),
            let expiresAt = message.amendments.expiresAt, expiresAt <= now
        else { return nil }
        let sender = ConversationMember(
            user: message.sender, role: .member, joinedSeq: message.seq, joinedEpoch: 0, markOrdinal: .zero)
        return ChangeTarget(id: place.conversation, record: record, member: sender, message: message)
    }
}
