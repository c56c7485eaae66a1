import ClientProtocol
import Codec
import GatewayCore
import HummingbirdCore
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import Registration
import Requests
import Sealing
import Vocabulary

/// Requests of people who have no token yet: signing up, signing in, staying signed in, and adding a device.
package struct SignInRoutes: Sendable {
    let services: SharedServices
    let accounts: AccountServices

    package init(services: SharedServices, accounts: AccountServices) {
        self.services = services
        self.accounts = accounts
    }

    private enum Route {
        case signUp, signIn, refresh, reset, openLink
        case readLink(LinkID?)
        case readInvite(String)
        case signOn(SignOnRoutes.Route)
        case recovery(RecoveryRoutes.Route)

        /// `nil` for a route that needs a token.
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

    package static func handles(_ method: HTTPMethod, _ path: String) -> Bool { Route(method, path) != nil }

    package func respond(to request: RestRequest) async throws(Refusal) -> GatewayResponse {
        let uri = URI(request.head.uri)
        let cluster = RestCluster(services: services, loop: request.loop)
        switch Route(request.head.method, uri.path) {
        case .signUp: return .json(201, try await signUp(request, cluster))
        case .signIn: return .json(201, try await signIn(request, cluster))
        case .refresh: return .json(200, try await refresh(request, cluster))
        case .reset: return .json(201, try await reset(request, cluster))
        case .openLink: return .json(201, try await openLink(request, cluster))
        case .readLink(let id):
            try accounts.admitLookup(from: request.clientAddress)
            return .json(200, try await readLink(id, try Self.wait(uri), cluster))
        case .readInvite(let code):
            try accounts.admitLookup(from: request.clientAddress)
            return .json(200, try await cluster.describe(invite: code))
        case .signOn(let route):
            return try await SignOnRoutes(services: services, accounts: accounts).respond(
                to: route, request: request)
        case .recovery(let route):
            return try await RecoveryRoutes(services: services, accounts: accounts, request: request).respond(
                to: route)
        case nil: throw Refusal(.notFound, "no such resource")
        }
    }

    // MARK: Signing in

    private func signIn(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let body = try request.object()
        let typed = try body.typedLogin()
        let password = try body.text("password", bytesMax: BodyObject.passwordBytesMax)
        var device = try request.device(body, services: services)
        if try body.optionalBool("temporary") == true {
            // A temporary device does not count towards the user's device limit; see `TemporaryDevices`.
            device.devicesMax = 0
        }
        let requestID = try body.optionalText("request_id", bytesMax: 64) ?? ""
        let user = try await check(password, of: typed, from: request.clientAddress, cluster)
        if !requestID.isEmpty {
            let message = Array("martlet sign-in\0\(user.text)\0\(requestID)".utf8)
            device.id = DeviceID(hash: HMACSHA256.code(for: message, key: try cluster.accountKey()))
        }
        // A user whom the identity provider has disabled must not sign in with a password.
        if accounts.provider != nil, try await cluster.request(.loginState(of: user)).isLapsed {
            throw .signOnEnded
        }
        return try accounts.session(of: user, try await cluster.request(.signIn(device, of: user)))
    }

    /// Returns the account that `typed` names, or throws `wrong_credentials` if the password is wrong. Hashes
    /// the password even if the user does not exist.
    private func check(
        _ password: String, of typed: TypedLogin, from clientAddress: IPAddress?, _ cluster: RestCluster
    ) async throws(Refusal)
        -> UserID
    {
        try accounts.admitGuess(from: clientAddress)
        let lookup = try await cluster.account(for: typed)
        let found =
            switch lookup {
            case .whole(let user), .part(let user): user
            }
        // All spellings of a user ID share one rate limit, whether or not the account exists.
        let user = found ?? typed.id?.lowercased ?? PeopleQuery.nobody
        let stored = try await cluster.credentials(of: user, from: clientAddress)
        guard try await accounts.passwords.isValid(password, for: stored) else {
            // If a partition missed the lookup, the user may exist after all, so report that failure instead.
            _ = try lookup.complete()
            throw Refusal(.wrongCredentials, "the user id or the password is wrong")
        }
        return user
    }

    private func reset(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let body = try request.object()
        let code = try body.text("code", bytesMax: 256)
        if let link = WelcomeLink(code: code) { return try await welcome(link, body, request, cluster) }
        guard let link = ResetLink(code: code) else {
            throw body.bad("code", "is not the code of a reset link; check that the link is complete")
        }
        var device = try request.device(body, services: services)
        if let requestID = try body.optionalText("request_id", bytesMax: 64), !requestID.isEmpty {
            device.id = link.device(for: requestID)
        }
        try accounts.admitCreation(from: request.clientAddress)
        do throws(Refusal) {
            let grant = try await cluster.request(.useReset(device, of: link.user, digest: link.digest))
            return try accounts.session(of: link.user, grant)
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
        var device = try request.device(body, services: services)
        if let requestID = try body.optionalText("request_id", bytesMax: 64), !requestID.isEmpty {
            device.id = link.device(for: requestID)
        }
        try accounts.admitCreation(from: request.clientAddress)
        let granted = try await cluster.request(
            .welcome(device, of: link.user, digest: link.digest, proof: nil, name: nil))
        return try accounts.session(of: link.user, granted)
    }

    private func refresh(_ request: RestRequest, _ cluster: RestCluster) async throws(Refusal) -> [UInt8] {
        let text = try request.object().text("refresh_token", bytesMax: 1_024)
        let tokens = try accounts.tokens()
        guard let token = tokens.refresh(text) else {
            throw tokens.refusal(of: text, "the refresh token is not valid")
        }
        let grant = try await cluster.request(.refresh(token.device, of: token.user, number: token.number))
        return try accounts.session(of: token.user, grant)
    }

}

extension RestRequest {

    func device(_ body: BodyObject, services: SharedServices) throws(Refusal) -> NewDevice {
        NewDevice(
            id: .random(),
            name: try body.optionalText("device_name", bytesMax: services.limits.deviceNameBytesMax) ?? "",
            devicesMax: services.devicesMax, address: AccountServices.hash(of: clientAddress))
    }
}

extension SharedServices {
    /// The highest limit of all nodes, because exceeding it signs a device out (rule Y3).
    var devicesMax: Int { cluster.deletionLimits?.devicesMax ?? limits.devicesMax }
}

extension RestCluster {

    /// The account with this user ID, or else with this username.
    func account(for typed: TypedLogin) async throws(Refusal) -> Partial<UserID?> {
        try await run { replay throws(Refusal) in
            try SpellingProcedures(cluster: replay).account(id: typed.id, username: typed.username)
        }
    }

    func credentials(of user: UserID, from clientAddress: IPAddress?) async throws(Refusal) -> PasswordHash? {
        try await request(.password(of: user, address: AccountServices.hash(of: clientAddress)))
    }
}

extension DeviceID {
    static func random() -> DeviceID {
        var random = SystemRandomNumberGenerator()
        let bits = UInt128ID(high: random.next(), low: random.next())
        return DeviceID(unchecked: String(bits.description.filter { $0 != "-" }.prefix(20)))
    }

    /// Derives the ID from a hash, so that a retried sign-in adds no second device. That device would never
    /// publish keys, so contacts would take it for a client without encryption.
    init(hash: [UInt8]) {
        let digits = hash.prefix(10).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }
        self.init(unchecked: digits.joined())
    }
}
