import ClientProtocol
import ClientSession
import GatewayCore
import Model
import NIOCore
import Vocabulary

/// Passes a session's operations through its user's limits to the cluster.
extension ClientConnection {
    func perform(_ operation: Operation, _ token: OperationToken) {
        // Joining a call can write a message and ring devices, so it counts as a send.
        if case .conversation(_, .write(.call(let request))) = operation,
            case .change(.join) = request.action,
            !machine.identity.isServer,
            let refusal = services.shared.buckets.refusalOfSend(machine.identity.user, now: GatewayClock.tick)
        {
            return operationFinished(token, result: .refused(refusal))
        }
        guard case .conversation(let conversation, .write(.send(let request))) = operation else {
            return pace(operation, token, page: machine.pageRead(operation, token))
        }
        if !machine.identity.isServer {
            if let refusal = machine.refusalOfOvertaking(token)
                ?? services.shared.buckets.refusalOfSend(request.sender, now: GatewayClock.tick)
            {
                return operationFinished(token, result: .refused(refusal))
            }
            return dispatch(operation, token)
        }
        let number = sends.add(operation, token, to: conversation)
        let sender = request.sender
        guard sender != machine.identity.user else {
            return senderChecked(number, in: conversation, refusal: nil)
        }
        let done: @Sendable (Refusal?) -> Void = { [self] refusal in
            assumeIsolated { $0.senderChecked(number, in: conversation, refusal: refusal) }
        }
        // A backend may send for users who have never connected, but not for those who are suspended.
        services.shared.users.ensure(sender, on: schedule.loop) {
            [devices = services.shared.devices, loop = schedule.loop] refusal in
            guard refusal == nil else { return done(refusal) }
            devices.checkSuspension(of: sender, on: loop, completion: done)
        }
    }

    private func senderChecked(_ number: UInt64, in conversation: ConversationID, refusal: Refusal?) {
        sends.markChecked(number, in: conversation, refusal: refusal)
        while let send = sends.takeNext(in: conversation) {
            if let refusal = send.refusal ?? machine.refusalOfOvertaking(send.token) {
                operationFinished(send.token, result: .refused(refusal))
            } else {
                dispatch(send.operation, send.token)
            }
        }
    }

    /// Charges a read to the user, and delays it while the user is over budget (rule B4). A page asks for its bytes
    /// only afterwards, so that it keeps none from others while it waits.
    func pace(_ operation: Operation, _ token: OperationToken, page: PageRead?) {
        guard operation.isPaced, !machine.identity.isServer else {
            return dispatch(operation, token, page: page)
        }
        let (pacing, loop) = (services.shared.pacing, schedule.loop)
        let payer = Pacing.Payer.operations(machine.identity.user)
        pacing.start(price: services.limits.sizes.operationRows, for: payer, on: loop) { [self] refusal in
            assumeIsolated { connection in
                if let refusal { return connection.operationFinished(token, result: .refused(refusal)) }
                let turn = Pacing.Turn(pacing, payer: payer, loop: loop)
                // A late registration of an ended session would replace the device's next one.
                guard !connection.isClosing else { return turn.finish() }
                connection.dispatch(operation, token, page: page, turn: turn)
            }
        }
    }

    private func dispatch(
        _ operation: Operation, _ token: OperationToken, page: PageRead? = nil, turn: Pacing.Turn? = nil
    ) {
        if let page { return enqueue(page, turn: turn) }
        services.cluster.perform(operation, on: schedule.loop, meter: turn?.meter) { [self] result in
            turn?.finish()
            assumeIsolated { $0.operationFinished(token, result: result) }
        }
    }
}

extension Operation {
    /// Whether a session's operation can read many rows. Sends, receipts and calls never wait, so they keep their order.
    fileprivate var isPaced: Bool {
        switch self {
        case .conversation(_, .read(.call)): false
        case .conversation(_, .read), .user(_, .read): true
        default: false
        }
    }
}
