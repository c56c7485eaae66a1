import ClientProtocol
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Requests
import Vocabulary

extension AccountRoutes {
    func addUsers(to router: Router<RestContext>) {
        router.put("/v1/users/:id") { _, context in try await create(context) }
        router.get("/v1/users/:id/presence") { request, context in
            let user = try context.user("id")
            let states = try await presence(of: [user], viewer: try await context.actor(request), context)
            guard let state = states.first else { throw Refusal(.notFound, "no such user") }
            // Hidden presence and an unknown user look the same, so this checks that the user exists.
            if !state.online, state.lastSeen == nil, try await !context.cluster.request(.exists(user)) {
                throw Refusal(.notFound, "no such user")
            }
            return Response.json(.ok, RestResponse.presence(state))
        }
        router.post("/v1/presence") { _, context in
            let fields = try context.fields()
            let users = try fields.users(.userIDs, max: limits.presenceQueryMax)
            let viewer = try await context.actor(try fields.optionalUser(.senderID))
            return Response.json(
                .ok, RestResponse.presence(try await presence(of: users, viewer: viewer, context)))
        }
    }

    /// Only a backend can create other users. Any user is also created by their own first request.
    private func create(_ context: RestContext) async throws(Refusal) -> Response {
        let user = try context.user("id")
        guard context.caller.isServer || user == context.caller.user else {
            throw Refusal(.forbidden, "only a backend may create users")
        }
        let body = context.body.readableBytes > 0 ? try context.object() : nil
        let hasName = try body?.optionalText("name", bytesMax: .max)?.isEmpty == false
        let name = hasName ? try body?.personName() : nil
        try context.admit(user)
        // A user who signed up exists already, and must not become a user of the backend.
        if !context.caller.isAccount { try await context.cluster.ensure(user) }
        if let name {
            _ = try await OwnAccount(context: context, accounts: accounts)
                .changeProfile(of: user, ProfileChange(name: name))
        }
        return Response.json(.ok, RestResponse.user(user))
    }

    private func presence(
        of users: [UserID], viewer: UserID, _ context: RestContext
    ) async throws(Refusal) -> [PresenceState] {
        // The cost grows with the list, because each user may be on a different partition.
        try context.admit(viewer, more: users.count / 4)
        guard !users.isEmpty else { return [] }
        return try await context.cluster.request(.presence(of: users, for: viewer))
    }
}
