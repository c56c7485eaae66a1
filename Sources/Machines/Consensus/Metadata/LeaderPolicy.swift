import Codec
import Vocabulary

/// The operator's choices about which nodes lead.
package struct LeaderPolicy: Hashable, Sendable {
    /// A partition is led from this zone if it has a healthy replica there.
    package var preferredZone: String?
    /// Whether nodes with lasting faults are set aside.
    package var isHealing = true
}

extension LeaderPolicy: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(preferredZone, isHealing) }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(preferredZone: reader.read(), isHealing: reader.read())
    }
}

extension ClusterMetadata {
    package func isInPreferredZone(_ node: NodeID) -> Bool {
        leaderPolicy.preferredZone != nil && members[node]?.profile.zone == leaderPolicy.preferredZone
    }
}
