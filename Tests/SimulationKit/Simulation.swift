import Chat
import Consensus
import PeerFrames
import Shard
import Vocabulary

enum SimulationEvent {
    case tick(node: Int, boot: Int)
    case gossip(node: Int, boot: Int)
    /// `epoch` is that of the frame's link, or `nil` if it travels as a datagram.
    case frame(SimulatedFrame, from: Int, to: Int, epoch: Int?)
    /// A frame addressed to a host. It goes to whichever node runs there on arrival.
    case post(SimulatedFrame, fromHost: Int, toHost: Int)
    case linkEnds(SimulatedNetwork.Link)
    /// Times out the links over paths that were cut a second ago.
    case silence([SimulatedNetwork.Link])
    case synced(node: Int, boot: Int)
    /// The result of a shard's background work. If `flushes`, the state store is flushed first.
    case input(ShardInput, node: Int, boot: Int, flushes: Bool)
    case slowTurn(node: Int, boot: Int, until: UInt64)
    case tryJoin(node: Int, boot: Int)
    /// A node with a rolled-back disk retries its identity check.
    case retryIdentityCheck(node: Int, boot: Int)
    case boot(node: Int)
    case crash(node: Int)
    case resume(node: Int)
    case diskRecovers(node: Int, boot: Int)
    case clockIsRight(node: Int)
    case clocksAreRight
    case heal([SimulatedNetwork.Link])
    case startNewNode(host: Int)
    case setDesiredState(NodeID, MemberState)
    case fault
    case upkeep
    case checkStableLeaders
    case endStablePhase
    case liveness(LivenessPhase.Event)
    /// A process has been paused for so long that its peers close their links to it (rule L5).
    case pauseNoticed(node: Int)
    case request(ClientRequest, ClientTicket, host: Int)
    case response(LogClientResponse, ClientTicket)
    case attempt(client: Int, attempt: Int)
    case timeout(client: Int, attempt: Int)
    case chat(ChatEvent)
}

/// A deterministic cluster: one thread, a virtual clock, and all randomness from one seed.
final class Simulation {
    /// Virtual microseconds.
    var now: UInt64 = 0
    var events = EventQueue<SimulationEvent>()
    var random: SeededGenerator
    let plan: FaultPlan
    let coordinator: Coordinator
    let cluster: ClusterID
    var network: SimulatedNetwork
    /// Every node that has ever existed, in order of number. `hosts` maps a host to its current node.
    var nodes: [SimulatedNode] = []
    var hosts: [Int: Int] = [:]
    let hostOfAddress: [String: Int]
    var clients: [SimulatedClient] = []
    let checker = InvariantChecker()
    var reference = ReferenceStates()
    /// The rows of the current turn.
    let turnRows = RowTally()
    var scenario: Scenario?
    /// Set while costs are measured.
    var meter: CostMeter?
    var faults: [FaultKind: Int] = [:]
    /// The member states that the operator wants and group 0 has not reached yet.
    var desiredStates: [NodeID: MemberState] = [:]
    /// The node whose disk is lost and whose replicas are not rebuilt yet. There is at most one.
    var lost: NodeID?
    var states: PlantedStates
    /// The time of the last fault. The stable phase and the ending follow.
    let faultsEnd: UInt64
    var areFaultsOn = true
    var stablePhase: StablePhase?
    var hasStablePhase = true
    var liveness: LivenessPhase?
    var years: Years?
    var sharedClocks = SharedClocks()
    /// When any node last saw each member as set aside.
    var lastSetAside: [NodeID: UInt64] = [:]
    /// When everything was last healed.
    var endingStart: UInt64 = 0
    /// All faults are healed, and clients finish their pending operations.
    var isEnding = false
    var trace: Trace
    var fingerprint: UInt64 = 0
    var eventCount = 0
    var readsServed = 0
    let chat: ChatSide

    init(plan: FaultPlan, random: SeededGenerator, seed: UInt64, milliseconds: UInt64, isTraced: Bool) {
        self.random = random
        self.plan = plan
        network = SimulatedNetwork(plan: plan, random: self.random.split())
        faultsEnd = milliseconds * 1_000
        years = plan.hasYears ? Years() : nil
        trace = Trace(isOn: isTraced)
        states = PlantedStates(random: SeededGenerator(seed: plan.statesSeed))
        coordinator = Coordinator(replaceAfterMilliseconds: plan.replaceAfterMilliseconds)
        cluster = ClusterID(high: 1, low: seed)
        chat = ChatSide(plan: plan.chat, random: self.random.split())
        checker.chat = chat.checker
        chat.checker.retention = plan.chat.retention
        hostOfAddress = Dictionary(
            uniqueKeysWithValues: (1...plan.hosts).map { (SimulatedNode.address(of: $0), $0) })
        for number in 0..<plan.clients {
            clients.append(SimulatedClient(number: number, random: self.random.split()))
        }
    }

    var tick: Tick { Tick(now / 1_000) }
    func node(_ number: Int) -> SimulatedNode { nodes[number - 1] }
    func node(_ id: NodeID) -> SimulatedNode { nodes[SimulatedNode.number(of: id) - 1] }
    /// Every group, group 0 first.
    var groups: [RaftGroupID] { (0...UInt32(plan.partitions)).map { RaftGroupID($0) } }

    func makeShard(of node: NodeID, ports: SimulatedShardPorts) -> ShardHost<SimulatedShardPorts> {
        var settings = ShardSettings(node: node, limits: plan.chat.limits, coordinator: coordinator)
        if plan.hasYears { settings.limits.retentionMilliseconds = 0 }
        if plan.chat.wakesDevices {
            settings.push = PushMachine.Rules(
                isEnabled: true, graceMilliseconds: 2_000, lifetimeMilliseconds: 24 * 3_600_000)
        }
        if plan.chat.sendsEvents {
            settings.eventTypes = plan.chat.sendsChanges ? [.standard, .changes] : .standard
        }
        settings.raft = plan.raft
        settings.retainedPerGroup.entries = Int(plan.entriesKept)
        settings.flushMilliseconds = 0...4_000
        settings.markEntries = plan.markEntries
        settings.workPerTurn = plan.workPerTurn
        settings.deferredReadsMax = 4
        return ShardHost(settings, ports: ports, home: PlainMachineHome(), seed: random.next(), now: tick)
    }

    /// Runs to the end; stops at the first violation.
    func run() {
        formCluster()
        beginChat()
        for client in clients {
            schedule(.attempt(client: client.number, attempt: 0), after: 1_000_000)
        }
        schedule(.fault, after: 4_000_000)
        schedule(.upkeep, after: 100_000)
        converge(by: faultsEnd + 150_000_000)
        guard plan.hasLivenessPhase, checker.violations.isEmpty else { return }
        beginLiveness()
        converge(by: now + (plan.awaitsProbation ? 700_000_000 : 150_000_000))
    }

    private func converge(by deadline: UInt64) {
        while checker.violations.isEmpty, !isConverged, let (time, event) = events.next() {
            now = time
            chat.checker.now = time
            eventCount += 1
            fingerprint = (fingerprint ^ time) &* 0x0000_0100_0000_01B3
            run(event)
            if let wrong = chat.checker.violations.first { checker.fail(wrong) }
            if areFaultsOn && now > faultsEnd {
                areFaultsOn = false
                if hasStablePhase { beginStablePhase() } else { endFaults() }
            }
            if now > deadline {
                checker.fail("not converged: \(pendingConvergence() ?? "nothing")")
            }
        }
        if checker.violations.isEmpty { checkEnd() }
    }

    func schedule(_ event: SimulationEvent, after microseconds: UInt64) {
        events.add(event, at: now + microseconds)
    }

    func count(_ kind: FaultKind, _ number: Int = 1) { faults[kind, default: 0] += number }

    func note(_ text: @autoclosure () -> String) { trace.add(now, text()) }

    func run(_ event: SimulationEvent) {
        switch event {
        case .tick(let number, let boot):
            guard node(number).boots == boot, node(number).isUp else { return }
            schedule(event, after: 20_000)
            onNode(number, event) { tick($0) }
        case .gossip(let number, let boot):
            guard node(number).boots == boot, node(number).isUp else { return }
            schedule(event, after: Self.gossipTick)
            onNode(number, event) { tickGossip($0) }
        case .frame(let frame, let from, let to, let epoch):
            let link = SimulatedNetwork.Link(from: from, to: to)
            if let epoch, !network.isCurrent(link, epoch: epoch) { return }
            guard case .peer(let frame) = frame else { return }
            onNode(to, event) { if $0.swim != nil { receive(frame, from: from, on: $0) } }
        case .post(let frame, let from, let to):
            guard let number = hosts[to] else { return }
            onNode(number, event) { node in
                switch frame {
                case .datagram(let datagram): receive(datagram, fromHost: from, on: node)
                case .call(let call): receive(call, fromHost: from, on: node)
                case .peer: break
                }
            }
        case .synced(let number, let boot): onNode(number, event, boot: boot) { synced($0) }
        case .input(let input, let number, let boot, let flushes):
            // Delays the coordinator's plans until the stable phase is over.
            if case .planned = input, stablePhase != nil { return schedule(event, after: 100_000) }
            onNode(number, event, boot: boot) { node in
                if flushes { flushStore(of: node) }
                node.inputs.append(input)
            }
        case .slowTurn(let number, let boot, let end):
            let node = node(number)
            guard node.isUp, node.boots == boot else { return }
            if node.isRunning { takeSlowTurn(node, until: end) } else { schedule(event, after: 20_000) }
        case .retryIdentityCheck(let number, let boot):
            if node(number).boots == boot, node(number).isUp { retryIdentityCheck(of: node(number)) }
        case .tryJoin(let number, let boot): onNode(number, event, boot: boot) { tryJoin($0) }
        case .request(let request, let ticket, let host):
            guard let number = hosts[host] else { return }
            onNode(number, event) { serve(request, ticket, on: $0) }
        case .diskRecovers(let number, let boot): onNode(number, event, boot: boot) { diskRecovers($0) }
        default: performOutside(event)
        }
    }

    /// Handles the events that do not run inside a node's process.
    private func performOutside(_ event: SimulationEvent) {
        switch event {
        case .linkEnds(let link): linkEnds(link)
        case .silence(let links): endSilentLinks(links)
        case .boot(let number): boot(node(number))
        case .crash(let number): crash(node(number), isPowerLoss: true)
        case .resume(let number): resume(node(number))
        case .clockIsRight(let number):
            node(number).clockError = 0
            note("node \(number)'s clock is right again")
        case .clocksAreRight:
            sharedClocks.error = 0
            note("the clocks are right again")
        case .heal(let links): if areFaultsOn { network.heal(links) }
        case .startNewNode(let host): startNewNode(on: host)
        case .setDesiredState(let node, let state): setDesiredState(of: node, to: state)
        case .fault: injectFault()
        case .upkeep: upkeep()
        case .checkStableLeaders: checkStableLeaders()
        case .endStablePhase: endStablePhase()
        case .liveness(let event): run(event)
        case .pauseNoticed(let number):
            guard node(number).pausedEvents != nil else { return }
            for link in network.openLinks(of: number) where link.to == number { linkEnds(link) }
        case .response(let response, let ticket): receive(response, ticket)
        case .attempt(let client, let attempt): self.attempt(client, attempt)
        case .timeout(let client, let attempt): timedOut(client, attempt)
        case .chat(let event): run(event)
        default: break
        }
    }

    /// Runs `body` if the node is up. A paused or slow process queues the event instead.
    func onNode(
        _ number: Int, _ event: SimulationEvent, boot: Int? = nil, _ body: (SimulatedNode) -> Void
    ) {
        let node = node(number)
        guard node.isUp, boot == nil || boot == node.boots else { return }
        if node.pausedEvents != nil || node.slowCPU?.isInTurn == false {
            switch event {
            case .tick, .gossip: return
            case _ where node.slowCPU != nil: node.slowCPU?.waiting.append(event)
            default: node.pausedEvents?.append(event)
            }
            return
        }
        body(node)
        pump(node)
    }

    private func resume(_ node: SimulatedNode) {
        guard let waiting = node.pausedEvents else { return }
        note("node \(node.number) goes on")
        node.pausedEvents = nil
        for event in waiting { schedule(event, after: 0) }
    }
}

/// Hooks with which a scenario injects faults at exact moments.
struct Scenario {
    var metadataChanged: (Simulation, SimulatedNode) -> Void = { _, _ in }
    /// A leader's chat machines have handled committed commands, but have not sent anything yet.
    var chatApplied: (Simulation, SimulatedNode, RaftGroupID, [CommandOutcome]) -> Void = { _, _, _, _ in }
    /// Returns false to drop a chat frame between nodes.
    var chatSends: (Simulation, SimulatedNode, PeerFrame, NodeID) -> Bool = { _, _, _, _ in true }
    /// A node's frames for devices and its calls to the push provider are about to leave.
    var chatSettled: (ChatShell) -> Void = { _ in }
    /// A replica's tombstone is durable in the node's log.
    var tombstones: (Simulation, SimulatedNode) -> Void = { _, _ in }
    var elected: (Simulation, SimulatedNode, RaftGroupID) -> Void = { _, _, _ in }
    /// A leader takes a step of a move, but has not sent anything yet.
    var takesStep: (Simulation, SimulatedNode, PartitionAssignment, ReplicaStep) -> Void = { _, _, _, _ in }
    /// Called every 100 ms.
    var upkeep: (Simulation) -> Void = { _ in }
    var cursorReceived: (Simulation, Int) -> Void = { _, _ in }
}

/// The most recent steps of a run, recorded only when tracing is on.
struct Trace {
    static let linesMax = 200_000
    let isOn: Bool
    private(set) var lines: [String] = []

    init(isOn: Bool) { self.isOn = isOn }

    mutating func add(_ microseconds: UInt64, _ text: @autoclosure () -> String) {
        guard isOn else { return }
        if lines.count >= 2 * Self.linesMax { lines.removeFirst(Self.linesMax) }
        let fraction = String(microseconds % 1_000_000)
        let zeros = String(repeating: "0", count: 6 - fraction.count)
        lines.append("\(microseconds / 1_000_000).\(zeros)\(fraction) \(text())")
    }
}
