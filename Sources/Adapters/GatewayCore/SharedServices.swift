import Vocabulary

/// The services that all routes of a server share: the cluster, token verification and rate limits.
package final class SharedServices: Sendable {
    package let limits: Limits
    package let cluster: any ClusterAccess
    package let tokens: TokenVerifier
    package let users: UserDirectory
    package let devices: DeviceTokens
    package let buckets: UserBuckets
    package let pacing: Pacing
    let pages = PageReadLimiter()
    /// The node's name in audit entries.
    package let nodeName: String

    package init(limits: Limits, cluster: any ClusterAccess, tokens: TokenVerifier, nodeName: String) {
        self.limits = limits
        self.cluster = cluster
        self.tokens = tokens
        self.nodeName = nodeName
        users = UserDirectory(cluster: cluster)
        devices = DeviceTokens(cluster: cluster)
        buckets = UserBuckets(limits: limits)
        pacing = Pacing(limits: limits)
    }
}
