import Model
import PeerFrames
import Vocabulary

/// Work for the shell of a `NodeHost`, which must execute directives in order.
package enum NodeDirective: Hashable, Sendable {
    /// Send one attempt of an operation to a node, which may be this one.
    case send(
        attempt: UInt64, streamPosition: StreamPosition, partition: PartitionID, operation: Operation,
        to: NodeID)
    /// Read from this node's replica, even if it is a follower. Pass the response to `handleResponse`.
    indirect case readLocally(id: UInt64, group: RaftGroupID, query: HistoryQuery)
    /// Return the response to the caller of the operation with this ID.
    case complete(UInt64, OperationResponse)
    /// Open the session again with its current cursor.
    case renew(session: UInt64)
    /// Send a renewal of this node's session lease to a node, which may be this one.
    indirect case lease(LeaseRenewal, to: NodeID)
}

/// Routes the operations of a node's clients and partitions to partition leaders, and keeps the node's
/// sessions registered with them. Splits requests that span several partitions.
///
/// A node has one for each event loop, and each holds a share of the sessions. The shell passes in events and
/// executes the directives.
package struct NodeHost: Sendable {
    /// The continuation of an operation whose response does not go straight to a client. `client` is the ID
    /// of the client's original operation.
    indirect enum Step: Sendable {
        case ignoreResponse
        /// Passes the response on unchanged.
        case complete(operationID: UInt64)
        /// Caches that a backend's user exists, then responds.
        case userEnsured(user: UserID, operationID: UInt64)
        case recipientLookup(user: UserID, lookupID: UInt64)
        /// Blocks `peer` if that user exists.
        case blockLookup(user: UserID, peer: UserID, operationID: UInt64)
        /// Starts the call if the callee exists.
        case calleeLookup(request: CallRequest, operationID: UInt64)
        /// Collects one partition's part of a scatter-gather.
        case scatterPart(id: UInt64, users: [UserID])
        /// Queries the users' presence, limited by the viewer's privacy settings.
        case privacyLookup(viewer: UserID, users: [UserID], operationID: UInt64)
        case subscriptionLookup(subscription: PresenceSubscription, lookupID: UInt64, operationID: UInt64)
        /// Adds the users who were not added to the group to the response.
        case groupChanged(notAdded: [GroupChangeResponse.Member], operationID: UInt64)
        case invite(step: InviteStep, operationID: UInt64)
        case sessionsRefreshed
        /// Continues the first queued send to the recipient after the attempt to claim its files.
        case filesClaimed(recipient: Recipient)
        case sentWithFiles(request: SendRequest, operationID: UInt64)
        case sendVoided(media: MediaID, message: MediaMessage, owner: UserID)
    }

    private let index: UInt64
    private let bootEpoch: UInt64
    let renewalMilliseconds: UInt64
    var router: OperationRouter
    private var lastRequest: UInt64 = 0
    private var steps: [UInt64: Step] = [:]
    /// Reads in flight to this node's own replicas.
    private var localReads: [UInt64: HistoryQuery] = [:]
    /// Sends that wait for the lookup of their recipient.
    var recipients: [UserID: RecipientQueue] = [:]
    /// Sends that wait for their files, or for an earlier send that does.
    var waitingForFiles: [Recipient: [(operationID: UInt64, request: SendRequest)]] = [:]
    var lastLookupID: UInt64 = 0
    var scatterGathers: [UInt64: ScatterGather] = [:]
    var lastScatterGatherID: UInt64 = 0
    var sessions = AttachedSessions()
    let sessionsPerTurnMax: Int
    var watches = PresenceWatches()
    var out: [NodeDirective] = []

    /// - Parameters:
    ///   - index: the number of the event loop.
    ///   - bootEpoch: the boot epoch of this process.
    package init(limits: Limits, index: Int, bootEpoch: UInt64) {
        self.index = UInt64(index)
        self.bootEpoch = bootEpoch
        renewalMilliseconds = limits.leaseRenewalMilliseconds
        sessionsPerTurnMax = limits.sizes.sessionsPerTurn
        router = OperationRouter(limits: limits, bootEpoch: bootEpoch)
    }

    /// Whether no operation is in flight.
    package var isIdle: Bool { router.isIdle && localReads.isEmpty }

    package mutating func takeDirectives() -> [NodeDirective] {
        if out.isEmpty { return [] }
        defer { out = [] }
        return out
    }

    // MARK: Operations

    package mutating func nextOperationID() -> UInt64 {
        lastRequest += 1
        return OperationRouter.operationID(lastRequest, router: index, bootEpoch: bootEpoch)
    }

    /// Starts an operation under an ID from `nextOperationID`. This is step 1 on the path of a message.
    /// Operations on one conversation keep their order.
    package mutating func perform(
        _ operationID: UInt64, _ operation: Operation, now: Tick, view: some HostView
    ) {
        switch operation {
        case .conversation(_, .write(.send(let request))):
            router.brokenPipelines.started(operation)
            acceptSend(request, operationID: operationID, now: now, view: view)
        case .conversation(_, .write(.group(let request))):
            changeGroup(request, operationID: operationID, now: now, view: view)
        case .conversation(_, .write(.call(let request))):
            guard let peer = request.peer, !view.withUsers({ $0.existing.contains(peer, now: now) }) else {
                return route(operationID, operation: operation, now: now, view: view)
            }
            submit(
                view.existence(of: peer), then: .calleeLookup(request: request, operationID: operationID),
                now: now,
                view: view)
        case .batch(_, .write(.subscribePresence(let subscription))):
            subscribe(subscription, operationID: operationID, now: now, view: view)
        case .batch(nil, let request): scatterBatch(request, operationID: operationID, now: now, view: view)
        case .user(let user, .write(.privacy(.block(let peer, isBlocked: true)))):
            if view.withUsers({ $0.existing.contains(peer, now: now) }) {
                return route(operationID, operation: operation, now: now, view: view)
            }
            submit(
                view.existence(of: peer),
                then: .blockLookup(user: user, peer: peer, operationID: operationID),
                now: now, view: view)
        case .user(let user, .write(.ensure)):
            if view.withUsers({ $0.ofBackends.contains(user, now: now) }) {
                return out.append(.complete(operationID, .ok))
            }
            submit(operation, then: .userEnsured(user: user, operationID: operationID), now: now, view: view)
        case .conversation(let id, .read(.history(let query))) where query.isStaleAllowed:
            localReads[operationID] = query
            out.append(
                .readLocally(
                    id: operationID, group: RaftGroupID(.of(id, count: view.partitionCount)), query: query))
        case .conversation, .message, .user, .batch, .media, .admin, .encryption, .index, .restore:
            route(operationID, operation: operation, now: now, view: view)
        }
    }

    /// Sends an operation to the leader of its partition, and then continues with `step`.
    mutating func submit(_ operation: Operation, then step: Step, now: Tick, view: some HostView) {
        let number = nextOperationID()
        steps[number] = step
        route(number, operation: operation, now: now, view: view)
    }

    /// Registers the step to run when the operation with this ID ends.
    mutating func setContinuation(of number: UInt64, to step: Step) { steps[number] = step }

    mutating func route(_ number: UInt64, operation: Operation, now: Tick, view: some HostView) {
        guard let partition = operation.partition(count: view.partitionCount) else {
            return out.append(.complete(number, .refused(.unexpectedResponse)))
        }
        let group = RaftGroupID(partition)
        withRouter(now: now, view: view) {
            $0.perform(number, operation, group: group, now: now, view: view, out: &$1)
        }
    }

    /// Refuses a send before it reaches the router, because its lookup or file claim was refused.
    mutating func refuse(
        _ request: SendRequest, operationID: UInt64, with result: OperationResponse, now: Tick
    ) {
        out.append(.complete(operationID, result))
        guard case .refused(let refusal) = result else { return }
        router.brokenPipelines.refused(.send(request), with: refusal, now: now)
    }

    private mutating func expireBrokenPipelines(now: Tick) {
        router.brokenPipelines.expire(now: now) { [waitingForFiles, recipients] recipient in
            if case .user(let user) = recipient, recipients[user] != nil { return true }
            return waitingForFiles[recipient] != nil
        }
    }

    /// Passes one event to the router, then runs the steps of the operations that it completed.
    private mutating func withRouter(
        now: Tick, view: some HostView, _ event: (inout OperationRouter, inout [NodeDirective]) -> Void
    ) {
        var offset = out.count
        event(&router, &out)
        if steps.isEmpty { return }
        while offset < out.count {
            if case .complete(let number, let result) = out[offset],
                let step = steps.removeValue(forKey: number)
            {
                out.remove(at: offset)
                resume(step, response: result, now: now, view: view)
            } else {
                offset += 1
            }
        }
    }

    private mutating func resume(
        _ step: Step, response: OperationResponse, now: Tick, view: some HostView
    ) {
        switch step {
        case .ignoreResponse: break
        case .complete(let operationID): out.append(.complete(operationID, response))
        case .userEnsured(let user, let operationID):
            if response == .ok {
                view.withUsers {
                    $0.existing.insert(user, now: now)
                    $0.ofBackends.insert(user, now: now)
                }
            }
            out.append(.complete(operationID, response))
        case .recipientLookup(let user, let lookupID):
            continueSends(to: user, lookupID: lookupID, response: response, now: now, view: view)
        case .blockLookup(let user, let peer, let operationID):
            continueBlock(
                of: peer, response: response, by: user, operationID: operationID, now: now, view: view)
        case .calleeLookup(let request, let operationID):
            switch response {
            case .usersExist([true]):
                submit(.call(request), then: .complete(operationID: operationID), now: now, view: view)
            case .usersExist: out.append(.complete(operationID, .refused(.noSuchRecipient)))
            default: out.append(.complete(operationID, response.asRefusal))
            }
        case .scatterPart(let id, let users):
            gather(id, users: users, response: response, now: now, view: view)
        case .privacyLookup(let viewer, let users, let operationID):
            continuePresenceQuery(
                for: users, response: response, viewer: viewer, operationID: operationID, now: now, view: view
            )
        case .subscriptionLookup(let subscription, let lookupID, let operationID):
            continueSubscription(
                subscription, response: response, lookupID: lookupID, operationID: operationID, now: now,
                view: view)
        case .groupChanged(let others, let operationID):
            guard case .group(var changed) = response else {
                return out.append(.complete(operationID, response))
            }
            changed.members += others
            out.append(.complete(operationID, .group(changed)))
        case .invite(let step, let operationID):
            continueInviteCheck(step, result: response, operationID: operationID, now: now, view: view)
        case .filesClaimed(let recipient):
            handleFileClaim(for: recipient, result: response, now: now, view: view)
        case .sentWithFiles(let request, let operationID):
            completeSendWithFiles(request, result: response, operationID: operationID, now: now, view: view)
        case .sendVoided(let media, let message, let owner):
            settleClaim(of: media, message: message, owner: owner, result: response, now: now, view: view)
        case .sessionsRefreshed:
            guard case .unknownSessions(let keys) = response else { return }
            for key in keys.sorted() where sessions[key.number] != nil {
                out.append(.renew(session: key.number))
            }
        }
    }

    // MARK: Responses and cluster events

    /// The ID of the caller's operation that an attempt belongs to, directly or as one of its steps.
    package func operationID(ofAttempt request: UInt64) -> UInt64 {
        let id = OperationRouter.operationID(ofAttempt: request)
        return switch steps[id] {
        case .complete(let original)?, .privacyLookup(_, _, let original)?, .groupChanged(_, let original)?,
            .invite(_, let original)?:
            original
        case .scatterPart(let number, _)?: scatterGathers[number]?.operationID ?? id
        default: id
        }
    }

    /// Handles a node's response to one attempt of an operation.
    package mutating func handleResponse(
        to request: UInt64, _ response: PeerResponse, from node: NodeID, now: Tick, view: some HostView
    ) {
        if case .rowsRead = response { return }
        if !localReads.isEmpty, let query = localReads.removeValue(forKey: request) {
            if case .result(let result) = response { return out.append(.complete(request, result)) }
            // The local replica is behind, so the read goes to the leader. It gets a new ID because later
            // operations may have been sent meanwhile.
            return submit(.history(query), then: .complete(operationID: request), now: now, view: view)
        }
        withRouter(now: now, view: view) {
            $0.handleResponse(to: request, response, from: node, now: now, out: &$1)
        }
    }

    /// Redirects the group's operations to its new leader, and registers sessions and watches with it.
    package mutating func leaderChanged(of group: RaftGroupID, now: Tick, view: some HostView) {
        withRouter(now: now, view: view) { $0.leaderChanged(of: group, now: now, view: view, out: &$1) }
        registerAgain(with: group)
    }

    /// Handles a new connection to a node, whose leaders may have dropped this node's sessions and watches.
    package mutating func linkOpened(to node: NodeID, now: Tick, view: some HostView) {
        withRouter(now: now, view: view) { $0.linkOpened(now: now, view: view, out: &$1) }
        resendRegistrations(to: node, view: view)
    }

    /// Retries the operations that were sent over a broken connection, because their responses may be lost.
    package mutating func linkClosed(_ node: NodeID, now: Tick, view: some HostView) {
        withRouter(now: now, view: view) { $0.linkClosed(node, now: now, view: view, out: &$1) }
    }

    /// Runs timeouts and renewals. Call it every 50 ms, or every second while the host is idle.
    package mutating func tick(now: Tick, view: some HostView) {
        if !router.isIdle { withRouter(now: now, view: view) { $0.tick(now: now, view: view, out: &$1) } }
        if !router.brokenPipelines.isEmpty { expireBrokenPipelines(now: now) }
        expireRecipientLookups(now: now, view: view)
        expireScatterGathers(now: now, view: view)
        tickSessions(now: now, view: view)
    }
}
