import Model
import NIOConcurrencyHelpers
import NodeConfig
import Testing
import Vocabulary

@Suite struct PeoplePageTests {
    @Test(arguments: ["/v1/directory?limit=2", "/v1/users?query=p&limit=2"])
    func peopleWhomTheViewerBlocksDoNotShortenThePage(path: String) async throws {
        let people = (100..<140).map {
            UserProfile(
                user: UserID(unchecked: "p\($0)"), name: "P \($0)", about: nil, avatar: nil, version: 1)
        }
        try await GatewayRig.run(signUp: .open) { rig in
            rig.cluster.state.withLockedValue { state in
                state.stub = { operation in
                    switch operation {
                    case .batch(_, .read(.people(.find(let query)))):
                        .people(Array(people.prefix(query.limit)))
                    case .user(_, .read(.privacy(.sights(let users)))):
                        .privacy(
                            .sights(
                                users.map {
                                    PresenceVisibility(
                                        lastSeen: .everyone, online: .everyone, isBlocking: $0.text < "p120")
                                }))
                    default: nil
                    }
                }
            }
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                let response = try await client.request("GET", path, token: token)
                #expect(people.map(\.user.text).filter { response.body.contains($0) } == ["p120", "p121"])
            }
        }
    }
}
