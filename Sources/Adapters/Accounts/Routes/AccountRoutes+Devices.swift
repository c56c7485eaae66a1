import ClientProtocol
import GatewayCore
import Hummingbird
import Model
import Requests
import Vocabulary

/// A user's own devices. A backend names the user with `?sender_id=`.
extension AccountRoutes {
    func addDevices(to router: Router<RestContext>) {
        router.get("/v1/users/me/devices") { request, context in
            let user = try await context.chargedUser(request)
            let (devices, signedOut) = try await context.cluster.request(.devices(of: user))
            let own = user == context.caller.user ? context.caller.device : nil
            return Response.json(.ok, RestResponse.devices(devices, signedOut: signedOut, own: own))
        }
        router.patch("/v1/users/me/devices/:id") { request, context in
            let device = try context.device("id")
            let name = try context.object().text("name", bytesMax: limits.deviceNameBytesMax)
            return try await change(device, .renameDevice(device, name: name), request, context)
        }
        router.delete("/v1/users/me/devices/:id") { request, context in
            let device = try context.device("id")
            return try await change(device, .revokeDevice(device), request, context)
        }
        router.put("/v1/users/me/devices/:id/push") { request, context in
            let device = try context.device("id")
            let registration = try context.object().pushRegistration()
            return try await change(device, .claimPush(device, registration), request, context)
        }
        router.delete("/v1/users/me/devices/:id/push") { request, context in
            let device = try context.device("id")
            return try await change(device, .removePush(device, registeredUpTo: nil), request, context)
        }
    }

    private func change(
        _ device: DeviceID, _ change: AccountChange, _ request: Request, _ context: RestContext
    ) async throws(Refusal) -> Response {
        try context.authorize(device)
        try await context.cluster.perform(.account(try await context.chargedUser(request), change))
        return Response.json(.ok, RestResponse.device(device))
    }
}
