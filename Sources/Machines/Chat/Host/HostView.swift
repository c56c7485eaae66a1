import Model
import Vocabulary

package protocol RouteView {
    /// The node that probably leads the group.
    func leader(of group: RaftGroupID) -> NodeID?
    func isReachable(_ node: NodeID) -> Bool
    /// False while this node sends its clients to other nodes.
    var servesClients: Bool { get }
}

extension RouteView {
    package var servesClients: Bool { true }
}

/// The state that is passed to `NodeHost` for one call.
package protocol HostView: RouteView {
    var partitionCount: Int { get }
    func withUsers<Result>(_ body: (inout UserCache) -> Result) -> Result
    func withLeases<Result>(_ body: (inout LeaseHolder) -> Result) -> Result
}

extension HostView {
    func partition(of user: UserID) -> PartitionID { .of(user, count: partitionCount) }
    func group(of user: UserID) -> RaftGroupID { RaftGroupID(partition(of: user)) }

    func existence(of user: UserID) -> Operation { .batch(partition(of: user), .read(.usersExist([user]))) }
}
