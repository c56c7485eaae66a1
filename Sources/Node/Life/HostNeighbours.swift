import Vocabulary

/// The other nodes of the cluster that run on this host. All of them derive the same order from their ids.
struct HostNeighbours: Sendable {
    private var before: Set<NodeID> = []
    private var after: Set<NodeID> = []

    mutating func note(_ node: NodeID, isHere: Bool, own: NodeID) {
        before.remove(node)
        after.remove(node)
        guard isHere, node != own else { return }
        if node < own { before.insert(node) } else { after.insert(node) }
    }

    /// Where one of this node's loops comes among all loops of the host, if the others have as many. `nil` without
    /// neighbours.
    func place(ofLoop loop: Int, of loops: Int) -> (index: Int, count: Int)? {
        let nodes = before.count + after.count + 1
        return nodes == 1 ? nil : (loop * nodes + before.count, loops * nodes)
    }
}
