import Chat
import Consensus
import NIOCore
import PeerTransport
import RocksStorage
import Shard
import Vocabulary

/// Runs the `ShardHost` of one event loop: gives it the time, its inputs and its turns. Executor: the loop.
package actor ShardActor {
    typealias Reader = ChatReader<UnexpiredView<RocksStateStore.View>>

    /// The loop reads its sockets only when no task is due, so the next task must be scheduled with a delay.
    private static let socketPollDelay = TimeAmount.microseconds(50)

    package nonisolated let index: Int
    package nonisolated let loop: any EventLoop
    package var host: ShardHost<NodeShardPorts>
    private let ports: NodeShardPorts
    private let clock: NodeClock
    private var wallAtLastTurn: Timestamp
    private var timer: (task: Scheduled<Void>, due: Tick)?
    private let turns: TurnMeter
    private var turnBudget: TurnBudget
    private var isTurnScheduled = false
    private var isRunning = false

    package nonisolated var unownedExecutor: UnownedSerialExecutor { loop.executor.asUnownedSerialExecutor() }

    package init(_ settings: ShardSettings, _ parts: ShardParts) {
        index = settings.index
        loop = parts.loop
        clock = parts.clock
        wallAtLastTurn = clock.timestamp()
        turns = parts.turns
        turnBudget = TurnBudget(workMax: settings.workPerTurn)
        ports = NodeShardPorts(settings, parts)
        host = ShardHost(
            settings, ports: ports, home: ActorHome(loop: parts.loop), seed: .random(in: .min ... .max),
            now: clock.tick())
    }

    /// A reader for another thread. Its rows are not charged to the requests that this shard serves meanwhile.
    func detachedReader(of group: RaftGroupID, generation: UInt32) -> ChatReader<RocksStateView> {
        ChatReader(ports.store.view(group: group, generation: generation))
    }

    package func start() {
        isRunning = true
        receive([])
    }

    /// Stops the shard, and returns when it no longer uses the state store.
    package func stop() {
        isRunning = false
        timer?.task.cancel()
        host.stop()
        ports.waitForSnapshots()
        ports.stopPrefetching()
    }

    /// Runs one turn with all inputs that arrived since the last one.
    func receive(_ inputs: [ShardInput]) {
        passToHost(inputs)
        endTurn()
    }

    private func passToHost(_ inputs: [ShardInput]) {
        let wall = clock.timestamp()
        host.setTime(clock.tick(), wall: wall)
        if wall.since(wallAtLastTurn) > PeerClocks.toleranceMilliseconds {
            // The machine may have been suspended. With the date from before that, new data would be erased early.
            ports.node.clocks.countSuspension(by: clock)
            host.updateAllTimes()
        }
        wallAtLastTurn = wall
        for input in inputs {
            if case .work(.fanout(let items)) = input { ports.measureLag(of: items, wall: wall) }
            host.handleInput(input)
        }
    }

    private func tick() {
        guard turnBudget.takeTick(in: turns.turn) else { return scheduleTick() }
        timer = nil
        passToHost(ports.mailbox.takeAll())
        host.tick()
        endTurn()
    }

    private func continueWork() {
        guard turnBudget.allowsWork(in: turns.turn) else { return scheduleWork() }
        isTurnScheduled = false
        receive(ports.mailbox.takeAll())
    }

    private func endTurn() {
        let isWorking = turnBudget.allowsWork(in: turns.turn)
        turnBudget.spend(host.runTurn(isWorking: isWorking))
        if host.hasWork, !isTurnScheduled { scheduleWork() }
        if timer?.due != host.nextTick { scheduleTick() }
    }

    private func scheduleWork() {
        guard isRunning else { return }
        isTurnScheduled = true
        loop.scheduleTask(in: Self.socketPollDelay) { self.assumeIsolated { $0.continueWork() } }
    }

    private func scheduleTick() {
        guard isRunning else { return }
        timer?.task.cancel()
        let due = host.nextTick
        let delay = max(Self.socketPollDelay, .milliseconds(Int64(due.since(clock.tick()))))
        timer = (loop.scheduleTask(in: delay) { self.assumeIsolated { $0.tick() } }, due)
    }
}
