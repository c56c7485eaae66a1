import ClientProtocol
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Requests
import Vocabulary

extension AccountRoutes {
    private static var peopleQueryMax: Int { 100 }
    /// The rest of a longer search text is ignored. No name or id is this long.
    private static var searchScalarsMax: Int { 256 }
    /// A query with this limit gets all the people that the index offers.
    private static var widenedLimitMax: Int { 256 }

    func addPeople(to router: Router<RestContext>) {
        router.get("/v1/users") { request, context in try await search(request, context) }
        router.get("/v1/directory") { request, context in try await directory(request, context) }
        router.post("/v1/users/query") { _, context in
            let fields = try context.fields()
            let users = try fields.users(.userIDs, max: Self.peopleQueryMax)
            try context.admit(
                try await context.actor(try fields.optionalUser(.senderID)), more: users.count / 4)
            let cluster = context.cluster
            let found = try await cluster.request(.profiles(of: users))
            let profiles = Dictionary(found.map { ($0.user, $0) }) { first, _ in first }
            let deleted = try await Set(users).subtracting(profiles.keys).sorted()
                .concurrentMap { try await cluster.request(.isErased($0)) ? $0 : nil }.compactMap(\.self)
            return Response.json(
                .ok, RestResponse.people(.whole(users.compactMap { profiles[$0] }), deleted: deleted))
        }
        router.get("/v1/users/me") { request, context in
            let user = try await context.chargedUser(request)
            return Response.json(.ok, RestResponse.profile(try await context.cluster.profile(of: user)))
        }
        router.get("/v1/users/:id") { request, context in
            let user = try context.user("id")
            _ = try await context.chargedUser(request)
            return Response.json(.ok, RestResponse.profile(try await context.cluster.profile(of: user)))
        }
        router.patch("/v1/users/me") { request, context in
            let body = try context.object()
            let change = try body.profileChange()
            let user = try await context.chargedUser(request)
            var username: Username??
            if body.has("username") {
                username = .some(try body.username())
                // Charged extra, because changing a username queries many partitions.
                try context.admit(try owner(context), more: 50)
            }
            let profile = try await OwnAccount(context: context, accounts: accounts)
                .changeProfile(of: user, change, username: username)
            return Response.json(.ok, RestResponse.profile(profile))
        }
    }

    private func checkDirectory(_ context: RestContext) throws(Refusal) {
        guard accounts.hasDirectory || context.caller.isServer else {
            throw Refusal(.forbidden, "people search is turned off on this server (accounts.directory)")
        }
    }

    /// Lists the first searchable people in order of name.
    private func directory(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        let limit = try request.limit(standard: 50, max: Self.peopleQueryMax)
        try checkDirectory(context)
        let viewer = try await context.chargedUser(request, more: 50)
        return try await page(of: limit, for: viewer, context) { count throws(Refusal) in
            // Fetches one extra person, because the viewer is removed from the results.
            let query = PeopleQuery(viewer: viewer, text: "", id: PeopleQuery.everybody, limit: count + 1)
            return try await context.cluster.survey(.people(query)).map { people in
                let others = people.filter { $0.user != viewer }.map { (NameKeys.query($0.name), $0) }
                return others.sorted { ($0.0, $0.1.user) < ($1.0, $1.1.user) }.map(\.1)
            }
        }
    }

    private func search(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        guard let text = request.uri.queryParameters["query"].map({ String($0) }), !text.isEmpty else {
            throw Refusal(.missingField, "query is missing", details: [.init("field", .text("query"))])
        }
        let limit = try request.limit(standard: 20, max: Self.peopleQueryMax)
        try checkDirectory(context)
        // Charged extra, because a search queries many partitions.
        let viewer = try await context.chargedUser(request, more: 50)
        let typed = String(Substring(text.unicodeScalars.prefix(Self.searchScalarsMax))).withoutOuterSpaces
        return try await page(of: limit, for: viewer, context) { count throws(Refusal) in
            try await people(matching: typed, limit: count, for: viewer, context)
        }
    }

    private func people(matching typed: String, limit: Int, for viewer: UserID, _ context: RestContext)
        async throws(Refusal) -> Partial<[UserProfile]>
    {
        let id = UserID(typed)?.lowercased.text ?? ""
        let spellings = NameKeys.queries(typed)
        let query = PeopleQuery(viewer: viewer, text: spellings[0], id: id, limit: limit)
        var found = try await context.cluster.survey(.people(query))
        for spelling in spellings where !spelling.utf8.elementsEqual(query.text.utf8) {
            let more = try await context.cluster.survey(
                .people(PeopleQuery(viewer: viewer, text: spelling, id: "", limit: limit)))
            found = found.flatMap { people in
                let known = Set(people.map(\.user))
                return more.map { people + $0.filter { !known.contains($0.user) } }
            }
        }
        return found.map { Self.ranked($0, query, typed: typed) }
    }

    /// Responds with the first people that `find` returns. Asks for more if the viewer has blocked too many.
    private func page(
        of limit: Int, for viewer: UserID, _ context: RestContext,
        find: (Int) async throws(Refusal) -> Partial<[UserProfile]>
    ) async throws(Refusal) -> Response {
        var count = limit
        while true {
            let found = try await find(count)
            let shown = try await unblocked(found, viewer, limit, context)
            guard case .whole(let all) = found, case .whole(let page) = shown, page.count < limit,
                all.count >= count, count < Self.widenedLimitMax
            else { return Response.json(.ok, RestResponse.people(shown)) }
            count = min(4 * count, Self.widenedLimitMax)
        }
    }

    /// Sorts exact matches first, then by name. In a tie, a name whose accents match the query wins.
    private static func ranked(_ people: [UserProfile], _ query: PeopleQuery, typed: String) -> [UserProfile]
    {
        let username = Username(typed.withoutHandleSign)
        let typed = typed.lowercased()
        let entries = people.map {
            profile -> (order: (PersonMatch, Int, String, UserID), profile: UserProfile) in
            let keys = NameKeys.of(profile.name)
            let isUsername = username != nil && profile.username.flatMap(Username.init)?.key == username?.key
            let match = isUsername ? .id : PersonMatch(query, user: profile.user, keys: keys)
            let isAsTyped = match == .wholeName && profile.name.lowercased() == typed
            return ((match, isAsTyped ? 0 : 1, keys.first ?? "", profile.user), profile)
        }
        return entries.sorted { $0.order < $1.order }.map(\.profile)
    }

    /// Removes the people whom the searcher has blocked. Only the searcher's partition stores the blocks.
    private func unblocked(
        _ found: Partial<[UserProfile]>, _ viewer: UserID, _ limit: Int, _ context: RestContext
    ) async throws(Refusal) -> Partial<[UserProfile]> {
        try await found.then { people throws(Refusal) in
            var shown: [UserProfile] = []
            var rest = people[...]
            while shown.count < limit, !rest.isEmpty {
                let asked = rest.prefix(Self.peopleQueryMax)
                rest = rest.dropFirst(asked.count)
                let sights = try await context.cluster.request(.sights(of: asked.map(\.user), for: viewer))
                shown += zip(asked, sights).filter { !$0.1.isBlocking }.map(\.0)
            }
            return .whole(Array(shown.prefix(limit)))
        }
    }
}
