import Chat
import GatewayCore
import Model
import NIOConcurrencyHelpers
import NIOCore
import PeerFrames
import PeerTransport
import Vocabulary

enum NodeHostInput: Sendable {
    case response(id: UInt64, PeerResponse, from: NodeID)
    /// The group has a leader, perhaps a new one.
    case leaderChanged(RaftGroupID)
    case linkClosed(NodeID)
    case linkOpened(NodeID)
    /// A response to the renewal of a lease.
    indirect case lease(LeaseFrame, from: NodeID)
    case perform(Operation, NodeHostActor.Completion)
    // The remaining cases go only to the event loop that holds the session.
    indirect case attach(AttachedSession)
    case update(session: UInt64, isForeground: Bool)
    case detach(session: UInt64)
}

/// Runs a `NodeHost` for the operations of one event loop's connections and partitions.
///
/// Executor: that event loop.
package actor NodeHostActor {
    typealias Completion = @Sendable (OperationResponse) -> Void

    package nonisolated let loop: any EventLoop
    private let ports: NodePorts
    private var host: NodeHost
    private var waiting: [UInt64: (completion: Completion, meter: RowMeter?)] = [:]
    /// The timer for pending operations; `nil` while there are none.
    private var ticker: RepeatedTask?
    private var sessionTicker: RepeatedTask?
    private var isBacklogScheduled = false

    var isIdle: Bool { host.isIdle }

    package nonisolated var unownedExecutor: UnownedSerialExecutor { loop.executor.asUnownedSerialExecutor() }

    package init(loop: any EventLoop, index: Int, ports: NodePorts, limits: Limits, bootEpoch: UInt32) {
        self.loop = loop
        self.ports = ports
        host = NodeHost(limits: limits, index: index, bootEpoch: UInt64(bootEpoch))
    }

    /// Starts the timer for sessions and leases when the first session attaches.
    private func startSessionTimer() {
        guard sessionTicker == nil else { return }
        sessionTicker = loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { _ in
            self.assumeIsolated { $0.tick() }
        }
    }

    package func stop() { sessionTicker?.cancel() }

    func perform(_ operation: Operation, meter: RowMeter? = nil, completion: @escaping Completion) {
        let number = host.nextOperationID()
        waiting[number] = (completion, meter)
        host.perform(number, operation, now: .uptime, view: ports)
        executeDirectives()
    }

    func receive(_ inputs: [NodeHostInput]) {
        let now = Tick.uptime
        for input in inputs {
            switch input {
            case .response(let id, .rowsRead(let rows), _):
                waiting[host.operationID(ofAttempt: id)]?.meter?.add(Int(rows))
            case .response(let id, let response, let node):
                host.handleResponse(to: id, response, from: node, now: now, view: ports)
            case .leaderChanged(let group): host.leaderChanged(of: group, now: now, view: ports)
            case .linkClosed(let node): host.linkClosed(node, now: now, view: ports)
            case .linkOpened(let node): host.linkOpened(to: node, now: now, view: ports)
            case .lease(let frame, let node): host.receive(frame, from: node, view: ports)
            case .perform(let operation, let completion): perform(operation, completion: completion)
            case .attach(let session):
                startSessionTimer()
                host.attach(session, view: ports)
            case .update(let session, let isForeground):
                host.update(session, isForeground: isForeground, now: now, view: ports)
            case .detach(let session): host.detach(session, now: now, view: ports)
            }
        }
        executeDirectives()
    }

    private func executeDirectives() {
        for directive in host.takeDirectives() {
            switch directive {
            case .send(let id, let streamPosition, let partition, let operation, let node):
                ports.sendRequest(
                    id: id, streamPosition: streamPosition, partition: partition, operation: operation,
                    to: node)
            case .readLocally(let id, let group, let query): ports.readStale(id: id, group: group, query)
            case .complete(let id, let result): waiting.removeValue(forKey: id)?.completion(result)
            case .lease(let renewal, let node): ports.send([(node, .lease(.renewal(renewal)))])
            case .renew(let session):
                guard let registration = ports.sessions.registration(session) else { continue }
                registration.loop.execute { registration.sink.renew() }
            }
        }
        if ticker == nil, !host.isIdle { startTicking() }
        if host.hasBacklog { scheduleBacklog() }
    }

    /// Drains the backlog after a short delay, so that the loop polls its sockets first.
    private func scheduleBacklog() {
        guard !isBacklogScheduled else { return }
        isBacklogScheduled = true
        loop.scheduleTask(in: .milliseconds(2)) { self.assumeIsolated { $0.drainBacklog() } }
    }

    private func drainBacklog() {
        isBacklogScheduled = false
        host.drainBacklog(now: .uptime, view: ports)
        executeDirectives()
    }

    private func startTicking() {
        let time = TimeAmount.milliseconds(Int64(OperationRouter.tickMilliseconds))
        ticker = loop.scheduleRepeatedTask(initialDelay: time, delay: time) { _ in
            self.assumeIsolated { $0.tick() }
        }
    }

    private func tick() {
        host.tick(now: .uptime, view: ports)
        executeDirectives()
        if host.isIdle {
            ticker?.cancel()
            ticker = nil
        }
    }
}

extension NodePorts: HostView {
    package func leader(of group: RaftGroupID) -> NodeID? { leaders.leader(of: group) }
    package var partitionCount: Int { state.partitionCount }
    package func withUsers<Result>(_ body: (inout UserCache) -> Result) -> Result {
        users.withLockedValue(body)
    }
    package func withLeases<Result>(_ body: (inout LeaseHolder) -> Result) -> Result {
        leases.withLockedValue(body)
    }
}

extension Tick {
    /// Milliseconds on the clock of the event loops.
    fileprivate static var uptime: Tick { Tick(NIODeadline.now().uptimeNanoseconds / 1_000_000) }
}
