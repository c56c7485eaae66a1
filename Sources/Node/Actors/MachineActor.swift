import Chat
import NIOCore
import Vocabulary

/// One active conversation, group or user on the leader of its partition: an actor around a machine.
///
/// Executor: the partition's event loop, so the shard can call it synchronously. It may be discarded at any time: a
/// new actor gets everything from the replicated state, or from clients that ask again.
actor MachineActor<Machine: Sendable>: MachineCell {
    private let loop: any EventLoop
    /// Still isolated: every access checks that its caller runs on the loop. `assumeIsolated` does not accept the closures
    /// that are passed in, because they belong to the loop and are not `Sendable`.
    nonisolated(unsafe) private var machine: Machine

    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.executor.asUnownedSerialExecutor() }

    init(_ machine: Machine, loop: any EventLoop) {
        self.loop = loop
        self.machine = machine
    }

    nonisolated func change<Result: Sendable>(_ body: (inout Machine) -> Result) -> Result {
        loop.preconditionInEventLoop()
        return body(&machine)
    }

    nonisolated func read<Result: Sendable>(_ body: (Machine) -> Result) -> Result {
        loop.preconditionInEventLoop()
        return body(machine)
    }
}

/// The operations of one conversation that are in progress: sends, changes and receipts.
typealias ConversationActor = MachineActor<ConversationMachine>
/// The changes of one group that are in progress, and the members that messages are sent to.
typealias GroupActor = MachineActor<GroupMachine>
/// The live sessions of one user's devices. After a change of leader, the sessions register again.
typealias UserActor = MachineActor<UserMachine>

/// Gives every machine of a partition an actor on the partition's loop.
struct ActorHome: MachineHome {
    let loop: any EventLoop

    func house(_ machine: ConversationMachine) -> ConversationActor { MachineActor(machine, loop: loop) }
    func house(_ machine: GroupMachine) -> GroupActor { MachineActor(machine, loop: loop) }
    func house(_ machine: UserMachine) -> UserActor { MachineActor(machine, loop: loop) }
}
