import Model
import Vocabulary

extension UserPartition {
    mutating func respond<View: StateView>(
        to query: AccountQuery, of user: UserID, now: Moment, reader: ChatReader<View>
    ) -> OperationResponse {
        if case .credentials(let address) = query, !reader.isKnown(address, to: user),
            let wait = unknownAddressAttempts.take(user, now: now.tick)
        {
            return .refused(
                Refusal(
                    .rateLimited, "too many sign-in attempts for this user; try again later",
                    retryAfterMilliseconds: wait))
        }
        let machine = users[user]
        return reader.respond(to: query, of: user, pending: inbox.rows(of: user), at: now.wall) { devices in
            machine?.connected(devices, now: now.wall) ?? devices
        }
    }

    mutating func propose(
        token: UInt64, change: AccountChange, of user: UserID, now: Moment
    ) -> [ChatDirective] {
        guard let change = change.adjustedForUnprovenTime(at: now) else {
            return [
                .respond(
                    token, .refused(Refusal(.unavailable, "renewals wait until the clock has been steady")))
            ]
        }
        let inbox = inbox
        let command = AccountCommand(change, of: user, at: now) { inbox.row(of: user, in: $0) }
        names.proposed(command, for: token)
        return [.propose(.account(command), for: [token])]
    }

    /// Blocks are checked against the applied state, which may lag. At worst, one extra key is handed out or
    /// withheld.
    mutating func fetchKeys<View: StateView>(
        token: UInt64, id: KeyFetchID, of user: UserID, by person: UserID, now: Moment,
        reader: ChatReader<View>
    ) -> [ChatDirective] {
        guard !reader.view.isBlocked(person, by: user), keys.admits(person, of: user, now: now.tick) else {
            return [.respond(token, reader.keysWithoutOneTime(of: user))]
        }
        return propose(token: token, change: .takeKeys(id), of: user, now: now)
    }

    mutating func applied<View: StateView>(
        _ outcome: AccountOutcome, for token: UInt64?, _ now: Moment, _ reader: ChatReader<View>
    ) -> [ChatDirective] {
        acks.forget(outcome.revoked, of: outcome.user)
        names.applied(to: outcome.user, for: token)
        if outcome.isNewcomer { autoJoins.noteNewcomer(now: now.tick) }
        var told: [ChatDirective] = []
        if outcome.isErased {
            erasure.scheduleScan()
            told = privacy.forget(outcome.user)
        }
        if let id = outcome.forgottenIn {
            told += erasure.completed(id, of: outcome.user, now: now.tick, reader: reader)
        }
        if outcome.isFirstPush { told += push.countUnread(of: outcome.user, now: now) }
        push.note(
            outcome.pushes.map { PushKey(user: outcome.user, conversation: $0) }, now: now.tick,
            reader: reader)
        let response: [ChatDirective] =
            token.map { [.respond($0, OperationResponse(outcome.result) { .account($0) })] } ?? []
        return told + response + absorbBookkeeping(users[outcome.user]?.applied(outcome, now: now) ?? [])
    }
}
