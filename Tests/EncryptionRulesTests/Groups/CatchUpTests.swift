import Testing

@testable import EncryptionRules

struct CatchUpTests {
    @Test func existingRejoinedAndNewDevicesReachTheSameState() throws {
        let (world, ann, bob, _) = try World.group()
        let dan = try world.device("dan")
        world.members.append("dan")
        try ann.decide(["admit": ["dan"], "remove": ["cat"], "timer": 86_400_000])
        try ann.prepare()
        try dan.decide(["admit": ["eve"]])
        bob.position = world.log.count
        let laptop = try world.device("ann", "laptop")
        for device in [laptop, bob, dan, ann] {
            try device.prepare()
            #expect(device.readers == ["ann", "bob", "dan", "eve"])
            #expect(device.record.state?.timer == 86_400_000)
        }
        // The laptop and Bob join. Bob then signs the whole state again, because he rejoins knowing of a
        // removal.
        #expect(world.log.dropFirst(4).map(\.summary.committer) == [laptop.key, bob.key, bob.key])
        #expect(laptop.trust.notices == [.readersAdded(["bob", "dan", "eve"], isFirstList: true)])
        #expect(bob.trust.notices == [.readersAdded(["dan", "eve"], isFirstList: false)])
    }

    @Test func joiningByWelcomeLooksUpOnlyTheSignerAndRejectsAReplay() throws {
        let (world, ann, bob, _) = try World.group()
        #expect(bob.queries == [.proofs, .directory(["ann"])])
        let again = try bob.record.welcomed(
            to: world.view.epoch, leaves: world.leaves, signer: ann.key, afterSeq: 0, now: 0,
            trust: &bob.trust)
        #expect(!again)
    }

    @Test func signedChangesReplayedInAnotherEpochAreIgnored() throws {
        let (world, ann, _, _) = try World.group()
        try ann.decide(["admit": ["eve"]])
        world.log[1].listed = ListedCommit(
            ending: world.view.epoch, afterSeq: 1, proofs: world.log[1].listed.proofs?.text)
        let laptop = try world.device("bob", "laptop")
        try laptop.prepare()
        #expect(laptop.readers == ["ann", "bob", "cat"])
    }

    @Test func aRemovedUserCannotAdmitAnybody() throws {
        let (world, ann, bob, cat) = try World.group()
        try ann.decide(["remove": ["cat"]])
        try cat.decide(["admit": ["cat", "eve"]])
        for device in [try world.device("bob", "laptop"), bob] {
            try device.prepare()
            #expect(device.readers == ["ann", "bob"])
        }
    }

    @Test func anEvictedDeviceCatchesUpWithoutAGroupToJoin() throws {
        let (world, ann, bob, cat) = try World.group()
        try ann.decide(["remove": ["bob"]])
        try bob.read()
        try ann.decide(["admit": ["bob", "dan"]])
        for device in [bob, cat] {
            device.record.dropGroup()
            try device.withLookups {
                try device.record.catchUpIfEvicted(view: world.view, trust: &device.trust)
            }
        }
        #expect(bob.readers == ["ann", "bob", "cat", "dan"])
        #expect(cat.readers == ["ann", "bob", "cat"])
        bob.record.departed(["dan"], isRemoved: true, seq: world.log.count + 1)
        #expect(bob.record.state?.former["dan"]?.isRemoved == true)
    }

    @Test(arguments: ["phone", "another"])
    func aReplacedAccountKeyIsTrustedOnlyFromAKnownDevice(name: String) throws {
        let (world, ann, _, _) = try World.group()
        try ann.decide(["admit": ["dan"]])
        let second = try world.device("ann", name, secret: 2)
        try second.prepare()
        try second.decide([
            "admit": ["eve"], "keys": [["user": "ann", "key": JSON(second.proof.accountKey)]],
        ])
        try world.device("ann", "third", secret: 3)
        let laptop = try world.device("bob", "laptop")
        try laptop.prepare()
        #expect(laptop.record.admits("dan"))
        #expect(laptop.record.admits("eve") == (name == "phone"))
    }

    @Test func changesSignedByAStandbyDeviceAreAcceptedOnlyByNewDevices() throws {
        let (world, ann, _, _) = try World.group()
        let standby = try world.device("bob", DeviceProof.standbyID)
        try ann.prepare()
        try standby.decide(["admit": ["eve"]])
        try ann.read()
        #expect(ann.readers == ["ann", "bob", "cat"])
        let laptop = try world.device("cat", "laptop")
        try laptop.prepare()
        #expect(laptop.readers == ["ann", "bob", "cat", "eve"])
    }

    @Test func anInviteLinkWorksUntilAMemberIsRemoved() throws {
        let (world, ann, bob, _) = try World.group()
        let secret = [UInt8](repeating: 7, count: 16)
        let key = try Proofs.Invite(secret: secret, joiner: ann.proof, conversationID: world.id).key
        try ann.decide(["links": [Link(key: key, tag: "tag", by: "ann", account: ann.proof.accountKey).json]])
        #expect(try bob.prepare().map(\.inviteKeys) == [[key]])
        world.members += ["dan", "eve"]
        try world.device("dan").prepare(inviteSecret: secret)
        let laptop = try world.device("cat", "laptop")
        try bob.read()
        #expect(bob.record.state?.admittedIn["dan"]?.by == "ann")
        #expect(try laptop.prepare().last?.decisions.keep == ["dan"])
        try ann.decide(["remove": ["cat"]])
        #expect(try bob.prepare().map(\.inviteKeys) == [[]])
        #expect(throws: GroupRefusal.notAdmitted) { try world.device("eve").prepare(inviteSecret: secret) }
    }

    @Test func aUserWhomNobodyCanAdmitStartsANewMLSGroup() throws {
        let world = try World.group().world
        world.members = ["dan"]
        let dan = try world.device("dan")
        #expect(try dan.prepare().map(\.ending) == [Epoch(generation: 2, number: 0)])
        #expect(dan.readers == ["dan"])
    }

    @Test func aNewDeviceAcceptsTheMembersThatAStandbyDeviceSigned() throws {
        let world = World()
        let standby = try world.device("ann", DeviceProof.standbyID)
        try standby.prepare()
        let laptop = try world.device("ann", "laptop")
        try laptop.prepare()
        #expect(laptop.readers == ["ann", "bob", "cat"])
    }

    @Test(arguments: [true, false]) func withholdingCommitsAdmitsNobodyToAGroup(isDirect: Bool) throws {
        let world = isDirect ? World(id: IDs.directConversation("ann", "bob")) : World()
        let ann = try world.device("ann")
        var view = world.view
        view.epoch = Epoch(generation: 1, number: 3)
        func start() throws -> OwnCommit? {
            try ann.finish(
                ann.withLookups {
                    try ann.record.planGeneration(
                        view: view, device: ann.proof, now: world.now, trust: &ann.trust)
                })
        }
        if isDirect {
            #expect(try start()?.firstState?.members.keys == ["ann", "bob"])
        } else {
            #expect(throws: GroupRefusal.notAdmitted) { try start() }
        }
    }

    @Test func afterMalformedProofsAJoinersRosterHasOnlyUsersWithMLSLeaves() throws {
        let world = World()
        let (ann, bob) = try (world.device("ann"), world.device("bob"))
        world.withoutPackages = ["bob"]
        try ann.prepare()
        func users() throws -> [String]? {
            try bob.withLookups {
                try Roster.joining(
                    world.leaves, in: world.view.epoch, scope: bob.record.scope, trust: &bob.trust)
            }?.users.keys.sorted()
        }
        #expect(try users() == ["ann", "bob"])
        var entry = world.log[0]
        entry.listed = ListedCommit(ending: world.view.epoch, afterSeq: 1, proofs: "{")
        world.log.append(entry)
        #expect(try users() == ["ann"])
    }
}
