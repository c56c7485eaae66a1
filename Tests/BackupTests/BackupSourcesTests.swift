import Backup
import Testing

struct BackupSourcesTests {
    private static func overview(_ replicas: [String]) -> BackupOverview {
        BackupOverview(
            cluster: "test", clusterID: "1",
            settings: ClusterSettings(
                partitionCount: 2, replicationFactor: 3, featureLevel: 9, accountKey: nil),
            partitions: [0, 1].map { .init(partition: $0, index: 1, leader: "a", replicas: replicas) },
            nodes: [])
    }

    private var sources = BackupSources(overview(["a", "b", "c"]))

    private func order(_ partition: UInt32, preferring preferred: String? = nil) -> [String] {
        sources.replicas(of: partition, preferring: preferred) { _ in true }
    }

    @Test func followersShareTheLoad() {
        #expect([order(0), order(1)] == [["b", "c", "a"], ["c", "b", "a"]])
        #expect(order(0, preferring: "a") == ["a", "b", "c"])
        #expect(sources.replicas(of: 0) { $0 != "b" } == ["c", "a"])
    }

    @Test mutating func aFailedNodeComesLastForEveryPartition() {
        sources.noteFailure(of: "b")
        #expect([order(0, preferring: "b"), order(1)] == [["c", "a", "b"], ["c", "a", "b"]])
    }

    @Test mutating func retriesTakeTurns() {
        var tried: [String] = []
        for _ in 0..<5 {
            tried.append(order(0)[0])
            sources.noteFailure(of: order(0)[0])
        }
        #expect(tried == ["b", "c", "a", "b", "c"])
    }

    @Test mutating func aMovedReplicaIsFound() {
        sources.update(Self.overview(["a", "c", "d"]))
        #expect(order(0) == ["c", "d", "a"])
    }
}
