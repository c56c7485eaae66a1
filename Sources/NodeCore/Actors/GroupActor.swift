import Chat
import Model
import NIOCore
import Vocabulary

/// Proposes the changes of one group, and owns its roster: the members to whom messages are sent.
///
/// The partition's leader creates it on first use, and drops it when it is idle or the leadership ends. The next actor
/// reads the roster from the replicated state.
///
/// Executor: the partition's event loop. `ActorHome` explains the conformance.
package actor GroupActor: @preconcurrency ActiveGroup {
    package nonisolated let unownedExecutor: UnownedSerialExecutor
    private var machine: GroupMachine

    init(_ id: ConversationID, limits: Limits, now: Tick, on loop: any EventLoop) {
        unownedExecutor = loop.executor.asUnownedSerialExecutor()
        machine = GroupMachine(group: id, limits: limits, now: now)
    }

    package func isIdle(now: Tick, after milliseconds: UInt64) -> Bool {
        machine.isIdle(now: now, after: milliseconds)
    }

    // MARK: Changes

    package func handle(
        _ token: UInt64, _ request: GroupRequest, now: Moment, reader: ChatReader<some StateView>
    ) -> [ChatDirective] {
        machine.handle(token, request, now: now, reader: reader)
    }

    package func applied(_ outcome: GroupOutcome) { machine.applied(outcome) }

    // MARK: The roster

    package func roster(reader: ChatReader<some StateView>, partitionCount: Int, now: Tick) -> GroupRoster {
        machine.roster(reader: reader, partitionCount: partitionCount, now: now)
    }

    package func updateRoster(_ change: ConversationChange) { machine.updateRoster(change) }
}
