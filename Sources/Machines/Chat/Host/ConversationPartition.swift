import Model
import Placement
import Vocabulary

/// The conversations of a partition that this node leads. Dispatches operations and outcomes to their
/// machines, and feeds committed changes to fan-out.
///
/// It lives for one leadership, and gets every outcome that is applied in that time, in log order.
package struct ConversationPartition<Home: MachineHome>: Sendable {
    private static var progressMarksMax: Int { 16 }
    /// How often fan-out progress is committed, unless `progressMarksMax` conversations are waiting. The
    /// interval is long because an active conversation becomes dirty again right away.
    private static var progressMilliseconds: UInt64 { 10_000 }

    private let home: Home
    let limits: Limits
    private let partitionCount: Int
    private(set) var conversations: [ConversationID: Home.Conversation] = [:]
    private(set) var groups: [ConversationID: Home.Group] = [:]
    private var receipts = ReceiptSchedule()
    private var fanout: FanoutMachine
    private let typing: TypingMachine
    var calls: CallMachine
    private var progress = LazyWrite()
    private var nextProgress: Tick = .zero
    private var nextAging: Tick = .zero
    private var nextEviction: Tick = .zero
    var aging: AgingMachine
    /// Deletions in large groups with a backlog of expired messages. They share one fan-out each second.
    private var heldExpiries: [ConversationID: ConversationChange] = [:]
    /// Webhook and bot delivery, which `PartitionHost` drives.
    var events = EventReceivers()

    package init(partitionCount: Int, limits: Limits, home: Home) {
        self.home = home
        self.partitionCount = partitionCount
        self.limits = limits
        fanout = FanoutMachine(
            partitionCount: partitionCount, directMax: limits.fanoutDirectMax, sizes: limits.sizes)
        aging = AgingMachine(retentionMilliseconds: limits.retentionMilliseconds, sizes: limits.sizes)
        typing = TypingMachine(partitionCount: partitionCount, limits: limits)
        calls = CallMachine(partitionCount: partitionCount, limits: limits)
    }

    package var conversationCount: Int { conversations.count }
    package var groupCount: Int { groups.count }
    package var outstandingCount: Int { fanout.outstandingCount + heldExpiries.count }
    var hasUnacknowledgedFanout: Bool { !fanout.isFullyAcknowledged }

    func expiryFilter(at now: Moment) -> ExpiryFilter {
        ExpiryFilter(now, retentionMilliseconds: UInt64(aging.retention.milliseconds))
    }

    /// Resumes the fan-out and calls that the previous leader may have left unfinished. Call it once all
    /// entries of earlier terms are applied, then call `takeFanout`.
    package mutating func started<View: StateView>(_ reader: ChatReader<View>, now: Moment) {
        fanout.resume(reader)
        calls.resume(reader, now: now)
    }

    /// Serves a read. The caller must have confirmed the leadership (rule Q1).
    package mutating func response<View: StateView>(
        to query: ConversationRequest.Read, of id: ConversationID, now: Moment, reader: ChatReader<View>
    ) -> OperationResponse {
        if case .history(let query) = query { events.loops.noteListener(query.user, in: id) }
        let reader = reader.hiding(expiryFilter(at: now))
        return switch query {
        case .history(let query):
            OperationResponse(reader.history(query, sizes: limits.sizes)) { .history($0) }
        case .catchUp(let query):
            OperationResponse(
                reader.catchUp(query, sizes: limits.sizes) { roster(of: id, now: now, reader: reader) }
            ) {
                .caughtUp($0)
            }
        case .group(let query): OperationResponse(reader.group(query)) { .groupQueryResponse($0) }
        case .settings(let user):
            OperationResponse(reader.settings(of: id, for: user)) { .conversationSettings($0) }
        case .call(let user): OperationResponse(reader.call(in: id, for: user)) { .call($0, at: now.wall) }
        case .hooks(let actor): OperationResponse(reader.hooks(of: id, for: actor)) { .hooks($0) }
        }
    }

    /// Handles a write to a conversation, or a typing or call signal.
    package mutating func handle<View: StateView>(
        _ token: UInt64, _ request: ConversationRequest.Write, of id: ConversationID, now: Moment,
        reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch request {
        case .send(let request):
            let botLoop = events.loops.refusal(of: request, in: id, now: now)
            let expiredReply = request.replyTo.flatMap {
                reader.hiding(expiryFilter(at: now))
                    .refusalIfExpired($0, for: request.sender, acceptsTombstone: true)
            }
            let refusal = expiredReply == nil ? botLoop : .noSuchReply
            let correction =
                conversations[id] == nil ? RedateMachine.correction(of: id, now: now, reader: reader) : []
            return correction
                + self[conversation: id, now].send(
                    token, request, refusalIfNew: refusal, limits: limits, now: now, reader: reader)
        case .receipt(let request): return receipt(token, request, now: now, reader: reader)
        case .group(let request):
            return RedateMachine.correction(of: id, now: now, reader: reader)
                + self[group: id, now].handle(token, request, now: now, reader: reader)
        case .disappearing(let request):
            // Setting the timer writes a system message, so it is refused in a blocked direct conversation.
            if let record = reader.conversation(id), record.isBlocked,
                record.sides.contains(where: { $0.user == request.actor })
            {
                return [.respond(token, .refused(.blocked))]
            }
            return self[conversation: id, now].setDisappearing(token, request, now: now)
        case .typing(let request):
            let typing = typing
            return typing.handle(token, request, reader: reader) { roster(of: id, now: now, reader: reader) }
        case .call(let request): return calls.handle(token, request, now: now)
        case .hook(let change, let actor):
            let command = WebhookCommand(
                change, of: id, by: actor, partitionCount: partitionCount, at: now.wall)
            return [.propose(.webhook(command), for: [token])]
        case .clear(let request): return [.propose(.clear(ClearCommand(request: request)), for: [token])]
        case .eraseMember(let request):
            var command = EraseMemberCommand(request: request, at: now.wall)
            command.marksMember = true
            let step = ChatDirective.propose(.eraseMember(command), for: [token])
            guard request.from == Seq(1) else { return [step] }
            let group = GroupMachine(group: id, limits: limits, now: now.tick)
            return group.revokeInvites(of: request.user, now: now, reader: reader) + [step]
        }
    }

    /// Handles a write that names a message by its ID: a receipt, or a change such as an edit.
    package mutating func handle<View: StateView>(
        _ token: UInt64, _ request: MessageRequest.Write, of message: MessageID, now: Moment,
        reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch request {
        case .receipt(let request): return receipt(token, request, now: now, reader: reader)
        case .change(let request):
            guard let id = reader.conversation(of: message) else {
                return [.respond(token, .refused(.noSuchMessage))]
            }
            if let botLoop = events.loops.refusal(of: request, in: id, now: now) {
                return [.respond(token, .refused(botLoop))]
            }
            let isRemoval = [.deleteForEveryone, .deleteForMe, .unpin(in: id)].contains(request.change)
            if let refusal = reader.hiding(expiryFilter(at: now))
                .refusalIfExpired(message, for: request.actor, acceptsTombstone: isRemoval)
            {
                return [.respond(token, .refused(refusal))]
            }
            return self[conversation: id, now].changeMessage(token, request, limits: limits, now: now)
        }
    }

    /// Proposes the privacy flags that members' partitions sent, unless they are stored already.
    package mutating func handle<View: StateView>(
        _ token: UInt64, memberFlags updates: [MemberFlagsUpdate], reader: ChatReader<View>
    ) -> [ChatDirective] {
        if updates.allSatisfy({ reader.hasFlags($0) }) { return [.respond(token, .ok)] }
        return [.propose(.memberFlags(updates), for: [token])]
    }

    mutating func roster<View: StateView>(
        of group: ConversationID, now: Moment, reader: ChatReader<View>
    ) -> GroupRoster {
        self[group: group, now].roster(reader: reader, partitionCount: partitionCount, now: now.tick)
    }

    private mutating func receipt<View: StateView>(
        _ token: UInt64, _ request: ReceiptRequest, now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        let place: (ConversationID, Seq)
        switch request.target {
        case .upTo(let id, let seq): place = (id, seq)
        case .message(let message):
            guard let id = reader.conversation(of: message), reader.message(message, for: request.user) != nil
            else { return [.respond(token, .refused(.noSuchMessage))] }
            place = (id, message.seq)
        }
        events.loops.noteListener(request.user, in: place.0)
        let directives = self[conversation: place.0, now].addReceipt(
            token, user: request.user, status: request.status, upTo: place.1, now: now)
        // A group's receipts may wait, because its check marks change only with the last member's receipt. A
        // direct chat shows each one.
        let mayWait = request.mayWait && groups[place.0] != nil
        let beat = mayWait ? SharedBeat(.of(place.0, count: partitionCount)) : nil
        let isUrgent = receipts.add(request.status, in: place.0, beat: beat, now: now.tick)
        return isUrgent ? directives + flushReceipts(now: now, reader: reader) : directives
    }

    /// Handles the outcome of an applied command: starts its fan-out and responds to the waiting requests.
    ///
    /// - Parameter tokens: the requests that waited for the command, in the order in which they were
    ///   proposed.
    package mutating func applied<View: StateView>(
        _ outcome: CommandOutcome, for tokens: [UInt64], now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        func reply(_ result: @autoclosure () -> OperationResponse) -> [ChatDirective] {
            tokens.first.map { [.respond($0, result())] } ?? []
        }
        switch outcome {
        case .message(let outcome):
            let message = outcome.change?.message
            aging.expiry.note(message)
            fanOut(outcome.change, now: now, reader: reader)
            conversations[outcome.conversation]?.applied(outcome)
            return reply(OperationResponse(outcome.result))
                + RedateMachine.correction(after: message, now: now)
        case .receipts(let outcomes):
            for outcome in outcomes { fanOut(outcome.change, now: now, reader: reader) }
            return zip(tokens, outcomes).map { .respond($0, OperationResponse($1.refusal)) }
        case .group(let outcome):
            groups[outcome.command.group]?.applied(outcome)
            fanOut(outcome.change, now: now, reader: reader)
            return reply(OperationResponse(outcome.result) { .group($0) })
                + calls.review(outcome.command.group, now: now, reader: reader)
        case .messageChanged(let outcome):
            fanOut(outcome.change.map(reader.namingAuthors), now: now, reader: reader)
            conversations[outcome.conversation]?.ended(outcome.request)
            return reply(OperationResponse(outcome.result) { .messageChanged($0) })
        case .disappearingSet(let outcome):
            fanOut(outcome.change, now: now, reader: reader)
            conversations[outcome.request.conversation]?.ended(outcome.request)
            return reply(OperationResponse(outcome.refusal))
        case .messagesExpired(let changes):
            aging.expiry.done()
            for change in changes { fanOut(change, now: now, reader: reader) }
            return []
        case .forgotten(let changes, _):
            aging.retention.done()
            for change in changes { fanOut(change, now: now, reader: reader) }
            return []
        case .erasedByAge(let outcome):
            aging.applied(outcome, now: now)
            for change in outcome.changes {
                let isHeld =
                    outcome.isFull && !change.updates.isEmpty && change.memberCount > limits.fanoutDirectMax
                if !isHeld {
                    fanOut(change, now: now, reader: reader)
                } else if heldExpiries[change.conversation]?.merge(later: change) == nil {
                    heldExpiries[change.conversation] = change
                }
            }
            return []
        case .redated(let changes):
            aging.datesChanged()
            for change in changes { fanOut(change, now: now, reader: reader) }
            return []
        case .webhook(.hooks(let result)): return reply(OperationResponse(result) { .hooks($0) })
        case .webhook(.events), .swept: return []
        case .encryption(let outcome):
            fanOut(outcome.change, now: now, reader: reader)
            return reply(OperationResponse(outcome.result) { .encryption($0) })
        case .call(let outcome): return applied(call: outcome, for: tokens.first, now: now, reader: reader)
        case .memberFlags(let updates):
            return reply(.ok) + updates.flatMap { calls.review($0.conversation, now: now, reader: reader) }
        case .memberErased(let outcome):
            for change in outcome.changes { fanOut(change, now: now, reader: reader) }
            return reply(.account(.erased(next: outcome.next)))
        case .cleared(let outcome):
            fanOut(outcome.change, now: now, reader: reader)
            return reply(OperationResponse(outcome.refusal))
        case .admin:
            aging.retention.scheduleScan()
            return []
        case .fanoutProgressed, .usersEnsured, .deviceRegistered, .inbox, .deviceAcks, .lastSeen,
            .account, .privacy, .pushed, .unreadCounted, .media, .index, .restore:
            return []
        }
    }

    mutating func fanOut<View: StateView>(
        _ change: ConversationChange?, now: Moment, reader: ChatReader<View>
    ) {
        guard let change else { return }
        if !heldExpiries.isEmpty {
            fanOut(heldExpiries.removeValue(forKey: change.conversation), now: now, reader: reader)
        }
        events.committed(change, reader: reader)
        events.loops.committed(change, turnsMax: limits.botTurnsMax, now: now.tick)
        fanout.resumeIfNeeded(change.conversation, reader: reader)
        guard change.kind == .group else { return fanout.committed(change, roster: nil) }
        groups[change.conversation]?.updateRoster(change)
        let roster = roster(of: change.conversation, now: now, reader: reader)
        fanout.committed(change, roster: roster)
    }

    /// Forgets a command that could not be appended to the log. `PartitionHost` responds to its requests.
    package mutating func refused(_ command: Command) {
        switch command {
        case .sendMessage(let send): conversations[send.conversation]?.refused(send)
        case .changeMessage(let change):
            conversations[change.conversation]?.ended(change.request)
        case .setDisappearing(let request, _):
            conversations[request.conversation]?.ended(request)
        case .expireMessages: aging.expiry.done()
        case .retention: aging.retention.done()
        case .eraseByAge(let step): aging.refused(step.work)
        case .redate: aging.review.refused()
        case .webhook, .encryption, .call, .sweep: break
        case .receipts, .eraseMember, .clear, .changeGroup, .memberFlags, .fanoutProgress,
            .ensureUsers, .registerDevice, .inboxBatch, .deviceAcks, .lastSeen, .account, .privacy, .pushed,
            .attendance, .countUnread,
            .media, .admin, .index, .restore:
            break
        }
    }

    /// Collects the new fan-out items for users' partitions. Call it after every batch of outcomes.
    @inline(__always)
    package mutating func takeFanout(now: Tick, into items: inout [FanoutItem]) {
        fanout.takeItems(now: now, into: &items)
    }

    /// Records that a users' partition has committed its inbox rows.
    package mutating func acknowledged(_ ack: FanoutAck) { fanout.acknowledged(ack) }

    /// Lists the members of a large group that belong to the requesting users' partition.
    package mutating func members<View: StateView>(
        _ query: MemberQuery, now: Moment, reader: ChatReader<View>
    ) -> MemberSnapshot? {
        roster(of: query.conversation, now: now, reader: reader).snapshot(query)
    }

    package mutating func resend(to isConcerned: (PartitionID) -> Bool) -> Bool {
        fanout.resend(to: isConcerned)
    }

    mutating func isBookkeepingDue(now: Tick) -> Bool {
        // Log completed fan-out early if much has piled up, or a new leader would repeat it all.
        if fanout.finished.count >= Self.progressMarksMax, progress.mayJoin(now: now) { return true }
        return progress.isDue(now: now, isWaiting: !fanout.finished.isEmpty)
    }

    /// Adds the command that records which conversations' fan-out is complete.
    mutating func takeBookkeeping(now: Moment, isForced: Bool, into commands: inout [Command]) {
        let isWorthwhile = now.tick >= nextProgress || fanout.finished.count >= Self.progressMarksMax
        guard !fanout.finished.isEmpty, isForced || isWorthwhile && progress.mayJoin(now: now.tick) else {
            return
        }
        progress.written(now: now.tick)
        nextProgress = now.tick + Self.progressMilliseconds
        commands.append(.fanoutProgress(fanout.takeProgress()))
    }

    /// Runs due work; call it every 50 ms. Returns directives, and the fan-out items to resend.
    package mutating func tick<View: StateView>(
        now: Moment, reader: ChatReader<View>
    ) -> (directives: [ChatDirective], resends: [FanoutItem]) {
        var directives =
            receipts.millisecondsUntilDue(now: now.tick) == 0 ? flushReceipts(now: now, reader: reader) : []
        directives += tickCalls(now: now, reader: reader)
        var resends = fanout.takeResends(now: now.tick)
        fanout.continueResuming(reader)
        for group in fanout.dueCounts(now: now.tick) {
            fanout.count(group, roster(of: group, now: now, reader: reader))
        }
        fanout.takeItems(now: now.tick, into: &resends)
        if now.tick >= nextAging {
            nextAging = now.tick + 1_000
            for id in heldExpiries.keys.sorted() {
                fanOut(heldExpiries.removeValue(forKey: id), now: now, reader: reader)
            }
            fanout.takeItems(now: now.tick, into: &resends)
            directives += aging.poll(now: now, reader: reader).map { .propose($0) }
        }
        if now.tick >= nextEviction {
            nextEviction = now.tick + 1_000
            evictIdle(now: now.tick)
        }
        return (directives, resends)
    }

    /// Milliseconds until `tick` has work, if no event arrives.
    func millisecondsUntilDue(now: Moment) -> UInt64 {
        min(receipts.millisecondsUntilDue(now: now.tick), millisecondsUntilOtherWork(now: now))
    }

    private func millisecondsUntilOtherWork(now: Moment) -> UInt64 {
        guard fanout.isWaiting, !aging.canContinue(now: now) else { return 0 }
        guard calls.isIdle else { return CallMachine.stepMilliseconds }
        // Resends, fan-out marks and idle actors are checked about once a second.
        guard fanout.isIdle, conversations.isEmpty, groups.isEmpty, heldExpiries.isEmpty else { return 1_000 }
        return max(1_000, aging.millisecondsUntilDue(now: now))
    }

    private mutating func flushReceipts<View: StateView>(
        now: Moment, reader: ChatReader<View>
    ) -> [ChatDirective] {
        var marks: [(ReceiptMark, UInt64)] = []
        var directives: [ChatDirective] = []
        for id in receipts.takeConversations() {
            guard let taken = conversations[id]?.takeReceipts(reader: reader) else { continue }
            marks += taken.marks
            directives += taken.responses
        }
        if !marks.isEmpty {
            receipts.proposed(now: now.tick)
            let batch = ReceiptBatch(at: now.wall, marks: marks.map(\.0))
            directives.append(.propose(.receipts(batch), for: marks.map(\.1)))
        }
        return directives
    }

    private mutating func evictIdle(now: Tick) {
        let idle = limits.actorIdleMilliseconds
        for (id, each) in conversations where each.isIdle(now: now, after: idle) { conversations[id] = nil }
        for (id, each) in groups where each.isIdle(now: now, after: idle) { groups[id] = nil }
    }

    /// A mutating call activates the conversation if necessary.
    private subscript(conversation id: ConversationID, now: Moment) -> Home.Conversation {
        get { conversations[id, default: home.makeConversation(id, now: now.tick)] }
        _modify {
            let home = home
            yield &conversations[id, default: home.makeConversation(id, now: now.tick)]
        }
    }

    /// A mutating call activates the group if necessary.
    private subscript(group id: ConversationID, now: Moment) -> Home.Group {
        get { groups[id, default: home.makeGroup(id, limits: limits, now: now.tick)] }
        _modify {
            let (home, limits) = (home, limits)
            yield &groups[id, default: home.makeGroup(id, limits: limits, now: now.tick)]
        }
    }
}
