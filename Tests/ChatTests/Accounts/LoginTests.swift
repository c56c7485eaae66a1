import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// Usernames, reset links and single sign-on in the replicated state.
@Suite struct LoginTests {
    private let cluster = TestCluster()
    private let identity = UserID.alias(hashing: "identity")
    private let tablet = DeviceID(unchecked: "tablet")
    private let carl = UserID(unchecked: "carl")
    private let hour: UInt64 = 3_600_000

    private func device(_ id: DeviceID) -> NewDevice {
        NewDevice(id: id, name: "", devicesMax: 9, address: 0)
    }
    private func pass(_ milliseconds: UInt64) {
        cluster.now.wall = cluster.now.wall.advanced(by: milliseconds)
    }
    private func devices(_ user: UserID) -> [DeviceID] {
        cluster.store(of: user).reader.devices(of: user).map(\.device)
    }

    /// The code of the refusal, if any.
    @discardableResult
    private func change(_ user: UserID, _ change: LoginChange) -> RefusalCode? {
        perform(.login(user, change))
    }

    @discardableResult
    private func perform(_ operation: Operation) -> RefusalCode? {
        if case .refused(let refusal)? = cluster.call(operation) { refusal.code } else { nil }
    }

    @discardableResult
    private func signUp(_ user: UserID) -> RefusalCode? {
        let signUp = SignUp(
            id: SignUpID(high: 1, low: 1), profile: ProfileChange(name: "Lee"), password: nil,
            device: device(phone))
        return perform(.account(user, .signUp(signUp)))
    }

    private func state(_ user: UserID) -> LoginState? {
        if case .account(.login(.state(let state)))? = cluster.call(.login(user, .state)) {
            state
        } else {
            nil
        }
    }

    private func proof(token: UInt8?) -> SignOnProof {
        SignOnProof(
            identity: identity, token: token.map { [$0] }, renewAt: cluster.now.wall.advanced(by: hour),
            ageMaxMilliseconds: 10 * hour)
    }

    private func takeRenewal() -> (lease: UInt64, token: [UInt8]?)? {
        let result = cluster.call(.login(ann, .takeRenewal(ageMaxMilliseconds: 10 * hour)))
        return if case .account(.login(.renewal(let lease, let token)))? = result { (lease, token) } else {
            nil
        }
    }

    @Test(arguments: [
        ("Ben.Müller", "ben.muller"), ("BEN.MU\u{308}LLER", "ben.muller"), ("Ａｎｎ_1", "ann_1"),
        ("Straße", "strasse"), ("a@example.org", "a@example.org"), ("李明", "李明"), ("ИВАН", "иван"),
    ])
    func usernameKeysIgnoreCaseAccentsAndWidth(text: String, key: String) {
        #expect(Username(text)?.key == key)
    }

    @Test(arguments: [
        "", "a", "ann lee", ".ann", "@ann", "a/b", "<b>", "ann\u{200B}", "\u{3164}\u{3164}", "\u{301}\u{301}",
        "\u{430}nn", "ann\0", "😀😀", String(repeating: "a", count: 65),
    ])
    func invalidUsernamesAreRejected(text: String) { #expect(Username(text) == nil) }

    @Test func aUsernameAndAUserIDExcludeEachOther() {
        let claim = AliasClaim(user: ann, at: cluster.now.wall)
        signUp(ann)
        signUp(bob)
        #expect(change(bob, .swapAlias(from: nil, to: claim)) == .userExists)
        #expect(change(ann, .swapAlias(from: nil, to: claim)) == nil)
        #expect(change(carl, .swapAlias(from: nil, to: claim)) == nil)
        #expect(signUp(carl) == .userExists)
        #expect(perform(.account(carl, .reserveSpelling(UserID(unchecked: "Carl")))) == .userExists)
        let rival = AliasClaim(user: bob, at: cluster.now.wall)
        #expect(
            cluster.call(.login(carl, .swapAlias(from: nil, to: rival))) == .account(.login(.alias(claim))))
        change(carl, .swapAlias(from: claim, to: nil))
        #expect(signUp(carl) == nil)
    }

    @Test func anAbandonedUsernameClaimCannotBeConfirmedLater() throws {
        let username = try #require(Username("Kim"))
        let claim = AliasClaim(user: ann, epoch: 0, at: cluster.now.wall)
        signUp(ann)
        #expect(change(ann, .abandon(username, claim)) == .userExists)
        pass(30_000)
        #expect(change(ann, .abandon(username, claim)) == nil)
        change(ann, .setUsername(username, words: ["kim"], epoch: 0))
        #expect(state(ann)?.username == nil)
        change(ann, .setUsername(username, words: ["kim"], epoch: 1))
        #expect(state(ann)?.username == username)
        #expect(change(ann, .abandon(username, claim)) == .userExists)
    }

    @Test func aWordInBothNameAndUsernameStaysIndexedUntilBothChange() {
        func isIndexed() -> Bool { cluster.store(of: ann).value(of: Tables.name("lee", ann)) != nil }
        signUp(ann)
        change(ann, .setUsername(Username("lee"), words: ["lee"], epoch: 0))
        perform(.account(ann, .setProfile(ProfileChange(name: "Park"))))
        #expect(isIndexed())
        change(ann, .setUsername(nil, words: [], epoch: 1))
        #expect(!isIndexed())
    }

    @Test(arguments: [false, true]) func aNewPasswordCancelsTheResetLink(isUsed: Bool) {
        let (one, two) = (PasswordHash(salt: [1], hash: [1]), PasswordHash(salt: [2], hash: [2]))
        signUp(ann)
        let changes: [AccountChange] = [
            .login(.setPassword(one, by: phone)), .setPassword(two, replacing: one),
        ]
        for (place, newPassword) in changes.enumerated() {
            let digest = [UInt8(place)]
            change(ann, .offerReset(digest: digest))
            if isUsed { #expect(change(ann, .useReset(digest: digest, device(laptop))) == nil) }
            #expect(perform(.account(ann, newPassword)) == nil)
            #expect(change(ann, .useReset(digest: digest, device(laptop))) == .gone)
        }
        change(ann, .offerReset(digest: [9]))
        #expect(change(ann, .useReset(digest: [9], device(tablet))) == nil)
    }

    @Test func aSuspensionCancelsTheResetLink() {
        signUp(ann)
        change(ann, .offerReset(digest: [1]))
        #expect(perform(.admin(.write(.suspend(ann, reason: "stolen"), nil))) == nil)
        #expect(perform(.admin(.write(.unsuspend(ann), nil))) == nil)
        #expect(change(ann, .useReset(digest: [1], device(laptop))) == .gone)
    }

    @Test func aResetLinkSignsInOneDeviceWithinADay() {
        #expect(change(ann, .offerReset(digest: [1])) == .notFound)
        signUp(ann)
        change(ann, .offerReset(digest: [1]))
        change(ann, .offerReset(digest: [2]))
        #expect(change(ann, .useReset(digest: [1], device(laptop))) == .gone)
        pass(24 * hour - 1)
        #expect(change(ann, .useReset(digest: [2], device(laptop))) == nil)
        #expect(change(ann, .useReset(digest: [2], device(laptop))) == nil)
        change(ann, .offerReset(digest: [2]))
        #expect(change(ann, .useReset(digest: [2], device(tablet))) == .gone)
        #expect(devices(ann) == [phone, laptop] && state(ann)?.needsPassword == true)
        perform(.account(ann, .revokeDevice(laptop)))
        #expect(change(ann, .useReset(digest: [2], device(laptop))) == .gone)
        change(ann, .setPassword(PasswordHash(salt: [1], hash: [2]), by: phone))
        #expect(state(ann)?.needsPassword == false)
        change(ann, .offerReset(digest: [3]))
        pass(24 * hour)
        #expect(change(ann, .useReset(digest: [3], device(tablet))) == .gone)
    }

    @Test func providerTokenRenewalIsLeasedAndCannotUndoALaterSignIn() throws {
        signUp(bob)
        #expect(change(bob, .signOn(proof(token: 1), ProfileChange(), device(laptop))) == .userExists)
        change(ann, .signOn(proof(token: 1), ProfileChange(), device(phone)))
        #expect(takeRenewal() == nil)
        pass(hour)
        let first = try #require(takeRenewal())
        #expect(takeRenewal() == nil)
        pass(60_000)
        let second = try #require(takeRenewal())
        change(ann, .lapse(lease: first.lease))
        change(ann, .signOn(proof(token: nil), ProfileChange(), device(laptop)))
        change(ann, .lapse(lease: second.lease))
        #expect(devices(ann) == [phone, laptop])
        pass(hour)
        let third = try #require(takeRenewal())
        #expect(third.token == [1])
        change(ann, .offerReset(digest: [1]))
        change(ann, .lapse(lease: third.lease))
        #expect(change(ann, .useReset(digest: [1], device(laptop))) == .gone)
        let forOperator = cluster.call(.admin(.read(.user(ann))))
        #expect(
            { if case .admin(.user(let user))? = forOperator { user.isSignOnLapsed } else { nil } }() == true)
        #expect(devices(ann) == [] && state(ann)?.isLapsed == true)
        #expect(cluster.store(of: ann).reader.renewals(before: Timestamp(.max), limit: 9) == [])
    }

    @Test func sessionsEndAtTheirMaximumAge() throws {
        signUp(ann)
        pass(100 * hour)
        change(ann, .link(proof(token: nil), name: nil))
        pass(6 * hour)
        change(ann, .signOn(proof(token: nil), ProfileChange(), device(laptop)))
        pass(3 * hour)
        change(ann, .renewed(lease: try #require(takeRenewal()).lease, token: nil, renewAt: Timestamp(.max)))
        #expect(devices(ann) == [phone, laptop])
        pass(hour)
        change(ann, .renewed(lease: try #require(takeRenewal()).lease, token: nil, renewAt: Timestamp(.max)))
        // A linked device's maximum age counts from the user's latest sign-in at the identity provider.
        perform(.account(ann, .signIn(device(tablet))))
        #expect(devices(ann) == [laptop, tablet])
        pass(6 * hour)
        #expect(takeRenewal() == nil)
        #expect(devices(ann) == [] && state(ann)?.isLapsed == true)
    }

    @Test func erasureRemovesTheLoginRecord() {
        change(ann, .signOn(proof(token: 1), ProfileChange(name: "Ann"), device(phone)))
        change(ann, .setUsername(Username("kim"), words: ["kim"], epoch: 0))
        perform(.account(ann, .erase))
        #expect(cluster.store(of: ann).ownedKeys == [Tables.user(ann)])
        #expect(change(ann, .signOn(proof(token: 1), ProfileChange(), device(phone))) == .userExists)
    }

    @Test func encodingsMatchTheGoldenFile() throws {
        let username = try #require(Username("Kïm"))
        let claim = AliasClaim(user: ann, epoch: 2, at: Timestamp(5))
        let changes: [(UserID, LoginChange)] = [
            (username.alias, .swapAlias(from: nil, to: claim)),
            (ann, .signOn(proof(token: 1), ProfileChange(name: "Ann", words: ["ann"]), device(phone))),
            (ann, .setUsername(username, words: ["kim"], epoch: 0)), (ann, .abandon(username, claim)),
            (ann, .setPassword(PasswordHash(salt: [1], hash: [2]), by: phone)),
            (ann, .offerReset(digest: [3])),
            (ann, .useReset(digest: [3], device(laptop))), (ann, .link(proof(token: 4), name: "A")),
            (ann, .takeRenewal(ageMaxMilliseconds: 9)), (ann, .lapse(lease: 1)),
            (ann, .renewed(lease: 2, token: [5], renewAt: Timestamp(7))),
        ]
        let store = TestStore()
        var samples: [(name: String, bytes: [UInt8])] = []
        for (user, change) in changes {
            let command = Command.account(
                AccountCommand(user: user, change: .login(change), at: Timestamp(6)))
            #expect(try Command.decode(Command.encode([command])) == [command])
            try store.apply(command)
            samples.append(("command", Command.encode([command])))
        }
        let tables = [Tables.Table.profiles, .logins, .aliases, .renewals].map(\.rawValue)
        samples += store.content.filter { tables.contains($0.key[0]) }.map { ("row", $0.key + $0.value) }
            .sorted {
                $0.1.lexicographicallyPrecedes($1.1)
            }
        let results: [OperationResponse] = [
            store.reader.respond(to: .state, of: ann), store.reader.respond(to: .alias, of: username.alias),
            .account(.login(.renewal(lease: 1, token: [2]))),
            store.reader.respond(to: .renewals(before: Timestamp(8), limit: 1)),
        ]
        for result in results {
            #expect(try OperationResponse(decoding: result.encoded()) == result)
            samples.append(("result", result.encoded()))
        }
        let operations: [Operation] = [
            .login(ann, .state), .login(ann, .alias),
            .batch(PartitionID(1), .read(.people(.renewals(before: Timestamp(8), limit: 1)))),
        ]
        for operation in operations {
            var writer = ByteWriter(capacity: 64)
            operation.write(into: &writer)
            var reader = ByteReader(writer.bytes)
            #expect(try Operation(for: PartitionID(1), from: &reader) == operation)
            samples.append(("operation", writer.bytes))
        }
        let event = SessionPush.Event.passwordChanged(PasswordChange(at: Timestamp(6), device: phone))
        #expect(try SessionPush.Event(decoding: event.encoded()) == event)
        samples.append(("event", event.encoded()))
        let ending = Command.account(
            AccountCommand(user: ann, change: .login(.endSessions), at: Timestamp(6)))
        #expect(try Command.decode(Command.encode([ending])) == [ending])
        samples.append(("command", Command.encode([ending])))
        #expect(GoldenFile("logins", of: "data format", DataFormat.current).differences(samples) == [])
    }
}
