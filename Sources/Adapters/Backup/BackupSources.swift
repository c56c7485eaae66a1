/// Chooses the nodes from which a backup reads a partition, so that it survives the loss of one (rule B7).
package struct BackupSources: Sendable {
    private var partitions: [UInt32: BackupOverview.Partition] = [:]
    /// The nodes whose requests have failed, the most recent one last.
    private var failed: [String] = []

    package init(_ overview: BackupOverview) { update(overview) }

    /// Adopts the present replicas, which may have moved since the run began.
    package mutating func update(_ overview: BackupOverview) {
        for partition in overview.partitions { partitions[partition.partition] = partition }
    }

    package mutating func noteFailure(of node: String) {
        failed.removeAll { $0 == node }
        failed.append(node)
    }

    /// The partition's replicas: `preferred`, then the followers, rotated by partition to spread the load, and then
    /// the leader. Nodes that have failed come last.
    package func replicas(
        of number: UInt32, preferring preferred: String? = nil, where isUsable: (String) -> Bool
    )
        -> [String]
    {
        guard let partition = partitions[number] else { return [] }
        let usable = partition.replicas.filter(isUsable)
        let followers = usable.filter { $0 != partition.leader }
        let turn = followers.isEmpty ? 0 : Int(number) % followers.count
        let all = Array(followers[turn...] + followers[..<turn]) + usable.filter { $0 == partition.leader }
        return ordered(all.filter { $0 == preferred } + all.filter { $0 != preferred })
    }

    /// Moves the nodes that have failed to the end, so that retries take turns among them.
    package func ordered(_ nodes: [String]) -> [String] {
        nodes.filter { !failed.contains($0) } + failed.filter(nodes.contains)
    }
}
