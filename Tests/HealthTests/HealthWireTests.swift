import Codec
import Consensus
import GoldenKit
import Testing
import Vocabulary

@testable import Health

struct HealthWireTests {
    @Test func frameAndPolicyEncodingsAreStable() throws {
        let delay = Delay(lasting: 60, recent: 70)
        let link = HealthReport.Link(kind: .slowLink, peer: node(2), bootEpoch: 3, delay: delay)
        let report = HealthReport(
            node: node(1), bootEpoch: 2, links: [link], bestLink: 4, sync: delay, lag: delay, diskSpace: .low,
            led: [PartitionID(5)])
        let verdict = Verdict(
            coordinator: node(1), term: Term(2), number: 3,
            faults: Fault.Kind.allCases.map { Fault($0, node(2), peers: [node(3)], milliseconds: 4) },
            setAside: [
                SetAside(node: node(3), bootEpoch: 5, cause: .brokenLink, relapses: 1, healthyMilliseconds: 6)
            ], unavailable: 7, isSplit: true)
        var samples: [(name: String, bytes: [UInt8])] = []
        for frame in [
            HealthFrame.report(report), .verdict(verdict), .ping(sent: Tick(8)), .pong(sent: Tick(9)),
        ] {
            #expect(try HealthFrame(decoding: frame.encoded()) == frame)
            samples.append(("frame", frame.encoded()))
        }
        var state = HealthRig(3, featureMax: 8).state
        for command in [
            MetadataCommand.preferZone("z1"), .setHealing(false), .preferZone(nil), .setHealing(true),
        ] {
            _ = state.apply(command)
            #expect(try MetadataCommand(decoding: command.encoded()) == command)
            #expect(try ClusterMetadata(decoding: state.encoded()) == state)
            samples += [("command", command.encoded()), ("state", state.encoded())]
        }
        #expect(
            GoldenFile("health", of: "feature level", 8).differences(samples)
                == [])
    }

    @Test func rehearsalFlagAndBucketClaimsAreEncodedAndApplied() throws {
        var state = HealthRig(3, featureMax: 8).state
        var samples: [(String, [UInt8])] = []
        for command in [
            MetadataCommand.claimBucket(1, after: nil), .markRehearsal, .claimBucket(2, after: 1),
        ] {
            _ = state.apply(command)
            #expect(try MetadataCommand(decoding: command.encoded()) == command)
            #expect(try ClusterMetadata(decoding: state.encoded()) == state)
            samples += [("command", command.encoded()), ("state", state.encoded())]
        }
        #expect(
            GoldenFile("copies", of: "feature level", 8).differences(samples)
                == [])
        #expect(state.apply(.claimBucket(2, after: 1)) == .unchanged)
        #expect(state.apply(.claimBucket(3, after: 1)) == .refused(.stale))
        for claim in UInt64(3)...100 { _ = state.apply(.claimBucket(claim, after: claim - 1)) }
        #expect(state.bucketClaims == Array(37...100))
    }
}
