import Consensus
import PeerProtocol
import Shard
import Vocabulary

/// A node whose process gets little CPU: events pile up during a turn, and the next one takes them all.
struct SlowCPU {
    /// The cost of one request or fan-out item.
    var microsecondsPerWork: UInt64
    var waiting: [SimulationEvent] = []
    var isInTurn = false
}

extension Simulation {
    /// Runs the shard until it has no more work. A node with a slow CPU waits for `takeSlowTurn` instead.
    func pump(_ node: SimulatedNode) {
        if node.slowCPU == nil { runTurns(of: node) }
    }

    /// Returns the amount of work done. A node with a slow CPU does only one turn's worth.
    @discardableResult
    private func runTurns(of node: SimulatedNode) -> Int {
        guard node.isUp, node.swim != nil else { return 0 }
        var (done, isWorking) = (0, true)
        repeat {
            node.shard.setTime(tick, wall: wallClock(of: node))
            _ = turnRows.take()
            var tasks = node.inputs.count
            for input in exchange(&node.inputs, with: []) { give(input, to: node) }
            if node.shard.nextTick <= tick {
                node.chat.shell?.appliedAtTick = node.shard.replicas.groups.mapValues(\.applied)
                tasks += node.shard.replicas.groups.count
                node.shard.tick()
            }
            let work = node.shard.runTurn(isWorking: isWorking)
            done += work
            if let wrong = RowBudget.violation(
                byTurn: turnRows.take(), tasks: tasks + work, sizes: plan.chat.sizes)
            {
                checker.fail("node \(node.number): \(wrong) (B3)")
            }
            isWorking = node.slowCPU == nil
            carryOutDirectives(of: node)
        } while checker.violations.isEmpty && node.isUp
            && (flushChat(node) || !node.inputs.isEmpty || isWorking && node.shard.hasWork)
        if node.isUp, !node.isStalled, node.disk.beginWrite() {
            let delay = UInt64.random(in: 200...4_000, using: &random) * node.syncFactor
            schedule(.synced(node: node.number, boot: node.boots), after: delay)
        }
        return done
    }

    /// Passes an input to the shard, and checks that a message for another replica changes nothing (I7).
    private func give(_ input: ShardInput, to node: SimulatedNode) {
        guard case .raft(let messages, let sender) = input else { return node.shard.handleInput(input) }
        for message in messages {
            let isForAnother = node.raft.replicaID(of: message.group) != message.to
            let before = isForAnother ? node.raft.status(of: message.group) : nil
            node.shard.handleInput(.raft([message], from: sender))
            guard let before, node.raft.status(of: message.group)?.isDifferent(from: before) == true else {
                continue
            }
            checker.fail(
                "group \(message.group): replica \(before.replica) takes a message for \(message.to) (rule M3)"
            )
        }
    }

    // MARK: A slow CPU

    func slowDown(_ node: SimulatedNode) {
        guard node.isRunning, node.swim != nil, node.slowCPU == nil else { return }
        note("node \(node.number) has a slow CPU")
        count(.slowCPUs)
        node.slowCPU = SlowCPU(microsecondsPerWork: .random(in: 5_000...50_000, using: &random))
        let end = now + UInt64.random(in: 1_000_000...8_000_000, using: &random)
        schedule(.slowTurn(node: node.number, boot: node.boots, until: end), after: 0)
    }

    func takeSlowTurn(_ node: SimulatedNode, until end: UInt64) {
        guard let cpu = node.slowCPU else { return }
        node.slowCPU?.waiting = []
        node.slowCPU?.isInTurn = true
        for event in cpu.waiting { run(event) }
        guard node.slowCPU != nil else { return }
        node.slowCPU?.isInTurn = false
        tickGossip(node)
        tick(node)
        let work = UInt64(runTurns(of: node))
        node.cpuMicroseconds += work * cpu.microsecondsPerWork
        guard now < end, areFaultsOn else { return node.slowCPU = nil }
        schedule(
            .slowTurn(node: node.number, boot: node.boots, until: end),
            after: 20_000 + work * cpu.microsecondsPerWork)
    }
}

extension RaftStatus {
    /// Whether the term, log, commit index, role or leader differs.
    func isDifferent(from other: RaftStatus) -> Bool {
        (term, lastIndex, commitIndex) != (other.term, other.lastIndex, other.commitIndex)
            || role != other.role
            || leader != other.leader
    }
}
