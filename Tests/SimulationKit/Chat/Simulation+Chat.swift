import Chat
import Consensus
import Model
import PeerFrames
import PeerProtocol
import Storage
import Vocabulary

// The chat side of a simulated node: its sessions, and the devices behind them.

struct SimulatedChat {
    var shell: ChatShell?
}

enum ChatEvent {
    /// A device's socket reaches its node.
    case connect(UInt64, cursor: String?)
    case toNode(UInt64, UpFrame)
    case toDevice(UInt64, DeviceBound)
    /// The node, or the device, notices that the socket is closed.
    case nodeSideClosed(UInt64, node: Int, boot: Int)
    case deviceSideClosed(UInt64)
    case act(device: Int)
    case watch(device: Int)
    case sign(device: Int)
    case moderate
    case provision
    case buildIndexes
    case timer(() -> Void)
    case providerResponded(ProviderCall, PushJobResponse.Status, node: Int, boot: Int)
    case event(EventStep, node: Int, boot: Int)
}

/// Input from a device to a node, over its socket or REST.
enum UpFrame {
    case text([UInt8])
    case writable(Bool)
    case call(Operation, ticket: UInt64)
}

/// The clients of a simulation, and their connections.
final class ChatSide {
    let plan: ChatPlan
    let checker = ChatChecker()
    var devices: [SimulatedDevice] = []
    var connections: [UInt64: DeviceConnection] = [:]
    var lastConnection: UInt64 = 0
    var lastTicket: UInt64 = 0
    var groups: [ConversationID] = []
    /// True once every device, except the late ones, has synced. Devices send only from then on, so each of
    /// them must receive every message.
    var isWarm = false
    /// A script controls the devices, instead of random actions.
    var isScripted = false
    /// The user whose account is being erased.
    var erasing: UserID?
    /// Consecutive failures of the push provider, by device and conversation.
    var refusals: [ChatLedger.Standing.Position: Int] = [:]
    var random: SeededGenerator
    /// Randomness for presence actions; `nil` in runs without them.
    var presence: SeededGenerator?
    /// Randomness for account actions; `nil` in runs without them.
    var accounts: SeededGenerator?
    /// Randomness for bursts of sends; `nil` in runs with the usual rate limits.
    var bursts: SeededGenerator?
    /// `nil` in runs without suspensions.
    var moderator: SimulatedOperator?
    /// `nil` in runs without an operator who imports people and sets up a group.
    var provisioner: SimulatedProvisioner?
    var fallbacks: SeededGenerator?
    var signUps: SimulatedSignUps?
    var bots: SimulatedBots?
    var sharedPhones: SimulatedSharedPhones?
    var lastTurn: Simulation.LastTurn = .none
    var receiver = EventReceiver()

    init(plan: ChatPlan, random: SeededGenerator) {
        self.plan = plan
        presence = plan.presence
        accounts = plan.accounts
        fallbacks = plan.fallbacks
        bursts = plan.rates?.random
        provisioner = plan.provisioning.map { SimulatedProvisioner(plan: plan, random: $0) }
        self.random = random
        for (number, device) in plan.devices.enumerated() {
            let viewer = ChatChecker.Viewer(
                number: number, user: device.user, device: device.device, isLate: device.isLate)
            devices.append(
                SimulatedDevice(number: number, viewer: viewer, random: self.random.split()))
        }
    }
}

extension Simulation {
    /// Schedules the first action of every device and simulated operator.
    func beginChat() {
        guard !chat.isScripted else { return }
        for device in chat.devices {
            let pause = UInt64.random(in: 500_000...1_500_000, using: &chat.random)
            schedule(.chat(.act(device: device.number)), after: device.viewer.isLate ? 6 * pause : pause)
        }
        beginPresence()
        beginAccounts()
        beginSuspensions()
        beginProvisioning()
        beginIndexes()
        chat.signUps = chat.plan.signUps.map { SimulatedSignUps(self, random: $0) }
        chat.bots = chat.plan.bots.map { SimulatedBots(self, random: $0) }
        chat.sharedPhones = chat.plan.sharedPhones.map { SimulatedSharedPhones(self, random: $0) }
    }

    func run(_ event: ChatEvent) {
        switch event {
        case .connect(let id, let cursor): connected(id, cursor: cursor)
        case .toNode(let id, let frame):
            guard let connection = chat.connections[id], !connection.isCut else { return }
            onNode(connection.node, .chat(event), boot: connection.boot) { node in
                step(node) { take(frame, id, $0) }
            }
        case .toDevice(let id, let frame): receive(frame, on: id)
        case .nodeSideClosed(let id, let number, let boot):
            onNode(number, .chat(event), boot: boot) { node in step(node) { $0.disconnected(id) } }
        case .deviceSideClosed(let id): deviceLost(id)
        case .act(let device): act(device)
        case .watch(let device): watch(device)
        case .sign(let device): sign(device)
        case .moderate: moderate()
        case .provision: provision()
        case .buildIndexes: buildIndexes()
        case .timer(let action): action()
        case .event(let step, let number, let boot): run(step, node: number, boot: boot)
        case .providerResponded(let call, let ending, let number, let boot):
            onNode(number, .chat(event), boot: boot) { providerResponded(ending, to: call, on: $0) }
        }
    }

    private func take(_ frame: UpFrame, _ connection: UInt64, _ shell: ChatShell) {
        switch frame {
        case .text(let text): shell.received(text, on: connection)
        case .writable(let isWritable): shell.writabilityChanged(isWritable, on: connection)
        case .call(let operation, let ticket): shell.call(operation, ticket: ticket, on: connection)
        }
    }

    /// Runs `body` on a node's `ChatShell` at the current time. `flushChat` sends the output.
    func step(_ node: SimulatedNode, _ body: (ChatShell) -> Void) {
        guard node.isUp else { return }
        let shell = shell(of: node)
        let level = max(node.metadata.featureLevel, FeatureLevel.floor)
        shell.now = Moment(tick: tick, wall: wallClock(of: node), featureLevel: level)
        body(shell)
    }

    private func shell(of node: SimulatedNode) -> ChatShell {
        if let shell = node.chat.shell { return shell }
        let shell = ChatShell(node, plan: plan, checker: checker)
        node.chat.shell = shell
        return shell
    }

    // MARK: From the node

    func receive(chat frame: PeerFrame, from sender: NodeID, on node: SimulatedNode) {
        step(node) { $0.receive(frame, from: sender) }
    }

    /// Call this after `node.leaders` has changed.
    func leaderChanged(of group: RaftGroupID, on node: SimulatedNode) {
        step(node) { $0.leaderChanged(of: group) }
    }

    func linkOpened(to other: NodeID, on node: SimulatedNode) { step(node) { $0.linkOpened(to: other) } }
    func linkClosed(to other: NodeID, on node: SimulatedNode) { step(node) { $0.linkClosed(to: other) } }

    /// Runs every 20 ms.
    func tickChat(_ node: SimulatedNode) { step(node) { $0.tickServing() } }

    /// Sends the output of leaders and sessions at the end of a turn. Returns true if there may be more.
    func flushChat(_ node: SimulatedNode) -> Bool {
        guard node.isUp, let shell = node.chat.shell else { return false }
        step(node) { $0.respondToPolls() }
        let isBusy = shell.settle()
        let frames = shell.frames
        shell.frames.removeAll(keepingCapacity: true)
        for (to, frame) in frames where scenario?.chatSends(self, node, frame, to) ?? true {
            send(frame, from: node, to: to)
        }
        scenario?.chatSettled(shell)
        let down = shell.toDevices
        shell.toDevices.removeAll(keepingCapacity: true)
        for (id, frame) in down { send(frame, down: id) }
        let calls = shell.toProvider
        shell.toProvider.removeAll(keepingCapacity: true)
        for call in calls { callProvider(call, from: node) }
        for job in shell.eventJobs { start(job, on: node) }
        shell.eventJobs = []
        return isBusy
    }

    /// Cuts the sockets of a process that is about to stop.
    func chatEnds(on node: SimulatedNode) {
        for (id, connection) in chat.connections.sorted(by: { $0.key < $1.key })
        where connection.node == node.number {
            cut(id)
        }
    }

    // MARK: The end

    /// Returns why the chat side has not converged yet: a pending operation (C2), unfinished fan-out (C4), or
    /// a device that differs from the ledger.
    func pendingChatConvergence() -> String? {
        for device in chat.devices where !device.isGone {
            let name = "\(device.viewer.user)/\(device.viewer.device)"
            if chat.checker.ledger.isErased(device.viewer.user) {
                return "\(name) is connected, and its account is no more"
            }
            if !device.isSynced { return "\(name) is not in step" }
            if !device.sends.isEmpty { return "\(name) waits for \(device.sends[0].id)" }
            if let lacks = chat.checker.missingState(of: device.viewer) { return "\(name) \(lacks)" }
            if let lacks = chat.checker.staleRow(of: device.viewer) { return "\(name) \(lacks)" }
            guard let rows = device.rows else { return "\(name) has no list" }
            if let differs = chat.checker.inboxMismatch(rows, of: device.viewer.user) {
                return "\(name): \(differs)"
            }
            if let conversation = chat.checker.wrongPins(device.pins, of: device.viewer) {
                return "\(name) is told of other pins of \(conversation) than there are"
            }
        }
        if let differs = chat.checker.privacyDiffers() { return differs }
        if let missing = chat.checker.missingNotification() { return missing }
        if let call = chat.checker.ledger.calls.running.values.map(\.id).min() {
            return "the call \(call) has not ended, though all of its devices are silent"
        }
        if let missing = missingEvents() { return missing }
        if let missing = missingProvision() { return missing }
        if let missing = chat.signUps?.missing ?? chat.bots?.missing { return missing }
        if let left = chat.checker.ledger.unerasedData() { return left }
        let isJudged = { [self] (id: ConversationID) in
            knowsTime(RaftGroupID(PartitionID.of(id, count: plan.partitions)))
        }
        if let wrong = chat.checker.uncorrectedDate(where: isJudged) { return wrong }
        if plan.hasWrongClocks || plan.hasYears,
            let kept = chat.checker.overdueMessage(retention: chat.plan.retention, where: isJudged)
        {
            return kept
        }
        for node in nodes where node.isUp {
            guard let partitions = node.chat.shell?.partitions else { continue }
            for group in partitions.groups {
                guard let figures = partitions.statistics(of: group) else { continue }
                if figures.fanout > 0 { return "node \(node.number) still drives fan-out of \(group)" }
                if figures.hasPendingFlags {
                    return "node \(node.number) still tells conversations of \(group)'s users"
                }
            }
        }
        return indexMismatch() ?? pushTokenMismatch()
    }

    /// Runs the final checks that `pendingChatConvergence` and the checks of each frame do not cover.
    func checkChatAtEnd() {
        checkErasures()
        checkRowOwners()
    }
}
