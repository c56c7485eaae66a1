import Consensus
import Gateway
import Logging
import NodeConfig
import NodeCore
import Vocabulary

/// Follows this node's state in group 0, and ends the process once it has left the cluster (rule Y4).
struct OwnMembership {
    /// The delay before exiting, because scripts poll the admin port until it shows the state `left`.
    private static let exitDelay = Duration.seconds(10)

    let running: RunningNode
    let directory: DataDirectory
    let logger: Logger

    /// Runs until the task is cancelled, or throws `NodeFailure.removed`.
    func run() async throws {
        var hasCompared = false
        while true {
            if !hasCompared, running.state.knowsItsCluster {
                hasCompared = true
                let warnings = FixedSettings.warnings(
                    running.configuration, running.state.metadata)
                for warning in warnings { logger.warning("\(warning)") }
            }
            running.actions.reconcileState()
            if running.state.service == .left { break }
            try await Task.sleep(for: .seconds(1))
        }
        directory.record(.removed)
        // Finish clients' requests before leaving gossip, while the other nodes still respond to this one.
        await running.gateway.finish()
        await running.clusterAccess.end()
        await running.gossip.leave()
        logger.notice(
            "this node has left the cluster permanently, and exits in \(Self.exitDelay.components.seconds) s")
        try await Task.sleep(for: Self.exitDelay)
        throw NodeFailure.removed
    }
}
