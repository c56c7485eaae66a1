import Chat
import NIOConcurrencyHelpers
import PeerFrames
import Vocabulary

/// `LeaderHints` for all loops of a node.
package final class LeaderTable: Sendable {
    private let hints = NIOLockedValueBox(LeaderHints())

    package init() {}

    package func leader(of group: RaftGroupID) -> NodeID? { hints.withLockedValue { $0.leader(of: group) } }

    /// A copy, because every request needs the lock.
    var known: LeaderHints { hints.withLockedValue { $0 } }

    /// The known leader of every group.
    package func all() -> [RaftGroupID: NodeID] { hints.withLockedValue { $0 }.all }

    /// Takes an announcement; true when the leader changed.
    package func announce(_ led: GroupLeadership, by node: NodeID) -> Bool {
        hints.withLockedValue { $0.announce(led, by: node) }
    }

    /// `node` said that it does not lead `group`, or lost it.
    package func withdraw(_ group: RaftGroupID, from node: NodeID) {
        hints.withLockedValue { $0.withdraw(group, from: node) }
    }
}
