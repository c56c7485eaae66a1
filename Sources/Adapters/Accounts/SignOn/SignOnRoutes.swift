import ClientProtocol
import GatewayCore
import HummingbirdCore
import Logging
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import Sealing
import Vocabulary

/// The routes of single sign-on.
///
/// `start` sends the browser to the provider, and `callback` passes the provider's response to the page. The page posts
/// it to `sessions` to sign in, or to `link` to attach the identity to its account. So no token is ever in a URL, and
/// only a signed-in device can link. A native app takes the page's place; see `AppRedirect`.
struct SignOnRoutes: Sendable {
    enum Route {
        case start, callback, signIn, link

        init?(_ method: HTTPMethod, _ path: String) {
            switch (method, path) {
            case (.GET, "/v1/oidc/start"): self = .start
            case (.GET, "/v1/oidc/callback"): self = .callback
            case (.POST, "/v1/oidc/sessions"): self = .signIn
            case (.POST, "/v1/oidc/link"): self = .link
            default: return nil
            }
        }
    }

    private let services: SharedServices
    private let accounts: AccountServices
    private let provider: IdentityProvider

    init(services: SharedServices, accounts: AccountServices) throws(Refusal) {
        guard let provider = accounts.provider else {
            throw Refusal(.notFound, "single sign-on is not configured on this server (accounts.oidc.issuer)")
        }
        self.services = services
        self.accounts = accounts
        self.provider = provider
    }

    func respond(to route: Route, request: RestRequest) async throws(Refusal) -> GatewayResponse {
        switch route {
        case .start: return try await start(request)
        case .callback:
            // The response is form-encoded (RFC 6749, section 4.1.2).
            let query = URI(request.head.uri.replacing("+", with: "%20")).queryParameters
            let response = ["code", "state", "error", "error_description"].compactMap { name in
                query[name[...]].map { (name, String($0)) }
            }
            let state = String(query["state"] ?? "")
            guard let app = AppRedirect(state: state, registered: provider.settings.appRedirectURIs) else {
                return Self.backToPage(response)
            }
            return Self.redirect(to: app.uri + "?" + formEncoded(response), [])
        case .signIn:
            let body = try request.object()
            let device = try request.device(body, services: services)
            var link: WelcomeLink?
            if let code = try body.optionalText("welcome", bytesMax: 256) {
                link = WelcomeLink(code: code)
                if link == nil { throw Refusal.resetLinkOver }
            }
            let (person, flow) = try await finish(body, request)
            let (user, grant) = try await signOnAccounts(request).signIn(person, device, by: link)
            var signedIn = GatewayResponse.json(201, try accounts.session(of: user, grant))
            signedIn.headers.append(("set-cookie", flow.expiredCookie))
            return signedIn
        case .link:
            let caller = try await owner(request)
            let (person, flow) = try await finish(try request.object(), request)
            try await signOnAccounts(request).link(person, to: caller.user, on: caller.device)
            return GatewayResponse(
                status: 204, headers: [("set-cookie", flow.expiredCookie)], body: ByteBuffer())
        }
    }

    private func start(_ request: RestRequest) async throws(Refusal) -> GatewayResponse {
        let query = URI(request.head.uri).queryParameters
        let asksAgain = query["prompt"] != nil
        guard !asksAgain || query["prompt"] == "login" else {
            throw Refusal(
                .invalidRequest, "prompt must be login, or be left out",
                details: [RefusalDetail("field", .text("prompt"))])
        }
        var app: AppRedirect?
        if let uri = query["redirect_uri"] {
            app = AppRedirect(uri: String(uri), registered: provider.settings.appRedirectURIs)
            guard app != nil else {
                throw Refusal(
                    .invalidRequest,
                    "redirect_uri is not registered; ask the operator to add it to accounts.oidc.app_redirect_uris",
                    details: [RefusalDetail("field", .text("redirect_uri"))])
            }
        }
        let flow = SignOnFlow(redirectURI: provider.redirectURI, app: app, now: GatewayClock.wall)
        guard let box = try? flowBox(),
            let url = try? await provider.authorizationURL(for: flow, asksAgain: asksAgain)
        else {
            return Self.backToPage([("error", "temporarily_unavailable")])
        }
        let cookies = SignOnFlow.surplus(in: request.head.headers["cookie"]) + [flow.cookie(sealedWith: box)]
        return Self.redirect(to: url, cookies.map { ("set-cookie", $0) })
    }

    /// Checks that the provider's response belongs to this browser's flow, and asks the provider who has signed in.
    private func finish(
        _ body: BodyObject, _ request: RestRequest
    ) async throws(Refusal) -> (IdentityProvider.Person, SignOnFlow) {
        let error = try body.optionalText("error", bytesMax: 256)
        let description = try body.optionalText("error_description", bytesMax: 2_048)
        // This error can arrive without a flow cookie: `start` failed, or the flow expired while Keycloak's
        // form was open.
        if let error, error == "temporarily_unavailable" {
            guard description != nil else { throw AuthorizationError.outage.refusal }
            try accounts.admitLookup(from: request.clientAddress)
            throw refused(error, description)
        }
        guard
            let flow = SignOnFlow(
                state: try body.text("state", bytesMax: 256), cookies: request.head.headers["cookie"],
                box: try flowBox(), now: GatewayClock.wall)
        else { throw Refusal(.gone, "this sign-in has expired or was begun in another browser; start again") }
        try accounts.admitLookup(from: request.clientAddress)
        let person: IdentityProvider.Person
        if let error { throw refused(error, description) }
        let code = try body.text("code", bytesMax: 8_192)
        do { person = try await provider.person(code: code, flow: flow) } catch { throw failed(error) }
        guard person.membership.isMember else {
            provider.logger.notice(
                "single sign-on refused somebody who is not in accounts.oidc.required_group",
                metadata: [
                    "oidc.groups_claim": "\(provider.settings.groupsClaim)",
                    "oidc.groups": "\(person.membership.explanation)",
                ])
            throw Refusal(.forbidden, "you are not in the group that this server requires; ask the operator")
        }
        return (person, flow)
    }

    private func refused(_ code: String, _ description: String?) -> Refusal {
        let meaning = AuthorizationError(code: code, description: description)
        let text = [code, description].compactMap(\.self).joined(separator: ": ").debugDescription
        provider.logger.log(
            level: meaning == .expired ? .info : .warning, "single sign-on failed",
            metadata: ["error": "the provider refused: \(text)"])
        return meaning.refusal
    }

    private func failed(_ failure: ProviderFailure) -> Refusal {
        provider.logger.warning("single sign-on failed", metadata: ["error": "\(failure)"])
        return (failure.isTransient ? AuthorizationError.outage : .other).refusal
    }

    private func owner(_ request: RestRequest) async throws(Refusal) -> Caller {
        guard let token = BearerToken.find(in: request.head, URI(request.head.uri)) else {
            throw BearerToken.missing
        }
        let caller = try await services.tokens.verify(token)
        guard caller.isAccount else {
            throw Refusal(.forbidden, "only people who signed up here can link an identity provider")
        }
        try await RestCluster(services: services, loop: request.loop).admit(caller)
        return caller
    }

    /// Call this only after the provider has confirmed the person.
    private func signOnAccounts(_ request: RestRequest) throws(Refusal) -> SignOnAccounts {
        SignOnAccounts(
            cluster: RestCluster(services: services, loop: request.loop),
            box: provider.tokenBox(keys: try accounts.keys()),
            ageMaxMilliseconds: provider.settings.sessionMillisecondsMax, logger: provider.logger)
    }

    private func flowBox() throws(Refusal) -> SecretBox {
        SecretBox(keys: try accounts.keys(), purpose: "oidc flow")
    }

    /// A relative URL keeps the host that has the cookie, and any proxy's prefix.
    private static func backToPage(_ response: [(String, String)]) -> GatewayResponse {
        redirect(to: "../../#oidc&" + formEncoded(response), [])
    }

    private static func redirect(to url: String, _ headers: [(String, String)]) -> GatewayResponse {
        GatewayResponse(
            status: 303,
            headers: [("location", url), ("cache-control", "no-store"), ("referrer-policy", "no-referrer")]
                + headers,
            body: ByteBuffer())
    }
}
