import ClientProtocol
import Codec
import Hummingbird
import Model
import NodeConfig
import Requests
import Vocabulary

/// Bot accounts. Only the operator manages them, because nodes send requests to a bot's URL.
struct BotRoutes: Sendable {
    private static let botsMax = 100
    /// Many IDs may be taken: erased bots keep theirs, and all non-Latin names yield the same base ID.
    private static let handleAttempts = 1_000
    private static let preparedAtOnce = 64

    let source: any BotSource

    func add(to router: Router<AdminContext>) {
        router.get("/bots") { _, _ in
            let bots = try await all()
            let health = try await health()
            return AdminResponse.object { json in
                json.key("bots")
                json.beginArray()
                for bot in bots {
                    json.beginObject()
                    json.fields(of: bot, health: health, sendsEvents: source.sendsEvents)
                    json.endObject()
                }
                json.endArray()
            }
        }
        router.post("/bots") { request, context in try await create(request, context) }
        router.patch("/bots/:id") { request, context in
            let body = try await request.object(allowing: ["url", "types"])
            var bot = try await named(context)
            bot.endpoint = try endpoint(body, over: bot.endpoint)
            let health = try await health()
            try await change(.setEndpoint(bot.user, bot.endpoint), "bot.change", bot, context)
            return AdminResponse.object { [bot] in
                $0.fields(of: bot, health: health, sendsEvents: source.sendsEvents)
            }
        }
        router.post("/bots/:id/token") { _, context in
            var bot = try await named(context)
            bot.credentials = .random()
            try await change(.setCredentials(bot.user, bot.credentials), "bot.token", bot, context)
            return try withCredentials(bot)
        }
        router.delete("/bots/:id/token") { _, context in
            var bot = try await named(context)
            bot.credentials = nil
            try await change(.setCredentials(bot.user, nil), "bot.revoke", bot, context)
            return AdminResponse.object { $0.fields(of: bot) }
        }
    }

    private func all() async throws(Refusal) -> [BotSummary] {
        _ = try source.botRules()
        let items = try await source.all(.bots, text: "", max: .max) ?? []
        return items.compactMap { if case .bot(let bot) = $0 { bot } else { nil } }
    }

    /// The health of the bots that have problems.
    private func health() async throws(Refusal) -> [UserID: BotHealth] {
        var total: [UserID: BotHealth] = [:]
        for case .botHealth(let part) in try await source.all(.botHealth, text: "", max: .max) ?? [] {
            total[part.bot, default: BotHealth(bot: part.bot)].add(part)
        }
        return total
    }

    /// The bot in the path: by its ID, the ID's part before the `@`, or its name.
    private func named(_ context: AdminContext) async throws(Refusal) -> BotSummary {
        let (text, bots) = (context.parameter("id"), try await all())
        let ids = [text.lowercased(), text.lowercased() + UserID.botAccountSuffix]
        // An exact ID wins, so that a bot cannot shadow another by renaming itself.
        let exact = bots.filter { $0.user.text == ids[0] }
        let found = exact.isEmpty ? bots.filter { $0.user.text == ids[1] || $0.isNamed(text) } : exact
        guard let bot = found.first else { throw Refusal(.notFound, "no such bot; see martlet bot list") }
        guard found.count == 1 else {
            throw .invalid("id", "fits several bots; use the whole ID from martlet bot list")
        }
        return bot
    }

    private func create(_ request: Request, _ context: AdminContext) async throws -> Response {
        let body = try await request.object(allowing: ["name", "url", "types"])
        let name = try body.personName()
        let endpoint = try endpoint(body, over: BotEndpoint(url: nil, types: .standard))
        let bots = try await all()
        if let earlier = bots.first(where: { $0.isNamed(name) }) {
            throw Refusal(
                .userExists,
                "there is already a bot with this name; martlet bot token \(earlier.user) gives it a new token"
            )
        }
        guard bots.count < Self.botsMax else {
            throw Refusal(.invalidRequest, "a cluster can have at most \(Self.botsMax) bots; erase one first")
        }
        try await preparePartitions()
        let credentials = BotCredentials.random()
        for number in 1...Self.handleAttempts {
            let id = UserID.bot(named: name, number: number)
            let bot = BotSummary(
                user: id, name: name, endpoint: endpoint, credentials: credentials, isSuspended: false)
            do throws(Refusal) {
                let profile = ProfileChange(name: name).indexed
                try await change(.create(id, profile, endpoint, credentials), "bot.create", bot, context)
                return try withCredentials(bot)
            } catch {
                guard error.code == .userExists else { throw error }
            }
        }
        throw Refusal.invalid("name", "has been used too often; choose another")
    }

    private func preparePartitions() async throws {
        let count = try source.botRules().partitionCount
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            for number in 0..<count {
                if number >= Self.preparedAtOnce { try await tasks.next() }
                let change = BotChange.prepare(PartitionID(UInt32(number)))
                tasks.addTask { try await source.perform(.admin(.write(.bot(change), nil))) }
            }
            try await tasks.waitForAll()
        }
    }

    /// Applies the body's fields to the endpoint. An empty or null `url` removes the URL.
    private func endpoint(_ body: BodyObject, over earlier: BotEndpoint) throws(Refusal) -> BotEndpoint {
        var endpoint = earlier
        if body.has("types") {
            guard let types = EventTypes(names: try body.texts("types", max: 16)) else {
                throw body.bad("types", "must list \(EventTypes.expectation)")
            }
            endpoint.types = types
        }
        guard body.has("url") else { return endpoint }
        endpoint.url = nil
        guard let text = try body.optionalText("url", bytesMax: 2_048), !text.isEmpty else { return endpoint }
        guard let url = WebAddress(text) else {
            throw body.bad("url", "must be an http:// or https:// URL without a user name")
        }
        let isInsecure = try source.botRules().isInsecure
        guard url.isEncrypted || url.server.isLoopback || isInsecure else {
            throw body.bad(
                "url",
                "must use https unless its host is 127.0.0.1, or anyone on the network could read the messages"
            )
        }
        endpoint.url = url.text
        return endpoint
    }

    /// The audit log names only the URL's host, because the rest may be a secret.
    private func change(_ change: BotChange, _ action: String, _ bot: BotSummary, _ context: AdminContext)
        async throws(Refusal)
    {
        let host = bot.endpoint.url.flatMap { WebAddress($0)?.server.host }
        let audit = source.auditEntry(action, bot.user, detail: host ?? "", context)
        try await source.perform(.admin(.write(.bot(change), audit)))
    }

    private func withCredentials(_ bot: BotSummary) throws(Refusal) -> Response {
        guard let credentials = bot.credentials else { throw .unexpectedResult }
        let token = try source.botRules().token(bot.user, credentials.device)
        return AdminResponse.object { json in
            json.fields(of: bot)
            json.field("token", token)
            json.field("secret", "whsec_" + Base64.standard(credentials.key))
        }
    }
}

extension JSONWriter {
    mutating func fields(of bot: BotSummary) {
        field("user_id", bot.user)
        field("name", bot.name)
        optional("url", bot.endpoint.url)
        texts("types", bot.endpoint.types.names)
        field("state", bot.isSuspended ? "suspended" : bot.credentials == nil ? "revoked" : "active")
    }
}

extension BotSummary {
    fileprivate func isNamed(_ text: String) -> Bool { name.lowercased() == text.lowercased() }
}

extension BotCredentials {
    fileprivate static func random() -> BotCredentials {
        BotCredentials(
            device: DeviceID(unchecked: "token-" + String(UInt64.random(in: 0 ... .max), radix: 36)),
            key: (0..<32).map { _ in .random(in: 0 ... .max) })
    }
}

extension UserID {
    /// "Help Desk" gives `help-desk@bot.martlet`, and `help-desk-2@bot.martlet` with the number 2.
    fileprivate static func bot(named name: String, number: Int) -> UserID {
        let words = name.lowercased().unicodeScalars.split { !("a"..."z" ~= $0 || "0"..."9" ~= $0) }
        let handle = String(words.map { String(Substring($0)) }.joined(separator: "-").prefix(40))
        return UserID(
            unchecked: (handle.isEmpty ? "bot" : handle) + (number > 1 ? "-\(number)" : "") + botAccountSuffix
        )
    }
}
