import ClientProtocol
import Model
import Vocabulary

struct WatchedUser: Sendable {
    var user: UserID
    /// The last state that was written to the client, if any.
    var written: PresenceState?
    /// A new state that has not been written yet.
    var unwritten: PresenceState?
}

extension ClientSession {
    /// Starts watching users. The client gets one `presence` frame for each at once, and further ones when something
    /// changes. The leaders of the users' partitions push both.
    mutating func subscribe(_ users: [UserID], ref: String?, out: inout [SessionDirective]) {
        let new = users.filter { user in !watched.contains { $0.user == user } }
        let max = rules.limits.presenceSubscriptionsMax
        guard watched.count + new.count <= max else {
            let refusal = Refusal(
                .invalidRequest, "more than \(max) presence subscriptions",
                details: [.init("max", .number(Int64(max)))])
            return out.append(.refuse(RefusedFrame(refusal: refusal, ref: ref)))
        }
        for entry in watched where users.contains(entry.user) {
            // A repeated subscription gets the cached state.
            if let written = entry.written { out.append(.write(ServerFrame.presence(written))) }
        }
        guard !new.isEmpty else { return }
        watched += new.map { WatchedUser(user: $0) }
        perform(subscription(new), .presence(new), out: &out)
    }

    mutating func unsubscribe(_ users: [UserID], out: inout [SessionDirective]) {
        let gone = watched.map(\.user).filter { users.contains($0) }
        guard !gone.isEmpty else { return }
        watched.removeAll { gone.contains($0.user) }
        if watched.isEmpty {
            presenceDue = nil
            presenceRetryAt = nil
        }
        out.append(.performAndForget(subscription(gone, isEnd: true)))
    }

    /// Resends all subscriptions, because this user's or others' privacy settings may have changed.
    mutating func subscribeAgain(out: inout [SessionDirective]) {
        guard !watched.isEmpty else { return }
        presenceRetryAt = nil
        let users = watched.map(\.user)
        perform(subscription(users), .presence(users), out: &out)
    }

    private func subscription(_ users: [UserID], isEnd: Bool = false) -> Operation {
        let subscription = PresenceSubscription(
            session: identity.session, viewer: identity.user, users: users, isEnd: isEnd)
        return .batch(nil, .write(.subscribePresence(subscription)))
    }

    /// Handles the response to a subscription. If it failed, users without a state are reported as offline,
    /// because the client expects a state for each. A transient failure is retried later.
    mutating func subscribed(
        _ users: [UserID], _ result: OperationResponse, now: Tick, out: inout [SessionDirective]
    ) {
        guard case .refused(let refusal) = result else { return }
        if refusal.code.isTemporary, !watched.isEmpty {
            presenceRetryAt = now + rules.presenceRetryMilliseconds
        }
        for place in watched.indices
        where users.contains(watched[place].user) && watched[place].written == nil {
            let unknown = PresenceState(user: watched[place].user, online: false, lastSeen: nil)
            watched[place].written = unknown
            out.append(.write(ServerFrame.presence(unknown)))
        }
    }

    /// Handles a new state from a watched user's leader.
    mutating func presence(_ state: PresenceState, now: Tick, out: inout [SessionDirective]) {
        guard let place = watched.firstIndex(where: { $0.user == state.user }) else { return }
        if watched[place].written == nil {
            watched[place].written = state
            return out.append(.write(ServerFrame.presence(state)))
        }
        watched[place].unwritten = state
        if presenceDue == nil {
            let due = presenceWrittenAt.map { max(now, $0 + rules.presenceMilliseconds) } ?? now
            presenceDue = due
            if due <= now { writePresence(now: now, out: &out) }
        }
    }

    /// Writes the changes that have been waiting. A change that was reversed meanwhile is left out.
    mutating func writePresence(now: Tick, out: inout [SessionDirective]) {
        presenceDue = nil
        if unwritableSince != nil {
            presenceDue = now + rules.presenceMilliseconds
            return
        }
        for place in watched.indices {
            guard let latest = watched[place].unwritten else { continue }
            watched[place].unwritten = nil
            let written = watched[place].written
            watched[place].written = latest
            guard written?.differs(from: latest) ?? true else { continue }
            presenceWrittenAt = now
            out.append(.write(ServerFrame.presence(latest)))
        }
    }

    /// Forwards a typing notice. Notices beyond the rate limit are dropped without an error.
    mutating func typing(
        _ conversation: ConversationID, _ isTyping: Bool, now: Tick, out: inout [SessionDirective]
    ) {
        let retryAfter = typingBucket.takeOrRetryDelay(
            burst: rules.typingBurst, perSecond: rules.typingRatePerSecond, now: now)
        guard retryAfter == nil || identity.isServer else { return }
        let request = TypingRequest(
            conversation: conversation, user: identity.user, isTyping: isTyping)
        out.append(.performAndForget(.typing(request)))
    }
}
