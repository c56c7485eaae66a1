import Chat
import Consensus
import Health
import Model
import NIOConcurrencyHelpers
import NIOCore
import Observability
import PeerFrames
import PeerProtocol
import PeerTransport
import Shard
import Vocabulary

/// Passes messages between this node's event loops and to its peers, always in batches. `NodeAssembly` connects it
/// with all of them before it is used.
package final class NodePorts: Sendable {
    private struct Targets: Sendable {
        var shards: [LoopMailbox<ShardInput>] = []
        var hosts: [LoopMailbox<NodeHostInput>] = []
    }

    package let node: NodeID
    package let state: NodeState
    let users = NIOLockedValueBox(UserCache())
    let leases = NIOLockedValueBox(LeaseHolder())
    package let leaders = LeaderTable()
    package let sessions: SessionHub
    package let written = WrittenConversations()
    package let files = FileLedgers()
    let heartbeats = HeartbeatSplitter()
    package let clocks: SharedClocks
    package let health: NIOLockedValueBox<NodeHealth>
    package let transport: PeerTransport
    let clock: NodeClock
    private let metrics: NodeMetrics
    private let targets = NIOLockedValueBox(Targets())
    /// The groups that this node leads. They are announced on each new peer connection.
    private let ledTerms = NIOLockedValueBox<[RaftGroupID: Term]>([:])
    private let handlers = NIOLockedValueBox(Handlers())

    package init(
        node: NodeID, state: NodeState, transport: PeerTransport, sessions: SessionHub, clock: NodeClock,
        metrics: NodeMetrics
    ) {
        self.clock = clock
        self.metrics = metrics
        self.node = node
        self.state = state
        clocks = SharedClocks(node: node)
        health = NIOLockedValueBox(NodeHealth(node: node, bootEpoch: transport.identity.bootEpoch))
        self.transport = transport
        self.sessions = sessions
    }

    package func connect(shards: [ShardActor], hosts: [NodeHostActor]) {
        let mailboxes = Targets(
            shards: shards.map { shard in
                LoopMailbox(loop: shard.loop) { inputs in shard.assumeIsolated { $0.receive(inputs) } }
            },
            hosts: hosts.map { host in
                LoopMailbox(loop: host.loop) { inputs in host.assumeIsolated { $0.receive(inputs) } }
            })
        targets.withLockedValue { $0 = mailboxes }
    }

    package var shards: [LoopMailbox<ShardInput>] { targets.withLockedValue { $0.shards } }

    /// The mailbox of the shard that hosts a group on this node.
    package func shard(of group: RaftGroupID) -> LoopMailbox<ShardInput> {
        let shards = shards
        return shards[Int(group.raw) % shards.count]
    }

    package var healthStatus: HealthStatus { health.withLockedValue { $0.status } }
    package var servesClients: Bool { healthStatus.servesClients }

    package func isReachable(_ peer: NodeID) -> Bool { peer == node || transport.isOpen(to: peer) }

    func sendRequest(
        id: UInt64, streamPosition: StreamPosition, partition: PartitionID, operation: Operation,
        to peer: NodeID
    ) {
        if peer == node {
            let group = RaftGroupID(partition)
            shard(of: group).post(
                .work(.request(.arriving(from: node, id), streamPosition, group, operation)))
        } else {
            transport.send(
                .request(id: id, streamPosition: streamPosition, partition: partition, operation), to: peer)
        }
    }

    /// Reads from this node's replica, even if it is a follower. The response arrives like any other.
    func readStale(id: UInt64, group: RaftGroupID, _ query: HistoryQuery) {
        shard(of: group).post(.work(.staleRead(.arriving(from: node, id), group, query)))
    }

    func sendResponses(_ responses: [PartitionDirectives.Response]) {
        var away = ByNode<PeerFrame>()
        for (caller, response) in responses {
            if caller.node == node {
                deliver(response, id: caller.request, from: node)
            } else {
                away.add(.response(id: caller.request, response), for: caller.node)
            }
        }
        for share in away.shares { transport.send(share.items, to: share.node) }
    }

    /// Delivers a response to the event loop that sent the request, which the ID's upper bits identify.
    func deliver(_ response: PeerResponse, id: UInt64, from peer: NodeID) {
        let hosts = targets.withLockedValue { $0.hosts }
        let index = Int(OperationRouter.index(of: id))
        if index < hosts.count { hosts[index].post(.response(id: id, response, from: peer)) }
    }

    func postToHosts(_ input: NodeHostInput) {
        for host in targets.withLockedValue({ $0.hosts }) { host.post(input) }
    }

    /// Posts to the event loop that keeps this session registered. Sessions are assigned round-robin.
    func postToHost(of session: UInt64, _ input: NodeHostInput) {
        let hosts = targets.withLockedValue { $0.hosts }
        if !hosts.isEmpty { hosts[Int(session % UInt64(hosts.count))].post(input) }
    }

    /// Performs an operation for the shard with this index; `completion` runs on its loop.
    func perform(
        _ operation: Operation, on index: Int, completion: @escaping @Sendable (OperationResponse) -> Void
    ) {
        let hosts = targets.withLockedValue { $0.hosts }
        if index < hosts.count { hosts[index].post(.perform(operation, completion)) }
    }

    /// Delivers pushes to sockets of this node. Also measures the time since the leader stamped them; between hosts,
    /// this is only as accurate as their clocks.
    func deliver(_ pushes: [SessionPush]) {
        let now = clock.timestamp()
        for push in pushes {
            guard case .message(let record, _) = push.event else { continue }
            let elapsed = min(now.since(record.timestamp), 86_400_000)
            metrics.sendToDeliver.observe(UInt64(max(0, elapsed)) * 1_000)
        }
        sessions.deliver(pushes)
    }

    // MARK: Clocks

    /// Requests the wall-clock time of one peer, or of all.
    func pollClock(of peer: NodeID? = nil) {
        let request = PeerFrame.clock(.request(sent: clock.tick()))
        if let peer { transport.send(request, to: peer) } else { transport.broadcast(request) }
    }

    func received(_ frame: ClockFrame, from peer: NodeID) {
        switch frame {
        case .request(let sent):
            let response = clocks.known.response(
                to: sent, wall: clock.timestamp(), now: clock.tick())
            transport.send(.clock(response), to: peer)
        case .response(let sent, let wall, let agreed, let proven):
            clocks.recordResponse(
                from: peer, sent: sent, wall: wall, agreed: agreed, proven: proven, own: clock.timestamp(),
                now: clock.tick())
        }
    }

    // MARK: Push

    package func onPush(
        _ handler: @escaping @Sendable (PushJob, @escaping @Sendable (PushJobResponse) -> Void) -> Void
    ) {
        handlers.withLockedValue { $0.push = handler }
    }

    func push(_ job: PushJob, respond: @escaping @Sendable (PushJobResponse) -> Void) {
        handlers.withLockedValue { $0 }.push(job, respond)
    }

    // MARK: Outgoing events

    func onEvents(
        _ handler: @escaping @Sendable (EventJob, @escaping @Sendable (EventJobResult) -> Void) -> Void
    ) {
        handlers.withLockedValue { $0.events = handler }
    }

    func deliver(_ job: EventJob, respond: @escaping @Sendable (EventJobResult) -> Void) {
        handlers.withLockedValue { $0 }.events(job, respond)
    }

    // MARK: Surveys

    func onSurvey(
        _ handler: @escaping @Sendable (SurveyRequest, @escaping @Sendable (ControlResponse) -> Void) -> Void
    ) {
        handlers.withLockedValue { $0.survey = handler }
    }

    func handle(_ request: SurveyRequest, respond: @escaping @Sendable (ControlResponse) -> Void) {
        handlers.withLockedValue { $0 }.survey(request, respond)
    }

    // MARK: Files

    package func onChunk(
        _ handler:
            @escaping @Sendable (ChunkRequest, NodeID, @escaping @Sendable (ChunkResponse) -> Void) -> Void
    ) {
        handlers.withLockedValue { $0.chunk = handler }
    }

    /// Responds to another node's request for a chunk of a file.
    func handle(
        _ request: ChunkRequest, from peer: NodeID, respond: @escaping @Sendable (ChunkResponse) -> Void
    ) {
        handlers.withLockedValue { $0 }.chunk(request, peer, respond)
    }

    package func onCopyFiles(_ copier: @escaping @Sendable (FileCopy) -> Void) {
        handlers.withLockedValue { $0.copyFiles = copier }
    }

    /// Copies a partition's files to its new replicas. Its leader calls this until they have them.
    func copyFiles(_ copy: FileCopy) { handlers.withLockedValue { $0 }.copyFiles(copy) }

    // MARK: Members

    package func onMemberRequest(
        _ handler: @escaping @Sendable ([UInt8], @escaping @Sendable (ControlResponse) -> Void) -> Void
    ) {
        handlers.withLockedValue { $0.members = handler }
    }

    func handle(memberRequest bytes: [UInt8], respond: @escaping @Sendable (ControlResponse) -> Void) {
        handlers.withLockedValue { $0 }.members(bytes, respond)
    }

    // MARK: Draining

    package func onDrain(
        _ handler: @escaping @Sendable (Bool, @escaping @Sendable (ControlResponse) -> Void) -> Void
    ) {
        handlers.withLockedValue { $0.drain = handler }
    }

    /// Starts or ends draining this node at another node's request.
    func setDraining(_ isDraining: Bool, respond: @escaping @Sendable (ControlResponse) -> Void) {
        handlers.withLockedValue { $0 }.drain(isDraining, respond)
    }

    // MARK: Leaderships

    package func ownLeaderships() -> [GroupLeadership] {
        ledTerms.withLockedValue {
            $0.map { GroupLeadership(group: $0.key, term: $0.value) }.sorted { $0.group < $1.group }
        }
    }

    /// Announces to all nodes that this one leads the group and serves its operations. Once is enough: a
    /// frame is only lost with its connection, and each new connection starts with all leaderships.
    func announceLeading(_ group: RaftGroupID, term: Term) {
        ledTerms.withLockedValue { $0[group] = term }
        let announcement = GroupLeadership(group: group, term: term)
        transport.broadcast(.leading([announcement]))
        handleAnnouncement(announcement, from: node)
    }

    func withdrawLeading(_ group: RaftGroupID) {
        _ = ledTerms.withLockedValue { $0.removeValue(forKey: group) }
        leaders.withdraw(group, from: node)
    }

    /// Makes the sessions of a peer's sockets register again, because pushes to it may have been lost.
    func peerLost(_ peer: NodeID) {
        for shard in shards { shard.post(.work(.peerLost(peer))) }
    }

    /// Handles another node's announcement that it leads a group.
    func handleAnnouncement(_ announcement: GroupLeadership, from leader: NodeID) {
        guard leaders.announce(announcement, by: leader) else { return }
        postToHosts(.leaderChanged(announcement.group))
        for shard in shards { shard.post(.work(.leaderChanged(announcement.group))) }
    }

    /// Sends a command to the leader of group 0 and does not wait for the result. Callers repeat it if needed.
    package func proposeMetadata(_ command: [UInt8]) {
        guard let leader = leaders.leader(of: .metadata) else { return }
        if leader == node {
            shard(of: .metadata).post(.metadataCommand(command, respond: { _ in }))
        } else {
            transport.send(.control(id: 0, .metadata(command)), to: leader)
        }
    }
}

/// The callbacks that other parts of the node register with `NodePorts`.
///
/// They are fields of a struct because a generic box adds a thunk around a bare closure with each read, until
/// a call overflows the stack. `MemberRoster` does the same.
private struct Handlers: Sendable {
    var push: @Sendable (PushJob, @escaping @Sendable (PushJobResponse) -> Void) -> Void = { _, _ in }
    var events: @Sendable (EventJob, @escaping @Sendable (EventJobResult) -> Void) -> Void = { _, _ in }
    var chunk: @Sendable (ChunkRequest, NodeID, @escaping @Sendable (ChunkResponse) -> Void) -> Void = {
        $2(.missing)
    }
    var survey: @Sendable (SurveyRequest, @escaping @Sendable (ControlResponse) -> Void) -> Void = {
        $1(.survey(SurveyResponse()))
    }
    var copyFiles: @Sendable (FileCopy) -> Void = { _ in }
    var members: @Sendable ([UInt8], @escaping @Sendable (ControlResponse) -> Void) -> Void = {
        $1(.refused("the member is still starting"))
    }
    var drain: @Sendable (Bool, @escaping @Sendable (ControlResponse) -> Void) -> Void = {
        $1(.refused("the member is still starting"))
    }
}
