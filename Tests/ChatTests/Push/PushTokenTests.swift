import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// A push token belongs to the device that registered it last.
struct PushTokenTests {
    private static let count = 16
    private static let shared = PushRegistration.Target.fcm(token: "shared-secret")
    private static let done = OperationResponse.account(.done)
    private var cluster = TestCluster(partitions: count)

    init() {
        for user in [ann, bob, cat] { for device in [phone, laptop] { add(device, of: user) } }
    }

    private func add(_ device: DeviceID, of user: UserID) {
        let registration = RegisterDevice(user: user, device: device, devicesMax: 10, at: .zero)
        #expect(throws: Never.self) { try cluster.store(of: user).apply(.registerDevice(registration)) }
    }

    private func push(_ target: PushRegistration.Target = shared) -> PushRegistration {
        PushRegistration(target: target, content: .full, registeredAt: .zero)
    }

    private func claim(
        _ user: UserID, _ device: DeviceID = phone, _ target: PushRegistration.Target = shared
    ) -> Operation { .account(user, .claimPush(device, push(target))) }

    /// Stores a push registration as an earlier release did, without claiming its token in the index.
    private func storeOld(_ user: UserID, _ device: DeviceID = phone) throws {
        try cluster.store(of: user).apply(
            .account(AccountCommand(user: user, change: .setPush(device, push()), at: .zero)))
    }

    private func build(_ generation: UInt64 = 1) {
        for command in [IndexCommand.build(generation: generation), .buildPushTokens] {
            for place in cluster.partitions.indices {
                #expect(
                    (0..<6).contains { _ in cluster.call(.index(PartitionID(UInt32(place)), command)) == .ok }
                )
            }
        }
    }

    private var notified: [String] {
        [ann, bob, cat].flatMap { user in
            cluster.store(of: user).reader.pushRegistrations(of: user).map { "\(user) \($0.device)" }
        }
    }

    private var indexRows: [[UInt8]] {
        cluster.partitions.flatMap { $0.store.pairs(in: Tables.allIndexes) }.map { $0.key + $0.value }
    }

    private var holders: Int {
        cluster.partitions.flatMap(\.store.content.keys).count {
            if case .holder? = PushTokenRow(key: $0) { true } else { false }
        }
    }

    private func tokenPartition() throws -> Int {
        let token = try #require(PushToken(push()))
        return Int(PushTokenRow.holder(token, ann, phone).partition(count: Self.count).raw)
    }

    /// Lets time pass while one partition gets no index changes, and returns what was sent to it.
    @discardableResult
    private func advance(_ milliseconds: UInt64, without place: Int) -> [TestCluster.Packet] {
        var lost: [TestCluster.Packet] = []
        cluster.drops = { packet in
            guard case .request(let request) = packet,
                request.operation.partition(count: Self.count) == PartitionID(UInt32(place))
            else { return false }
            lost.append(packet)
            return true
        }
        cluster.advance(milliseconds)
        cluster.drops = { _ in false }
        return lost
    }

    @Test func tokenMovesToLatestRegistrationRegardlessOfClocks() throws {
        #expect(Set([cluster.index(of: ann), cluster.index(of: bob), try tokenPartition()]).count == 3)
        for (user, device) in [(ann, phone), (ann, laptop), (bob, phone), (bob, phone), (ann, phone)] {
            cluster.now.wall = Timestamp(cluster.now.wall.milliseconds - 1_000)
            #expect(cluster.call(claim(user, device)) == Self.done)
            #expect(notified == ["\(user) \(device)"] && holders == 1)
        }
        // Building the token index must cover every user, although some have already claimed their tokens.
        build()
        #expect(
            cluster.partitions.flatMap(\.store.content.keys).contains {
                PeopleIndex.rows(ofID: ann)[$0] != nil
            })
        #expect(notified == ["ann phone"])
    }

    private static let pairs: [(PushRegistration.Target, PushRegistration.Target, Bool)] = [
        (
            .apns(token: "ab", topic: nil, isSandbox: true),
            .apns(token: "AB", topic: "a.b", isSandbox: false), true
        ),
        (.fcm(token: "ab"), .fcm(token: "ab", isDataOnly: true), true),
        (.fcm(token: "ab"), .fcm(token: "AB"), false),
        (.fcm(token: "ab"), .apns(token: "ab", topic: nil, isSandbox: false), false),
        (
            .webpush(endpoint: "e", p256dh: [1], auth: [1]), .webpush(endpoint: "e", p256dh: [2], auth: [2]),
            true
        ),
        (.webhook(url: "u", secret: nil), .webhook(url: "u", secret: nil), false),
    ]

    @Test(arguments: pairs)
    func registrationsConflictOnlyWithTheSameProviderAndAddress(
        a: PushRegistration.Target, b: PushRegistration.Target, isSame: Bool
    ) {
        #expect(
            cluster.call(claim(ann, phone, a)) == Self.done && cluster.call(claim(bob, phone, b)) == Self.done
        )
        #expect(notified == (isSame ? ["bob phone"] : ["ann phone", "bob phone"]))
    }

    @Test func failedRegistrationDoesNotTakeTheToken() {
        _ = cluster.call(claim(ann))
        let tablet = DeviceID(unchecked: "tablet")
        #expect(cluster.call(claim(bob, tablet)) == .refused(.noSuchDevice))
        #expect(cluster.call(.account(ann, .setPush(tablet, push()))) == .refused(.noSuchDevice))
        #expect(notified == ["ann phone"])
    }

    @Test func repeatedRegistrationProposesOnlyItselfItsClaimAndAQueueTrim() {
        _ = cluster.call(claim(ann))
        cluster.advance(200)
        cluster.proposed = []
        _ = cluster.call(claim(ann))
        cluster.advance(200)
        // Three commands are expected: the registration, its claim, and the trimming of the index queue.
        #expect(cluster.proposed.count == 3)
    }

    @Test func registrationSucceedsWhileFormerOwnersPartitionIsDown() throws {
        _ = cluster.call(claim(ann))
        let request = cluster.submit(claim(bob))
        advance(100, without: cluster.index(of: ann))
        #expect(cluster.results[request] == Self.done && notified == ["ann phone", "bob phone"])
        cluster.failover(try tokenPartition())
        cluster.advance(100)
        #expect(notified == ["bob phone"])
    }

    @Test func delayedTokenEvictionDoesNotRemoveANewerRegistration() {
        _ = cluster.call(claim(ann))
        cluster.submit(claim(bob))
        let evictions = advance(100, without: cluster.index(of: ann))
        #expect(cluster.call(claim(ann)) == Self.done && evictions.count == 1)
        cluster.network += evictions
        cluster.advance(100)
        #expect(notified == ["ann phone"])
    }

    @Test func registrationFailsWhileTheTokenPartitionIsDownAndQueuesBoundedWork() throws {
        _ = cluster.call(claim(ann))
        for _ in 0..<12 {
            let request = cluster.submit(claim(bob))
            advance(1_600, without: try tokenPartition())
            #expect(cluster.results[request] == .refused(.pushTokenUnconfirmed))
        }
        #expect(cluster.store(of: bob).pairs(in: Tables.allIndexChanges).count == 8)
        #expect(cluster.call(claim(bob, laptop, .fcm(token: "another"))) == Self.done)
        cluster.failover(cluster.index(of: bob))
        cluster.advance(100)
        #expect(notified == ["bob phone", "bob laptop"])
    }

    @Test(arguments: 1...6) func concurrentClaimsWithLossesAndFailoversLeaveOneOwner(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let users = [ann, bob, cat]
        let places = users.map { cluster.index(of: $0) } + [try tokenPartition()]
        _ = cluster.call(claim(ann))
        cluster.chance = random.split()
        cluster.lossPercent = 30
        for _ in 0..<20 {
            for user in users where random.chance(percent: 50) {
                cluster.submit(claim(user, random.chance(percent: 50) ? phone : laptop))
            }
            for place in places where random.chance(percent: 25) { cluster.failover(place) }
            cluster.advance(50)
            #expect(!notified.isEmpty)
        }
        cluster.lossPercent = 0
        for place in places { cluster.failover(place) }
        cluster.advance(300)
        #expect(notified.count == 1 && holders == 1)
        #expect(cluster.partitions.allSatisfy { $0.store.pairs(in: Tables.allIndexChanges).isEmpty })
    }

    @Test(arguments: [
        AccountChange.removePush(phone, registeredUpTo: nil), .revokeDevice(phone), .erase,
        .claimPush(
            phone,
            PushRegistration(target: .webhook(url: "u", secret: nil), content: .full, registeredAt: .zero)),
    ])
    func indexStoresNoPlainTokenAndDropsUnregisteredDevice(change: AccountChange) {
        func rows(with text: String) -> Int { indexRows.count { $0.firstRange(of: Array(text.utf8)) != nil } }
        _ = cluster.call(claim(ann))
        #expect(rows(with: "ann") > 0 && rows(with: "secret") == 0)
        _ = cluster.call(.account(ann, change))
        cluster.advance(200)
        #expect(rows(with: "ann") == 0)
    }

    @Test(arguments: [true, false]) func tokenRegisteredByAnEarlierReleaseCanMoveToAnotherUser(
        isBuiltFirst: Bool
    ) throws {
        // These users sort before Ann, so the index build needs several steps to reach her devices.
        let neighbours = (0...).lazy.map { UserID(unchecked: "a\($0)") }
            .filter { [cluster] in cluster.index(of: $0) == cluster.index(of: ann) }
        for user in neighbours.prefix(70) { add(phone, of: user) }
        for user in [ann, cat] { try storeOld(user) }
        if isBuiltFirst {
            build()
            #expect(notified == ["ann phone", "cat phone"], "nothing proves which one is out of date")
        }
        #expect(cluster.call(claim(bob)) == Self.done)
        build()
        #expect(notified == ["bob phone"] && holders == 1)
        // This request comes from a gateway that has not learned of the new feature level yet.
        #expect(cluster.call(.account(ann, .setPush(phone, push()))) == Self.done)
        #expect(notified == ["ann phone"])
    }

    @Test mutating func tokenMovesAfterRestoreWithDifferentPartitionCount() {
        _ = cluster.call(claim(ann))
        cluster = TestCluster(restoring: cluster.partitions.map(\.store.content), into: 4)
        #expect(indexRows.isEmpty)
        build()
        #expect(notified == ["ann phone"])
        _ = cluster.call(claim(bob))
        #expect(notified == ["bob phone"])
    }

    @Test func outdatedTokenIndexAfterRecoveryDoesNotEvictTheCurrentOwner() throws {
        build()
        _ = cluster.call(claim(ann))
        let place = try tokenPartition()
        let earlier = cluster.partitions[place].store.content
        _ = cluster.call(claim(bob))
        cluster.advance(200)
        var state = StateTransaction(base: TestStore())
        for (key, value) in earlier { state.set(key, value) }
        cluster.partitions[place].store = TestStore()
        cluster.partitions[place].store.write(state.changes)
        cluster.failover(place)
        build(2)
        #expect(notified == ["bob phone"])
        _ = cluster.call(claim(cat))
        #expect(notified == ["cat phone"] && holders == 1)
    }

    @Test func theBytesNeverChange() throws {
        cluster.now.featureLevel = 9
        try storeOld(ann)
        let partition = PartitionID(UInt32(cluster.index(of: ann)))
        _ = cluster.call(.index(partition, .buildPushTokens))
        _ = cluster.call(claim(bob, phone, .fcm(token: "shared-secret", isDataOnly: true)))
        var samples = cluster.proposed.map { (name: "command", bytes: Command.encode([$0])) }
        for (place, partition) in cluster.partitions.enumerated() {
            let rows = partition.store.pairs(in: KeyRange(prefix: [Tables.Table.pushTokens.rawValue]))
            samples += rows.map { (name: "row of partition \(place)", bytes: $0.encoded()) }
        }
        #expect(
            GoldenFile("push-tokens", of: "feature level", 9).differences(
                samples)
                == [])
    }
}
