import ClientProtocol
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Vocabulary

/// A user's own devices. A backend names the user with `?sender_id=`.
extension RestRoutes {
    func addDevices(to router: Router<RestContext>) {
        router.get("/v1/users/me/devices") { request, context in
            let user = try await context.own(request)
            let (devices, signedOut) = try await context.devices(of: user)
            let own = user == context.caller.user ? context.caller.device : nil
            return Self.json(.ok, RestAnswer.devices(devices, signedOut: signedOut, own: own))
        }
        router.patch("/v1/users/me/devices/:id") { request, context in
            let device = try context.device("id")
            let name = try context.object().text("name", bytesMax: limits.deviceNameBytesMax)
            return try await change(device, .renameDevice(device, name: name), request, context)
        }
        router.delete("/v1/users/me/devices/:id") { request, context in
            let device = try context.device("id")
            return try await change(device, .revokeDevice(device), request, context)
        }
        router.put("/v1/users/me/devices/:id/push") { request, context in
            let device = try context.device("id")
            let registration = try context.object().pushRegistration()
            return try await change(device, .setPush(device, registration), request, context)
        }
        router.delete("/v1/users/me/devices/:id/push") { request, context in
            let device = try context.device("id")
            return try await change(device, .removePush(device, registeredUpTo: nil), request, context)
        }
    }

    private func change(
        _ device: DeviceID, _ change: AccountChange, _ request: Request, _ context: RestContext
    ) async throws(Refusal) -> Response {
        try context.authorize(device)
        _ = try await context.change(try await context.own(request), change)
        return Self.json(.ok, RestAnswer.device(device))
    }
}

/// The key directory of end-to-end encryption.
extension RestRoutes {
    func addKeys(to router: Router<RestContext>) {
        router.put("/v1/users/me/devices/:id/keys") { request, context in
            let device = try context.device("id")
            try context.authorize(device)
            let upload = try context.object().keyUpload()
            let user = try await context.own(request)
            let result = try await context.change(user, .uploadKeys(device, upload))
            guard case .keyStock(let stock) = result else { throw RestCluster.wrongKind }
            return Self.json(.ok, RestAnswer.keyStock(stock, of: device))
        }
        router.get("/v1/users/me/devices/:id/keys") { request, context in
            let device = try context.device("id")
            guard case .keyStock(let stock) = try await context.ask(context.own(request), .keyStock(device))
            else { throw RestCluster.wrongKind }
            return Self.json(.ok, RestAnswer.keyStock(stock, of: device))
        }
        router.get("/v1/users/:id/keys") { request, context in
            let user = try context.user("id")
            let person = try await context.own(request, more: 4)
            var random = SystemRandomNumberGenerator()
            let fetch = KeyFetchID(high: random.next(), low: random.next())
            let isLimited = !context.caller.isServer
            let take: UserRequest.Write =
                isLimited ? .fetchKeys(fetch, by: person) : .account(.takeKeys(fetch))
            guard
                case .account(.keys(let bundles)) = try await context.cluster.perform(
                    .user(user, .write(take)))
            else {
                throw RestCluster.wrongKind
            }
            return Self.json(.ok, RestAnswer.keys(bundles, of: user))
        }
    }
}

/// One row of the conversation list, and its settings.
extension RestRoutes {
    func addConversationSettings(to router: Router<RestContext>) {
        router.get("/v1/conversations/:id") { request, context in
            let id: ConversationID = try context.identity("id")
            let user = try await context.own(request)
            guard case .row(let row) = try await context.ask(user, .row(id)) else {
                throw RestCluster.wrongKind
            }
            return await conversation(row, user, context)
        }
        router.delete("/v1/conversations/:id") { request, context in
            let id: ConversationID = try context.identity("id")
            let upTo = try request.upToSeq()
            let user = try await context.own(request)
            let clear = ClearRequest(conversation: id, user: user, upTo: upTo)
            guard case .ok = try await context.cluster.perform(.clear(clear)) else {
                throw RestCluster.wrongKind
            }
            return Self.json(.ok, RestAnswer.cleared(id))
        }
        router.patch("/v1/conversations/:id/settings") { request, context in
            let id: ConversationID = try context.identity("id")
            let object = try context.object()
            let change = try object.rowSettings()
            let disappearing = try object.disappearing()
            guard !change.isEmpty || disappearing != nil else {
                throw Refusal(
                    .invalidRequest,
                    "give muted_until, pinned, archived, marked_unread or disappearing_ms")
            }
            let user = try await context.own(request)
            if let disappearing {
                // This setting belongs to the conversation and applies to all of its members.
                let request = DisappearingRequest(conversation: id, actor: user, milliseconds: disappearing)
                _ = try await context.cluster.perform(.setDisappearing(request))
            }
            let result =
                change.isEmpty
                ? try await context.ask(user, .row(id))
                : try await context.change(user, .settings(id, change, pending: nil))
            guard case .row(let row) = result else { throw RestCluster.wrongKind }
            return await conversation(row, user, context)
        }
    }

    /// The row, with the settings that all members share. These are missing for users who have left, and if older
    /// nodes do not support them yet.
    private func conversation(_ row: InboxRow, _ user: UserID, _ context: RestContext) async -> Response {
        let question = Operation.conversation(row.conversation, .read(.settings(by: user)))
        var settings: ConversationSettings?
        if case .conversationSettings(let answer)? = try? await context.cluster.perform(question) {
            settings = answer
        }
        let details = await context.cluster.details(of: [row.conversation], for: user).found[row.conversation]
        return Self.json(.ok, RestAnswer.conversation(await context.titled([row])[0], settings, details))
    }
}

extension Request {
    /// `?up_to_seq=`, if present.
    fileprivate func upToSeq() throws(Refusal) -> Seq? {
        guard let text = uri.queryParameters["up_to_seq"] else { return nil }
        let seq = try ClientFields.seq(text, of: .upToSeq)
        guard seq > .zero else { throw ClientFields.bad(.upToSeq, "must be a seq") }
        return seq
    }
}

extension RestContext {
    /// The body, which must be one JSON object.
    func object() throws(Refusal) -> BodyObject { try BodyObject(Array(body.readableBytesView)) }

    /// The user whose data the request is about. Counts the request towards the user's rate limit.
    func own(_ request: Request, more: Int = 0) async throws(Refusal) -> UserID {
        let user = try await actor(request)
        try admit(user, more: more)
        return user
    }

    func device(_ name: String) throws(Refusal) -> DeviceID {
        guard let text = coreContext.parameters.get(name), let device = DeviceID(percentDecoded(text)) else {
            throw Refusal(.invalidRequest, "the device ID in the path is not valid")
        }
        return device
    }

    func ask(_ user: UserID, _ query: AccountQuery) async throws(Refusal) -> AccountResult {
        guard case .account(let answer) = try await cluster.perform(.account(user, query)) else {
            throw RestCluster.wrongKind
        }
        return answer
    }

    func devices(of user: UserID) async throws(Refusal) -> ([DeviceState], signedOut: [SignedOutDevice]) {
        switch try await ask(user, .devices) {
        case .devices(let devices): return (devices, [])
        case .allDevices(let devices, let signedOut): return (devices, signedOut)
        default: throw RestCluster.wrongKind
        }
    }

    func change(_ user: UserID, _ change: AccountChange) async throws(Refusal) -> AccountResult {
        guard case .account(let answer) = try await cluster.perform(.account(user, change)) else {
            throw RestCluster.wrongKind
        }
        return answer
    }
}
