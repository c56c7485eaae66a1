import Consensus
import Operations
import PeerProtocol
import Testing
import Vocabulary

@Suite struct MemberDirectoryTests {
    var state = ClusterMetadata(nodes: 3)
    var directory = MemberDirectory(of: node(1))

    func retention(own: UInt64) -> UInt64 {
        directory.deletionLimits(own: limits(retention: own), in: state).retentionMilliseconds
    }

    @Test mutating func addressesStayUntilGroupZeroRemovesTheMember() {
        directory.update(gossip: [record(1), record(2), record(3)], state)
        directory = MemberDirectory(of: node(1), stored: directory.entries)
        directory.update(gossip: [], ClusterMetadata())
        #expect(directory.addresses == ["h2:1", "h3:1"])
        directory.update(gossip: [record(2, boot: 2, host: "new")], state)
        directory.update(gossip: [record(2, boot: 1)], state)
        _ = state.apply(.expel(node(3)))
        directory.update(gossip: [record(3, boot: 5)], state)
        #expect(directory.addresses == ["new:1"])
    }

    @Test mutating func reportIsFetchedFromItsMemberOrFromPeersWhileItIsDown() {
        directory.update(gossip: [record(2)], state)
        let queries = directory.requests(in: state, alive: nodes(1, 2), now: .zero)
        #expect(queries.map(\.peer) == [node(2)] && queries.map(\.nodes) == [[node(2), node(3)]])
        directory.receiveReport(2, MemberReport(deletion: limits(retention: 0)))
        directory.receiveReport(3, MemberReport(deletion: limits(retention: 0)), from: 2)
        #expect(directory.addresses == ["h2:1", "h3:1"])
        #expect(directory.requests(in: state, alive: nodes(1, 2), now: Tick(60_000)).isEmpty)
        directory.update(gossip: [record(2, boot: 2)], state)
        #expect(
            directory.requests(in: state, alive: nodes(1, 2), now: Tick(60_000)).map(\.nodes) == [[node(2)]])
    }

    @Test mutating func mostCautiousDeletionLimitsOfAnyMemberApply() {
        directory.receiveReport(2, MemberReport(deletion: limits(retention: 90, devices: 20)))
        #expect(retention(own: 30) == 0)
        directory.receiveReport(3, MemberReport(deletion: limits(retention: 60)))
        #expect(
            directory.deletionLimits(own: limits(retention: 30, devices: 1), in: state)
                == limits(retention: 90, devices: 20))
        #expect(retention(own: 0) == 0)
        // Node 3 has restarted, perhaps with a different configuration.
        directory.update(gossip: [record(3, boot: 2)], state)
        #expect(retention(own: 30) == 0)
        _ = state.apply(.expel(node(3)))
        #expect(retention(own: 30) == 90)
    }

    @Test mutating func afterARestartAllPeersAreAskedAboutAMemberThatIsDown() {
        state = ClusterMetadata(nodes: 4)
        let short = MemberReport(deletion: limits(retention: 30))
        for number in 2...4 { directory.receiveReport(number, short) }
        directory = MemberDirectory(of: node(1), stored: directory.entries)
        directory.update(gossip: [record(2), record(3)], state)
        directory.receiveReport(4, short, from: 2)
        #expect(directory.requests(in: state, alive: nodes(1, 2, 3), now: .zero).map(\.peer) == [node(3)])
        #expect(retention(own: 30) == 0)
        directory.receiveReport(4, MemberReport(deletion: limits(retention: 90)), boot: 2, from: 3)
        #expect(directory.requests(in: state, alive: nodes(1, 2, 3), now: .zero).isEmpty)
        #expect(retention(own: 30) == 90)
    }

    @Test mutating func aMemberMissingFromStaleMetadataStillLimitsRetention() {
        directory.receiveReport(2, MemberReport(deletion: limits(retention: 0)))
        directory.update(gossip: [], state)
        for older in [ClusterMetadata(), ClusterMetadata(nodes: 1)] {
            state = older
            directory.update(gossip: [], state)
            #expect(retention(own: 30) == 0)
        }
    }

    @Test mutating func settingsWarningsListTheNodesThatDiffer() {
        let usual = MemberReport(
            fingerprints: ["auth.hs256_secret_file": "aa"], deletion: limits(retention: 0))
        directory.receiveReport(2, usual)
        directory.receiveReport(3, usual)
        #expect(directory.warnings(own: usual, in: state, alive: nodes(1)).isEmpty)
        var other = usual
        other.settings["accounts.sign_up"] = "open"
        other.fingerprints["auth.hs256_secret_file"] = "bb"
        directory.receiveReport(3, other, boot: 2)
        #expect(
            directory.warnings(own: usual, in: state, alive: nodes(1)).map(\.summary) == [
                "accounts.sign_up differs: the default on node1 and node2; 'open' on node3",
                "auth.hs256_secret_file differs: fingerprint aa on node1 and node2; fingerprint bb on node3",
            ])
    }
}
