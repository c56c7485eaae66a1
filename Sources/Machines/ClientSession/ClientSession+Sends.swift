import ClientProtocol
import Model
import Vocabulary

/// Starts the client's sends in their order, also if some are refused and repeated (guarantee G5).
extension ClientSession {
    /// With more retry queues than this, a session forgets those that its client has abandoned.
    static let retryQueuesKept = 64

    mutating func send(_ body: SendBody, ref: String?, now: Tick, out: inout [SessionDirective]) {
        let sender = body.sender ?? identity.user
        let isOwn = sender == identity.user
        guard isOwn || identity.isServer else {
            let refusal = Refusal(.senderMismatch, "sender_id is not the user of this connection")
            return out.append(
                .refuse(RefusedFrame(refusal: refusal, ref: ref, clientMessageID: body.clientMessageID.text)))
        }
        var request = body.request(
            sender: sender, device: isOwn ? identity.device : nil, isUnlimited: identity.isServer)
        request.pipeline = identity.session.number
        let conversation = ConversationID.conversation(of: sender, with: request.recipient)
        sendCount += 1
        let send = ClientSend(
            request: request, ref: ref, place: .init(conversation: conversation, number: sendCount),
            follows: body.follows)
        if !retryQueues.isEmpty, let refused = retryQueues[conversation]?.arrived(send, now: now) {
            // A parked send has a place in the window, which limits the memory for it.
            inFlight += 1 - refused.count
            for (send, refusal) in refused { refuse(send, with: refusal, now: now, out: &out) }
            advance(conversation, now: now, out: &out)
        } else {
            start(send, now: now, out: &out)
        }
        if !isClosed { updateReading(out: &out) }
    }

    /// The refusal for a send that the shell is about to pass to the cluster, if an earlier one was refused since
    /// the `perform` directive.
    package func refusalOfOvertaking(_ token: OperationToken) -> Refusal? {
        guard !retryQueues.isEmpty,
            case .send(_, _, _, let place)? = pending.first(where: { $0.token == token })?.what,
            let queue = retryQueues[place.conversation], let first = queue.brokenAt, first < place.number
        else { return nil }
        return queue.refusalOfLaterSends
    }

    /// Updates the conversation's queue with the response to a send.
    mutating func keepOrder(
        after result: OperationResponse, to id: ClientMessageID, at place: ClientSend.Place, now: Tick,
        out: inout [SessionDirective]
    ) {
        let conversation = place.conversation
        if case .sent = result {
            if retryQueues.isEmpty { return }
            retryQueues[conversation]?.settled(id)
        } else if case let refusal = Self.refusal(result), refusal.code.isTemporary {
            enqueue(id, at: place, after: refusal, now: now)
            let first = min(retryQueues[conversation]?.brokenAt ?? .max, place.number)
            retryQueues[conversation]?.brokenAt = first
        } else {
            retryQueues[conversation]?.settled(id)
        }
        if !hasSendInFlight(to: conversation) { retryQueues[conversation]?.brokenAt = nil }
        advance(conversation, now: now, out: &out)
    }

    /// Starts or refuses the parked sends that are due.
    mutating func expireParkedSends(now: Tick, out: inout [SessionDirective]) {
        // A queue outlasts any pause of its client, unless the client leaves many behind.
        if retryQueues.count > Self.retryQueuesKept {
            retryQueues = retryQueues.filter {
                $0.value.abandonedAt > now || $0.value.deadline != nil || $0.value.brokenAt != nil
            }
        }
        retryQueuesDue = nextSweep(now: now)
        for conversation in retryQueues.filter({ $0.value.deadline != nil }).keys.sorted() {
            startQueued(in: conversation, now: now, out: &out)
            for (send, refusal) in retryQueues[conversation]?.takeParked(dueBy: now, now: now) ?? [] {
                inFlight -= 1
                if !isClosed { out.append(.refuse(send.refused(refusal))) }
            }
            schedule(conversation, now: now)
        }
        resumeReading(now: now, out: &out)
    }

    private mutating func start(_ send: ClientSend, now: Tick, out: inout [SessionDirective]) {
        let (limits, id) = (rules.limits, send.request.clientMessageID)
        if !identity.isServer,
            let delay = sendBucket.takeOrRetryDelay(
                burst: limits.sendBurst, perSecond: limits.sendRatePerSecond, now: now)
        {
            let refusal = Self.rateLimited(retryAfter: delay, perSecond: limits.sendRatePerSecond)
            enqueue(id, at: send.place, after: refusal, now: now)
            return refuse(send, with: refusal, now: now, out: &out)
        }
        var request = send.request
        request.followsAnother = hasSendInFlight(to: send.place.conversation)
        perform(
            .conversation(send.place.conversation, .write(.send(request))),
            .send(ref: send.ref, id, isOwn: request.sender == identity.user, send.place), out: &out)
    }

    /// Refuses a send, or disconnects a client that keeps causing refusals.
    private mutating func refuse(
        _ send: ClientSend, with refusal: Refusal, now: Tick, out: inout [SessionDirective]
    ) {
        guard !isClosed, identity.isServer || toleratesRefusal(cost: 1, now: now, out: &out) else { return }
        out.append(.refuse(send.refused(refusal)))
    }

    private mutating func enqueue(
        _ id: ClientMessageID, at place: ClientSend.Place, after refusal: Refusal, now: Tick
    ) {
        if Mutant.plants(refusal.code == .rateLimited ? .rateLimitOvertaken : .refusedSendOvertaken) {
            return
        }
        retryQueues[place.conversation, default: RetryQueue(cause: refusal)]
            .refused(id, number: place.number, with: refusal, now: now)
        schedule(place.conversation, now: now)
    }

    private mutating func advance(_ conversation: ConversationID, now: Tick, out: inout [SessionDirective]) {
        startQueued(in: conversation, now: now, out: &out)
        schedule(conversation, now: now)
    }

    private mutating func startQueued(
        in conversation: ConversationID, now: Tick, out: inout [SessionDirective]
    ) {
        while !isClosed, let send = retryQueues[conversation]?.takeNext(now: now) {
            inFlight -= 1
            start(send, now: now, out: &out)
        }
    }

    /// Removes the conversation's queue if it is finished, or else asks for its next tick.
    private mutating func schedule(_ conversation: ConversationID, now: Tick) {
        if retryQueues[conversation]?.isFinished == true { retryQueues[conversation] = nil }
        let times = [retryQueuesDue, retryQueues[conversation]?.deadline, nextSweep(now: now)]
        retryQueuesDue = times.compactMap { $0 }.min()
    }

    private func nextSweep(now: Tick) -> Tick? {
        retryQueues.count > Self.retryQueuesKept ? now + RetryQueue.parkingMilliseconds : nil
    }

    private func hasSendInFlight(to conversation: ConversationID) -> Bool {
        pending.contains {
            if case .send(_, _, _, let place) = $0.what { place.conversation == conversation } else { false }
        }
    }
}

extension ClientSend {
    fileprivate func refused(_ refusal: Refusal) -> RefusedFrame {
        RefusedFrame(refusal: refusal, ref: ref, clientMessageID: request.clientMessageID.text)
    }
}
