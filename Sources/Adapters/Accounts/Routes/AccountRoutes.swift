import GatewayCore
import Hummingbird
import Vocabulary

/// The routes about accounts that need a token; `SignInRoutes` has the others. The handlers are in extensions.
package struct AccountRoutes: Sendable {
    let services: SharedServices
    let accounts: AccountServices

    package init(services: SharedServices, accounts: AccountServices) {
        self.services = services
        self.accounts = accounts
    }

    var limits: Limits { services.limits }

    package func add(to router: Router<RestContext>) {
        addFriendInvites(to: router)
        addUsers(to: router)
        addDevices(to: router)
        addPrivacy(to: router)
        addAccount(to: router)
        addPeople(to: router)
        addSessions(to: router)
        addRecovery(to: router)
    }
}
