import Codec
import Model
import Testing
import Vocabulary

@testable import Chat

/// Tests restoring a backup through the Raft logs into a different number of partitions.
struct RepartitionTests {
    private let cluster = TestCluster(partitions: 8)
    private let people = (0..<12).map { UserID(unchecked: "user\($0)") }

    init() {
        for (number, user) in people.enumerated() {
            _ = cluster.call(.user(user, .write(.ensure)))
            _ = cluster.send(user, to: .user(people[(number + 1) % people.count]), "1", "from \(user)")
        }
        cluster.rest()
    }

    private var rows: [[[UInt8]: [UInt8]]] { cluster.partitions.map(\.store.content) }

    private func lists(_ cluster: TestCluster) -> [[String]] {
        people.map { cluster.rows(of: $0).map { "\($0.conversation) \($0.head) \($0.preview)" } }
    }

    @Test(arguments: [1, 2, 8, 64]) func repartitioningPreservesInboxesAndDuplicateDetection(count: Int) {
        let new = TestCluster(restoring: rows, into: count)
        #expect(lists(new) == lists(cluster))
        guard case .sent(let again)? = new.send(people[0], to: .user(people[1]), "1", "from user0"),
            case .sent(let next)? = new.send(people[0], to: .user(people[1]), "2")
        else { return #expect(Bool(false), "not sent") }
        #expect(again.duplicate && !next.duplicate)
    }

    @Test func aPartitionDoesNothingElseUntilItsRestoreHasFinished() {
        var request = request(ann, to: .user(bob), "short")
        request.expiresInMilliseconds = 100
        _ = cluster.call(.send(request))
        let new = TestCluster(restoring: rows, into: 16) { new, _ in
            new.proposed = []
            new.advance(1_000)
            #expect(new.proposed == [])
            #expect(new.send(ann, to: .user(bob), "early") == .refused(.restoring))
        }
        new.now.wall = cluster.now.wall
        new.advance(2_000)
        #expect(new.proposed.contains { if case .eraseByAge = $0 { true } else { false } })
    }

    @Test func lateRestoreStepsChangeNothing() {
        var steps: [Operation] = []
        let new = TestCluster(restoring: rows, into: 16) { steps = $1 }
        _ = new.send(people[0], to: .user(people[1]), "2")
        new.rest()
        let before = new.partitions.map(\.store.content)
        for step in steps { _ = new.call(step) }
        #expect(new.partitions.map(\.store.content) == before)
    }

    @Test func theMembersOfALargeGroupAreRestoredInSeveralSteps() throws {
        let members = (0..<1_500).map { UserID(unchecked: "m\($0)") }
        let store = TestStore()
        try store.apply(
            change(
                ann, .create(GroupCreation(name: "all", settings: GroupSettingsEdit(), members: members)),
                membersMax: 2_000))
        var transaction = StateTransaction(base: store)
        let restoration = Restoration(RestoreSettings(number: RestoreNumber(1), begun: .zero))
        let first = restoration.step(.members, from: nil, in: &transaction)
        let second = restoration.step(.members, from: first.next, in: &transaction)
        #expect(first.updates.count == 1_024)
        #expect((first.updates + second.updates).map(\.user).sorted() == (members + [ann]).sorted())
    }

    @Test func mergedPartitionsKeepTheHighestFileRevisionAndTheLatestClaim() throws {
        let store = TestStore()
        let claims = [AliasClaim(user: bob, at: Timestamp(9)), AliasClaim(user: cat, at: Timestamp(5))]
        for (revision, claim) in zip([UInt64(7), 3], claims) {
            let rows = [
                StatePair(key: Tables.fileRevision, value: revision.encoded()),
                StatePair(key: Tables.alias(ann), value: claim.encoded()),
            ]
            try store.apply(.restore(.rows(rows)))
        }
        #expect(store.number(Tables.fileRevision) == 7)
        #expect(store.claim(to: ann) == claims[0])
    }

    @Test(arguments: [FileLocation.disks, .bucket]) func filesGetTheLocationOfTheNewCluster(
        location: FileLocation
    ) {
        var beginning = NewUpload(
            owner: ann, salt: 4, size: 0, type: "a/b", name: nil, bytesPerUser: 1 << 20)
        beginning.isInBucket = location == .disks
        guard case .media(.file(let file, _))? = cluster.call(.media(.owner(ann), .write(.begin(beginning))))
        else {
            return #expect(Bool(false), "not begun")
        }
        let new = TestCluster(restoring: rows, into: 32, files: location)
        #expect(new.store(of: ann).file(file.id)?.location == location)
    }
}
