import ClientProtocol
import Model
import Vocabulary

extension ClientSession {
    /// Handles a text frame from the client. Every sent message enters the server here.
    package mutating func received(
        _ text: UnsafeBufferPointer<UInt8>, now: Tick, out: inout [SessionDirective]
    ) {
        guard !isClosed else { return }
        noteActivity(now: now, out: &out)
        guard isReading else { return hold(text, now: now, out: &out) }
        parseAndHandle(text, now: now, out: &out)
    }

    /// Parses and handles one frame. The caller has checked that the request window has room for it.
    mutating func parseAndHandle(_ text: UnsafeBufferPointer<UInt8>, now: Tick, out: inout [SessionDirective])
    {
        let cost = Self.cost(ofBytes: text.count)
        do throws(RefusedFrame) {
            handle(try ReceivedFrame.parse(text, limits: rules.limits), cost: cost, now: now, out: &out)
        } catch {
            if admits(
                cost: cost, now: now, ref: error.ref, id: error.clientMessageID, out: &out)
            {
                out.append(.refuse(error))
            }
        }
    }

    package mutating func received(_ text: [UInt8], now: Tick, out: inout [SessionDirective]) {
        text.withUnsafeBufferPointer { received($0, now: now, out: &out) }
    }

    /// Closes the session after a binary frame or invalid framing.
    package mutating func violated(now: Tick, out: inout [SessionDirective]) {
        close(code: CloseCode.protocolViolation, reason: "protocol violation", now: now, out: &out)
    }

    private mutating func handle(
        _ received: ReceivedFrame, cost: Int, now: Tick, out: inout [SessionDirective]
    ) {
        let ref = received.ref
        if case .send(let body) = received.frame { return send(body, ref: ref, now: now, out: &out) }
        let cost = cost + received.frame.extraCost
        guard admits(cost: cost, now: now, ref: ref, out: &out) else { return }
        switch received.frame {
        case .send: break
        case .ping: out.append(.write(ServerFrame.pong(ref: ref)))
        case .status(let status, let target): receipt(status, target, ref: ref, now: now, out: &out)
        case .confirm(let cursor): confirm(cursor, ref: ref, out: &out)
        case .history(let body):
            perform(.history(body.query(by: identity.user)), .history(ref: ref), out: &out)
            updateReading(out: &out)
        case .presenceSubscribe(let users): subscribe(users, ref: ref, out: &out)
        case .presenceUnsubscribe(let users): unsubscribe(users, out: &out)
        case .typing(let conversation, let isTyping): typing(conversation, isTyping, now: now, out: &out)
        case .call(let frame): call(frame, ref: ref, out: &out)
        case .away: setAway(true, now: now, out: &out)
        case .active: setAway(false, now: now, out: &out)
        }
    }

    private mutating func setAway(_ away: Bool, now: Tick, out: inout [SessionDirective]) {
        isAway = away
        updateForeground(now: now, out: &out)
    }

    /// Applies the rate limit of frames other than sends. Refuses with 429, and disconnects a client that keeps
    /// exceeding it.
    private mutating func admits(
        cost: Int, now: Tick, ref: String?, id: String? = nil, out: inout [SessionDirective]
    ) -> Bool {
        if identity.isServer { return true }
        let limits = rules.limits
        guard let retryAfter = chargeFrame(cost, now: now) else { return true }
        guard toleratesRefusal(cost: cost, now: now, out: &out) else { return false }
        let refusal = Self.rateLimited(retryAfter: retryAfter, perSecond: limits.frameRatePerSecond)
        out.append(.refuse(RefusedFrame(refusal: refusal, ref: ref, clientMessageID: id)))
        return false
    }

    package static func rateLimited(retryAfter: UInt64, perSecond: Int) -> Refusal {
        Refusal(
            .rateLimited, "more than \(perSecond) per second", retryAfterMilliseconds: retryAfter,
            details: [.init("limit", .number(Int64(perSecond)))])
    }
}
