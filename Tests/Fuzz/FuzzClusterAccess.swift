import Chat
import ClientProtocol
import Model
import NIOConcurrencyHelpers
import NIOCore
import PeerFrames
import Vocabulary

@testable import GatewayCore
@testable import SimulationKit

/// Stands in for the cluster behind the client port. It runs one `FuzzNode` on the port's event loop.
final class FuzzClusterAccess: ClusterAccess {
    let nodeID = FuzzNode.gateway
    let clusterID = ClusterID(high: 0, low: 9)
    let isReady = true
    let isDraining = false
    let clientOrigins: [String] = []
    let otherOrigins: [String] = []
    let accountKey: [UInt8]? = nil
    private let loop: any EventLoop
    private let state: NIOLoopBoundBox<State>
    private let sessions = NIOLockedValueBox<UInt64>(0)

    private struct State {
        var node: FuzzNode?
        var lastTicket: UInt64 = 0
        var waiting: [UInt64: @Sendable (OperationResponse) -> Void] = [:]
        var sinks: [UInt64: SessionRegistration] = [:]
        var isRunning = false
    }

    init(loop: any EventLoop) {
        self.loop = loop
        state = .makeBoxSendingValue(State(), eventLoop: loop)
    }

    /// Resets the cluster for the next input.
    func begin() {
        do {
            try loop.submit { [state] in state.value = State(node: FuzzNode()) }.wait()
        } catch { fatalError("\(error)") }
    }

    func nextSessionNumber() -> UInt64 {
        sessions.withLockedValue {
            $0 += 1
            return $0
        }
    }

    func attach(_ registration: SessionRegistration) {
        loop.execute { [state] in state.value.sinks[registration.session.number] = registration }
    }

    func update(session: UInt64, foreground: Bool) {}

    func detach(session: UInt64) { loop.execute { [state] in state.value.sinks[session] = nil } }

    func perform(
        _ operation: Operation, on caller: any EventLoop,
        completion: @escaping @Sendable (OperationResponse) -> Void
    ) {
        loop.execute { [self] in
            // Presence arrives as pushes, so a subscription has no result to compute.
            if case .batch(_, .write(.subscribePresence)) = operation { return completion(.ok) }
            state.value.lastTicket += 1
            let ticket = state.value.lastTicket
            state.value.waiting[ticket] = { result in caller.execute { completion(result) } }
            state.value.node?.step { $0.call(operation.ofOnePartition, ticket: ticket, on: 0) }
            deliver()
            // Batched operations, such as receipts, get their response only after some ticks.
            for _ in 0..<40 where state.value.waiting[ticket] != nil {
                state.value.node?.pass(beats: 1)
                deliver()
            }
        }
    }

    private func deliver() {
        guard let shell = state.value.node?.shell else { return }
        let (responses, frames) = (shell.toDevices, shell.frames)
        shell.toDevices = []
        shell.frames = []
        for case (_, .response(let ticket, let result)) in responses {
            state.value.waiting.removeValue(forKey: ticket)?(result)
        }
        for case (FuzzNode.gateway, .push(let pushes)) in frames {
            for push in pushes {
                let event = PushedEvent(push.event)
                for addressee in push.addressees {
                    let delivery = SessionDelivery(position: addressee.position, event: event)
                    state.value.sinks[addressee.session]?.sink.receive([delivery])
                }
            }
        }
    }
}

extension Operation {
    /// This operation, narrowed to the first user's partition if it is a query that spans partitions.
    fileprivate var ofOnePartition: Operation {
        guard case .batch(nil, .read(let query)) = self else { return self }
        let first: UserID? =
            switch query {
            case .usersExist(let users), .mayAdd(_, let users), .presence(_, let users),
                .people(.profiles(let users, _)):
                users.first
            case .presenceOf(let queries, _): queries.first?.user
            case .people(.find), .people(.renewals), .list: nil
            }
        let partition = first.map { PartitionID.of($0, count: FuzzNode.partitions) } ?? PartitionID(0)
        return .batch(partition, .read(query))
    }
}
