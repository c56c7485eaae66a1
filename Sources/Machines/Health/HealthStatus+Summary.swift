import Consensus
import Vocabulary

extension HealthStatus {
    private static let namesMax = 5

    /// Describes the fault, and the cluster's reaction to it.
    ///
    /// - Parameters:
    ///   - alive: the members that gossip lists as alive.
    ///   - leaders: how many partitions each node leads.
    package func summary(
        of fault: Fault, in state: ClusterMetadata, alive: Set<NodeID>, leaders: [NodeID: Int]
    ) -> String {
        func name(_ node: NodeID) -> String { state.members[node]?.name ?? "\(node)" }
        let (node, peers) = (name(fault.node), Self.list(fault.peers.map(name)))
        let actions = ([fault.node] + fault.peers).compactMap { setAside[$0] }.prefix(Self.namesMax).map {
            entry in
            let count = leaders[entry.node] ?? 0
            return name(entry.node)
                + (count == 0 ? " leads no partitions" : " has yet to hand over \(count) of its partitions")
                + (entry.servesClients || entry.cause == .unreachable
                    ? "" : " and sends its clients to other nodes")
        }
        let inaction =
            state.leaderPolicy.isHealing ? "no node can be set aside" : "automatic healing is off"
        let action = actions.isEmpty ? inaction : actions.joined(separator: "; ")

        switch fault.kind {
        case .cutOff:
            return "\(node) cannot reach a majority of the nodes, so this is only its own view"
                + (servesClients ? "" : "; it sends its clients to other nodes")
        case .unreachable where state.members[fault.node]?.state == .dead:
            return
                "\(node) is down and was given up; its replicas are rebuilt on other nodes if there are enough"
        case .unreachable where alive.contains(fault.node):
            return "the other nodes cannot reach \(node) over TCP; \(action)"
        case .unreachable:
            return "\(node) is down or cut off: it responds neither over TCP nor over UDP; \(action)"
        case .tcp: return "\(node) cannot reach \(peers) over TCP" + (isCutOff ? "" : "; \(action)")
        case .unstableLink: return "the TCP connections of \(node) with \(peers) keep breaking; \(action)"
        case .slowLink:
            return "the network from \(node) to \(peers) is slow or loses packets "
                + "(delays of \(fault.milliseconds) ms); \(action)"
        case .slowDisk: return "\(node) has a slow disk (writes wait \(fault.milliseconds) ms); \(action)"
        case .stalls:
            return
                "\(node) stalls for \(fault.milliseconds) ms at a time, so it may be short of CPU or memory; \(action)"
        case .lowDisk:
            return "the disk of \(node) is nearly full; the partitions that it cannot hand over refuse sends"
        case .fullDisk: return "the disk of \(node) is full; it refuses sends"
        case .udp:
            return
                "\(node) cannot reach \(peers) over UDP; gossip takes other paths, and messages are not affected"
        case .dns:
            return "DNS on \(node) is slow or fails for \(peers); \(node) uses the last known addresses"
        case .clock:
            return "the clock of \(node) is wrong by more than a minute; it hands over its partitions"
        case .probation:
            let entry = setAside[fault.node]
            let seconds = ((entry?.probationLeft ?? 0) + 999) / 1_000
            return
                "\(node) has recovered from \(entry?.cause.text ?? "a fault"), and may lead again in \(seconds) s"
        }
    }

    private static func list(_ names: [String]) -> String {
        let names =
            names.count > namesMax
            ? names.prefix(namesMax - 1) + ["\(names.count - namesMax + 1) others"] : names
        guard let last = names.last, names.count > 1 else { return names.first ?? "" }
        return names.dropLast().joined(separator: ", ") + " and " + last
    }
}

extension SetAside.Cause {
    fileprivate var text: String {
        switch self {
        case .slowDisk: "a slow disk"
        case .slowness: "stalls or a slow network"
        case .brokenLink: "a broken link"
        case .unreachable: "being unreachable"
        }
    }
}
