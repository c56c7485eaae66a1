import Consensus
import Operations
import PeerProtocol
import Testing
import Vocabulary

struct CompactionCoverageTests {
    private var cluster = ClusterMetadata(nodes: 4, factor: 1)

    /// Plans to move a partition to another node, and returns that node.
    @discardableResult
    private mutating func plan(_ index: Int) throws -> NodeID {
        let assignment = cluster.partitions[index]
        let target = try #require((1...4).map(node).first { !assignment.nodes.contains($0) })
        _ = cluster.apply(
            .planMove(PartitionID(UInt32(index)), target: [target], version: assignment.version))
        return target
    }

    @discardableResult
    private mutating func move(_ index: Int) throws -> NodeID {
        let target = try plan(index)
        let id = try #require(cluster.partitions[index].move?.id)
        _ = cluster.apply(.finishMove(PartitionID(UInt32(index)), move: id))
        return target
    }

    @Test func aSettledClusterNeedsOnePass() {
        var coverage = CompactionCoverage(cluster)
        #expect(coverage.passEnded(cluster) == .covered)
    }

    @Test mutating func aNewMemberIsInTheNextPass() {
        var coverage = CompactionCoverage(cluster)
        _ = cluster.apply(.addMember(profile(5)))
        #expect(coverage.passEnded(cluster) == .anotherPass)
        #expect(coverage.members.map(\.node) == (1...5).map(node))
        #expect(coverage.passEnded(cluster) == .covered)
    }

    @Test mutating func aMoveThatWasPlannedEarlierNeedsOneMorePass() throws {
        try plan(0)
        var coverage = CompactionCoverage(cluster)
        #expect(coverage.passEnded(cluster) == .anotherPass)
        #expect(coverage.passEnded(cluster) == .covered)
    }

    @Test mutating func anAbortedMoveNeedsAnotherPass() throws {
        var coverage = CompactionCoverage(cluster)
        try plan(0)
        _ = cluster.apply(.abortMove(PartitionID(0), move: try #require(cluster.partitions[0].move?.id)))
        #expect(coverage.passEnded(cluster) == .anotherPass)
        #expect(coverage.passEnded(cluster) == .covered)
    }

    @Test mutating func movesOfCleanPartitionsDoNotProlongTheRun() throws {
        var coverage = CompactionCoverage(cluster)
        try move(0)
        #expect(coverage.passEnded(cluster) == .anotherPass)
        try move(1)
        #expect(coverage.passEnded(cluster) == .covered)
    }

    @Test mutating func aPartitionThatKeepsMovingNamesItsLastNode() throws {
        var coverage = CompactionCoverage(cluster)
        for _ in 1..<CompactionCoverage.passesMax {
            try move(0)
            #expect(coverage.passEnded(cluster) == .anotherPass)
        }
        let last = try move(0)
        #expect(coverage.passEnded(cluster) == .missed([last]))
    }
}
