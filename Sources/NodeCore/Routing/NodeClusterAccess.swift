import Chat
import Consensus
import GatewayCore
import Model
import NIOCore
import PeerTransport
import Synchronization
import Vocabulary

/// Passes operations from the client port to the `NodeHostActor` of the same event loop.
package final class NodeClusterAccess: ClusterAccess {
    package let nodeID: NodeID
    private let cluster: ClusterID
    private let ports: NodePorts
    private let state: NodeState
    let hosts: [NodeHostActor]
    private let ready: @Sendable () -> Bool
    private let origins: ClientOrigins
    package let surveyor: Surveyor
    private let hasEnded = Atomic<Bool>(false)

    package init(
        cluster: ClusterID, ports: NodePorts, state: NodeState, hosts: [NodeHostActor],
        ready: @escaping @Sendable () -> Bool,
        origins: ClientOrigins, surveyor: Surveyor
    ) {
        nodeID = ports.node
        self.cluster = cluster
        self.ports = ports
        self.state = state
        self.hosts = hosts
        self.ready = ready
        self.origins = origins
        self.surveyor = surveyor
    }

    /// Clients detect lost data by a change of this ID, so a recovery changes it, as a restore does.
    package var clusterID: ClusterID {
        var id = cluster
        id.raw.low ^= state.metadata.losses.last?.epoch.raw ?? 0
        return id
    }

    package var clusterName: String? { state.metadata.formation?.name }
    package var isRehearsal: Bool { state.isRehearsal }
    package var deletionLimits: DeletionLimits? { state.deletionLimits }
    package var featureLevel: UInt32 { state.featureLevel }
    var knowsItsCluster: Bool { state.knowsItsCluster }
    package var isReady: Bool { ready() }
    package var isDraining: Bool { state.service != .serving }
    package var clientOrigins: [String] { origins.all }
    package var otherOrigins: [String] { origins.others }
    package var accountKey: [UInt8]? { state.accountKey }
    package var accountKeys: AccountKeys? { state.metadata.accountKeys }
    package func nextSessionNumber() -> UInt64 { ports.sessions.nextNumber() }

    /// Refuses all further operations, because other nodes will soon ignore this one. Returns when all
    /// earlier operations have completed.
    package func end() async {
        hasEnded.store(true, ordering: .relaxed)
        for host in hosts {
            while (try? await host.loop.submit { host.assumeIsolated { $0.isIdle } }.get()) == false {
                guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { return }
            }
        }
    }

    package func attach(_ registration: SessionRegistration) {
        ports.sessions.attach(registration)
        let session = AttachedSession(
            user: registration.user, device: registration.device, key: registration.session)
        ports.postToHost(of: session.key.number, .attach(session))
    }

    package func update(session: UInt64, foreground: Bool) {
        ports.postToHost(of: session, .update(session: session, isForeground: foreground))
    }

    package func detach(session: UInt64) {
        ports.sessions.detach(session)
        ports.postToHost(of: session, .detach(session: session))
    }

    package func perform(
        _ operation: Operation, on loop: any EventLoop,
        completion: @escaping @Sendable (OperationResponse) -> Void
    ) { perform(operation, on: loop, meter: nil, completion: completion) }

    package func perform(
        _ operation: Operation, on loop: any EventLoop, meter: RowMeter?,
        completion: @escaping @Sendable (OperationResponse) -> Void
    ) {
        if let refusal { return loop.execute { completion(.refused(refusal)) } }
        if case .batch(_, .write(.subscribePresence(let subscription))) = operation {
            return ports.postToHost(
                of: subscription.session.number,
                .perform(operation) { result in loop.execute { completion(result) } })
        }
        guard let host = hosts.first(where: { $0.loop === loop }) else {
            // The caller is not on one of the node's event loops, so use the first loop.
            let first = hosts[0]
            return first.loop.execute {
                first.assumeIsolated { host in
                    host.perform(operation, meter: meter) { result in loop.execute { completion(result) } }
                }
            }
        }
        if loop.inEventLoop {
            host.assumeIsolated { $0.perform(operation, meter: meter, completion: completion) }
        } else {
            loop.execute {
                host.assumeIsolated { $0.perform(operation, meter: meter, completion: completion) }
            }
        }
    }

    package func survey(
        _ query: SurveyQuery, timeoutMilliseconds: UInt64, on loop: any EventLoop
    )
        async -> Survey
    {
        if let refusal { return Survey(refusal: refusal) }
        let timeout = TimeAmount.milliseconds(Int64(clamping: timeoutMilliseconds))
        guard state.metadata.hasIndexes,
            var indexed = IndexedSurvey(
                query, partitionCount: state.partitionCount, featureLevel: state.featureLevel)
        else {
            return await surveyor.survey(query, timeout: timeout)
        }
        while let next = indexed.next {
            indexed.handleResponse(
                await surveyor.survey(next.query, among: Set(next.partitions), timeout: timeout))
        }
        return indexed.result
    }

    private var refusal: Refusal? {
        if hasEnded.load(ordering: .relaxed) {
            return Refusal(.draining, "This node has left its cluster: connect to another.")
        }
        if state.acceptsOperations { return nil }
        let progress = state.metadata.formationProgress.map { "The cluster is not ready: \($0)." }
        return Refusal(
            .unavailable, progress ?? "The cluster is not formed yet.", retryAfterMilliseconds: 1_000)
    }
}
