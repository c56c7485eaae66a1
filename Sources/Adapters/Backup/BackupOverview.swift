/// A node's description of the cluster, which `martlet backup` requests before it reads any data.
package struct BackupOverview: Codable, Hashable, Sendable {
    package struct Partition: Codable, Hashable, Sendable {
        package var partition: UInt32
        /// Every write that was acknowledged before the request is at or below this index.
        package var index: UInt64
        package var leader: String?
        package var replicas: [String]
        package init(partition: UInt32, index: UInt64, leader: String?, replicas: [String]) {
            self.partition = partition
            self.index = index
            self.leader = leader
            self.replicas = replicas
        }
    }

    package struct Node: Codable, Hashable, Sendable {
        package var nodeID: String
        package var name: String
        /// The `host:port` of its admin port, as other nodes know it.
        package var admin: String
        package init(nodeID: String, name: String, admin: String) {
            self.nodeID = nodeID
            self.name = name
            self.admin = admin
        }
        private enum CodingKeys: String, CodingKey {
            case name, admin
            case nodeID = "node_id"
        }
    }

    package var cluster: String
    package var clusterID: String
    package var settings: ClusterSettings
    package var partitions: [Partition]
    package var nodes: [Node]
    package var rehearsal: Bool
    /// Whether another copy of the cluster owns the bucket for uploaded files.
    package var displaced: Bool
    /// A time that the cluster has provably reached, in milliseconds since 1970; `nil` if there is none.
    package var provenTime: Int64?

    package init(
        cluster: String, clusterID: String, settings: ClusterSettings, partitions: [Partition], nodes: [Node],
        rehearsal: Bool = false, displaced: Bool = false, provenTime: Int64? = nil
    ) {
        self.rehearsal = rehearsal
        self.displaced = displaced
        self.provenTime = provenTime
        self.cluster = cluster
        self.clusterID = clusterID
        self.settings = settings
        self.partitions = partitions
        self.nodes = nodes
    }

    private enum CodingKeys: String, CodingKey {
        case cluster, settings, partitions, nodes, rehearsal, displaced
        case clusterID = "cluster_id"
        case provenTime = "proven_time_ms"
    }
}

/// Identifies the node that responded, because an admin address may lead to a different node than expected.
package struct BackupIdentity: Codable, Hashable, Sendable {
    package var nodeID: String
    package var storage: NodeDisk?

    package init(nodeID: String, storage: NodeDisk? = nil) {
        self.nodeID = nodeID
        self.storage = storage
    }

    private enum CodingKeys: String, CodingKey {
        case storage
        case nodeID = "node_id"
    }
}

/// Requests the commands that were applied to partitions since their last backup.
package struct ChangesRequest: Codable, Hashable, Sendable {
    package struct Partition: Codable, Hashable, Sendable {
        package var partition: UInt32
        /// The index at which the last backup ended.
        package var after: UInt64
        /// The node waits until it has applied this index.
        package var atLeast: UInt64
        package init(partition: UInt32, after: UInt64, atLeast: UInt64) {
            self.partition = partition
            self.after = after
            self.atLeast = atLeast
        }
        private enum CodingKeys: String, CodingKey {
            case partition, after
            case atLeast = "at_least"
        }
    }

    package var partitions: [Partition]
    package init(partitions: [Partition]) { self.partitions = partitions }
}

package struct RowsRequest: Codable, Hashable, Sendable {
    package var atLeast: UInt64
    /// Pieces that need not be sent again.
    package var known: [String]
    /// The checkpoint for an incremental read, or empty for a full one.
    package var journal: [UInt8]
    /// Nodes of 0.6.0 send `BackupBlock.proof` only if this is set.
    private var proof = true
    package init(atLeast: UInt64, known: [String], journal: [UInt8]) {
        self.journal = journal
        self.atLeast = atLeast
        self.known = known
    }
    private enum CodingKeys: String, CodingKey {
        case known, journal, proof
        case atLeast = "at_least"
    }
}

package struct MediaRequest: Codable, Hashable, Sendable {
    /// Chunks that need not be sent again.
    package var known: [String]
    /// The partitions whose uploaded files are requested.
    package var partitions: [UInt32]
    /// Nodes of 0.6.0 send `BackupBlock.unreadable` in place of a failure only if this is set.
    private var partial = true

    package init(known: [String], partitions: [UInt32]) {
        self.known = known
        self.partitions = partitions
    }
}

/// Notifies a node that a backup has failed, or is incomplete.
package struct FailedBackup: Codable, Hashable, Sendable {
    package var reason: String
    package init(reason: String) { self.reason = reason }
}

/// Notifies a node that a backup has finished.
package struct FinishedBackup: Codable, Hashable, Sendable {
    /// How long ago the backup began. This is a duration, because the two clocks may differ.
    package var seconds: UInt32
    package init(seconds: UInt32) { self.seconds = seconds }
}
