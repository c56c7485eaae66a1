import GatewayCore
import Model
import Registration
import Requests
import Sealing
import Vocabulary

extension RestCluster {

    package func members(of group: ConversationID) async throws(Refusal) -> [GroupMember] {
        var members: [GroupMember] = []
        while true {
            let page = try await request(
                .detail(of: group, after: members.last?.user, limit: ListQuery.limitMax))
            members += page.members
            if !page.hasMoreMembers { return members }
        }
    }

    package func importRecord(of user: UserID) async throws(Refusal) -> ImportRecord? {
        try await request(.importRecord(of: user))
    }

    /// The imported account of this identity (such as an e-mail address), or else the ID that it would get.
    package func holder(of identity: String) async throws(Refusal) -> (user: UserID, status: PersonStatus) {
        guard let user = try await assignee(of: identity) else { return try await imported(identity) }
        let status = try await request(.personStatus(user))
        if status.profile != nil { return (user, status) }
        // The assigned account is gone, so find an unused ID rather than an earlier holder's account.
        return try await imported(identity, isNew: true)
    }

    /// The user ID that an import has assigned this identity to. That account may not exist.
    package func assignee(of identity: String) async throws(Refusal) -> UserID? {
        try await request(.claim(to: ImportMarks(key: accountKey()).alias(identity)))?.user
    }

    /// The account that an import has made for this identity, or else the free ID that it would get.
    ///
    /// The ID is derived from the identity and the cluster's account key. So nothing has to store an e-mail address, and
    /// concurrent imports make one account.
    ///
    /// - Parameter isNew: skips the accounts of people who had the identity before.
    package func imported(_ identity: String, isNew: Bool = false) async throws(Refusal) -> (
        user: UserID, status: PersonStatus
    ) {
        let key = try accountKey()
        var generation = 0
        while true {
            let message = Array("martlet import\n\(generation)\n\(identity)".utf8)
            let user = UserID(opaque: HMACSHA256.code(for: message, key: key))
            let status = try await request(.personStatus(user))
            if status.profile == nil ? !status.isTaken : !isNew { return (user, status) }
            generation += 1
        }
    }
}
