import Foundation
import NodeConfig
import Synchronization

/// The admin port's access rules (rule H8).
package struct AdminAccess: Sendable {
    /// The required bearer token; `nil` if none is required, which is allowed only on loopback.
    package var token: String? { secrets.token.withLock { $0 } }
    /// Shared by all copies, so that a change reaches the running server.
    private let secrets = Secrets()

    private final class Secrets: Sendable {
        let token = Mutex<String?>(nil)
        let cookie = Mutex<AdminCookie?>(nil)
    }

    /// A secret in a local file, which protects users' data if no token is configured.
    package var cookie: AdminCookie? { secrets.cookie.withLock { $0 } }
    /// The allowed host names, besides IP addresses and `localhost`.
    package var hosts: Set<String>

    package init(token: String? = nil, cookie: AdminCookie? = nil, hosts: Set<String> = []) {
        secrets.token.withLock { $0 = token }
        secrets.cookie.withLock { $0 = cookie }
        self.hosts = Set(hosts.map { $0.lowercased() })
    }

    package func replace(token: String) { secrets.token.withLock { $0 = token } }

    package func replace(cookie: AdminCookie?) { secrets.cookie.withLock { $0 = cookie } }

    /// Whether the `Host` header is allowed. This prevents DNS rebinding, in which another site points its
    /// own name at 127.0.0.1 after its page has loaded. An IP address cannot be rebound.
    func allows(authority: String) -> Bool {
        let host = Self.host(of: authority).lowercased()
        return host == "localhost" || Self.isAddress(host) || hosts.contains(host)
    }

    /// Strips the port and any brackets.
    private static func host(of authority: String) -> String {
        if authority.hasPrefix("["), let end = authority.firstIndex(of: "]") {
            return String(authority[authority.index(after: authority.startIndex)..<end])
        }
        return authority.split(separator: ":", omittingEmptySubsequences: false).first.map { String($0) }
            ?? ""
    }

    private static func isAddress(_ host: String) -> Bool {
        var four = in_addr()
        var six = in6_addr()
        return inet_pton(AF_INET, host, &four) == 1 || inet_pton(AF_INET6, host, &six) == 1
    }

    /// Compares in constant time, so that timing does not reveal how many bytes match.
    static func isSame(_ given: some StringProtocol, _ wanted: String) -> Bool {
        let (given, wanted) = (Array(given.utf8), Array(wanted.utf8))
        guard given.count == wanted.count else { return false }
        return zip(given, wanted).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
