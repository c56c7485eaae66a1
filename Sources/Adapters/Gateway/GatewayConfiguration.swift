import Accounts
import ClientProtocol
import ClientSession
import GatewayCore
import NIOCore
import NodeConfig
import PortSecurity
import Previews
import Vocabulary

/// The address, the limits and the security of the client port.
package struct GatewayConfiguration: Sendable {
    package var host: String
    /// With zero, the system chooses a port.
    package var port: Int
    package var limits: Limits
    /// `nil` for plain HTTP.
    package var security: PortSecurity?
    /// The limit on unauthenticated connections (rule H2). It is lower with TLS, because an unfinished
    /// handshake takes 40 to 60 KB, five times as much as a plain connection.
    var strangersMax: Int { security == nil ? limits.strangersMax : max(1, limits.strangersMax / 5) }
    /// The kernel's accept queue is long, because all clients reconnect at once after an outage.
    package var backlog: Int32 = 4_096
    /// The contents of `GET /v1/server`, except for the list of nodes.
    package var description: ServerDescription
    package var accounts: NodeConfiguration.AccountsSection
    package var identityProvider: IdentityProvider?
    /// The node derives this from its file descriptor limit.
    package var connectionsMax = 10_000
    /// Proxies whose `X-Forwarded-For` header is trusted.
    package var trustedProxies: [AddressRange] = []
    /// How long push notifications wait for a device to acknowledge.
    package var pushGraceMilliseconds = UInt64.max
    package var branding = Branding()
    package var previews: PreviewsSection?
    /// `nil` if calls are turned off.
    package var calls: CallRelay? = CallRelay()
    /// The node's name in audit entries.
    package var nodeName = ""
    /// `nil` if nothing can be administered on this port.
    package var administratorHandler: AdministratorHandler?

    package init(
        host: String, port: Int, limits: Limits, security: PortSecurity? = nil,
        description: ServerDescription? = nil, accounts: NodeConfiguration.AccountsSection = .init()
    ) {
        self.accounts = accounts
        self.description =
            description
            ?? ServerDescription(name: "", version: "", signUp: "off", webPushKey: nil, limits: limits)
        self.host = host
        self.port = port
        self.limits = limits
        self.security = security
    }
}

/// Everything that the parts of the client port share. Created once for each server.
struct GatewayServices: Sendable {
    let shared: SharedServices
    let description: ServerDescription
    let accounts: AccountServices
    let rules: SessionRules
    let connectionLimiter: ConnectionLimiter
    let inFlight: InFlightLimiter
    let searches = PageReadLimiter()
    let metrics: GatewayProbe
    let drain: DrainState
    /// `nil` if the node stores no files.
    let media: (any MediaStore)?
    let previews: PreviewRoutes
    /// Whether the port uses TLS.
    let isSecure: Bool

    var limits: Limits { shared.limits }
    var cluster: any ClusterAccess { shared.cluster }
}
