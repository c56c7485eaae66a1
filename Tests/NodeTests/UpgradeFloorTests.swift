import Codec
import NodeConfig
import NodeCore
import PeerFrames
import PeerProtocol
import Testing
import Vocabulary

@testable import Node

struct UpgradeFloorTests {
    private func member(_ number: UInt64, version: String, status: MemberStatus = .alive) -> MemberRecord {
        MemberRecord(
            node: NodeID(high: 0, low: number), name: "node\(number)", status: status,
            incarnation: Incarnation(bootEpoch: 1),
            addresses: MemberAddresses(client: "", peer: "10.0.0.\(number):8411", admin: ""), version: version
        )
    }

    @Test(arguments: ["0.1.0", "0.4.0", "0.5.0", "0.5.12"])
    func tooOldPeerIsRefusedAndNamedInTheError(version: String) throws {
        let failure = try #require(UpgradeFloor.failure(for: member(2, version: version)))
        #expect(failure.exit == .badConfiguration)
        #expect(failure.description.contains("node2 at 10.0.0.2:8411 runs Martlet \(version)"))
    }

    @Test(arguments: ["0.6.0", SoftwareVersion.text, "0.10.0", "1.0.0", "", "0.3", "0.x.3.0", "0.3.0-test"])
    func aSupportedOrUnparsableVersionIsAccepted(version: String) {
        #expect(UpgradeFloor.failure(for: member(2, version: version)) == nil)
    }

    @Test(arguments: [MemberStatus.suspect, .dead, .left])
    func anOlderPeerThatMayHaveStoppedIsAccepted(status: MemberStatus) {
        #expect(UpgradeFloor.failure(for: member(2, version: "0.3.0", status: status)) == nil)
    }

    @Test func versionCheckIgnoresOtherMembersInAPeersResponse() throws {
        let (old, new) = (member(1, version: "0.5.0"), member(2, version: "0.6.0"))
        let response = ControlResponse.fullSync(
            GossipExchange.fullSync(sender: new.node, members: [new, old]).encoded())
        try UpgradeFloor.check(response, of: new.node)
        try UpgradeFloor.check(.fullSync([255]), of: old.node)
        #expect(throws: NodeFailure.self) { try UpgradeFloor.check(response, of: old.node) }
    }
}
