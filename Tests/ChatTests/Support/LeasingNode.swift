import Model
import PeerFrames
import Vocabulary

@testable import Chat

/// A node with sockets whose `NodeHost` talks to a `TestCluster`, over a network that can lose frames.
final class LeasingNode: HostView {
    let cluster: TestCluster
    let id = NodeID(high: 1, low: 1)
    var host = NodeHost(limits: Limits(), index: 0, bootEpoch: 1)
    var losesRequests = false
    var losesLeases = false
    /// The requests that reached the leaders.
    var requests: [Operation] = []
    var renewals: [LeaseRenewal] = []
    /// Why sessions could not be registered again.
    private(set) var refusals: [UInt64: Refusal] = [:]
    private var users = UserCache()
    private var leases = LeaseHolder()

    init(_ cluster: TestCluster) { self.cluster = cluster }

    var partitionCount: Int { cluster.partitions.count }
    func leader(of group: RaftGroupID) -> NodeID? { cluster.node }
    func isReachable(_ node: NodeID) -> Bool { true }
    func withUsers<Result>(_ body: (inout UserCache) -> Result) -> Result { body(&users) }
    func withLeases<Result>(_ body: (inout LeaseHolder) -> Result) -> Result { body(&leases) }

    /// Whether the leaders have exactly this node's sessions and watches.
    var isInSync: Bool {
        cluster.host.groups.allSatisfy { group in
            var own = Registrations()
            host.add(to: &own, of: group)
            return own == cluster.host.registrations(of: group)
        }
    }

    @discardableResult
    func connect(_ user: UserID, _ device: DeviceID = phone) -> AttachedSession {
        _ = cluster.call(.user(user, .write(.ensure)))
        let key = SessionKey(node: id, number: cluster.number())
        let session = AttachedSession(user: user, device: device, key: key)
        host.attach(session, view: self)
        open(session, isRenewal: false)
        return session
    }

    private func open(_ session: AttachedSession, isRenewal: Bool) {
        let request = OpenSession(
            user: session.user, device: session.device, session: session.key, cursor: nil,
            isRenewal: isRenewal, foreground: session.isForeground)
        guard case .refused(let refusal)? = cluster.call(.openSession(request)) else { return }
        refusals[session.key.number] = refusal
        host.detach(session.key.number, now: cluster.now.tick, view: self)
    }

    func disconnect(_ session: AttachedSession) {
        host.detach(session.key.number, now: cluster.now.tick, view: self)
        perform(.user(session.user, .write(.closeSession(session.key))))
    }

    func turn(_ session: AttachedSession, away: Bool) {
        host.update(session.key.number, isForeground: !away, now: cluster.now.tick, view: self)
        carryOut()
    }

    func watch(_ user: UserID, by session: AttachedSession, isEnd: Bool = false) {
        let subscription = PresenceSubscription(
            session: session.key, viewer: session.user, users: [user], isEnd: isEnd)
        perform(.batch(nil, .write(.subscribePresence(subscription))))
    }

    /// The states that were pushed to the session.
    func presences(_ session: AttachedSession) -> [PresenceState] {
        cluster.otherEvents[session.key.number, default: []].compactMap {
            if case .presence(let state) = $0 { state } else { nil }
        }
    }

    private func perform(_ operation: Operation) {
        let number = host.nextOperationID()
        host.perform(number, operation, now: cluster.now.tick, view: self)
        carryOut()
    }

    func pass(seconds: Int) {
        for _ in 0..<seconds {
            cluster.advance(1_000)
            host.tick(now: cluster.now.tick, view: self)
            carryOut()
        }
    }

    private func carryOut() {
        while true {
            if host.hasBacklog { host.drainBacklog(now: cluster.now.tick, view: self) }
            let directives = host.takeDirectives()
            if directives.isEmpty { return }
            for directive in directives { carryOut(directive) }
        }
    }

    private func carryOut(_ directive: NodeDirective) {
        switch directive {
        case .send(let number, _, _, let operation, let node):
            // A lost request looks like one that timed out in the router.
            var result = OperationResponse.refused(Refusal(.unavailable, "lost"))
            if !losesRequests || !operation.changesState {
                requests.append(operation)
                result = cluster.call(operation) ?? result
            }
            host.handleResponse(to: number, .result(result), from: node, now: cluster.now.tick, view: self)
        case .renew(let number): if let session = host.sessions[number] { open(session, isRenewal: true) }
        case .lease(let renewal, let node):
            if losesLeases { return }
            renewals.append(renewal)
            cluster.host.receive(renewal, from: id, now: cluster.now.tick)
            for (_, response) in cluster.host.out.leases { host.receive(response, from: node, view: self) }
            cluster.collect()
        case .complete, .readLocally: break
        }
    }
}
