import Chat
import Consensus
import Model
import PeerProtocol
import Shard
import Vocabulary

extension Simulation {
    private static let requestTimeout: UInt64 = 1_500_000

    private func group(of conversation: ConversationID) -> RaftGroupID {
        RaftGroupID(PartitionID.of(conversation, count: plan.partitions))
    }

    /// Retries the client's operation, or starts a new one if none is pending.
    func attempt(_ number: Int, _ attempt: Int) {
        guard clients[number].attempt == attempt else { return }
        if clients[number].operation == nil {
            if isEnding { return }
            clients[number].begin(clients: clients.count, model: checker.model)
        }
        guard let operation = clients[number].operation else { return }
        clients[number].attempt += 1
        let target = clients[number].target ?? Int.random(in: 1...plan.hosts, using: &random)
        clients[number].target = target
        let ticket = ClientTicket(
            client: number, attempt: clients[number].attempt, conversation: operation.conversation)
        schedule(.timeout(client: number, attempt: ticket.attempt), after: Self.requestTimeout)
        // A client's link can lose its request.
        guard isEnding || !random.chance(percent: plan.lossPercent) else { return }
        schedule(.request(operation.request, ticket, host: target), after: clientDelay())
    }

    private func clientDelay() -> UInt64 { UInt64.random(in: 200...3_000, using: &random) }

    func serve(_ request: ClientRequest, _ ticket: ClientTicket, on node: SimulatedNode) {
        let group = group(of: ticket.conversation)
        if let response = take(request, ticket, group: group, on: node) { respond(response, to: ticket) }
    }

    /// Proposes a send or registers a read. Returns a response only if the request fails at once.
    private func take(
        _ request: ClientRequest, _ ticket: ClientTicket, group: RaftGroupID, on node: SimulatedNode
    ) -> LogClientResponse? {
        let leader = node.raft.status(of: group)?.leader ?? node.leaders.leader(of: group)
        let hint = leader == node.id ? nil : leader.map { self.node($0).host }
        guard node.replicas[group] != nil else { return .notLeader(hint) }
        switch request {
        case .send(var command):
            guard node.shard.partitions.leads(group) else { return .notLeader(hint) }
            // These clients bypass the leader's machines, so they must wait until webhook events are
            // recorded.
            if plan.chat.sendsEvents, !reference.recording.contains(group) { return .interrupted }
            node.shard.setTime(tick, wall: wallClock(of: node))
            let moment = node.shard.replicas.moment(in: group)
            // Like a real leader, records that its clock is unproven, so that dates are corrected later.
            if moment.standing != .proven {
                let doubt = RedateCommand(
                    at: moment.wall, step: .open(moment.standing.isBehind ? .early : .late))
                guard
                    case .success = node.raft.propose(group: group, command: Command.encode([.redate(doubt)]))
                else {
                    return .interrupted
                }
            }
            command.at = moment.wall
            switch node.raft.propose(group: group, command: Command.encode([.sendMessage(command)])) {
            case .success(let position):
                node.waiting[group, default: []].append(
                    WaitingClient(ticket: ticket, index: position.index, isSend: true))
                return nil
            case .failure(.notLeader): return .notLeader(hint)
            case .failure: return .interrupted
            }
        case .readHead:
            let floor = checker.appliedIndex(group)
            let response = node.ports.deferred { [unowned self, unowned node] (index: LogIndex?) in
                guard let index else { return respond(.notLeader(hint), to: ticket) }
                if index < floor {
                    checker.fail(
                        "group \(group): node \(node.number) serves a read at \(index), "
                            + "\(floor) was applied before it came (rule Q1)")
                }
                node.waiting[group, default: []].append(
                    WaitingClient(ticket: ticket, index: index, isSend: false))
                respondToClients(of: group, through: node.replicas[group]?.applied ?? .zero, on: node)
            }
            node.inputs.append(.confirmIndex(group, respond: response))
            return nil
        }
    }

    /// Responds to the clients whose entries the leader has applied.
    func respondToClients(of group: RaftGroupID, through applied: LogIndex, on node: SimulatedNode) {
        guard let all = node.waiting[group] else { return }
        node.waiting[group] = all.filter { $0.index > applied }
        let reader = node.shard.replicas.reader(group)
        for client in all where client.index <= applied {
            let conversation = client.ticket.conversation
            guard client.isSend else {
                respond(.head(reader.conversation(conversation)?.head ?? .zero), to: client.ticket)
                continue
            }
            let seq = reference.seqs[group]?[client.index]
            respond(seq.map { .sent($0) } ?? .refused, to: client.ticket)
        }
    }

    func interruptClients(of group: RaftGroupID, on node: SimulatedNode) {
        for client in node.waiting.removeValue(forKey: group) ?? [] {
            respond(.interrupted, to: client.ticket)
        }
    }

    func respond(_ response: LogClientResponse, to ticket: ClientTicket) {
        guard isEnding || !random.chance(percent: plan.lossPercent) else { return }
        schedule(.response(response, ticket), after: clientDelay())
    }

    func timedOut(_ number: Int, _ attempt: Int) {
        guard clients[number].attempt == attempt, clients[number].operation != nil else { return }
        clients[number].target = nil
        self.attempt(number, attempt)
    }

    func receive(_ response: LogClientResponse, _ ticket: ClientTicket) {
        let client = clients[ticket.client]
        guard client.attempt == ticket.attempt, let operation = client.operation else { return }
        switch response {
        case .sent(let seq):
            guard case .send(let command) = operation.request else { return }
            let message = ConversationModel.Message(
                sender: command.request.sender, id: command.request.clientMessageID,
                content: command.request.content)
            if let wrong = checker.acknowledge(
                message, in: operation.conversation, seq: seq, floor: operation.floor)
            {
                return checker.fail(wrong)
            }
            finish(ticket.client)
        case .head(let head):
            readsServed += 1
            if head < operation.floor {
                return checker.fail(
                    "a read returns \(head) after \(operation.floor) was acknowledged (rule Q1)")
            }
            finish(ticket.client)
        case .refused: checker.fail("a send was refused: \(operation.request)")
        case .notLeader(let hint):
            clients[ticket.client].target = hint
            scheduleAttempt(of: ticket.client, after: 10_000...60_000)
        case .interrupted:
            clients[ticket.client].target = nil
            scheduleAttempt(of: ticket.client, after: 10_000...60_000)
        }
    }

    private func finish(_ number: Int) {
        clients[number].operation = nil
        scheduleAttempt(of: number, after: 1_000...150_000)
    }

    private func scheduleAttempt(of number: Int, after pause: ClosedRange<UInt64>) {
        clients[number].attempt += 1
        schedule(
            .attempt(client: number, attempt: clients[number].attempt),
            after: UInt64.random(in: pause, using: &random))
    }
}
