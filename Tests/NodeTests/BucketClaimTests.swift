import Testing

@testable import Node

struct BucketClaimTests {
    /// Copies of one cluster that share a bucket. Each node polls once a second.
    private struct World {
        struct Copy {
            var nodes: [BucketClaim]
            var claims: [UInt64] = []
            var isRunning = true
            var hasOwned = false
        }

        var copies = [Copy(nodes: Array(repeating: BucketClaim(origin: .unrecorded), count: 3))]
        var published: UInt64?
        var isFull = false
        var writes = 0
        var second = 0
        var drawn: UInt64 = 0

        func ownerships(ofCopy copy: Int) -> Set<BucketClaim.Ownership> {
            Set(copies[copy].nodes.map(\.ownership))
        }

        func snapshot(_ origin: BucketClaim.Origin = .elsewhere) -> Copy {
            Copy(nodes: copies[0].nodes.map { _ in BucketClaim(origin: origin) }, claims: copies[0].claims)
        }

        mutating func run(_ seconds: Int) {
            for _ in 0..<seconds {
                second += 1
                for copy in copies.indices.reversed() where copies[copy].isRunning {
                    for node in copies[copy].nodes.indices { poll(copy: copy, node: node) }
                }
            }
        }

        private mutating func poll(copy: Int, node: Int) {
            drawn += 1
            let view = BucketClaim.View(
                published: published, committed: copies[copy].claims, leadsMetadata: node == 0)
            switch copies[copy].nodes[node].poll(view, now: .seconds(second), random: drawn) {
            case .propose(let claim, _)?: copies[copy].claims = Array((view.committed + [claim]).suffix(64))
            case .publish? where isFull: copies[copy].nodes[node].bucketFailed()
            case .publish(let claim)?: (published, writes) = (claim, writes + 1)
            case nil: break
            }
            if copies[copy].nodes[node].ownership == .owner { copies[copy].hasOwned = true }
        }
    }

    private var settled: World {
        var world = World()
        world.run(10)
        return world
    }

    @Test(arguments: [0, 60, 5_000]) func cloneNeverBecomesOwnerWhateverItsSnapshotTime(delay: Int) {
        for moment in 1...70 {
            var world = World()
            world.run(moment)
            var clone = world.snapshot()
            clone.nodes.append(BucketClaim(origin: .unrecorded))
            world.run(delay)
            world.copies.append(clone)
            world.run(100)
            #expect(world.ownerships(ofCopy: 0) == [.owner])
            world.copies[0].isRunning = false
            world.run(400)
            #expect(!world.copies[1].hasOwned && world.ownerships(ofCopy: 1) == [.displaced])
        }
    }

    @Test func bucketOwnershipResumesAtOnceAfterAProcessRestartAndFiveMinutesAfterAReboot() {
        var world = settled
        world.copies = [world.snapshot(.samePlace)]
        world.run(1)
        #expect(world.ownerships(ofCopy: 0) == [.owner])
        world.copies = [world.snapshot()]
        world.run(300)
        #expect(!world.copies[0].hasOwned)
        world.run(5)
        #expect(world.ownerships(ofCopy: 0) == [.owner])
    }

    @Test func hundredNodesShareOwnershipWithOneBucketWritePerMinute() {
        var world = settled
        world.copies[0].nodes += Array(repeating: BucketClaim(origin: .elsewhere), count: 100)
        world.run(20)
        #expect(world.ownerships(ofCopy: 0) == [.owner])
        world.writes = 0
        world.run(600)
        #expect((9...10).contains(world.writes))
    }

    @Test(arguments: [false, true]) func aClonedClusterDoesNotTakeOwnershipOfAFullOrEmptiedBucket(
        isEmptied: Bool
    ) {
        var world = settled
        world.copies.append(world.snapshot())
        world.isFull = true
        if isEmptied { world.published = nil }
        world.run(1_000)
        #expect(world.ownerships(ofCopy: 0) == [isEmptied ? .waiting : .owner])
        world.isFull = false
        world.run(10)
        #expect(world.ownerships(ofCopy: 0) == [.owner] && !world.copies[1].hasOwned)
    }

    @Test func aClusterLosesBucketOwnershipIfTheOwnerObjectIsCorrupt() {
        var world = settled
        world.published = OwnerObject(bytes: Array("{".utf8)).number
        world.run(1_000)
        #expect(world.ownerships(ofCopy: 0) == [.displaced])
    }

    @Test func ownerSeenRenewingCountsAsRunningDespiteOldClaimDate() {
        func hasStopped(after seconds: Int, hasSeenRenewal: Bool, isOldByDate: Bool) -> Bool {
            BucketClaim.hasOwnerStopped(
                unchanged: .seconds(seconds), hasSeenRenewal: hasSeenRenewal, isOldByDate: isOldByDate)
        }
        #expect(!hasStopped(after: 299, hasSeenRenewal: true, isOldByDate: true))
        #expect(!hasStopped(after: 299, hasSeenRenewal: false, isOldByDate: false))
        #expect(hasStopped(after: 300, hasSeenRenewal: true, isOldByDate: false))
        #expect(hasStopped(after: 0, hasSeenRenewal: false, isOldByDate: true))
    }
}
