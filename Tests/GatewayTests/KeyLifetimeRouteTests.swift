import Model
import NIOConcurrencyHelpers
import NodeConfig
import Testing
import Vocabulary

@Suite struct KeyLifetimeRouteTests {
    @Test func keyLifetimeFieldsReachTheCluster() async throws {
        try await GatewayRig.run(signUp: .open) { rig in
            rig.cluster.state.withLockedValue { state in
                state.stub = { operation in
                    switch operation {
                    case .user(_, .write(.account(.signUp(let signUp)))):
                        .account(.signedIn(SignInGrant(device: signUp.device.id, used: 0)))
                    case .user(_, .read(.account)), .user(_, .write(.account)): .account(.done)
                    case .encryption(.write(.publish(let user, _, _))):
                        .encryption(.keys(KeyListing(user: user, account: nil, devices: [])))
                    case .encryption: .encryption(.records([]))
                    case .conversation(_, .write(.group)): .refused(Refusal(.forbidden, "no groups here"))
                    default: nil
                    }
                }
            }
            try await RawClient.connect(rig.port) { client in
                let created = try await client.request(
                    "POST", "/v1/accounts", body: #"{"request_id":"r","name":"Ann"}"#)
                let token = try #require(created.body.firstMatch(of: /"token":"(.*?)"/)).1
                let device = try #require(created.body.firstMatch(of: /"device_id":"(.*?)"/)).1
                let upload = #"{"signature_key":"AQ","lasting":true}"#
                let requests: [(String, String, String, Int)] = [
                    ("PUT", "/v1/users/me/devices/\(device)/key-packages", upload, 200),
                    ("POST", "/v1/users/me/archive/delete", #"{"ids":["AQ"]}"#, 204),
                    ("PUT", "/v1/users/me/standby", upload, 200),
                    ("POST", "/v1/groups", #"{"name":"club","encrypted":false}"#, 403),
                ]
                for (method, path, body, status) in requests {
                    let response = try await client.request(method, path, token: String(token), body: body)
                    #expect(response.status == status, "\(path)")
                }
            }
            let withNewFields = rig.cluster.operations.filter { operation in
                switch operation {
                case .encryption(.write(.publish(_, _, let upload))): return upload.isLasting
                case .encryption(.write(.deleteFromArchive)): return true
                case .conversation(_, .write(.group(let request))):
                    guard case .create(let creation) = request.change else { return false }
                    return creation.declinesEncryption
                default: return false
                }
            }
            #expect(withNewFields.count == 4)
        }
    }
}
