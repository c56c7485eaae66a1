import ClientProtocol
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Vocabulary

/// Profiles, and searching for people.
extension RestRoutes {
    private static var peopleQueryMax: Int { 100 }
    /// The rest of a longer search text is ignored. No name or id is this long.
    private static var searchScalarsMax: Int { 256 }

    func addPeople(to router: Router<RestContext>) {
        router.get("/v1/users") { request, context in try await search(request, context) }
        router.get("/v1/directory") { request, context in try await directory(request, context) }
        router.post("/v1/users/query") { _, context in
            let fields = try context.fields()
            let users = try fields.users(.userIDs, max: Self.peopleQueryMax)
            try context.admit(
                try await context.actor(try fields.optionalUser(.senderID)), more: users.count / 4)
            let profiles = try await context.profiles(of: users)
            let deleted = await context.cluster.deleted(
                among: Array(Set(users).subtracting(profiles.map(\.user))))
            return Self.json(.ok, RestAnswer.people(profiles, deleted: deleted))
        }
        router.get("/v1/users/me") { request, context in
            try await profile(of: try await context.own(request), context)
        }
        router.get("/v1/users/:id") { request, context in
            let user = try context.user("id")
            _ = try await context.own(request)
            return try await profile(of: user, context)
        }
        router.patch("/v1/users/me") { request, context in
            let body = try context.object()
            let change = try body.profileChange()
            let user = try await context.own(request)
            var username: Username??
            if body.has("username") {
                username = .some(try body.username())
                // This asks many partitions.
                try context.admit(try owner(context), more: 50)
            }
            let profile = try await context.changeProfile(of: user, change, username: username)
            return Self.json(.ok, RestAnswer.profile(profile))
        }
    }

    private func profile(of user: UserID, _ context: RestContext) async throws(Refusal) -> Response {
        guard let profile = try await context.profiles(of: [user]).first else {
            throw Refusal(.notFound, "no such user")
        }
        return Self.json(.ok, RestAnswer.profile(profile))
    }

    private func checkDirectory(_ context: RestContext) throws(Refusal) {
        guard services.accounts.hasDirectory || context.caller.isServer else {
            throw Refusal(.forbidden, "people search is turned off on this server (accounts.directory)")
        }
    }

    /// The first people by name, of those whom a search could find.
    private func directory(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        let limit = try Self.limit(request, standard: 50, max: Self.peopleQueryMax)
        try checkDirectory(context)
        let viewer = try await context.own(request, more: 50)
        // One more, because the viewer may be among them.
        let query = PeopleQuery(viewer: viewer, text: "", id: PeopleQuery.everybody, limit: limit + 1)
        let survey = try await context.cluster.survey(.people(query))
        let others = survey.people.filter { $0.user != viewer }.map { (NameKeys.query($0.name), $0) }
        let sorted = others.sorted { ($0.0, $0.1.user) < ($1.0, $1.1.user) }.map(\.1)
        let people = try await unblocked(sorted, viewer, limit, context)
        return Self.json(.ok, RestAnswer.people(people, isPartial: survey.isPartial))
    }

    private func search(_ request: Request, _ context: RestContext) async throws(Refusal) -> Response {
        guard let text = request.uri.queryParameters["query"].map({ String($0) }), !text.isEmpty else {
            throw Refusal(.missingField, "query is missing", details: [.init("field", .text("query"))])
        }
        let limit = try Self.limit(request, standard: 20, max: Self.peopleQueryMax)
        try checkDirectory(context)
        // This asks many partitions.
        let viewer = try await context.own(request, more: 50)
        let typed = String(Substring(text.unicodeScalars.prefix(Self.searchScalarsMax))).withoutOuterSpaces
        let id = UserID(typed)?.lowercased.text ?? ""
        var spellings = NameKeys.queries(typed)
        let query = PeopleQuery(viewer: viewer, text: spellings[0], id: id, limit: limit)
        let survey = try await context.cluster.survey(.people(query))
        var (found, isPartial) = (survey.people, survey.isPartial)
        if !context.cluster.allows(.release3) { spellings.append(LegacyNameKeys.fold(typed)) }
        for spelling in spellings where !spelling.utf8.elementsEqual(query.text.utf8) {
            let known = Set(found.map(\.user))
            let more = try await context.cluster.survey(
                .people(PeopleQuery(viewer: viewer, text: spelling, id: "", limit: limit)))
            found += more.people.filter { !known.contains($0.user) }
            isPartial = isPartial || more.isPartial
        }
        let people = try await unblocked(Self.ranked(found, query, typed: typed), viewer, limit, context)
        return Self.json(.ok, RestAnswer.people(people, isPartial: isPartial))
    }

    /// Exact matches first, then by name. Among equals, a name with the accents that were typed comes first.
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

    /// Removes people whom the searching user has blocked. Only that user's partition knows them.
    private func unblocked(
        _ people: [UserProfile], _ viewer: UserID, _ limit: Int, _ context: RestContext
    ) async throws(Refusal) -> [UserProfile] {
        var shown: [UserProfile] = []
        var rest = people[...]
        while shown.count < limit, !rest.isEmpty {
            let asked = rest.prefix(Self.peopleQueryMax)
            rest = rest.dropFirst(asked.count)
            let query = PrivacyQuery.sights(of: asked.map(\.user))
            guard
                case .privacy(.sights(let sights)) = try await context.cluster.perform(
                    .privacy(viewer, query)),
                sights.count == asked.count
            else { throw RestCluster.wrongKind }
            shown += zip(asked, sights).filter { !$0.1.isBlocking }.map(\.0)
        }
        return Array(shown.prefix(limit))
    }
}

extension RestCluster {
    /// The change with the keys under which its name is found.
    func indexed(_ change: ProfileChange) -> ProfileChange {
        var change = change
        if let name = change.name, !allows(.release3) { change.words = LegacyNameKeys.words(of: name) }
        return change.indexed
    }

    /// The best matches of each partition, in no particular order.
    func find(_ query: PeopleQuery) async throws(Refusal) -> [UserProfile] {
        try await (query.mayLack ? survey(.people(query)) : completeSurvey(.people(query))).people
    }
}

extension RestContext {
    /// The profiles of those users who exist, in the order of the request.
    func profiles(of users: [UserID]) async throws(Refusal) -> [UserProfile] {
        guard
            case .people(let found) = try await cluster.perform(
                .batch(nil, .read(.people(.profiles(users, mayLack: false)))))
        else { throw RestCluster.wrongKind }
        let profiles = Dictionary(found.map { ($0.user, $0) }) { first, _ in first }
        return users.compactMap { profiles[$0] }
    }

    /// Adds the other user's name to rows of direct conversations. If a name cannot be read at the moment, the row
    /// shows the user's id.
    func titled(_ rows: [InboxRow]) async -> [InboxRow] {
        let peers = Set(rows.filter { $0.kind == .direct && $0.title.isEmpty }.compactMap(\.peer))
        guard !peers.isEmpty,
            case .people(let found)? = try? await cluster.perform(
                .batch(nil, .read(.people(.profiles(peers.sorted(), mayLack: true)))))
        else { return rows }
        let names = Dictionary(found.map { ($0.user, $0.name) }) { first, _ in first }
        return rows.map { row in
            var row = row
            if row.title.isEmpty, let name = row.peer.flatMap({ names[$0] }) { row.title = name }
            return row
        }
    }
}
