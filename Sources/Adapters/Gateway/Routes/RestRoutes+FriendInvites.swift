import Codec
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Vocabulary

/// Invites to sign up that a user makes outside any group.
extension RestRoutes {
    private static var friendInviteMilliseconds: UInt64 { 7 * 86_400_000 }

    func addFriendInvites(to router: Router<RestContext>) {
        router.post("/v1/invites") { _, context in
            let user = context.caller.user
            guard services.accounts.allowsFriendInvites else {
                throw Refusal(
                    .forbidden,
                    "users cannot invite people on this server (accounts.sign_up, accounts.member_invites)")
            }
            // An invite's creator decides what it grants.
            guard context.caller.isAccount, !user.isBot, user != .operator, user != .administratorInvite
            else {
                throw Refusal(.forbidden, "only people who have signed up here can invite others")
            }
            try context.admit(user, isSend: true)
            try services.accounts.admitInvite(by: user)
            var random = SystemRandomNumberGenerator()
            let offer = InviteOffer(
                secret: InviteSecret(raw: UInt128ID(high: random.next(), low: random.next())),
                lastsMilliseconds: Self.friendInviteMilliseconds, usesMax: 1)
            let request = GroupRequest(
                group: ConversationID(high: random.next(), low: random.next()), actor: user,
                change: .offerSignUp(offer))
            guard case .group(let result) = try await context.cluster.perform(.group(request)),
                let invite = result.invite
            else { throw RestCluster.wrongKind }
            var json = JSONWriter()
            json.beginObject()
            json.field("code", InviteCode(group: request.group, secret: invite.secret).description)
            if let expires = invite.expiresAt { json.field("expires_at", expires) }
            json.endObject()
            return Self.json(.created, json.bytes)
        }
    }
}
