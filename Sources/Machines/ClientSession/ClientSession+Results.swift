import ClientProtocol
import Model
import Vocabulary

extension ClientSession {
    package mutating func finished(
        _ token: OperationToken, _ result: OperationResponse, now: Tick, out: inout [SessionDirective]
    ) {
        guard let place = pending.firstIndex(where: { $0.token == token }) else { return }
        let what = pending.remove(at: place).what
        inFlight -= what.weight(limits: rules.limits)
        guard !isClosed else { return }
        switch what {
        case .open: opened(result, now: now, out: &out)
        case .send(let ref, let id, let isOwn, let place):
            respondToSend(result, ref: ref, id: id, isOwn: isOwn, now: now, out: &out)
            writeCursor(now: now, out: &out)
            keepOrder(after: result, to: id, at: place, now: now, out: &out)
            resumeReading(now: now, out: &out)
        case .history(let ref):
            respondToHistory(result, ref: ref, out: &out)
            resumeReading(now: now, out: &out)
        case .receipt(let ref, let receipt):
            respondToReceipt(result, ref: ref, receipt: receipt, now: now, out: &out)
        case .catchUp(let conversation): caughtUp(conversation, result, now: now, out: &out)
        case .presence(let users): subscribed(users, result, now: now, out: &out)
        case .call(let ref, let joining):
            respondToCall(result, ref: ref, joining: joining, out: &out)
            resumeReading(now: now, out: &out)
        case .nothing: break
        }
    }

    private mutating func respondToSend(
        _ result: OperationResponse, ref: String?, id: ClientMessageID, isOwn: Bool, now: Tick,
        out: inout [SessionDirective]
    ) {
        guard case .sent(let sent) = result else {
            out.append(
                .refuse(RefusedFrame(refusal: Self.refusal(result), ref: ref, clientMessageID: id.text)))
            return
        }
        clearIfRecreated(sent.messageID, in: sent.conversation, out: &out)
        out.append(.write(ServerFrame.sent(ref: ref, clientMessageID: id, sent)))
        if !wasOpened, isOwn { restoreState?.sent[sent.conversation] = sent.seq }
        if isOwn { ownSend(sent, now: now) }
    }

    /// Records the device's own message, which need not be written to it and counts as acknowledged.
    private mutating func ownSend(_ sent: SendResponse, now: Tick) {
        learn(sent.messageID, seq: sent.seq, in: sent.conversation)
        var feed = feeds[sent.conversation] ?? ConversationFeed(bounds: rules.feedBounds)
        let acked = feed.acked
        if feed.sent(sent.seq) {
            isCursorDirty = true
            if feed.acked != acked { noteOwnAck(sent.conversation, now: now) }
        } else if feed.hasGapBeforeOwn {
            // The messages before this one are usually on their way, so wait before fetching them.
            retryLater(sent.conversation, at: now + rules.cursorMilliseconds)
        }
        feeds[sent.conversation] = feed
    }

    private mutating func respondToHistory(
        _ result: OperationResponse, ref: String?, out: inout [SessionDirective]
    ) {
        if case .history(let page) = result {
            let frame = ServerFrame.history(ref: ref, page)
            if !identity.isServer { frameBucket.spend(Self.cost(ofResponseBytes: frame.count)) }
            out.append(.write(frame))
        } else {
            out.append(.refuse(RefusedFrame(refusal: Self.refusal(result), ref: ref)))
        }
    }

    /// Extracts the refusal from a response. A response of the wrong kind is a server fault, and the
    /// operation's outcome is then unknown.
    package static func refusal(_ result: OperationResponse) -> Refusal {
        if case .refused(let refusal) = result { return refusal }
        return Refusal(
            .unknown, "the server got an unexpected internal response; try again",
            retryAfterMilliseconds: 1_000)
    }

}
