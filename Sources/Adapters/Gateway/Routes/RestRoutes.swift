import Accounts
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import NIOCore
import Previews
import Vocabulary

/// The routes of the client port. The handlers are in extensions, one for each subject.
struct RestRoutes: Sendable {
    let services: GatewayServices
    var limits: Limits { services.limits }

    var router: Router<RestContext> {
        let router = Router(context: RestContext.self)
        router.add(middleware: RefusalMiddleware())
        addMessages(to: router)
        addGroups(to: router)
        addInvites(to: router)
        addHooks(to: router)
        addMessageChanges(to: router)
        addAnnotations(to: router)
        addReports(to: router)
        addKeys(to: router)
        addEncryption(to: router)
        addConversationSettings(to: router)
        addSearch(to: router)
        AccountRoutes(services: services.shared, accounts: services.accounts).add(to: router)
        services.previews.add(to: router)
        return router
    }

}

/// Gives every refusal the documented body, including those of the router itself.
private struct RefusalMiddleware: RouterMiddleware {
    typealias Context = RestContext

    func handle(
        _ request: Request, context: RestContext, next: (Request, RestContext) async throws -> Response
    ) async throws -> Response {
        do {
            return try await next(request, context)
        } catch let error as HTTPError {
            throw error.status == .notFound || error.status == .methodNotAllowed
                ? Refusal(.notFound, "no such resource")
                : Refusal(.invalidRequest, "the request is malformed")
        }
    }
}
