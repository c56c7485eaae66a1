import Accounts
import ClientProtocol
import GatewayCore
import Model
import Requests
import Sealing
import Vocabulary

extension RestCluster {
    /// The most members that `@channel` mentions. It is the default size limit of a group.
    private static let everyoneMax = 1_024
    /// The most username lookups for one text. Each name that is not a member's ID needs one.
    private static let usernamesMax = 20

    /// The members that a hook's text mentions, with explicit names first. Other names stay plain text.
    func members(_ mentions: HookMentions, of key: HookKey) async throws(Refusal) -> [UserID] {
        if mentions.isEmpty { return [] }
        let members = try await members(of: key)
        let isMember = Set(members)
        var lookups = Self.usernamesMax
        var named: [UserID] = []
        for names in mentions.people {
            var user = names.compactMap { UserID($0) }.first(where: isMember.contains)
            for username in names.compactMap({ Username($0) }) where user == nil && lookups > 0 {
                lookups -= 1
                // Gives up after one failure: an unrelated partition's outage must not block an alert.
                do { user = try await Usernames(cluster: self).holder(of: username) } catch { lookups = 0 }
                if let found = user, !isMember.contains(found) { user = nil }
            }
            if let user, !named.contains(user) { named.append(user) }
        }
        guard mentions.isForEveryone else { return named }
        let isNamed = Set(named)
        return named + members.prefix(Self.everyoneMax).filter { !isNamed.contains($0) }
    }

    private func members(of key: HookKey) async throws(Refusal) -> [UserID] {
        var members: [UserID] = []
        while true {
            do {
                let page = try await request(
                    .members(of: key.group, for: key.hook.bot, after: members.last, limit: Self.everyoneMax))
                members += page.members.map(\.user)
                if !page.hasMore { return members }
            } catch {
                // A deleted webhook fails later, at the send.
                if [.notMember, .notFound].contains(error.code) { return members }
                throw error
            }
        }
    }
}
