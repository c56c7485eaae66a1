import Vocabulary

extension ClientSession {
    /// The latest time at which `tick` must be called.
    package var deadline: Tick {
        var first = min(lastActivityAt + rules.limits.silenceMilliseconds, identity.expires)
        if isForeground { first = min(first, lastActivityAt + rules.limits.presenceMilliseconds) }
        if let flushDue { first = min(first, flushDue) }
        if isSynced, isCursorDirty { first = min(first, cursorAloneAt) }
        if let retryQueuesDue { first = min(first, retryQueuesDue) }
        if let presenceDue { first = min(first, presenceDue) }
        if let presenceRetryAt { first = min(first, presenceRetryAt) }
        if let unwritableSince { first = min(first, unwritableSince + rules.slowMilliseconds) }
        for retry in retries { first = min(first, retry.at) }
        if case .retrying(let at) = registration { first = min(first, at) }
        return first
    }

    /// Runs timeouts, retries and delayed writes.
    package mutating func tick(now: Tick, out: inout [SessionDirective]) {
        guard !isClosed else { return }
        if now >= identity.expires {
            return close(code: CloseCode.tokenExpired, reason: "token expired", now: now, out: &out)
        }
        if let unwritableSince, now.since(unwritableSince) >= rules.slowMilliseconds {
            return close(code: CloseCode.slowConsumer, reason: "slow consumer", now: now, out: &out)
        }
        if now.since(lastActivityAt) >= rules.limits.silenceMilliseconds {
            return close(code: CloseCode.goingAway, reason: "no heartbeat", now: now, out: &out)
        }
        if let due = retryQueuesDue, due <= now { expireParkedSends(now: now, out: &out) }
        guard !isClosed else { return }
        updateForeground(now: now, out: &out)
        if case .retrying(let at) = registration, at <= now { register(isRenewal: wasOpened, out: &out) }
        retryCatchUps(now: now, out: &out)
        if let due = presenceDue, due <= now { writePresence(now: now, out: &out) }
        if let due = presenceRetryAt, due <= now { subscribeAgain(out: &out) }
        settle(now: now, out: &out)
        if now >= cursorAloneAt { writeCursor(now: now, out: &out) }
    }

    func onBeat(_ tick: Tick) -> Tick { tick.roundedDown(to: rules.beatMilliseconds) }

    /// The time at which a pending cursor stops waiting to share a socket write with another frame.
    private var cursorAloneAt: Tick { onBeat(cursorDue + rules.cursorWaitMilliseconds) }

    /// Call this after a batch of inputs. Sends merged receipts that are due.
    package mutating func settle(now: Tick, out: inout [SessionDirective]) {
        if let flushDue, flushDue <= now { flush(now: now, isWhole: false, out: &out) }
    }

    /// Call this after a batch of pushes, with the same `out`, so that the next `cursor` frame shares their
    /// socket write. A cursor in the middle of the batch could skip a change that follows a message with a
    /// later rev.
    package mutating func pushesEnded(now: Tick, out: inout [SessionDirective]) {
        let isWriting = out.contains { if case .write = $0 { true } else { false } }
        if isWriting { writeCursor(now: now, out: &out) }
    }

    /// Records activity from the client. Any frame counts as a heartbeat, including a WebSocket ping or pong.
    package mutating func noteActivity(now: Tick, out: inout [SessionDirective]) {
        lastActivityAt = now
        if !isForeground { updateForeground(now: now, out: &out) }
    }

    /// Applies back-pressure when the socket's buffer is full, and resumes when it has room again.
    package mutating func writabilityChanged(_ isWritable: Bool, now: Tick, out: inout [SessionDirective]) {
        guard !isClosed else { return }
        if isWritable {
            unwritableSince = nil
            releaseSettings(out: &out)
            startCatchUps(out: &out)
            progressed(now: now, out: &out)
            resumeReading(now: now, out: &out)
        } else {
            unwritableSince = unwritableSince ?? now
            updateReading(out: &out)
        }
    }
}
