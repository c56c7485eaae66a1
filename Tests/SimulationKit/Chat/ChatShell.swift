import Chat
import ClientSession
import Health
import Model
import PeerFrames
import Shard
import Vocabulary

/// The client side of one simulated process: the shell of `NodeHost`, and the sessions of its sockets.
final class ChatShell {
    let node: NodeID
    unowned let host: SimulatedNode
    let checker: InvariantChecker
    let partitionCount: Int
    let bootEpoch: UInt64
    var now = Moment(tick: .zero, wall: .zero)

    /// Routes the operations of this node's clients and partitions.
    var clients: NodeHost
    var completions: [UInt64: Completion] = [:]
    var nextClientTick: Tick = .zero
    var reachable: Set<NodeID> = []
    private var users = UserCache()
    private var leases = LeaseHolder()
    /// Whether to drop `closeSession` for every second session.
    let losesCloses: Bool

    var sockets: [UInt64: Socket] = [:]
    var lastSocket: UInt64 = 0
    let rules: SessionRules
    /// The rate limit that a user's devices share on this node.
    var sendBuckets: [UserID: TokenBucket] = [:]

    var pushes: [UInt64: RunningPush] = [:]
    var lastPush: UInt64 = 0
    /// The applied index when a tick created push jobs. The jobs start at the end of that turn, when more
    /// entries may have been applied.
    var appliedAtTick: [RaftGroupID: LogIndex] = [:]

    var frames: [(to: NodeID, frame: PeerFrame)] = []
    var toDevices: [(connection: UInt64, DeviceBound)] = []
    var toProvider: [ProviderCall] = []
    var eventJobs: [EventJob] = []
    private var ownFrames: [PeerFrame] = []

    init(_ host: SimulatedNode, plan: FaultPlan, checker: InvariantChecker) {
        node = host.id
        self.host = host
        self.checker = checker
        losesCloses = plan.chat.losesCloses
        partitionCount = plan.partitions
        bootEpoch = UInt64(host.boots)
        rules = SessionRules(limits: plan.chat.limits)
        clients = NodeHost(limits: plan.chat.limits, index: 0, bootEpoch: bootEpoch)
    }

    var partitions: PartitionHost<PlainMachineHome> { host.shard.partitions }

    func sendToShard(_ input: PartitionInput) { host.inputs.append(.work(input)) }

    func leaderChanged(of group: RaftGroupID) {
        clients.leaderChanged(of: group, now: now.tick, view: self)
        sendToShard(.leaderChanged(group))
    }

    // MARK: Frames

    func post(_ frame: PeerFrame, to peer: NodeID) {
        if peer == node { ownFrames.append(frame) } else { frames.append((peer, frame)) }
    }

    func receive(_ frame: PeerFrame, from peer: NodeID) {
        switch frame {
        case .request(let id, let place, let partition, let operation):
            let (caller, group) = (Caller(node: peer, request: id), RaftGroupID(partition))
            if isRead(operation, of: group) { host.readFloors[caller] = (group, checker.appliedIndex(group)) }
            sendToShard(.request(caller, place, group, operation))
        case .response(let id, let answer):
            clients.handleResponse(to: id, answer, from: peer, now: now.tick, view: self)
        case .fanout(let items): sendToShard(.fanout(items))
        case .fanoutAcks(let acks): sendToShard(.fanoutAcks(acks))
        case .memberQueries(let queries): sendToShard(.memberQueries(queries, from: peer))
        case .memberSnapshots(let snapshots): sendToShard(.memberSnapshots(snapshots))
        case .push(let pushes): deliver(pushes)
        case .typing(let items): sendToShard(.typing(items))
        case .calls(let items): sendToShard(.calls(items))
        case .lease(.renewal(let renewal)): sendToShard(.lease(renewal, from: peer))
        case .lease(let response): clients.receive(response, from: peer, view: self)
        default: break
        }
    }

    /// Whether the operation needs a ReadIndex round. False for changes to a message, which need one only if
    /// the message is not found.
    private func isRead(_ operation: Operation, of group: RaftGroupID) -> Bool {
        if case .message(_, .write) = operation { return false }
        return operation.mustConfirm(host.shard.replicas.reader(group))
    }

    func send(_ output: PartitionDirectives) {
        for (caller, response) in output.responses {
            post(.response(id: caller.request, response), to: caller.node)
        }
        for order in output.pushJobs { self.startPush(order) }
        eventJobs += output.eventJobs
        for errand in output.requests { perform(errand.operation, .errand(errand)) }
        for (peer, frame) in output.frames(to: leader) { post(frame, to: peer) }
    }

    /// Executes pending directives and delivers frames to this node itself. Repeat until it returns false.
    func settle() -> Bool {
        if clients.hasBacklog { clients.drainBacklog(now: now.tick, view: self) }
        let directives = clients.takeDirectives()
        for order in directives { carryOut(order) }
        let own = ownFrames
        ownFrames.removeAll(keepingCapacity: true)
        for frame in own { receive(frame, from: node) }
        return !own.isEmpty || !directives.isEmpty
    }

    // MARK: Links

    /// The shard is notified as for a lost link, because the peer may have missed frames.
    func linkOpened(to peer: NodeID) {
        reachable.insert(peer)
        sendToShard(.peerLost(peer))
        clients.linkOpened(to: peer, now: now.tick, view: self)
    }

    func linkClosed(to peer: NodeID) {
        reachable.remove(peer)
        sendToShard(.peerLost(peer))
        clients.linkClosed(peer, now: now.tick, view: self)
    }
}

extension ChatShell: HostView {
    func leader(of group: RaftGroupID) -> NodeID? { host.leaders.leader(of: group) }
    func isReachable(_ peer: NodeID) -> Bool { peer == node || reachable.contains(peer) }
    var servesClients: Bool { host.health.status.servesClients }
    func withUsers<Result>(_ body: (inout UserCache) -> Result) -> Result { body(&users) }
    func withLeases<Result>(_ body: (inout LeaseHolder) -> Result) -> Result { body(&leases) }
}
