import Admin
import Consensus
import Logging
import Model
import NodeConfig
import NodeCore
import Operations
import Vocabulary

extension NodeAdmin: AccountKeySource {
    var hasSingleSignOn: Bool { joined?.configuration.accounts.oidc != nil }
    var graceMillisecondsRange: ClosedRange<Int64> { AccountKeys.graceMillisecondsRange }

    func accountKeyView() async throws -> AccountKeyView {
        let running = try requireCluster()
        return view(of: try await accountKeys(of: running), running)
    }

    func rotateAccountKey(graceMilliseconds: Int64?) async throws -> AccountKeyView {
        let running = try requireCluster()
        guard !running.state.metadata.isRestoring else {
            throw AdminRefusal.unavailable(
                "a backup is still being loaded; try again when the restore is complete")
        }
        let time = running.ports.memberTime
        guard graceMilliseconds == nil || !time.standing.isBehind && time.trust != .disputed else {
            throw AdminRefusal.refused(
                "the clock is wrong, so the old key could end too early; see 'martlet status', correct the clock, and try again"
            )
        }
        let start = time.wall(at: clock.tick())
        let rotation = AccountKeyRotation(
            key: (0..<ClusterMetadata.accountKeyByteCount).map { _ in .random(in: .min ... .max) },
            replaces: try await accountKeys(of: running).generation, at: start,
            graceEnd: graceMilliseconds.map { start.advanced(by: UInt64($0)) })
        do {
            try await running.actions.commit(.rotateAccountKey(rotation))
        } catch {
            throw Self.reworded(error)
        }
        let metadata = await running.metadata { $0.accountKeys?.generation != rotation.replaces }
        guard let keys = metadata.accountKeys, keys.generation != rotation.replaces else {
            throw AdminRefusal.unavailable(
                "the cluster has a new account key, but this node has not learned it yet; see 'martlet status'"
            )
        }
        logger.notice("account key rotated", metadata: ["key.generation": "\(keys.generation)"])
        return view(of: keys, running)
    }

    func revocable(_ kind: ListKind, after: [UInt8], limit: Int) async throws(Refusal) -> ListPage {
        let proven = joined?.ports.erasureHorizon.provenTime ?? .zero
        return try await list(ListQuery(kind: kind, text: "", after: after, limit: limit, at: proven))
    }

    private static func reworded(_ refusal: AdminRefusal) -> AdminRefusal {
        switch refusal.message {
        case "\(MetadataRefusal.stale)":
            .refused("the account key was rotated by somebody else a moment ago; try again")
        case "\(MetadataRefusal.tooManyKeys)":
            .refused(
                "\(AccountKeys.formerMax) former account keys are still valid; wait until one is retired, or sign everybody out"
            )
        default: refusal
        }
    }

    private func accountKeys(of running: RunningNode) async throws(AdminRefusal) -> AccountKeys {
        guard let keys = await running.metadata(once: { $0.accountKey != nil }).accountKeys else {
            throw .unavailable("the cluster is still starting; try again in a moment")
        }
        return keys
    }

    private func view(of keys: AccountKeys, _ running: RunningNode) -> AccountKeyView {
        let alive = running.members.alive
        let absent = running.state.metadata.members.values.filter {
            $0.state != .left && $0.node != running.node && !alive.contains($0.node)
        }
        return AccountKeyView(keys, unreachable: absent.map(\.name).sorted())
    }
}
