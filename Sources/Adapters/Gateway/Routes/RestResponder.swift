import Accounts
import ClientProtocol
import ClientSession
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import Previews
import Vocabulary

/// Authenticates, admits and routes all HTTP requests on the client port that do not open a session. It is a
/// class so that all connections share it: a copy takes several kilobytes.
final class RestResponder: Sendable {
    private let services: GatewayServices
    private let router: RouterResponder<RestContext>
    private let logger: Logger
    /// Files that need neither a token nor the cluster.
    private let pages: WebChatPages
    private let branding: Branding
    private let administrators: AdministratorGate
    private let signIns: SignInRoutes
    private let hooks: HookResponder
    private let address: PublicAddress
    let media: MediaResponder

    init(
        services: GatewayServices, address: PublicAddress, branding: Branding,
        administratorHandler: AdministratorHandler?, logger: Logger
    ) {
        self.branding = branding
        pages = WebChatPages(branding: branding)
        administrators = AdministratorGate(services: services, handler: administratorHandler)
        self.address = address
        self.services = services
        self.logger = logger
        signIns = SignInRoutes(services: services.shared, accounts: services.accounts)
        hooks = HookResponder(services: services)
        media = MediaResponder(services: services, address: address)
        router = RestRoutes(services: services).router.buildResponder()
    }

    /// Rewrites a request into the form that the routes match. `HEAD` becomes `GET` where that has no side effects; the
    /// connection leaves out the body.
    func normalize(_ head: inout HTTPRequestHead) -> RequestTarget {
        var target = RequestTarget(head.uri)
        // Strips the public URL's sub-path, unless the path already names a web chat file.
        if !address.prefix.isEmpty, pages.response(to: head) == nil { target.removePrefix(address.prefix) }
        target.removeTrailingSlash()
        head.uri = target.description
        if head.method == .HEAD, MediaRoute(head) == nil, !Self.hasSideEffects(target.path) {
            head.method = .GET
        }
        return target
    }

    /// Whether a `GET` opens a session or uses up one-time keys.
    static func hasSideEffects(_ path: String) -> Bool {
        let parts = path.split(separator: "/")
        return SessionRequest.Kind(path: path) != nil
            || parts.count == 4 && parts[1] == "users" && parts[3] == "keys"
    }

    private static func isForAdministrators(_ head: HTTPRequestHead) -> Bool {
        head.uri.utf8.starts(with: AdministratorGate.prefix.utf8)
    }

    /// The decision that can be made from a request's head alone.
    enum HeadVerdict {
        /// The response is known without reading the body.
        case response(GatewayResponse)
        case caller(Caller)
        /// A token that has to be verified first.
        case token(String)
        /// A request that needs no token, such as a sign-up. Its body must be short.
        case anonymous
    }

    /// Classifies a request by its head, before any of its body is buffered.
    func classify(_ head: HTTPRequestHead, target: RequestTarget) -> HeadVerdict {
        if let page = pages.response(to: head) { return .response(page) }
        if target.path == address.prefix {
            // Redirects to add the trailing slash, which the page's relative URLs need.
            let location = ("location", target.text(path: address.prefix + "/"))
            return .response(GatewayResponse(status: 307, headers: [location], body: ByteBuffer()))
        }
        let uri = URI(head.uri)
        if uri.path.hasPrefix(HookResponder.prefix) { return hooks.classify(head.method, path: uri.path) }
        if target.path == AdministratorGate.prefix {
            // Redirects to drop the trailing slash, which would break the console's relative URLs.
            return .response(
                GatewayResponse(status: 307, headers: [("location", "../admin")], body: ByteBuffer()))
        }
        if Self.isForAdministrators(head) { return administrators.classify(head) }
        guard uri.path.hasPrefix("/v1/") else {
            return .response(.refusal(Refusal(.notFound, "no such resource")))
        }
        if head.method == .OPTIONS {
            let isMedia = uri.path.hasPrefix(MediaRoute.prefix)
            return .response(isMedia ? MediaHeaders.options(limits: services.limits) : .preflight)
        }
        if head.method == .HEAD, Self.hasSideEffects(uri.path) {
            var response = GatewayResponse.invalid(status: 405, "this route has side effects: use GET")
            response.headers.append(("allow", "GET"))
            return .response(response)
        }
        if head.method == .GET, let document = ServedDocument(path: uri.path) {
            return .response(document.response)
        }
        if head.method == .GET, uri.path == "/v1/server" {
            let nodes = services.cluster.clientOrigins
            var description = services.description
            description.name = services.cluster.clusterName ?? description.name
            if let agreed = services.cluster.deletionLimits {
                description.limits.retentionMilliseconds = agreed.retentionMilliseconds
                description.limits.devicesMax = agreed.devicesMax
            }
            description.title = branding.title
            if branding.logo != nil {
                description.logoURL =
                    address.base(for: head, cluster: services.cluster) + "/" + Branding.logoName
            }
            description.hasPreviews = services.previews.isEnabled
            description.hasCalls = services.rules.calls != nil
            description.hasCallRelay = services.rules.calls?.hasTURN == true
            description.hasDirectory = services.accounts.hasDirectory
            description.allowsFriendInvites = services.accounts.allowsFriendInvites
            description.allowsSelfRename = services.accounts.allowsSelfRename
            description.allowsSelfErase = services.accounts.allowsSelfErase
            description.isRehearsal = services.cluster.isRehearsal
            return .response(.json(200, RestResponse.server(description, nodes: nodes)))
        }
        guard services.cluster.isReady else {
            let refusal = Refusal(
                .unavailable, "this node is not ready yet", retryAfterMilliseconds: 1_000)
            return .response(.refusal(refusal))
        }
        if SignInRoutes.handles(head.method, uri.path) { return .anonymous }
        do throws(Refusal) {
            if let holder = try MediaResponder.callerOfSignedLink(head, uri: uri, cluster: services.cluster) {
                return .caller(holder)
            }
        } catch {
            return .response(.refusal(error))
        }
        guard let token = BearerToken.find(in: head, uri) else {
            return .response(.refusal(BearerToken.missing))
        }
        return services.shared.tokens.cachedCaller(for: token).map { .caller($0) } ?? .token(token)
    }

    func respond(to request: RestRequest, caller: Caller) async -> GatewayResponse {
        if request.head.uri.hasPrefix(HookResponder.prefix) {
            return await hooks.response(to: request, caller: caller)
        }
        do throws(Refusal) {
            if Self.isForAdministrators(request.head) {
                return try await collect(try await administrators.respond(to: request, caller: caller))
            }
            return try await route(request, caller: caller)
        } catch {
            return .refusal(error)
        }
    }

    func respondToAnonymous(_ request: RestRequest) async -> GatewayResponse {
        do throws(Refusal) {
            return try await signIns.respond(to: request)
        } catch {
            return .refusal(error)
        }
    }

    private func route(_ request: RestRequest, caller: Caller) async throws(Refusal) -> GatewayResponse {
        let cluster = RestCluster(services: services.shared, loop: request.loop, chargingTo: caller)
        if !caller.isAccount { try await cluster.ensure(caller.user) }
        try await cluster.admit(caller)
        let context = RestContext(
            source: RestContext.Origin(
                logger: logger, caller: caller, request: request, cost: Self.cost(of: request),
                cluster: cluster,
                baseURL: { self.address.base(for: request.head, cluster: self.services.cluster) }))
        return try await respond(to: request, context: context)
    }

    /// The rate-limit cost of a request. A write costs one more, because it goes through a partition's log.
    private static func cost(of request: RestRequest) -> Int {
        ClientSession.cost(ofBytes: request.body.readableBytes) + (request.head.method == .GET ? 0 : 1)
    }

    private func respond(to request: RestRequest, context: RestContext) async throws(Refusal)
        -> GatewayResponse
    {
        guard let method = HTTPRequest.Method(request.head.method.rawValue) else {
            throw Refusal(.notFound, "no such resource")
        }
        let head = HTTPRequest(method: method, scheme: nil, authority: nil, path: request.head.uri)
        let response: Response
        do {
            response = try await router.respond(
                to: Request(head: head, body: RequestBody(buffer: request.body)), context: context)
        } catch let refusal as Refusal {
            throw refusal
        } catch {
            throw Refusal(.unavailable, "the request could not be handled")
        }
        let collected = try await collect(response)
        let caller = context.caller
        if !caller.isServer {
            let cost = ClientSession.cost(ofResponseBytes: collected.body.readableBytes)
            services.shared.buckets.spend(cost, of: caller.user, now: GatewayClock.tick)
        }
        return collected
    }

    private func collect(_ response: Response) async throws(Refusal) -> GatewayResponse {
        let collector = BodyCollector()
        do {
            try await response.body.write(collector)
        } catch {
            throw Refusal(.unavailable, "the response could not be encoded")
        }
        var headers = GatewayResponse.jsonHeaders
        if let type = response.headers[.contentType] { headers[0].1 = type }
        return GatewayResponse(status: response.status.code, headers: headers, body: collector.buffer)
    }
}

private final class BodyCollector: ResponseBodyWriter {
    private(set) var buffer = ByteBuffer()

    func write(_ part: ByteBuffer) async throws {
        var part = part
        buffer.writeBuffer(&part)
    }

    func finish(_ trailingHeaders: HTTPFields?) async throws {}
}
