import Chat
import ClientSession
import Consensus
import Model
import PeerFrames
import PeerProtocol
import Shard
import Storage
import Vocabulary

@testable import SimulationKit

/// One node that leads every partition, without a disk, network or clock. Its log is durable at once, and
/// only `pass` advances the time. Every instance starts with the same two conversations.
final class FuzzNode {
    static let id = NodeID(high: 0, low: 1)
    /// The node that has the clients' sockets.
    static let gateway = NodeID(high: 0, low: 2)
    static let partitions = 4
    static let users = ["ann", "bob", "cat"].map { UserID(unchecked: $0) }
    static let direct = ConversationID.direct(between: users[0], and: users[1])
    static let group = ConversationID(high: 0x1234_0000_0000_4000, low: 0x8000_0000_0000_0001)
    static let messagesOfEach = 9

    let shell: ChatShell
    private let node: SimulatedNode
    private var milliseconds: UInt64 = 1_000

    // Only one input runs at a time.
    nonisolated(unsafe) private static let simulation = makeSimulation()
    nonisolated(unsafe) private static let prepared = prepare(simulation.node(id))
    /// The metadata of a cluster in which this node has every partition.
    private static let metadata: ClusterMetadata = {
        let forming = makeSimulation()
        func isFormed(_ metadata: ClusterMetadata) -> Bool {
            metadata.featureLevel == FeatureLevel.supported && metadata.replicas(on: id).count == partitions
        }
        while !isFormed(forming.node(id).metadata), let (time, event) = forming.events.next() {
            forming.now = time
            forming.run(event)
        }
        return forming.node(id).metadata
    }()

    /// Creates a node with the prepared state. Only one may exist at a time, because they share the store.
    convenience init() { self.init(Self.prepared) }

    private init(_ node: SimulatedNode) {
        self.node = node
        node.store.crash()
        node.boots = 1
        Self.simulation.random = SeededGenerator(seed: 1)
        node.resetMemory(in: Self.simulation)
        shell = ChatShell(node, plan: Self.simulation.plan, checker: Self.simulation.checker)
        shell.reachable = [Self.gateway]
        let replicas = Self.metadata.replicas(on: Self.id).map { hosted in
            let point = SnapshotPoint(
                lastIncludedIndex: node.store.applied(group: hosted.group, generation: 0),
                lastIncludedTerm: .zero,
                configuration: Configuration(voters: [hosted.replica]))
            return RecoveredReplica(group: hosted.group, replica: hosted.replica.id, point: point)
        }
        node.shard.restore(replicas, tombstones: [:])
        node.inputs = [.metadata(Self.metadata)]
        step { _ in }
        precondition(shell.partitions.groups.count == Self.partitions, "this node does not lead")
    }

    private static func makeSimulation() -> Simulation {
        var plan = FaultPlan()
        (plan.nodes, plan.hosts, plan.partitions) = (1, 1, partitions)
        plan.workPerTurn = 256
        let simulation = Simulation(
            plan: plan, random: SeededGenerator(seed: 1), seed: 1, milliseconds: 0, isTraced: false)
        simulation.formCluster()
        return simulation
    }

    func step(_ body: (ChatShell) -> Void) {
        shell.now = Moment(
            tick: Tick(milliseconds), wall: Timestamp(1_800_000_000_000 + Int64(milliseconds)))
        node.shard.setTime(shell.now.tick, wall: shell.now.wall)
        body(shell)
        settle()
    }

    /// Advances the time in steps of 60 ms.
    func pass(beats: Int) {
        for _ in 0..<beats {
            milliseconds += 60
            step { $0.tickServing() }
        }
    }

    /// Commits arbitrary bytes, unless they do not decode: such an entry stops a node by design (rule A1).
    func apply(entry: [UInt8], on partition: Int) {
        guard (try? Command.decode(entry)) != nil else { return }
        step { _ in _ = node.raft.propose(group: RaftGroupID(PartitionID(UInt32(partition))), command: entry)
        }
    }

    private func settle() {
        for _ in 0..<100_000 {
            for input in exchange(&node.inputs, with: []) { node.shard.handleInput(input) }
            if node.shard.nextTick <= shell.now.tick { node.shard.tick() }
            node.shard.runTurn()
            if let failure = node.ports.failure { fatalError("\(failure)") }
            for effect in exchange(&node.ports.directives, with: []) {
                switch effect {
                case .append(_, let sequence): node.inputs.append(.persisted(sequence: sequence))
                case .partitions(let output): shell.send(output)
                case .leading(let group, let term):
                    _ = node.leaders.announce(GroupLeadership(group: group, term: term), by: Self.id)
                default: break
                }
            }
            if !shell.settle(), node.inputs.isEmpty, !node.shard.hasWork { return }
        }
        fatalError("this node never comes to rest")
    }

    /// Creates a direct chat and a group of three, with messages, an edit, a reaction and a receipt.
    private static func prepare(_ host: SimulatedNode) -> SimulatedNode {
        let node = FuzzNode(host)
        let (ann, bob) = (FuzzNode.users[0], FuzzNode.users[1])
        func order(_ operation: Operation) {
            node.step { $0.call(operation, ticket: 0, on: 0) }
            node.pass(beats: 1)
        }
        for user in FuzzNode.users { order(.user(user, .write(.ensure))) }
        let creation = GroupCreation(
            name: "g", description: "", settings: GroupSettingsEdit(),
            members: Array(FuzzNode.users.dropFirst()))
        order(.group(GroupRequest(group: FuzzNode.group, actor: ann, change: .create(creation))))
        for number in 0..<FuzzNode.messagesOfEach {
            for recipient in [Recipient.user(bob), .group(FuzzNode.group)] {
                order(
                    .send(
                        SendRequest(
                            sender: ann, device: nil,
                            clientMessageID: ClientMessageID(unchecked: "prepared\(number)"),
                            recipient: recipient, type: .text, content: "message \(number)",
                            clientTimestamp: nil, replyTo: nil, mentions: [], expiresInMilliseconds: nil)))
            }
        }
        let third = MessageID(conversation: FuzzNode.direct, seq: Seq(3))
        for change in [MessageChangeRequest.Change.edit("edited"), .react("👍")] {
            order(.changeMessage(MessageChangeRequest(message: third, actor: ann, change: change)))
        }
        order(.receipt(ReceiptRequest(user: bob, status: .read, target: .upTo(FuzzNode.direct, Seq(5)))))
        node.pass(beats: 700)
        do { try host.store.flush() } catch { fatalError("\(error)") }
        return host
    }
}
