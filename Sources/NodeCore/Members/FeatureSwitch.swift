import Codec
import Consensus
import Vocabulary

/// Raises the cluster's feature level when somebody first needs what only the newer release has. Until then operators
/// can go back to the older release.
package struct FeatureSwitch: Sendable {
    private static let attempts = 100
    private static let pause = Duration.milliseconds(20)

    let state: NodeState
    let ports: NodePorts

    package init(state: NodeState, ports: NodePorts) {
        self.state = state
        self.ports = ports
    }

    /// Returns true once the feature may be used, and false if a member's software lacks it or group 0 does not answer in
    /// time.
    package func enable(_ feature: Feature) async -> Bool {
        for attempt in 0..<Self.attempts {
            let metadata = state.metadata
            if feature.isEnabled(at: metadata.featureLevel) {
                if !metadata.lacksAccountKey { return true }
            } else if !feature.isEnabled(at: metadata.featureMax) {
                return false
            } else if attempt.isMultiple(of: 25) {
                ports.proposeMetadata(MetadataCommand.raiseFeatureLevel(metadata.featureMax).encoded())
            }
            guard (try? await Task.sleep(for: Self.pause)) != nil else { break }
        }
        return false
    }
}
