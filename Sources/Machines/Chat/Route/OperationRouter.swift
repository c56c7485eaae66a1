import Model
import PeerFrames
import Vocabulary

/// Sends operations to the leaders of their partitions.
///
/// Operations wait while a partition has no leader. If a leader or a connection fails, they are retried with
/// the same client message ID. After `sendHoldMilliseconds` they time out: as `unknown` if they may have been
/// proposed, otherwise as `unavailable`. All operations of one Raft group go to one node at a time, and are
/// numbered (see `StreamGate`), so that pipelined sends never overtake each other.
///
/// An overloaded leader is retried with exponential backoff. An operation is refused as `overloaded` only
/// after `overloadMilliseconds`, so clients do not notice a short burst.
package struct OperationRouter: Sendable {
    private struct Pending: Sendable {
        let operation: Operation
        let group: RaftGroupID
        let since: Tick
        /// Increases with every operation that is queued.
        let order: UInt64
        var sentAt: Tick?
        /// The operation may have been proposed, so its outcome may be unknown.
        var isInDoubt = false
        var attempts: UInt64 = 0
        /// The refusal of an earlier send of its pipeline. It is not sent again, or it would overtake that one.
        var cancelledBy: Refusal?

        var mayBeApplied: Bool { (isInDoubt || sentAt != nil) && operation.changesState }
    }

    private struct GroupQueue: Sendable {
        /// In order of arrival.
        var ids: [UInt64] = []
        /// The node that they were sent to; `nil` while they wait.
        var target: NodeID?
        /// After a decline or overload, nothing is sent before this time, unless a leader announces itself.
        var heldUntil: Tick = .zero
        /// The `order` of the first operation that was held back from `target`, because another node seemed
        /// to lead when it arrived. All later ones wait as well.
        var firstUnsent: UInt64?
        /// The stream and position of the next request.
        var nextPosition = StreamPosition(stream: 0, position: 0)
        /// Consecutive timeouts and overloads. Each doubles the wait, to spare the leader more load.
        var backoffExponent: UInt64 = 0
        /// The leader has reported overload since it last recovered.
        var isOverloaded = false

        mutating func recovered() { (backoffExponent, isOverloaded) = (0, false) }
    }

    /// How often `tick` must be called while operations are waiting.
    package static let tickMilliseconds: UInt64 = 50
    private static let resendMilliseconds: UInt64 = 2_000
    private static let backoffMilliseconds: UInt64 = 200
    private static let backoffExponentMax: UInt64 = 3
    package static let overloadMilliseconds: UInt64 = 2_000
    /// On a node that sends its clients away, reads and handshakes wait only this long for a leader, so that a client
    /// that has just arrived soon tries the next node (rule V4).
    private static let failFastMilliseconds: UInt64 = 500

    private let holdMilliseconds: UInt64
    private var pending: [UInt64: Pending] = [:]
    private var queues: [RaftGroupID: GroupQueue] = [:]
    var brokenPipelines = BrokenPipelines()

    private var lastStream: UInt64
    private var lastOrder: UInt64 = 0

    /// - Parameter bootEpoch: the boot epoch of this process, so that streams get higher numbers after a
    ///   restart.
    package init(limits: Limits, bootEpoch: UInt64) {
        holdMilliseconds = limits.sendHoldMilliseconds
        lastStream = bootEpoch << 32
    }

    /// Builds an operation's ID. The low bits count operations; the high bits hold the attempt, the router
    /// and the boot epoch. So a response to a previous process is never mistaken for a response to this one.
    package static func operationID(_ count: UInt64, router index: UInt64, bootEpoch: UInt64) -> UInt64 {
        if Mutant.plants(.requestIDReused) { return (index & 0xFF) << 48 | count }
        return (bootEpoch & 0xFF) << 56 | (index & 0xFF) << 48 | count
    }
    package static func index(of request: UInt64) -> UInt64 { request >> 48 & 0xFF }

    private static let attemptShift: UInt64 = 40
    private static let attemptMask: UInt64 = 0xFF << attemptShift
    /// The attempt's highest bit carries `SendRequest.followsAnother`. A leader only returns a request's ID unless it
    /// knows this bit, so nodes of different releases work together.
    private static let followsBit: UInt64 = 0x80 << attemptShift

    package static func followsAnother(_ request: UInt64) -> Bool { request & followsBit != 0 }

    static func operationID(ofAttempt request: UInt64) -> UInt64 { request & ~attemptMask }

    private static func attempt(_ number: UInt64, of id: UInt64) -> UInt64 {
        id | (number << attemptShift & attemptMask & ~followsBit)
    }

    package var isIdle: Bool { pending.isEmpty }

    /// Queues an operation under an unused ID, and sends it if its group has a reachable leader.
    package mutating func perform(
        _ id: UInt64, _ operation: Operation, group: RaftGroupID, now: Tick, view: some RouteView,
        out: inout [NodeDirective]
    ) {
        if let refusal = brokenPipelines.refusal(of: operation) {
            return out.append(.complete(id, .refused(refusal)))
        }
        lastOrder += 1
        pending[id] = Pending(operation: operation, group: group, since: now, order: lastOrder)
        if queues[group] == nil, let leader = view.leader(of: group), view.isReachable(leader) {
            // The usual case: no other operation of this group is in flight.
            lastStream += 1
            queues[group] = GroupQueue(
                ids: [id], target: leader, nextPosition: StreamPosition(stream: lastStream, position: 0))
            return send(id, to: leader, now: now, out: &out)
        }
        queues[group, default: GroupQueue()].ids.append(id)
        guard let queue = queues[group] else { return }
        if let target = queue.target {
            // Other operations are in flight to `target`. If the leader has changed since, all are sent to
            // the new one together.
            let leads = target == view.leader(of: group)
            guard queue.firstUnsent != nil || !leads else { return send(id, to: target, now: now, out: &out) }
            queues[group]?.firstUnsent = queue.firstUnsent ?? lastOrder
            if leads { sendUnsent(of: group, to: target, now: now, out: &out) }
        } else if queue.heldUntil <= now {
            redirect(group, now: now, view: view, out: &out)
        }
    }

    /// Handles a node's response to one attempt.
    ///
    /// Success of any attempt completes the operation. A refusal counts only for the latest attempt, because
    /// a later one may still succeed. Once that has a response, the leader rejects earlier attempts (see
    /// `StreamGate`).
    package mutating func handleResponse(
        to request: UInt64, _ response: PeerResponse, from node: NodeID, now: Tick, out: inout [NodeDirective]
    ) {
        let id = Self.operationID(ofAttempt: request)
        guard let entry = pending[id] else { return }
        let isOfLast = request & ~Self.followsBit == Self.attempt(max(entry.attempts, 1) - 1, of: id)
        switch response {
        case .result(.refused) where !isOfLast, .notLeader where !isOfLast, .interrupted where !isOfLast,
            .overloaded where !isOfLast:
            pending[id]?.isInDoubt = true
        case .result(let result):
            if entry.attempts > 1 { queues[entry.group]?.recovered() }
            complete(id, result, now: now, out: &out)
        case .overloaded: handleOverload(of: id, at: node, now: now, out: &out)
        case .notLeader: handleDecline(of: id, by: node, isInDoubt: false, now: now)
        case .interrupted: handleDecline(of: id, by: node, isInDoubt: true, now: now)
        case .rowsRead: break
        }
        if entry.cancelledBy != nil, pending[id]?.sentAt == nil { completeCancelled(id, now: now, out: &out) }
    }

    /// Resets the backoff and sends the group's pending operations to the announced leader.
    package mutating func leaderChanged(
        of group: RaftGroupID, now: Tick, view: some RouteView, out: inout [NodeDirective]
    ) {
        queues[group]?.recovered()
        redirect(group, now: now, view: view, out: &out)
    }

    /// Retries the operations that were sent over a broken connection, because their responses may be lost.
    package mutating func linkClosed(
        _ node: NodeID, now: Tick, view: some RouteView, out: inout [NodeDirective]
    ) {
        for group in queues.keys.sorted() where queues[group]?.target == node {
            queues[group]?.target = nil
            queues[group]?.recovered()
            redirect(group, now: now, view: view, out: &out)
        }
    }

    /// Handles a broken connection from `node` to this node. The next tick resends these groups' operations.
    mutating func responsesLost(of groups: [RaftGroupID], from node: NodeID) {
        for group in groups where queues[group]?.target == node { queues[group]?.target = nil }
    }

    /// Sends the operations that waited for a reachable leader.
    package mutating func linkOpened(now: Tick, view: some RouteView, out: inout [NodeDirective]) {
        for group in queues.keys.sorted() where isHeld(group) {
            redirect(group, now: now, view: view, out: &out)
        }
    }

    private func isHeld(_ group: RaftGroupID) -> Bool { queues[group].map { $0.target == nil } ?? false }

    private mutating func complete(
        _ id: UInt64, _ result: OperationResponse, now: Tick, out: inout [NodeDirective]
    ) {
        guard let entry = pending.removeValue(forKey: id) else { return }
        if let queue = queues.index(forKey: entry.group),
            let place = queues.values[queue].ids.firstIndex(of: id)
        {
            if queues.values[queue].ids.count == 1 {
                queues.remove(at: queue)
            } else {
                queues.values[queue].ids.remove(at: place)
            }
        }
        out.append(.complete(id, result))
        if case .refused(let refusal) = result, refusal.code.isTemporary, entry.cancelledBy == nil {
            cancelSends(behind: entry, with: refusal, now: now, out: &out)
        }
    }

    /// Keeps the later sends of a pipeline from overtaking a refused one (guarantee G5). Those that the leader has
    /// already got wait for its response, which `StreamGate` keeps in order.
    private mutating func cancelSends(
        behind refused: Pending, with refusal: Refusal, now: Tick, out: inout [NodeDirective]
    ) {
        guard let pipeline = Pipeline(refused.operation) else { return }
        brokenPipelines.refused(refused.operation, with: refusal, now: now)
        for id in queues[refused.group]?.ids ?? [] {
            guard let entry = pending[id], entry.order > refused.order, Pipeline(entry.operation) == pipeline
            else { continue }
            pending[id]?.cancelledBy = refusal
            if entry.sentAt == nil { completeCancelled(id, now: now, out: &out) }
        }
    }

    private mutating func completeCancelled(_ id: UInt64, now: Tick, out: inout [NodeDirective]) {
        guard let entry = pending[id], let cause = entry.cancelledBy else { return }
        let unknown = cause.isOverload ? Refusal.unknownUnderOverload : Self.unknown
        complete(id, .refused(entry.mayBeApplied ? unknown : cause.forLaterSend), now: now, out: &out)
    }

    /// Handles a response that the node is not the leader, or lost its leadership during the operation.
    private mutating func handleDecline(of id: UInt64, by node: NodeID, isInDoubt: Bool, now: Tick) {
        guard let group = pending[id]?.group else { return }
        if isInDoubt { pending[id]?.isInDoubt = true }
        // Mark it unsent before the guard, which fails if an earlier decline has already reset `target`.
        pending[id]?.sentAt = nil
        // A response from an earlier target says nothing about the current one.
        guard queues[group]?.target == node else { return }
        queues[group]?.target = nil
        queues[group]?.heldUntil = now + Self.tickMilliseconds
    }

    /// Backs off after an `overloaded` response. The leader also refuses all later operations of the stream.
    private mutating func handleOverload(
        of id: UInt64, at node: NodeID, now: Tick, out: inout [NodeDirective]
    ) {
        pending[id]?.sentAt = nil
        guard let entry = pending[id], let queue = queues[entry.group] else { return }
        if queue.target == node {
            queues[entry.group]?.target = nil
            queues[entry.group]?.isOverloaded = true
            queues[entry.group]?.heldUntil = now + Self.backoffMilliseconds << queue.backoffExponent
            queues[entry.group]?.backoffExponent = min(queue.backoffExponent + 1, Self.backoffExponentMax)
        }
        if now.since(entry.since) >= Self.overloadMilliseconds { refuseForOverload(id, now: now, out: &out) }
    }

    private mutating func refuseForOverload(_ id: UInt64, now: Tick, out: inout [NodeDirective]) {
        guard let entry = pending[id] else { return }
        complete(
            id, .refused(entry.mayBeApplied ? .unknownUnderOverload : Self.overloaded), now: now, out: &out)
    }

    /// Sends all of a group's operations to its leader, in order, including those in flight to another node.
    private mutating func redirect(
        _ group: RaftGroupID, now: Tick, view: some RouteView, out: inout [NodeDirective]
    ) {
        guard let queue = queues[group], let leader = view.leader(of: group), view.isReachable(leader) else {
            return
        }
        if queue.target == leader { return sendUnsent(of: group, to: leader, now: now, out: &out) }
        queues[group]?.target = leader
        resendAll(of: group, to: leader, now: now, out: &out)
    }

    /// Sends the held-back operations, in order, once `target` leads again (guarantee G5).
    private mutating func sendUnsent(
        of group: RaftGroupID, to node: NodeID, now: Tick, out: inout [NodeDirective]
    ) {
        guard let queue = queues[group], let first = queue.firstUnsent else { return }
        queues[group]?.firstUnsent = nil
        let start = queue.ids.firstIndex { pending[$0]?.order ?? 0 >= first } ?? queue.ids.endIndex
        for id in queue.ids[start...] { send(id, to: node, now: now, out: &out) }
    }

    private mutating func resendAll(
        of group: RaftGroupID, to node: NodeID, now: Tick, out: inout [NodeDirective]
    ) {
        lastStream += 1
        queues[group]?.firstUnsent = nil
        queues[group]?.nextPosition = StreamPosition(stream: lastStream, position: 0)
        var ids = queues[group]?.ids ?? []
        if Mutant.plants(.sendsSwapped), ids.count > 1 { ids.swapAt(0, 1) }
        for id in ids { resend(id, to: node, now: now, out: &out) }
    }

    private mutating func resend(
        _ id: UInt64, to node: NodeID, now: Tick, out: inout [NodeDirective]
    ) {
        guard var entry = pending[id] else { return }
        if entry.sentAt != nil { entry.isInDoubt = true }
        pending[id] = entry
        if entry.cancelledBy != nil { return completeCancelled(id, now: now, out: &out) }
        if entry.isInDoubt && !entry.operation.isRepeatable {
            return complete(id, .refused(Self.unknown), now: now, out: &out)
        }
        send(id, to: node, now: now, out: &out)
    }

    private mutating func send(_ id: UInt64, to node: NodeID, now: Tick, out: inout [NodeDirective]) {
        guard let index = pending.index(forKey: id) else { return }
        let entry = pending.values[index]
        guard let partition = entry.group.partition, let queue = queues.index(forKey: entry.group) else {
            return
        }
        let place = queues.values[queue].nextPosition
        pending.values[index].sentAt = now
        pending.values[index].attempts += 1
        queues.values[queue].nextPosition.position += 1
        var request = Self.attempt(entry.attempts, of: id)
        if case .conversation(_, .write(.send(let send))) = entry.operation, send.followsAnother {
            request |= Self.followsBit
        }
        out.append(
            .send(
                attempt: request, streamPosition: place, partition: partition, operation: entry.operation,
                to: node))
    }

    /// Runs timeouts and retries.
    package mutating func tick(now: Tick, view: some RouteView, out: inout [NodeDirective]) {
        for group in queues.keys.sorted() {
            let isStranded = isHeld(group) && !view.servesClients
            for id in queues[group]?.ids ?? [] {
                guard let entry = pending[id] else { continue }
                let hold =
                    isStranded && entry.operation.failsFast ? Self.failFastMilliseconds : holdMilliseconds
                guard entry.since + hold <= now else { continue }
                if queues[group]?.isOverloaded == true {
                    refuseForOverload(id, now: now, out: &out)
                } else {
                    complete(id, .refused(Self.timeoutRefusal(entry)), now: now, out: &out)
                }
            }
            guard let queue = queues[group] else { continue }
            if let target = queue.target {
                // The responses may be lost, so everything is sent to the same node again, in order.
                let oldest = queue.ids.first.flatMap { pending[$0]?.sentAt } ?? now
                if now.since(oldest) > Self.resendMilliseconds << queue.backoffExponent {
                    queues[group]?.backoffExponent = min(queue.backoffExponent + 1, Self.backoffExponentMax)
                    resendAll(of: group, to: target, now: now, out: &out)
                }
                if target != view.leader(of: group) || queue.firstUnsent != nil {
                    redirect(group, now: now, view: view, out: &out)
                }
            } else if queue.heldUntil <= now {
                redirect(group, now: now, view: view, out: &out)
            }
        }
    }

    private static let unknown = Refusal(
        .unknown,
        "The request timed out and may have been applied; retry with the same client_message_id or request_id.",
        retryAfterMilliseconds: 1_000)

    private static let overloaded = Refusal(
        .overloaded, "The partition is overloaded; retry later.", retryAfterMilliseconds: 500)

    private static func timeoutRefusal(_ entry: Pending) -> Refusal {
        if Mutant.plants(.timeoutRefuses) { return Refusal(.unavailable, "Too late.") }
        if entry.mayBeApplied { return unknown }
        return Refusal(
            .unavailable, "The partition has no leader; retry later.", retryAfterMilliseconds: 1_000)
    }
}

extension Operation {
    fileprivate var failsFast: Bool {
        if case .user(_, .write(.ensure)) = self { true } else { !changesState }
    }

    /// Whether a retry is safe. False if it could be refused because the first attempt succeeded.
    fileprivate var isRepeatable: Bool {
        guard case .conversation(_, .write(.group(let request))) = self else { return true }
        switch request.change {
        case .create, .edit, .close, .invite, .revokeInvites, .join, .offerSignUp, .signUp, .setPicture,
            .setExtras:
            return true
        case .add, .remove, .leave, .setRole, .decide: return false
        }
    }
}
