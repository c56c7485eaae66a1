import Model
import NIOConcurrencyHelpers
import NodeConfig
import Testing
import Vocabulary

@testable import Accounts

@Suite struct LoginRouteTests {
    @Test func everydayAccountRequestsGetTheirStatuses() async throws {
        try await GatewayRig.run(signUp: .open) { rig in
            rig.cluster.state.withLockedValue { state in
                state.stub = { operation in
                    switch operation {
                    case .user(_, .read(.account(.credentials))): .account(.credentials(nil))
                    case .user(_, .read(.account(.login(.alias)))): .account(.login(.alias(nil)))
                    case .user(_, .read(.account(.login(.state)))): .account(.login(.state(LoginState())))
                    case .user(_, .write(.account(.login(.useReset)))): .refused(.resetLinkOver)
                    case .admin(.read(.access)): .admin(.access(UserAccess()))
                    case .user(_, .write(.account(.signUp(let signUp)))):
                        .account(.signedIn(SignInGrant(device: signUp.device.id, used: 0)))
                    case .user(_, .read(.account)), .user(_, .write(.account)): .account(.done)
                    default: nil
                    }
                }
            }
            let code = ResetLink(user: UserID(unchecked: "ann")).url(base: "").dropFirst("/#reset=".count)
            try await RawClient.connect(rig.port) { client in
                let created = try await client.request(
                    "POST", "/v1/accounts", body: #"{"request_id":"r","name":"Ann"}"#)
                let token = try #require(created.body.firstMatch(of: /"token":"(.*?)"/)).1
                for (method, path, body, status) in [
                    ("POST", "/v1/sessions", #"{"username":"Müller","password":"x"}"#, 401),
                    ("POST", "/v1/sessions/reset", #"{"code":"\#(code)"}"#, 410),
                    ("GET", "/v1/users/me/account", "", 200),
                    ("PUT", "/v1/users/me/password", #"{"new":"the first one"}"#, 204),
                ] {
                    let response = try await client.request(method, path, token: String(token), body: body)
                    #expect(response.status == status, "\(path)")
                }
            }
        }
    }
}
