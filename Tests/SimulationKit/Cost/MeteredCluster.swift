import Chat
import Model
import Vocabulary

/// A cluster without faults and with a node's default bounds, which a script drives step by step.
///
/// The invariants of logs and states are checked as in any run. Its `SimulatedPhone`s check delivery themselves, in place
/// of the `ChatChecker`.
final class MeteredCluster {
    /// Thrown to end a script after a violation, which the checker has recorded.
    private struct Violation: Error {}

    private static let providerMilliseconds: UInt64 = 50

    let simulation: Simulation
    var random: SeededGenerator
    private(set) var devices: [UserID: [SimulatedPhone]] = [:]
    private let seed: UInt64
    private var phones: [SimulatedPhone] = []
    private var connections: [SimulatedPhone] = []
    private var unansweredRequests = 0

    init(nodes: Int, partitions: Int, seed: UInt64) {
        var plan = FaultPlan()
        plan.nodes = nodes
        plan.hosts = nodes
        plan.partitions = partitions
        plan.clients = 0
        plan.awaitsProbation = true
        plan.workPerTurn = 256
        plan.entriesKept = 4_096
        plan.purgeBytes = 1 << 30
        plan.chat.wakesDevices = true
        plan.chat.missedRowsMax = Limits().missedRowsMax
        self.seed = seed
        random = SeededGenerator(seed: ~seed)
        simulation = Simulation(
            plan: plan, random: SeededGenerator(seed: seed), seed: seed, milliseconds: 0, isTraced: false)
        simulation.areFaultsOn = false
        simulation.checker.chat = nil
        simulation.scenario = Scenario(chatSettled: { [unowned self] shell in takeOutput(of: shell) })
    }

    /// Forms the cluster and runs the script. A run with a violation has no output and no figures.
    func run(_ script: () throws -> (output: [String], figures: [String: Int])) -> SimulationResult {
        do {
            simulation.formCluster()
            try wait(seconds: 300) { simulation.pendingConvergence() }
            let (output, figures) = try script()
            var result = simulation.result(seed: seed)
            result.output = output
            result.figures = figures
            return result
        } catch {
            return simulation.result(seed: seed)
        }
    }

    func failure(_ text: String) -> any Error {
        simulation.checker.fail(text)
        return Violation()
    }

    // MARK: Time

    func advance(seconds: UInt64) throws {
        let end = simulation.now + seconds * 1_000_000
        simulation.after(milliseconds: seconds * 1_000) {}
        while simulation.now < end, let (time, event) = simulation.events.next() {
            simulation.now = time
            simulation.run(event)
            guard simulation.checker.violations.isEmpty else { throw Violation() }
        }
    }

    private func wait(seconds: Int, for missing: () -> String?) throws {
        for _ in 0..<seconds {
            try advance(seconds: 1)
            if missing() == nil { return }
        }
        throw failure("after \(seconds) s, \(missing() ?? "")")
    }

    /// Waits until every request is answered, and every connected device has all its messages.
    func awaitDelivery() throws {
        try wait(seconds: 20) {
            if unansweredRequests > 0 { return "\(unansweredRequests) requests have no response" }
            for phone in phones {
                if phone.unansweredSends > 0 { return "a send of \(phone.name) has no response" }
                if phone.connection == nil { continue }
                if !phone.isSynced { return "\(phone.name) has not synced" }
                if let text = phone.awaited.min() { return "\(phone.name) has not received \(text)" }
            }
            return nil
        }
    }

    /// Counts the work of the next seconds, which begin with `action`.
    func measure(seconds: UInt64, isTraced: Bool = false, action: () -> Void = {}) throws -> CostMeter {
        let meter = CostMeter(simulation, seconds: seconds, isTraced: isTraced)
        simulation.meter = meter
        defer { simulation.meter = nil }
        action()
        try advance(seconds: seconds)
        return meter
    }

    // MARK: Clients

    func anyNode() -> NodeID {
        SimulatedNode.id(of: Int.random(in: 1...simulation.plan.nodes, using: &random))
    }

    func addDevice(_ device: String, of user: UserID) -> SimulatedPhone {
        let phone = SimulatedPhone(user, device: device, in: self)
        phones.append(phone)
        devices[user, default: []].append(phone)
        return phone
    }

    func addConnection(of phone: SimulatedPhone) -> UInt64 {
        connections.append(phone)
        return UInt64(connections.count - 1)
    }

    /// Runs the action on a node after a delay. Actions with equal delays keep their order.
    func reach(_ node: NodeID, after milliseconds: UInt64 = 1, _ action: @escaping (ChatShell) -> Void) {
        simulation.after(milliseconds: milliseconds) { [unowned self] in
            simulation.step(simulation.node(node), action)
            simulation.pump(simulation.node(node))
        }
    }

    /// Makes a REST request, which must succeed.
    func request(_ operation: Operation) {
        unansweredRequests += 1
        let completion = Completion.gateway { [unowned self] result in
            unansweredRequests -= 1
            if case .refused(let refusal) = result { simulation.checker.fail("\(operation) gets \(refusal)") }
        }
        reach(anyNode()) { $0.perform(operation, completion) }
    }

    func registerForPush(_ phone: SimulatedPhone) {
        let registration = PushRegistration(
            target: .fcm(token: phone.name), content: .full, registeredAt: .zero)
        request(.account(phone.user, .setPush(phone.device, registration)))
    }

    private func takeOutput(of shell: ChatShell) {
        for (id, frame) in exchange(&shell.toDevices, with: []) {
            let phone = connections[Int(id)]
            if phone.connection?.id == id { phone.receive(frame, from: shell.node) }
        }
        for call in exchange(&shell.toProvider, with: []) {
            let kind = call.shown == nil ? "clear" : "notification"
            simulation.meter?.count(.pushes, kind, on: shell.node)
            simulation.meter?.note("to the push provider: \(kind)", on: shell.node)
            reach(shell.node, after: Self.providerMilliseconds) { $0.providerResponded(.done, to: call.push) }
        }
    }
}
