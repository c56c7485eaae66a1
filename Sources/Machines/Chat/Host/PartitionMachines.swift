import Model
import Vocabulary

/// A leader's in-memory state for one partition: the machines of its conversations, groups and users. It is
/// lost with the leadership, and rebuilt from stored state and repeated requests.
///
/// It is created once the first entry of the leader's term is applied, so that the machines read complete
/// state. It then gets every applied outcome, in log order.
package struct PartitionMachines<Home: MachineHome>: Sendable {
    package var conversations: ConversationPartition<Home>
    package var users: UserPartition<Home>
    package var media: MediaMachine
    var indexes: IndexFeed
    var sweeps: SweepMachine
    private let partition: PartitionID
    /// The state is incomplete, so the machines must not act on it. They are replaced when the restore has finished.
    private(set) var isRestoring = false

    package init(
        partition: PartitionID, partitionCount: Int, limits: Limits, push: PushMachine.Rules, home: Home
    ) {
        self.partition = partition
        indexes = IndexFeed(partition: partition, partitionCount: partitionCount, sizes: limits.sizes)
        sweeps = SweepMachine(sizes: limits.sizes)
        media = MediaMachine(sizes: limits.sizes)
        conversations = ConversationPartition(partitionCount: partitionCount, limits: limits, home: home)
        users = UserPartition(
            partition: partition, partitionCount: partitionCount, limits: limits, push: push, home: home)
    }

    /// Resumes the previous leader's unfinished work. Call `conversations.takeFanout` afterwards.
    package mutating func started<View: StateView>(_ reader: ChatReader<View>, now: Moment) {
        isRestoring = reader.view.restoreStage.map { $0 < .finished } ?? false
        if isRestoring { return }
        indexes.started(reader)
        sweeps.started(reader)
        conversations.started(reader, now: now)
        users.started(reader, now: now)
    }

    /// Dispatches an operation to its machine. If `mustConfirm` is true, the caller has confirmed the
    /// leadership. The response to `openSession` must reach the node before any later push.
    package mutating func handle<View: StateView>(
        _ token: UInt64, _ operation: Operation, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        let directives = route(token, operation, now: now, reader: reader)
        return recordingDoubt(before: directives, now: now, reader: reader)
    }

    /// While the clock is unproven, the log must record that before any command that dates a message.
    @inline(__always)
    private mutating func recordingDoubt<View: StateView>(
        before directives: [ChatDirective], now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        guard now.standing != .proven, directives.contains(where: \.mayDateMessage) else { return directives }
        return conversations.aging.review.record(now: now, reader: reader) + directives
    }

    @inline(__always)
    private mutating func route<View: StateView>(
        _ token: UInt64, _ operation: Operation, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch operation {
        case .restore(_, let step):
            [
                step.isWrite
                    ? .propose(.restore(step), for: [token]) : .respond(token, reader.respond(to: step))
            ]
        case _ where isRestoring: [.respond(token, .refused(.restoring))]
        case .index(_, let command): indexes.handle(token, command, reader: reader)
        case .conversation(let id, .read(let query)):
            [.respond(token, conversations.response(to: query, of: id, now: now, reader: reader))]
        case .conversation(let id, .write(let request)):
            conversations.handle(token, request, of: id, now: now, reader: reader)
        case .message(_, .read(.info(let query))):
            [.respond(token, OperationResponse(unexpired(reader, now).info(query)) { .messageInfo($0) })]
        case .message(let id, .read(.conversation(let user))):
            [
                .respond(
                    token,
                    unexpired(reader, now).message(id, for: user).map { .conversationID($0.conversation) }
                        ?? .refused(.noSuchMessage))
            ]
        case .message(let id, .write(let request)):
            conversations.handle(token, request, of: id, now: now, reader: reader)
        case .user(let id, _) where id.hook != nil: [.respond(token, .refused(.botIsNoUser))]
        case .user(let id, .read(.conversations(let query))):
            [
                .respond(
                    token,
                    users.list(query, of: id, filter: conversations.expiryFilter(at: now), reader: reader))
            ]
        case .user(let id, .read(let query)): users.handle(token, query, of: id, now: now, reader: reader)
        case .user(let id, .write(.account(.claimPush(let device, let registration))))
        where indexes.hasTooManyClaims(for: registration, of: device, user: id):
            [.respond(token, .refused(.pushTokenUnconfirmed))]
        case .user(let id, .write(let request)):
            reader.botRefusal(of: request, for: id).map { [.respond(token, .refused($0))] }
                ?? users.handle(token, request, of: id, now: now, reader: reader)
        case .batch(_, .read(.list(let query))) where query.kind == .botHealth:
            [.respond(token, .admin(.page(conversations.events.health(in: partition, after: query.after))))]
        case .batch(_, .read(let query)):
            [.respond(token, users.response(to: query, now: now, reader: reader))]
        case .batch(_, .write(let request)): handle(token, request, now: now, reader: reader)
        case .media(_, let request):
            media.handle(
                token, request, now: now, filter: conversations.expiryFilter(at: now), reader: reader)
        case .admin(.write(.report(let report), let audit)):
            unexpired(reader, now).refusalIfExpired(
                report.message, for: report.reporter, acceptsTombstone: false
            )
            .map { [.respond(token, .refused($0))] }
                ?? users.handle(token, AdminRequest.write(.report(report), audit), now: now, reader: reader)
        case .admin(let request): users.handle(token, request, now: now, reader: reader)
        case .encryption(let request): handle(token, encryption: request, now: now, reader: reader)
        }
    }

    private func unexpired<View>(_ reader: ChatReader<View>, _ now: Moment) -> ChatReader<UnexpiredView<View>>
    {
        reader.hiding(conversations.expiryFilter(at: now))
    }

    private mutating func handle<View: StateView>(
        _ token: UInt64, _ request: BatchRequest.Write, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch request {
        case .refreshSessions(let sessions): users.refresh(token, sessions: sessions, now: now)
        case .watchPresence(let watches): users.watch(token, watches, now: now, reader: reader)
        case .memberFlags(let updates): conversations.handle(token, memberFlags: updates, reader: reader)
        case .subscribePresence:
            [
                .respond(
                    token,
                    .refused(
                        Refusal(
                            .invalidRequest,
                            "This request must be handled by the node that holds the client's connection.")))
            ]
        }
    }

    /// Passes an applied command's outcome to all machines. `tokens` are the requests that waited for it.
    package mutating func applied<View: StateView>(
        _ outcome: CommandOutcome, for tokens: [UInt64], now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        if case .restore(let outcome) = outcome {
            if outcome.stage < .finished {
                isRestoring = true
                conversations.events = EventReceivers()
            }
            return tokens.map { .respond($0, .restored(outcome.progress)) }
        }
        let directives =
            conversations.applied(outcome, for: tokens, now: now, reader: reader)
            + users.applied(outcome, for: tokens, now: now, reader: reader)
            + media.applied(outcome, for: tokens) + sweeps.applied(outcome, now: now, reader: reader)
        let all = recordingDoubt(before: directives, now: now, reader: reader)
        return indexes.applied(outcome, for: tokens, after: all, now: now.tick, reader: reader)
    }

    /// Handles a command that could not be appended to the log. Returns the tokens of further requests that
    /// depended on it, such as sessions that wait for their device's registration.
    package mutating func refused(_ command: Command, now: Tick) -> [UInt64] {
        conversations.refused(command)
        indexes.refused(command)
        sweeps.refused(command)
        return users.refused(command, now: now)
    }

    /// Whether pending bookkeeping needs its own log entry now. Call this after each tick's proposals.
    mutating func isBookkeepingDue(now: Tick) -> Bool {
        !isRestoring && (users.isBookkeepingDue(now: now) || conversations.isBookkeepingDue(now: now))
    }

    /// Adds the bookkeeping commands that can share the next log entry.
    ///
    /// - Parameter isForced: also adds those that are still waiting to be merged with later changes.
    mutating func takeBookkeeping(now: Moment, isForced: Bool, into commands: inout [Command]) {
        if isRestoring { return }
        users.takeBookkeeping(now: now, isForced: isForced, into: &commands)
        conversations.takeBookkeeping(now: now, isForced: isForced, into: &commands)
    }

    /// Milliseconds until `tick` has work, if no event arrives.
    func millisecondsUntilDue(now: Moment) -> UInt64 {
        if isRestoring { return .max }
        return indexes.isQuiet && !sweeps.isDue(now: now)
            ? min(conversations.millisecondsUntilDue(now: now), users.millisecondsUntilDue(now: now.tick)) : 0
    }

    /// Runs due work; call it about every 50 ms, or after `millisecondsUntilDue`. Returns directives, and the fan-out items
    /// to resend.
    ///
    /// - Parameter isQuiet: whether a user's quiet hours are on. The shell handles time zones.
    package mutating func tick<View: StateView>(
        now: Moment, reader: ChatReader<View>, isQuiet: (QuietHours, Timestamp) -> Bool
    ) -> (directives: [ChatDirective], resends: [FanoutItem]) {
        if isRestoring { return ([], []) }
        var due = conversations.tick(now: now, reader: reader)
        due.directives += indexes.tick(now: now.tick, reader: reader)
        due.directives += sweeps.poll(now: now, reader: reader)
        due.directives += users.tick(now: now, reader: reader, isQuiet: isQuiet)
        return (recordingDoubt(before: due.directives, now: now, reader: reader), due.resends)
    }
}

extension ChatDirective {
    /// Whether this proposes a command that can write a message, including a system message.
    fileprivate var mayDateMessage: Bool {
        guard case .propose(let command, _) = self else { return false }
        return switch command {
        case .sendMessage, .changeGroup, .changeMessage, .setDisappearing, .eraseMember, .call, .admin,
            .encryption:
            true
        case .sweep: false
        case .receipts, .fanoutProgress, .ensureUsers, .registerDevice, .inboxBatch, .deviceAcks, .pushed,
            .countUnread, .lastSeen, .attendance, .expireMessages, .account, .privacy, .memberFlags, .clear,
            .webhook, .retention, .eraseByAge, .redate, .media, .index, .restore:
            false
        }
    }
}

extension Operation {
    /// Whether the operation must see everything committed before it (rule Q1). Writes are validated when
    /// they are applied instead, unless they name a message that this state does not have yet.
    package func mustConfirm<View: StateView>(_ reader: ChatReader<View>) -> Bool {
        switch self {
        // Searches and partial lookups may be incomplete anyway, so a stale result is acceptable.
        case .batch(_, .read(.people(.find))), .batch(_, .read(.people(.profiles(_, allowsPartial: true)))):
            false
        case .batch(_, .read(.people(.renewals))): false
        // Skips the quorum check, which would wake every idle partition. A leader has applied all that it
        // acknowledged.
        case .batch(_, .read(.list)): false
        case .conversation(_, .read), .message(_, .read), .user(_, .read), .batch(_, .read): true
        case .message(let message, .write(.receipt(let request))):
            reader.message(message, for: request.user) == nil
        case .message(let message, .write(.change)): reader.conversation(of: message) == nil
        case .conversation(_, .write), .user(_, .write), .batch(_, .write), .media(_, .write): false
        case .media(_, .read(.pendingWork)), .media(_, .read(.cleanups)), .index: false
        case .restore(_, let step): !step.isWrite
        case .media(_, .read): true
        case .admin(let request): !request.isWrite
        case .encryption(let request): !request.isWrite
        }
    }
}
