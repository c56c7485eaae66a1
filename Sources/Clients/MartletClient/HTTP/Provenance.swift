/// The source of an HTTP response. docs/protocol.md states the rule, and provenance.js has it for martlet.js.
enum Provenance: String, Sendable {
    case cluster
    /// A node that does not know this device's tokens.
    case otherCluster = "other_cluster"
    /// A proxy, a captive portal or anything else that is not a node.
    case proxy

    static let header = "Martlet-Cluster"

    /// A node gives these reasons only after it has verified the token's signature.
    private static let verifiedReasons = ["signed out", "revoked", "has expired"]
    /// These errors are retried, so their source does not matter.
    private static let retriedCodes = ["unavailable", "overloaded", "draining", "rate_limited", "unknown"]
    private static let closeReasons: [UInt16: [String]] = [
        4001: ["replaced"], 4002: ["token expired", "signing key replaced"],
        4003: ["revoked", "session_ended", "suspended"],
    ]

    struct Evidence {
        var status: Int
        /// The response's cluster ID header.
        var cluster: String?
        /// Set if the body has the form of Martlet's errors.
        var refusal: Refusal?
        /// The cluster that last welcomed this client.
        var knownCluster: String?
    }

    init(_ evidence: Evidence) {
        let isError = evidence.status >= 400
        // A proxy can replace the body and keep the headers.
        let lacksBody = isError && evidence.refusal == nil
        let isRetried = isError && Self.retriedCodes.contains(evidence.refusal?.code ?? "")
        self = (evidence.cluster != nil && !lacksBody) || isRetried ? .cluster : .proxy
        guard self == .cluster, let refusal = evidence.refusal, refusal.code == "unauthenticated",
            let known = evidence.knownCluster, evidence.cluster != known,
            !Self.verifiedReasons.contains(where: { refusal.message.contains($0) })
        else { return }
        self = .otherCluster
    }

    /// Whether a close code means what the protocol says. Gateways use the same numbers for purposes of their own.
    ///
    /// - Parameter lastError: The code of the last `error` frame, which a node repeats when it refuses the session.
    static func isNodesClose(code: UInt16, reason: String, lastError: String?) -> Bool {
        reason == lastError || closeReasons[code]?.contains(reason) ?? true
    }
}
