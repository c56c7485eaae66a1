import NIOCore
import NIOHTTP1

/// Handles refused upgrades and close codes. Only those from a node, not a proxy, can end the client.
extension ClientCore {
    func closed(by node: Endpoint, code: UInt16, reason: String) {
        let lost = "\(node) closed the connection with code \(code)"
        guard Provenance.isNodesClose(code: code, reason: reason, lastError: lastErrorCode.take()) else {
            return ended(lost, delay: nil)
        }
        switch code {
        case 4000: ended("\(node) is draining", delay: 0)
        case 4001: finish(ClientError(.closed, "this device connected somewhere else"), as: .replaced)
        case 4002: tokenRejected("the token has expired")
        // The session stays in the store, because a suspension can end.
        case 4003 where reason == "suspended": finish(.suspended)
        case 4003 where reason == "revoked": removed()
        case 4003: revoked()
        case 4008: ended("\(node) closed the connection because of the rate limit", delay: 10_000)
        default: ended(lost, delay: nil)
        }
    }

    func upgradeRefused(by node: Endpoint, with response: RESTConnection.Response) {
        let provenance = context.transport.provenance(of: response, to: .GET)
        if provenance == .cluster, let refusal = context.transport.refusal(in: response) {
            return refused(by: node, refusal)
        }
        if response.status < 429 { wasRefusedByProxy = true }
        // Asks for a new token next time: the cluster may only look foreign because it replaced its keys.
        if provenance == .otherCluster { rejectedToken = token?.text }
        attemptFailed(ClientError(foreign: response, provenance, at: node, as: .unavailable))
    }

    /// Tells the app once if another cluster responds, because that outage may never end.
    func attemptFailed(_ error: any Error) {
        if let refusal = (error as? ClientError)?.refusal, refusal.isOtherCluster, !hasMetOtherCluster {
            hasMetOtherCluster = true
            give(.refused(refusal))
        }
        ended("\(error)", delay: nil)
    }

    private func refused(by node: Endpoint, _ refusal: Refusal) {
        let (status, reason) = (refusal.status, "\(refusal.message) (\(refusal.code))")
        if refusal.isOverload { overloadedAt = .now() }
        if refusal.code == "suspended" {
            finish(.suspended)
        } else if refusal.code == "gone" {
            var refusal = refusal
            // Before a `welcome`, the token may be another user's, so `gone` must not erase the store.
            if context.credentials?.isExternal != false, !context.status.hasConnected {
                refusal.isUnproven = true
            }
            finish(ClientError(.unauthenticated, refusal))
        } else if status == 401 || status == 403 {
            tokenRejected("\(node) rejected the token with \(status): \(reason)")
        } else if status == 400, cursor != nil, options.cursor == nil, cursor == context.storedCursor {
            // Without the stored cursor, the device resumes after its last acknowledgement.
            cursor = nil
            ended("\(node) rejected the stored cursor: \(reason)", delay: 0)
        } else if refusal.code == "bad_cursor", cursor != nil, cursor != options.cursor {
            // A cluster that went back to an older release cannot read every cursor that it has issued.
            cursor = nil
            ended("\(node) rejected its own cursor: \(reason)", delay: 0)
        } else if status == 400, options.endpoints.contains(where: { $0.description == node.description }) {
            // A 400 is fatal only from a configured address; a learned one may lead to an unrelated server.
            finish(ClientError(.invalid, "\(node) rejected the connection with \(status): \(reason)"))
        } else {
            ended("\(node) responded with \(status): \(reason)", delay: nil)
        }
    }
}
