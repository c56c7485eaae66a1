import ClientProtocol
import Codec
import HummingbirdCore
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import Sealing
import Vocabulary

/// Requests of people who have no token yet: signing up, signing in, staying signed in, and adding a device.
struct SignInRoutes: Sendable {
    let services: GatewayServices
    private var accounts: AccountServices { services.accounts }

    private static let waitMillisecondsMax = 55_000
    /// How often a waiting device's link is looked at: often while somebody may be typing the code, then less, because
    /// anybody can wait.
    private static let (lookMilliseconds, lookMillisecondsLater) = (250, 1_000)
    private static let looksOften = 40

    /// The requests that need no token, as they are made to get one.
    enum Route {
        case signUp, signIn, refresh, reset, openLink
        case readLink(LinkID?)
        case readInvite(String)
        case signOn(SignOnRoutes.Route)
        case recovery(RecoveryRoutes.Route)

        /// `nil` when the request is for somebody who is signed in.
        init?(_ method: HTTPMethod, _ path: String) {
            switch (method, path) {
            case (.POST, "/v1/accounts"): self = .signUp
            case (.POST, "/v1/sessions"): self = .signIn
            case (.POST, "/v1/sessions/refresh"): self = .refresh
            case (.POST, "/v1/sessions/reset"): self = .reset
            case (.POST, "/v1/links"): self = .openLink
            case (.GET, let path) where path.hasPrefix("/v1/links/"):
                self = .readLink(LinkID(String(path.dropFirst("/v1/links/".count))))
            case (.GET, let path) where path.hasPrefix("/v1/invites/"):
                self = .readInvite(String(path.dropFirst("/v1/invites/".count)))
            default:
                if let route = RecoveryRoutes.Route(method, path) {
                    self = .recovery(route)
                } else if let route = SignOnRoutes.Route(method, path) {
                    self = .signOn(route)
                } else {
                    return nil
                }
            }
        }
    }

    func answer(_ request: RestRequest) async throws(Refusal) -> HTTPAnswer {
        let uri = URI(request.head.uri)
        let cluster = RestCluster(services: services, loop: request.loop)
        switch Route(request.head.method, uri.path) {
        case .signUp: return .json(201, try await signUp(request, cluster))
        case .signIn: return .json(201, try await signIn(request, cluster))
        case .refresh: return .json(200, try await refresh(request, cluster))
        case .reset: return .json(201, try await reset(request, cluster))
        case .openLink: return .json(201, try await openLink(request, cluster))
        case .readLink(let id):
            try accounts.admitLook(from: request.customer)
            return .json(200, try await readLink(id, try Self.wait(uri), cluster))
        case .readInvite(let code):
            try accounts.admitLook(from: request.customer)
            return .json(200, try await cluster.describe(invite: code))
        case .signOn(let route): return try await SignOnRoutes(services: services).answer(route, request)
        case .recovery(let route):
            return try await RecoveryRoutes(services: services, request: request).answer(route)
        case nil: throw Refusal(.notFound, "no such resource")
        }
    }

    // MARK: Signing up

    private func signUp(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let body = try request.object()
        let requestID = try body.text("request_id", bytesMax: 64)
        let name = try body.personName()
        let wanted = try body.newUserID()
        let username = try body.username()
        let invite = try body.optionalText("invite", bytesMax: 256)
        let password = try body.optionalPassword("password")
        let device = try request.device(body, limits: services.limits)
        guard accounts.signUp == .open || accounts.signUp == .invite && invite != nil else {
            throw Refusal(
                .signUpClosed,
                accounts.signUp == .off
                    ? "sign-up is turned off on this server" : "sign-up on this server needs an invite")
        }
        if let password { try accounts.checkLength(ofNew: password, field: "password") }
        try accounts.admitNewcomer(from: request.customer)
        let id = SignUpID(of: requestID)
        let letters = SearchText.joined(SearchText(name).tokens)
        // A retry may reach a node of the previous release, so IDs contain the name until the upgrade is complete.
        let isOpaque = cluster.allows(.release4)
        let derived = (0..<4).map { attempt -> UserID in
            isOpaque
                ? UserID.opaque(name: letters, requestID: requestID, attempt: attempt)
                : UserID(letters: letters, requestID: requestID, attempt: attempt)
        }
        let ids = wanted.map { [$0] } ?? derived
        // The ID that the release before would have given, if it handled the first attempt of this request.
        let legacy = UserID(letters: isOpaque ? letters : name.lowercased(), requestID: requestID, attempt: 0)
        if let username { try await checkFree(username, for: ids + [legacy], id, cluster) }
        let autoJoin = await AutoJoin(cluster)
        func session(_ user: UserID, _ grant: SignInGrant) async throws(Refusal) -> [UInt8] {
            // The account exists now, so its session must be returned even if the username was taken meanwhile.
            let signedIn = RestCluster(services: services, loop: cluster.loop, isAuthenticated: true)
            // A repeated request must not change it.
            if let username {
                try? await Usernames(cluster: signedIn).set(username, for: user, onlyFirst: true)
            }
            await autoJoin.complete(for: user)
            try await signedIn.grantRole(to: user, by: invite, from: request.customer)
            return try accounts.session(of: user, grant)
        }
        if wanted == nil, legacy != ids[0] {
            do throws(Refusal) {
                if let earlier = try await earlier(id, legacy, cluster) {
                    return try await session(legacy, earlier)
                }
            } catch {
                guard error.code == .userExists else { throw error }
            }
        }
        let spellings = AccountSpellings(cluster: cluster)
        if let username = wanted.flatMap({ Username($0.text) }) {
            try await Usernames(cluster: cluster).release(username)
        }
        for (place, user) in ids.enumerated() {
            do throws(Refusal) {
                if let earlier = try await earlier(id, user, cluster) {
                    return try await session(user, earlier)
                }
                if wanted != nil { try await spellings.checkUnused(user) }
                if let invite { try await use(invite, user, cluster) }
                let signUp = SignUp(
                    id: id, profile: cluster.indexed(ProfileChange(name: name)),
                    password: try await hash(password, cluster), device: device)
                // Last, because a reservation outlives a sign-up that fails.
                try await spellings.reserve(user)
                let result = try await cluster.perform(autoJoin.operation(.signUp(signUp), of: user))
                guard case .account(.signedIn(let grant)) = result else { throw RestCluster.wrongKind }
                return try await session(user, grant)
            } catch {
                // The user did not choose this id, so try another one.
                guard error.code == .userExists, place + 1 < ids.count else { throw error }
            }
        }
        throw AccountSpellings.taken
    }

    /// - Parameter own: the IDs that this sign-up may get, or got in an earlier attempt.
    private func checkFree(_ username: Username, for own: [UserID], _ id: SignUpID, _ cluster: RestCluster)
        async throws(Refusal)
    {
        if let holder = try await Usernames(cluster: cluster).holder(of: username) {
            guard own.contains(holder) else { throw .usernameTaken }
        } else if !own.contains(where: { $0.lowercased == username.alias }) {
            do throws(Refusal) {
                _ = try await earlier(id, username.alias, cluster)
            } catch {
                throw error.code == .userExists ? .usernameTaken : error
            }
        }
    }

    private func hash(_ password: String?, _ cluster: RestCluster) async throws(Refusal) -> PasswordHash? {
        guard let password else { return nil }
        return try await cluster.hash(password)
    }

    /// Checked first, so that a taken id or a repeated request does not use up an invite.
    private func earlier(
        _ id: SignUpID, _ user: UserID, _ cluster: RestCluster
    ) async throws(Refusal) -> SignInGrant? {
        switch try await cluster.perform(.account(user, .signUp(id))) {
        case .account(.done): return nil
        case .account(.signedIn(let grant)): return grant
        default: throw RestCluster.wrongKind
        }
    }

    private func use(_ invite: String, _ user: UserID, _ cluster: RestCluster) async throws(Refusal) {
        guard let code = InviteCode(invite) else { throw Refusal(.notFound, "no such invite") }
        try await cluster.admitSignUp(of: user, by: code)
        try await cluster.checkInviter(behind: code)
        let request = GroupRequest(group: code.group, actor: user, change: .signUp(code.secret))
        guard case .group = try await cluster.perform(.group(request)) else { throw RestCluster.wrongKind }
    }

    private func grant(
        _ change: AccountChange, _ user: UserID, _ cluster: RestCluster
    ) async throws(Refusal) -> SignInGrant {
        let result = try await cluster.perform(.account(user, change))
        guard case .account(.signedIn(let grant)) = result else { throw RestCluster.wrongKind }
        return grant
    }

    // MARK: Signing in

    private func signIn(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let body = try request.object()
        let typed = try body.typedLogin()
        let password = try body.text("password", bytesMax: BodyObject.passwordBytesMax)
        var device = try request.device(body, limits: services.limits)
        let requestID = try body.optionalText("request_id", bytesMax: 64) ?? ""
        let user = try await cluster.check(password, of: typed, from: request.customer)
        if !requestID.isEmpty {
            let message = Array("martlet sign-in\0\(user.text)\0\(requestID)".utf8)
            device.id = DeviceID(hash: HMACSHA256.code(for: message, key: try accounts.key()))
        }
        // A password must not let in somebody whom the identity provider has disabled.
        if accounts.provider != nil, cluster.allows(.release3),
            try await cluster.loginState(of: user).isLapsed
        {
            throw .signOnEnded
        }
        return try accounts.session(of: user, try await grant(.signIn(device), user, cluster))
    }

    private func reset(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let body = try request.object()
        let code = try body.text("code", bytesMax: 256)
        if let link = WelcomeLink(code: code) { return try await welcome(link, body, request, cluster) }
        guard let link = ResetLink(code: code) else {
            throw body.bad("code", "is not the code of a reset link; check that the link is complete")
        }
        var device = try request.device(body, limits: services.limits)
        if let requestID = try body.optionalText("request_id", bytesMax: 64), !requestID.isEmpty {
            device.id = link.device(for: requestID)
        }
        try accounts.admitNewcomer(from: request.customer)
        // Issuing a link raises the feature level, so there is none below it.
        guard cluster.allows(.release3) else { throw .resetLinkOver }
        do throws(Refusal) {
            let change = AccountChange.login(.useReset(digest: link.digest, device))
            return try accounts.session(of: link.user, try await grant(change, link.user, cluster))
        } catch {
            // A made-up code must not reveal which users exist.
            throw error.meansNoAccount ? .resetLinkOver : error
        }
    }

    private func welcome(
        _ link: WelcomeLink, _ body: BodyObject, _ request: RestRequest, _ cluster: RestCluster
    ) async throws(Refusal) -> [UInt8] {
        guard accounts.provider == nil else {
            throw Refusal(.forbidden, "this link needs single sign-on; open it in a browser")
        }
        var device = try request.device(body, limits: services.limits)
        if let requestID = try body.optionalText("request_id", bytesMax: 64), !requestID.isEmpty {
            device.id = link.device(for: requestID)
        }
        try accounts.admitNewcomer(from: request.customer)
        let granted = try await cluster.welcome(link.user, digest: link.digest, device)
        return try accounts.session(of: link.user, granted)
    }

    private func refresh(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let text = try request.object().text("refresh_token", bytesMax: 1_024)
        guard let token = try accounts.tokens().refresh(text) else {
            throw TokenVerifier.refusal("the refresh token is not valid")
        }
        let change = AccountChange.refresh(token.device, number: token.number)
        return try accounts.session(of: token.user, try await grant(change, token.user, cluster))
    }

    // MARK: Links

    private func openLink(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let body = request.body.readableBytes == 0 ? nil : try request.object()
        let name = try body?.optionalText("device_name", bytesMax: services.limits.deviceNameBytesMax) ?? ""
        try accounts.admitNewcomer(from: request.customer)
        let id = LinkID.random()
        guard
            case .link(let link) = try await cluster.perform(
                .link(.open(id.code, secret: id.secret, name: name)))
        else { throw RestCluster.wrongKind }
        // Whoever approves the link gets nowhere without the key.
        _ = try accounts.tokens()
        return RestAnswer.link(id: id.description, code: id.code, expires: link.expires)
    }

    private func readLink(_ id: LinkID?, _ wait: Int, _ cluster: RestCluster) async throws(Refusal) -> [UInt8]
    {
        guard let id else { throw Refusal(.notFound, "no such link") }
        let end = GatewayClock.tick + UInt64(wait)
        var looks = 0
        while true {
            guard case .link(let link) = try await cluster.perform(.link(.read(id.code, secret: id.secret)))
            else { throw RestCluster.wrongKind }
            if let user = link.user, let device = link.device {
                if cluster.allows(.release4) {
                    _ = try await cluster.perform(.account(user, .completeLink(device)))
                }
                return try accounts.session(of: user, SignInGrant(device: device, used: 0), link: id.code)
            }
            let left = Int(end.since(GatewayClock.tick))
            if left == 0 { return RestAnswer.linkWaiting }
            looks += 1
            let pause = Duration.milliseconds(
                min(left, looks < Self.looksOften ? Self.lookMilliseconds : Self.lookMillisecondsLater))
            guard (try? await Task.sleep(for: pause)) != nil else { return RestAnswer.linkWaiting }
        }
    }

    private static func wait(_ uri: URI) throws(Refusal) -> Int {
        guard let text = uri.queryParameters["wait_ms"] else { return 0 }
        guard let wait = Int(text), (0...waitMillisecondsMax).contains(wait) else {
            throw Refusal(
                .invalidRequest, "wait_ms must be 0 to \(waitMillisecondsMax)",
                details: [
                    .init("field", .text("wait_ms")), .init("max", .number(Int64(waitMillisecondsMax))),
                ])
        }
        return wait
    }
}

extension RestRequest {
    /// The body, which must be one JSON object.
    func object() throws(Refusal) -> BodyObject { try BodyObject(Array(body.readableBytesView)) }

    /// The device that this request signs in.
    func device(_ body: BodyObject, limits: Limits) throws(Refusal) -> NewDevice {
        NewDevice(
            id: .random(),
            name: try body.optionalText("device_name", bytesMax: limits.deviceNameBytesMax) ?? "",
            devicesMax: limits.devicesMax, address: AccountServices.hash(of: customer))
    }
}

extension RestCluster {
    /// Returns the account that `typed` means, or throws `wrong_credentials` unless this is its password. Hashes the
    /// password also for a user who does not exist.
    func check(_ password: String, of typed: TypedLogin, from customer: IPAddress?) async throws(Refusal)
        -> UserID
    {
        try services.accounts.admitGuess(from: customer)
        let found = try await account(for: typed)
        // All spellings share one rate limit, whether or not the account exists.
        let user = found ?? typed.id?.lowercased ?? AccountSpellings.nobody
        let stored = try await credentials(of: user, from: customer)
        guard try await services.accounts.passwords.isValid(password, for: stored) else {
            throw Refusal(.wrongCredentials, "the user id or the password is wrong")
        }
        return user
    }

    /// The account with this user ID, or else with this username.
    func account(for typed: TypedLogin) async throws(Refusal) -> UserID? {
        if let id = typed.id, let user = try await AccountSpellings(cluster: self).account(for: id) {
            return user
        }
        guard let username = typed.username else { return nil }
        return try await Usernames(cluster: self).holder(of: username)
    }

    func hash(_ password: String) async throws(Refusal) -> PasswordHash {
        try await services.accounts.passwords.hash(password, normalizing: allows(.release3))
    }

    func credentials(of user: UserID, from customer: IPAddress?) async throws(Refusal) -> PasswordHash? {
        let query = AccountQuery.credentials(address: AccountServices.hash(of: customer))
        let result = try await perform(.account(user, query))
        guard case .account(.credentials(let stored)) = result else { throw Self.wrongKind }
        return stored
    }
}

extension DeviceID {
    static func random() -> DeviceID {
        var random = SystemRandomNumberGenerator()
        let bits = UInt128ID(high: random.next(), low: random.next())
        return DeviceID(unchecked: String(bits.description.filter { $0 != "-" }.prefix(20)))
    }

    /// For an idempotent sign-in. A retry must not leave a second device behind: it would never publish keys, so
    /// contacts would take it for a client without encryption.
    init(hash: [UInt8]) {
        let digits = hash.prefix(10).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }
        self.init(unchecked: digits.joined())
    }
}

extension SignUpID {
    init(of requestID: String) {
        let hash = SHA256.hash("martlet sign-up\n\(requestID)".utf8)
        func half(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }
        self.init(high: half(hash[..<8]), low: half(hash[8..<16]))
    }
}

extension UserID {
    /// The small ASCII letters and digits of a text, or `user`, and four characters that the request decides.
    init(letters text: String, requestID: String, attempt: Int) {
        let letters = text.utf8.filter { byte in
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
        }
        let alphabet = Array("abcdefghijklmnopqrstuvwxyz0123456789".utf8)
        let hash = SHA256.hash("martlet user\n\(attempt)\n\(requestID)".utf8)
        let start = letters.isEmpty ? Array("user".utf8) : Array(letters.prefix(60))
        let end = hash.prefix(4).map { alphabet[Int($0) % alphabet.count] }
        self.init(unchecked: String(decoding: start + end, as: UTF8.self))
    }
}

/// Identifies a link to the new device: the code that it shows to people, and a secret that it keeps.
struct LinkID: CustomStringConvertible {
    let code: LinkCode
    let secret: UInt128ID

    static func random() -> LinkID {
        var random = SystemRandomNumberGenerator()
        return LinkID(
            code: LinkCode(random: random.next()),
            secret: UInt128ID(high: random.next(), low: random.next()))
    }

    private init(code: LinkCode, secret: UInt128ID) {
        self.code = code
        self.secret = secret
    }

    init?(_ text: String) {
        guard let dot = text.firstIndex(of: "."), let code = LinkCode(String(text[..<dot])),
            let secret = UInt128ID(String(text[text.index(after: dot)...]))
        else { return nil }
        self.init(code: code, secret: secret)
    }

    var description: String { "\(code).\(secret)" }
}
