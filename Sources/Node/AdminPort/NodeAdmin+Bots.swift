import Admin
import GatewayCore
import Model
import NodeConfig
import NodeCore
import Sealing
import Vocabulary

extension NodeAdmin: BotSource {
    private static let botTokenMilliseconds: UInt64 = 100 * 365 * 86_400_000

    var bots: (any BotSource)? { self }

    var sendsEvents: Bool { (try? running())?.state.isRehearsal != true }

    func botRules() throws(Refusal) -> BotRules {
        let running = try requireCluster()
        guard let tokens = running.clusterAccess.accountTokens else {
            throw Refusal(.unavailable, "the cluster has no account key yet; try again in a moment")
        }
        let now = clock.timestamp()
        return BotRules(
            partitionCount: running.state.partitionCount, isInsecure: running.configuration.isInsecure
        ) {
            bot, device in
            tokens.text(
                AccountTokens.Access(
                    user: bot, device: device, issued: now,
                    expires: now.advanced(by: Self.botTokenMilliseconds)))
        }
    }
}
