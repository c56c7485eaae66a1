import Model
import Vocabulary

extension ChatReader {
    func botSummary(_ id: UserID) -> BotSummary? {
        guard let record = view.bot(id), let profile = profile(of: id) else { return nil }
        // The device can be signed out like any other.
        let credentials = record.credentials.flatMap { view.signIn(id, $0.device) == nil ? nil : $0 }
        return BotSummary(
            user: id, name: profile.name, endpoint: record.endpoint, credentials: credentials,
            isSuspended: view.isSuspended(id))
    }

    /// Only the operator creates bots, and a bot has no way in but its token, so that revoking that is enough.
    func botRefusal(of request: UserRequest.Write, for id: UserID) -> Refusal? {
        guard id.isBotAccount else { return nil }
        guard view.user(id)?.isTaken == true else {
            return Refusal(.forbidden, "this ID is reserved for a bot; create it with martlet bot create")
        }
        guard view.bot(id) != nil, case .account(let change) = request else { return nil }
        switch change {
        case .signIn, .approveLink, .setPassword, .login:
            return Refusal(.forbidden, "a bot has only its token: no password, username or other device")
        default: return nil
        }
    }
}

extension BotChange {
    func partition(count: Int) -> PartitionID {
        switch self {
        case .prepare(let partition): partition
        case .create(let bot, _, _, _), .setEndpoint(let bot, _), .setCredentials(let bot, _):
            .of(bot, count: count)
        }
    }
}
