import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// Tests single sign-on sessions. Each session at the identity provider has its own refresh token.
@Suite struct ProviderSessionTests {
    private let cluster = TestCluster()
    private let tablet = DeviceID(unchecked: "tablet")
    private let hour: UInt64 = 3_600_000

    private var devices: [DeviceID] { cluster.store(of: ann).reader.devices(of: ann).map(\.device) }
    private var isLapsed: Bool { cluster.store(of: ann).reader.view.login(ann)?.signOn?.isLapsed == true }
    private var tokens: [UInt8] {
        cluster.store(of: ann).reader.view.providerSessions(of: ann)?.sessions.flatMap(\.token) ?? []
    }

    private func device(_ id: DeviceID) -> NewDevice {
        NewDevice(id: id, name: "", devicesMax: 9, address: 0)
    }
    private func pass(_ milliseconds: UInt64) {
        cluster.now.wall = cluster.now.wall.advanced(by: milliseconds)
    }
    private func change(_ change: LoginChange) { _ = cluster.call(.login(ann, change)) }

    private func proof(_ token: UInt8?, identity: String = "identity") -> SignOnProof {
        SignOnProof(
            identity: .alias(hashing: identity), token: token.map { [$0] },
            renewAt: cluster.now.wall.advanced(by: hour), ageMaxMilliseconds: 100 * hour)
    }

    private func signOn(_ id: DeviceID, token: UInt8?, session: [UInt8]? = nil) {
        change(.sessions(.signOn(proof(token), session: session, ProfileChange(), device(id))))
    }

    private func take() -> Timestamp? {
        let result = cluster.call(.login(ann, .sessions(.takeRenewal(ageMaxMilliseconds: 100 * hour))))
        return if case .account(.login(.renewals(let lease, _)))? = result { lease } else { nil }
    }

    private func settle(_ lease: Timestamp, _ verdicts: [UInt8: TokenRenewal.Verdict]) {
        let renewals = verdicts.map { TokenRenewal(token: [$0], verdict: $1) }
        change(.sessions(.settle(lease: lease, renewals, renewAt: cluster.now.wall.advanced(by: hour))))
    }

    private func renew(_ verdicts: [UInt8: TokenRenewal.Verdict]) throws {
        pass(hour)
        settle(try #require(take()), verdicts)
    }

    @Test func endingAllSessionsDropsTheProvidersTokens() {
        signOn(phone, token: 1)
        signOn(laptop, token: 2)
        #expect(tokens == [1, 2])
        change(.endSessions)
        #expect(devices.isEmpty && tokens.isEmpty)
    }

    @Test func endingASessionSignsOutItsDeviceAndEndingTheLastSignsOutAll() throws {
        signOn(phone, token: 1)
        signOn(laptop, token: 2)
        _ = cluster.call(.account(ann, .signIn(device(tablet))))
        try renew([1: .renewed(token: [3]), 2: .ended])
        #expect(devices == [phone, tablet] && tokens == [3] && !isLapsed)
        try renew([3: .ended])
        #expect(devices == [] && tokens == [] && isLapsed)
    }

    @Test func deviceWhoseProviderTokenWasReplacedStaysUntilTheNewestSessionEnds() throws {
        signOn(phone, token: 1)
        signOn(laptop, token: 2)
        _ = cluster.call(.account(ann, .revokeDevice(laptop)))
        try renew([1: .replaced, 2: .renewed(token: [3])])
        #expect(devices == [phone] && tokens == [3])
        try renew([3: .replaced])
        #expect(devices == [] && isLapsed)
    }

    @Test(
        arguments: [
            [1: .excluded, 2: .renewed(token: [3])], [1: .foreign, 2: .ended],
        ] as [[UInt8: TokenRenewal.Verdict]])
    func userRemovedFromTheIdentityProviderIsSignedOutOnAllDevices(verdicts: [UInt8: TokenRenewal.Verdict])
        throws
    {
        signOn(phone, token: 1)
        signOn(laptop, token: 2)
        try renew(verdicts)
        #expect(devices == [] && isLapsed)
    }

    @Test func aProviderOutageSignsNobodyOutAndTheRenewalIsRetriedSoon() throws {
        signOn(phone, token: 1)
        try renew([:])
        #expect(take() == nil)
        pass(60_000)
        settle(try #require(take()), [1: .foreign])
        #expect(devices == [phone] && tokens == [1])
    }

    @Test func aSignInNeitherDelaysARenewalNorLosesItsResult() throws {
        signOn(phone, token: 1)
        pass(hour - 1)
        signOn(laptop, token: 2)
        pass(1)
        let lease = try #require(take())
        var hasty = proof(3)
        hasty.renewAt = cluster.now.wall
        for _ in 0..<2 { change(.sessions(.signOn(hasty, session: nil, ProfileChange(), device(tablet)))) }
        #expect(take() == nil)
        for _ in 0..<2 { settle(lease, [1: .renewed(token: [4]), 2: .ended]) }
        #expect(devices == [phone, tablet] && tokens == [4, 3])
    }

    @Test func devicesOfOneProviderSessionShareItsLatestRefreshToken() throws {
        signOn(phone, token: 1, session: [7])
        signOn(laptop, token: 2, session: [8])
        signOn(tablet, token: 3, session: [7])
        #expect(tokens == [2, 3])
        try renew([3: .ended])
        #expect(devices == [laptop])
    }

    @Test func endingALegacyProviderTokenSignsOutOnlyTheDeviceThatStoredItLast() throws {
        change(.signOn(proof(1), ProfileChange(), device(phone)))
        pass(1)
        change(.signOn(proof(2), ProfileChange(), device(laptop)))
        pass(1)
        signOn(tablet, token: 3)
        try renew([2: .ended])
        #expect(devices == [phone, tablet] && tokens == [3])
    }

    @Test func tokensAreRemovedWithTheirDeviceIdentityOrAccount() {
        signOn(phone, token: 1)
        _ = cluster.call(.account(ann, .revokeDevice(phone)))
        signOn(laptop, token: 2)
        signOn(tablet, token: nil)
        #expect(tokens == [2])
        change(.sessions(.link(proof(3, identity: "other"), session: nil, name: nil, tablet)))
        #expect(tokens == [3])
        _ = cluster.call(.account(ann, .erase))
        #expect(cluster.store(of: ann).ownedKeys == [Tables.user(ann)])
    }

    @Test func encodingsMatchTheGoldenFile() throws {
        let verdicts: [TokenRenewal.Verdict] = [.renewed(token: [9]), .ended, .replaced, .excluded, .foreign]
        let proof = SignOnProof(identity: bob, token: [1], renewAt: Timestamp(5), ageMaxMilliseconds: hour)
        let changes: [ProviderSessionChange] = [
            .signOn(proof, session: [2], ProfileChange(name: "Ann"), device(phone)),
            .link(proof, session: [3], name: "A", phone), .takeRenewal(ageMaxMilliseconds: hour),
            .settle(
                lease: Timestamp(7), verdicts.map { TokenRenewal(token: [4], verdict: $0) },
                renewAt: Timestamp(8)),
        ]
        let store = TestStore()
        var samples: [(name: String, bytes: [UInt8])] = []
        for change in changes {
            let command = Command.account(
                AccountCommand(user: ann, change: .login(.sessions(change)), at: Timestamp(6)))
            #expect(try Command.decode(Command.encode([command])) == [command])
            try store.apply(command)
            samples.append(("command", Command.encode([command])))
        }
        let key = Tables.providerSessions(ann)
        samples.append(("row", key + (try #require(store.value(of: key)))))
        let result = OperationResponse.account(.login(.renewals(lease: Timestamp(7), tokens: [[1], [2]])))
        #expect(try OperationResponse(decoding: result.encoded()) == result)
        samples.append(("result", result.encoded()))
        #expect(
            GoldenFile("provider-sessions", of: "data format", DataFormat.current).differences(samples) == [])
    }
}
