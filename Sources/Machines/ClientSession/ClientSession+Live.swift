import ClientProtocol
import Model
import Vocabulary

extension ClientSession {
    /// Handles a push from a leader. `position` is the device's position when this session was opened.
    package mutating func pushed(
        _ pushed: PushedEvent, position: ConversationPosition, now: Tick, out: inout [SessionDirective]
    ) {
        guard !isClosed else { return }
        switch pushed.event {
        case .message(let record, let rev):
            message(record, rev: rev, frame: pushed.frame, position: position, now: now, out: &out)
        case .status(let event):
            let isOwn = event.user == identity.user
            change(
                in: event.conversation, message: event.messageID, seq: event.seq, rev: event.rev,
                frame: pushed.frame,
                position: position, isNews: { $0.takes(event, isOwn: isOwn) }, out: &out)
            if isOwn { acknowledgeKnownChanges(in: event.conversation, out: &out) }
        case .advanced(let conversation, let head):
            positionFeed(conversation, at: position)
            fallBehind(conversation, head: head, out: &out)
        case .version(let version):
            nextVersion = max(nextVersion, version)
            progressed(now: now, out: &out)
        case .settings(let row): settings(row, frame: pushed.frame, out: &out)
        case .presence(let state): presence(state, now: now, out: &out)
        case .typing, .profile, .callSignal: if unwritableSince == nil { out.append(.write(pushed.frame)) }
        case .call(let call, let rings): self.pushed(call, rings: rings, frame: pushed.frame, out: &out)
        case .passwordChanged: out.append(.write(pushed.frame))
        case .devicesChanged, .keyNote: if identity.wantsDeviceEvents { out.append(.write(pushed.frame)) }
        case .privacyChanged: subscribeAgain(out: &out)
        case .close(let code, let reason): close(code: code, reason: reason, now: now, out: &out)
        case .counts(let counts):
            change(
                in: counts.conversation, message: counts.messageID, seq: counts.seq, rev: counts.rev,
                frame: pushed.frame,
                position: position, isNews: { $0.takes(counts) }, out: &out)
        case .update(let event):
            change(
                in: event.conversation, message: event.messageID, seq: event.seq, rev: event.rev,
                frame: pushed.frame,
                position: position, isNews: { $0.takes(event) }, out: &out)
        }
    }

    private mutating func positionFeed(_ conversation: ConversationID, at position: ConversationPosition) {
        if feeds[conversation] == nil {
            feeds[conversation] = ConversationFeed(
                position: position, acked: position, bounds: rules.feedBounds)
        } else {
            feeds[conversation]?.setInitialPosition(position)
        }
    }

    /// Writes a message if it is the next one. Older ones are ignored. A later one shows that messages are missing,
    /// so the session catches up.
    private mutating func message(
        _ record: MessageRecord, rev: Rev, frame: [UInt8], position: ConversationPosition, now: Tick,
        out: inout [SessionDirective]
    ) {
        let conversation = record.conversation
        positionFeed(conversation, at: position)
        let hasAll = hasAllPushes
        guard let feed = feeds[conversation], record.seq > feed.written.seq else {
            // The device already has this message, perhaps as its sender, but the rev may be new.
            if feeds[conversation]?.isBehind == false { feeds[conversation]?.reach(rev, isComplete: hasAll) }
            return
        }
        let isOwn = isFromThisDevice(record) && !isLost(record)
        let isNext = record.seq == feed.written.seq.next || Mutant.plants(.liveOverGap)
        guard isNext, isOwn || unwritableSince == nil else {
            let head = ConversationPosition(seq: record.seq, rev: rev)
            return fallBehind(conversation, head: head, out: &out)
        }
        learn(record.messageID, seq: record.seq, in: conversation)
        clearIfRecreated(record.messageID, in: conversation, out: &out)
        if !isOwn { out.append(.write(frame)) }
        if let place = feeds.index(forKey: conversation) {
            feeds.values[place].advance(to: record.seq, rev: rev, isOwn: isOwn, isComplete: hasAll)
            feeds.values[place].markNotFresh(through: record.seq)
            feeds.values[place].rowVersion = version.next
        }
        isCursorDirty = true
        if isOwn { noteOwnAck(conversation, now: now) }
    }

    /// Writes a receipt or a change of a message only if the device has no gap in that conversation.
    private mutating func change(
        in conversation: ConversationID, message: MessageID, seq: Seq, rev: Rev, frame: [UInt8],
        position: ConversationPosition, isNews: (inout ConversationFeed) -> Bool,
        out: inout [SessionDirective]
    ) {
        positionFeed(conversation, at: position)
        guard let place = feeds.index(forKey: conversation) else { return }
        // A change may arrive after a message with a later rev. No catch-up page would contain it any more,
        // so it must be written now.
        let isInOrder = feeds.values[place].isInOrder(seq, rev, isComplete: hasAllPushes)
        guard isInOrder, unwritableSince == nil else {
            return fallBehind(conversation, head: ConversationPosition(seq: seq, rev: rev), out: &out)
        }
        learn(message, seq: seq, in: conversation)
        // Pushes can be repeated or reordered, so this one may be older than the client's state.
        if isNews(&feeds.values[place]) { out.append(.write(frame)) }
        feeds.values[place].passRev(rev)
        feeds.values[place].rowVersion = version.next
        isCursorDirty = true
    }

    /// Records a gap up to `head`, and catches up as soon as the socket is writable.
    private mutating func fallBehind(
        _ conversation: ConversationID, head: ConversationPosition, out: inout [SessionDirective]
    ) {
        feeds[conversation]?.raise(to: head)
        // While the leader lists the changed rows, the conversation waits for its turn in a later part.
        guard feeds[conversation]?.isBehind == true, listed == nil else { return }
        if unwritableSince != nil, !isResyncing {
            isResyncing = true
            out.append(.write(ServerFrame.resync))
        }
        queueCatchUp(conversation)
        startCatchUps(out: &out)
    }

    /// True if the session cannot have missed a push. False until the registration's response arrives,
    /// because the leader may process a registration long after it timed out here.
    private var hasAllPushes: Bool {
        if case .open = registration { true } else { false }
    }

    func isFromThisDevice(_ record: MessageRecord) -> Bool {
        record.type != .system && record.senderDevice == identity.device && record.sender == identity.user
    }

    /// Records which conversation the placement hash in this message ID belongs to (see `MessageID`).
    mutating func learn(_ message: MessageID, seq: Seq, in conversation: ConversationID) {
        guard Self.seq(of: message) == seq, conversations[message.raw.high] == nil else { return }
        conversations[message.raw.high] = conversation
    }

    /// Extracts the seq from an ID: the 48 bits between the UUID variant and the 14-bit restore number.
    package static func seq(of message: MessageID) -> Seq { Seq((message.raw.low << 2) >> 16) }
}
