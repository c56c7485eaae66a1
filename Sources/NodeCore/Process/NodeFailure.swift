import NodeConfig
import PeerFrames
import PeerProtocol
import PeerTransport
import Vocabulary

/// Why a node cannot start.
package enum NodeFailure: ExitCodeError {
    case clusterResponses(seed: String, cluster: String)
    case badGossipKey(String)
    case noCluster(String)
    case storageCorrupt(String)
    /// The log, the state or the identity is missing. Perhaps their disk is just not mounted.
    case storageMissing(String)
    /// The data is intact, but only a newer build can read it.
    case newerData(String)
    /// A running peer is too old for a rolling upgrade to this build.
    case olderPeer(name: String, address: String, version: String)
    case cannotListen(String)
    case directory(DataDirectoryFailure)
    /// Another process runs with this node's identity.
    case fenced(String)
    /// No seed accepts this node.
    case refused(String)
    /// The node has left the cluster for good.
    case removed
    case notDamaged(String)

    package var exit: ProcessExit {
        switch self {
        case .storageCorrupt, .storageMissing: .storageCorrupt
        case .badGossipKey, .newerData, .olderPeer: .badConfiguration
        case .directory(let failure): failure.exit
        case .fenced, .removed: .excluded
        case .noCluster, .clusterResponses, .cannotListen, .refused, .notDamaged: .failed
        }
    }

    package var description: String {
        switch self {
        case .clusterResponses(let seed, let cluster):
            "the seed \(seed) already belongs to cluster \(cluster); run 'martlet node' to join it, or stop that cluster before creating or restoring another"
        case .badGossipKey(let reason): "cluster.gossip_key_file: \(reason)"
        case .noCluster(let directory):
            "\(directory) does not belong to a cluster: run 'martlet init' once to form one, set cluster.expect_nodes, or configure seeds to join one that exists"
        case .storageCorrupt(let reason):
            """
            storage corrupt: \(reason)
            The node cannot rejoin with this data. Run 'martlet rebuild' with its configuration and start it again; \
            it joins as a new node. Then run 'martlet replace' for the old one.
            """
        case .storageMissing(let reason):
            """
            storage missing: \(reason).
            If the data is on a separate disk, mount that disk and start again. If it is lost, run 'martlet rebuild' with \
            this node's configuration and start it again; it joins as a new node. Then run 'martlet replace' for the old one.
            """
        case .newerData(let reason):
            "the data directory was written by a newer release; start that release or a later one: \(reason)"
        case .olderPeer(let name, let address, let version):
            """
            the node \(name) at \(address) runs Martlet \(version), but this release can only run beside \(FeatureLevel.floorVersion) or later.
            Stop all nodes, install this release on each, and then start them. The data is kept.
            """
        case .notDamaged(let directory):
            "\(directory) is not known to be damaged; use --force to move it aside anyway"
        case .cannotListen(let reason): reason
        case .directory(let failure): failure.description
        case .fenced(let reason):
            """
            this node is fenced off: \(reason).
            Its data directory was copied, or restored from an old copy. Only one of the two may run, and the cluster \
            keeps the other. Run 'martlet rebuild' and start: it joins as a new node. If the directory was restored, \
            then replace the old one ('martlet replace').
            The file FENCED in the data directory keeps this copy from starting again.
            """
        case .refused(let reason): "every reachable seed rejected this node: \(reason)"
        case .removed:
            """
            this node has left the cluster permanently.
            To join as a new node, start with an empty data directory.
            """
        }
    }
}
