import Accounts
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import Requests
import Vocabulary

/// Handles an administrator's request, with its path as on the admin port. Also takes the user and their IP
/// address.
package typealias AdministratorHandler = @Sendable (Request, UserID, String?) async throws -> Response

/// Forwards an administrator's requests under `/admin/` to the admin routes.
///
/// Every request is authorized by the leader of the caller's partition. Nothing is cached, and access is
/// denied if the leader does not respond.
struct AdministratorGate: Sendable {
    static let page = "/admin"
    static let prefix = page + "/"

    let services: GatewayServices
    let handler: AdministratorHandler?

    private static let notAdministrator = Refusal(
        .forbidden, "only administrators can do this; the operator names them with 'martlet user admin'")
    private static let notSecured = Refusal(
        .forbidden, "secure your account with a password, a passkey or single sign-on before you administer",
        details: [RefusalDetail("reason", .text("not_secured"))])

    /// Checks the head of a request. A token in the URL is ignored, because proxies log URLs.
    func classify(_ head: HTTPRequestHead) -> RestResponder.HeadVerdict {
        guard let token = BearerToken.find(in: head, URI("/")) else {
            return .response(
                .refusal(TokenVerifier.refusal("no token: send 'Authorization: Bearer <token>'")))
        }
        return services.shared.tokens.cachedCaller(for: token).map { .caller($0) } ?? .token(token)
    }

    func respond(to request: RestRequest, caller: Caller) async throws(Refusal) -> Response {
        try await admit(caller, on: request.loop)
        guard let handler, let method = HTTPRequest.Method(request.head.method.rawValue) else {
            throw Refusal(.notFound, "no such resource")
        }
        let path = String(decoding: request.head.uri.utf8.dropFirst(Self.page.utf8.count), as: UTF8.self)
        let head = HTTPRequest(method: method, scheme: nil, authority: nil, path: path)
        do {
            return try await handler(
                Request(head: head, body: RequestBody(buffer: request.body)), caller.user,
                request.clientAddress?.text)
        } catch {
            throw Refusal(.unavailable, "the request could not be handled")
        }
    }

    private func admit(_ caller: Caller, on loop: any EventLoop) async throws(Refusal) {
        let cluster = RestCluster(services: services.shared, loop: loop)
        // Only built-in accounts qualify, because a backend or identity provider can sign for any user.
        guard caller.isAccount, !caller.isServer, let device = caller.device else {
            throw Self.notAdministrator
        }
        let access = try await cluster.request(.access(of: caller.user, on: device))
        // This comes after the leader has accepted the token, so that a signed-out one is not charged to its user.
        if let refusal = services.shared.buckets.refusalOfRequest(caller.user, now: GatewayClock.tick) {
            throw refusal
        }
        guard access.isAdministrator else { throw Self.notAdministrator }
        guard access.isSecured(hasProvider: services.accounts.provider != nil) else { throw Self.notSecured }
    }
}
