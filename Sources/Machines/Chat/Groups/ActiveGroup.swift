import Model
import Vocabulary

/// The calls that a partition's leader makes to one active group. `GroupMachine` implements and
/// documents them. In a node, a `GroupActor` owns that machine.
package protocol ActiveGroup: Sendable {
    func isIdle(now: Tick, after milliseconds: UInt64) -> Bool

    // MARK: Changes

    mutating func handle(
        _ token: UInt64, _ request: GroupRequest, now: Moment, reader: ChatReader<some StateView>
    ) -> [ChatDirective]
    mutating func applied(_ outcome: GroupOutcome)

    // MARK: The roster

    mutating func roster(reader: ChatReader<some StateView>, partitionCount: Int, now: Tick) -> GroupRoster
    mutating func updateRoster(_ change: ConversationChange)
}
