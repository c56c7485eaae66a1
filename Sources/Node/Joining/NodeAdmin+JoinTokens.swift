import Admin
import Consensus
import Joining
import NodeConfig
import NodeCore
import Vocabulary

extension NodeAdmin: JoinTokenSource {
    func createJoinToken() async throws(AdminRefusal) -> NewJoinTokenView {
        let running = try running()
        guard running.state.service != .left else {
            throw .refused("this node has left the cluster; create the token on a member")
        }
        guard let key = await running.metadata(once: { $0.accountKey != nil }).accountKeys?.current else {
            throw .unavailable("the cluster is still starting; try again in a moment")
        }
        let address = running.configuration.advertise.peer
        let ticket = JoinTicket(address: address, pin: JoinIdentity(accountKey: key).pin)
        let now = clock.timestamp()
        let token = JoinToken(
            id: ticket.id, digest: JoinTicket.digest(of: ticket.secret),
            expiresAt: now.advanced(by: JoinToken.lifetimeMilliseconds))
        // The command uses this time only to remove expired tokens.
        let proven = running.ports.erasureHorizon.provenTime ?? .zero
        do { try await running.actions.commit(.addJoinToken(token, at: proven)) } catch {
            guard error.message == "\(MetadataRefusal.tooManyTokens)" else { throw error }
            throw .refused(
                "there are \(JoinToken.countMax) unused join tokens already; see 'martlet join-token list', and revoke some"
            )
        }
        await running.metadata { $0.joinTokens.contains(token) }
        return NewJoinTokenView(
            token: ticket.text, id: token.id, expiresAt: token.expiresAt.milliseconds,
            peerAddress: address.description,
            configFile: running.configuration.file.flatMap { try? TypedPath.absolute($0) })
    }

    func joinTokens() throws(AdminRefusal) -> [JoinTokenView] {
        let now = clock.timestamp()
        return try running().state.metadata.joinTokens.filter { $0.usedBy == nil && now < $0.expiresAt }
            .map { JoinTokenView(id: $0.id, expiresAt: $0.expiresAt.milliseconds) }
    }

    func revokeJoinToken(id: String) async throws(AdminRefusal) {
        let running = try running()
        let isWanted: (JoinToken) -> Bool = { $0.id == id }
        let metadata = await running.metadata { $0.joinTokens.contains(where: isWanted) }
        guard metadata.joinTokens.contains(where: isWanted) else {
            throw .notFound("there is no such join token; see 'martlet join-token list'")
        }
        // Revokes by using the token, which fails if it was used before. Time zero skips the expiry check.
        do {
            try await running.actions.commit(.useJoinToken(id: id, attempt: JoinNames.newUse(), at: .zero))
        } catch {
            guard error.message == "\(MetadataRefusal.invalidToken)" else { throw error }
            // Fails, so that the operator learns that a server may have used the token to get the secrets.
            throw .refused(
                "this join token has been used already, or revoked; 'martlet audit node.join' shows who has joined"
            )
        }
        // Remove the token's record. A failure is harmless, because the token is already used up.
        try? await running.actions.commit(.revokeJoinToken(id: id))
        await running.metadata { !$0.joinTokens.contains(where: isWanted) }
    }
}

extension JoinToken {
    static let lifetimeMilliseconds: UInt64 = 3_600_000
    private static let skewMilliseconds: UInt64 = 60_000

    /// Why the token is not valid at this time; `nil` if it is. A clock that was set back must not revive it.
    func timeProblem(now: Timestamp) -> String? {
        if expiresAt <= now { return "has expired" }
        return now.advanced(by: Self.lifetimeMilliseconds + Self.skewMilliseconds) < expiresAt
            ? "was made later than this member's clock shows, so a clock is or was wrong" : nil
    }
}

extension RunningNode {
    /// Waits up to two seconds for the local metadata, which can lag behind a commit, to meet a condition.
    @discardableResult
    func metadata(once condition: (ClusterMetadata) -> Bool) async -> ClusterMetadata {
        for _ in 0..<40 where !condition(state.metadata) {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
        }
        return state.metadata
    }
}
