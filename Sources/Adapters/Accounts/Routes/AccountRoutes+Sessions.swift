import ClientProtocol
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Requests
import Vocabulary

extension AccountRoutes {
    func addSessions(to router: Router<RestContext>) {
        router.delete("/v1/sessions/current") { _, context in
            guard let device = context.caller.device else {
                throw Refusal(.forbidden, "the token names no device that could be signed out")
            }
            try await context.cluster.perform(.account(context.caller.user, .revokeDevice(device)))
            services.devices.forget(context.caller)
            return Response(status: .noContent)
        }
        router.get("/v1/users/me/account") { _, context in
            let user = try owner(context)
            let state = try await context.cluster.request(.loginState(of: user))
            let access = try await context.cluster.request(.access(of: user))
            return Response.json(
                .ok,
                RestResponse.login(
                    state, user: user, device: context.caller.device, isAdministrator: access.isAdministrator)
            )
        }
        router.put("/v1/users/me/password") { _, context in
            try await setPassword(context)
            return Response(status: .noContent)
        }
        router.post("/v1/links/:code/approve") { _, context in
            try await approve(context)
            return Response(status: .noContent)
        }
    }

    /// Returns the caller, who must have signed up here. A backend manages its own users' credentials.
    func owner(_ context: RestContext) throws(Refusal) -> UserID {
        guard context.caller.isAccount else {
            throw Refusal(.forbidden, "only people who signed up here have usernames, passwords and links")
        }
        try context.authorizeForAllDevices()
        try context.admit(context.caller.user)
        return context.caller.user
    }

    private func setPassword(_ context: RestContext) async throws(Refusal) {
        let user = try owner(context)
        let body = try context.object()
        let new = try body.text("new", bytesMax: BodyObject.passwordBytesMax)
        try accounts.checkLength(ofNew: new, field: "new")
        let old = try body.optionalPassword("old")
        let cluster = context.cluster
        // A hash takes a tenth of a second on the thread that all sign-ins share.
        try await cluster.pay(workUnits: 250)
        // The old password is optional, because a signed-in device can already add devices or delete the
        // account.
        if let old, let stored = try await cluster.credentials(of: user, from: context.clientAddress) {
            try accounts.admitGuess(from: context.clientAddress)
            guard try await accounts.passwords.isValid(old, for: stored) else {
                throw Refusal(.wrongCredentials, "the old password is wrong")
            }
        }
        let hash = try await accounts.passwords.hash(new)
        try await cluster.perform(.account(user, .login(.setPassword(hash, by: context.caller.device))))
    }

    /// Signs the device in before approving the link, so that the device's first request succeeds.
    private func approve(_ context: RestContext) async throws(Refusal) {
        let user = try owner(context)
        guard let code = LinkCode(percentDecoded(context.coreContext.parameters.get("code") ?? ""))
        else { throw Refusal(.notFound, "no device is waiting with this link code") }
        let link = try await context.cluster.request(.link(.look(code)))
        if let owner = link.user {
            if owner == user { return }
            throw Refusal(.gone, "another user has already approved this device")
        }
        let device = NewDevice(
            id: .random(), name: link.name, devicesMax: context.cluster.services.devicesMax, address: 0)
        try await context.cluster.perform(.account(user, .approveLink(device)))
        do throws(Refusal) {
            try await context.cluster.perform(.link(.approve(code, user, device.id)))
        } catch {
            try? await context.cluster.perform(.account(user, .revokeDevice(device.id)))
            throw error
        }
    }
}
