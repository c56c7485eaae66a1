import ClientProtocol
import Model
import NIOCore
import Requests
import Sealing
import Vocabulary

/// The client port's interface to the cluster, implemented by the node.
///
/// All members may be used from any thread. Operations from one event loop on one conversation are carried out in the
/// order of the calls. So the pipelined sends of a connection keep their order.
package protocol ClusterAccess: AnyObject, Sendable {
    var nodeID: NodeID { get }

    /// Changes only when the cluster is restored from a backup.
    var clusterID: ClusterID { get }

    /// The name that the cluster was formed with; `nil` until this node has learned it.
    var clusterName: String? { get }

    /// Whether `martlet restore --rehearsal` created the cluster.
    var isRehearsal: Bool { get }
    /// The most conservative deletion limits of all nodes, used in place of this node's own (rule Y3).
    var deletionLimits: DeletionLimits? { get }

    /// Whether every partition that this node leads is ready. Until then, clients get 503 `unavailable`.
    var isReady: Bool { get }

    /// The cluster's feature level, as far as this node knows it.
    var featureLevel: UInt32 { get }

    /// True while the node goes out of service. New upgrades then get 503 `draining`.
    var isDraining: Bool { get }

    /// The addresses of all nodes that accept clients: `http://` or `https://` with host and port.
    var clientOrigins: [String] { get }

    /// `clientOrigins` without this node. Its clients are sent there when it drains.
    var otherOrigins: [String] { get }

    /// The first account key, from which IDs are derived. It never changes, so it must grant no access. `nil` if the
    /// cluster has no accounts.
    var accountKey: [UInt8]? { get }

    /// The keys that sign tokens, links and hook URLs.
    var accountKeys: AccountKeys? { get }

    /// A session number that is unique on this node: the boot epoch, followed by a counter.
    func nextSessionNumber() -> UInt64

    /// Sends an operation to the leader of its partition, and retries for up to `sendHoldMilliseconds`.
    ///
    /// Calls `completion` exactly once, on `loop`, with the result or with `.refused`. If the caller is on
    /// `loop`, that may happen before this call returns.
    func perform(
        _ operation: Operation, on loop: any EventLoop,
        completion: @escaping @Sendable (OperationResponse) -> Void)

    /// Also adds the rows that the leader reports to `meter`, before it calls `completion`.
    func perform(
        _ operation: Operation, on loop: any EventLoop, meter: RowMeter?,
        completion: @escaping @Sendable (OperationResponse) -> Void)

    /// Queries many partitions with one request per node. A partition that still has no leader after the
    /// timeout is reported as missing. Adds the work to `RowMeter.ofSurvey`.
    func survey(
        _ query: SurveyQuery, timeoutMilliseconds: UInt64, on loop: any EventLoop
    ) async
        -> Survey

    /// Delivers pushes for this session to its sink. Call this before its `.openSession`. The node then sends
    /// `.refreshSessions` regularly, so that the leader of the user's partition keeps the session.
    func attach(_ registration: SessionRegistration)

    /// Records whether the session is in the foreground and its client responds. When this changes, the node
    /// notifies the leader at once, so that the user's presence is current.
    func update(session: UInt64, foreground: Bool)

    /// Call this after `.closeSession`, when the session's socket is closed.
    func detach(session: UInt64)
}

extension ClusterAccess {
    package var featureLevel: UInt32 { FeatureLevel.supported }

    package var clusterName: String? { nil }

    package var isRehearsal: Bool { false }
    package var accountKeys: AccountKeys? { accountKey.map { AccountKeys(current: $0) } }
    package var accountTokens: AccountTokens? {
        accountKeys.map { AccountTokens(keys: $0, cluster: clusterID) }
    }
    package var deletionLimits: DeletionLimits? { nil }

    package func perform(
        _ operation: Operation, on loop: any EventLoop, meter: RowMeter?,
        completion: @escaping @Sendable (OperationResponse) -> Void
    ) { perform(operation, on: loop, completion: completion) }

    package func request<Response>(
        _ request: ClusterRequest<Response>, on loop: any EventLoop, meter: RowMeter? = nil
    ) async throws(Refusal) -> Response {
        let result = await withCheckedContinuation { continuation in
            perform(request.operation, on: loop, meter: meter) { continuation.resume(returning: $0) }
        }
        return try request.response(from: result)
    }

    package func requireAccountKey() throws(Refusal) -> [UInt8] { try available(accountKey) }
    package func requireAccountKeys() throws(Refusal) -> AccountKeys { try available(accountKeys) }
    package func requireAccountTokens() throws(Refusal) -> AccountTokens { try available(accountTokens) }

    private func available<Key>(_ key: Key?) throws(Refusal) -> Key {
        guard let key else {
            throw Refusal(
                .unavailable,
                "accounts are not available yet because the cluster is starting or being upgraded",
                retryAfterMilliseconds: 500)
        }
        return key
    }
}

/// The data that the node needs to refresh a session and to push to it.
package struct SessionRegistration: Sendable {
    package let user: UserID
    package let device: DeviceID
    package let session: SessionKey
    /// The event loop on which all methods of the sink are called.
    package let loop: any EventLoop
    package let sink: any SessionSink

    package init(
        user: UserID, device: DeviceID, session: SessionKey, loop: any EventLoop, sink: any SessionSink
    ) {
        self.user = user
        self.device = device
        self.session = session
        self.loop = loop
        self.sink = sink
    }
}

/// Receives the pushes for one session. Every method is called on the sink's event loop and returns at once.
package protocol SessionSink: AnyObject, Sendable {
    /// Delivers events in the order in which they were pushed.
    func receive(_ pushes: [SessionDelivery])

    /// The user's partition has a new leader, or its leader does not know this session. The session must be opened
    /// again, with `isRenewal` and its current cursor.
    func renew()

    /// Asks the client to connect to one of these nodes, and keeps serving it.
    func redirect(to origins: [String])

    /// Ends the session with a close code of the client protocol.
    func close(code: UInt16, reason: String)
}

/// One event for one session.
package struct SessionDelivery: Sendable {
    package let position: ConversationPosition
    /// Encoded once and shared by all sessions of this node.
    package let event: PushedEvent

    package init(position: ConversationPosition, event: PushedEvent) {
        self.position = position
        self.event = event
    }
}
