import Consensus
import NodeConfig
import Vocabulary

/// The keys that a node cannot change by restarting.
enum FixedSettings {
    /// A warning for each key whose value here has no effect.
    static func warnings(_ configuration: NodeConfiguration, _ metadata: ClusterMetadata)
        -> [String]
    {
        guard let formation = metadata.formation else { return [] }
        let configured = configuration.cluster
        let settings: [(key: String, here: String, cluster: String)] = [
            ("cluster.name", "'\(configured.name)'", "'\(formation.name)'"),
            ("cluster.partitions", "\(configured.partitions)", "\(formation.partitionCount)"),
        ]
        var warnings = settings.filter { $0.here != $0.cluster }.map { setting in
            "\(setting.key) is \(setting.here) on this node, which has no effect: the cluster was formed with \(setting.cluster) and keeps that. Set the key to \(setting.cluster)."
        }
        if metadata.chosenReplicationFactor == nil, configured.replicationFactor != metadata.replicationFactor
        {
            warnings.append(
                "cluster.replication_factor is \(configured.replicationFactor) on this node, which has no effect: the cluster was formed with \(metadata.replicationFactor) and keeps that. Set the key to \(metadata.replicationFactor), or run 'martlet replicas \(configured.replicationFactor)'."
            )
        }
        return warnings
    }
}
