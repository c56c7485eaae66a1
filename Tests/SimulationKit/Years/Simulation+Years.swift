import Codec
import Consensus
import Health
import Membership
import Operations
import PeerProtocol
import Vocabulary

/// The state of the operator's long-term changes and mistakes. All times are in microseconds.
struct Years {
    /// After all nodes reboot, a majority must find each other within this time.
    static let reunion: UInt64 = 20_000_000
    /// A health verdict about a removed node expires within this time.
    static let verdictLife: UInt64 = 8_000_000

    /// Nodes that were removed but still run, with the times of their removal and their shutdown.
    var lingering: [Int: (since: UInt64, until: UInt64)] = [:]
    /// A replication factor below three was ordered, so a lost disk may lose data.
    var hasOrderedFewReplicas = false
    /// While set, the seed node `absent` stays down, and the others must find each other without it.
    var reunion: (absent: Int, since: UInt64)?
}

extension Simulation {
    /// Usually the first node has no seeds, and every later one has a single seed.
    func settings(ofNewNodeOn host: Int) -> SimulatedSettings {
        var seeds = Array(1...plan.hosts)
        if years != nil, random.chance(percent: 85) {
            let members = nodes.filter { $0.life != .gone && $0.identity.metadataReplica != nil }
            seeds = nodes.isEmpty ? [] : [members.randomElement(using: &random)?.host ?? 1]
        }
        return SimulatedSettings(seeds: seeds.map(SimulatedNode.address), limits: plan.chat.limits)
    }

    /// The host that a joining node contacts. If all its seeds are gone, the operator gives it a new one.
    func seed(of node: SimulatedNode) -> Int? {
        let hosts = node.settings.seeds.compactMap { hostOfAddress[$0] }.filter { host in
            host != node.host
                && self.hosts[host].map { self.node($0).identity.metadataReplica != nil } == true
        }
        if hosts.isEmpty { node.settings.seeds = settings(ofNewNodeOn: node.host).seeds }
        return hosts.randomElement(using: &random)
    }

    /// The oldest node that is another's seed.
    private var firstSeed: SimulatedNode? {
        let living = nodes.filter { $0.life != .gone }
        return living.first { seed in
            living.contains { $0 !== seed && $0.settings.seeds.contains(seed.address) }
        }
    }

    // MARK: Accidents

    func retireSeed() {
        guard let seed = firstSeed else { return }
        changeMembers(.decommissions, seed)
        if desiredStates[seed.id] == .leaving { count(.retiredSeeds) }
    }

    /// One node at a time restarts with a much shorter retention. Another member always has the right one.
    func mistypeRetention(of node: SimulatedNode) {
        let members = checker.metadata.members.values.filter {
            $0.state == .up && desiredStates[$0.node] == nil
        }
        guard members.count >= 2, !nodes.contains(where: { $0.hasTypo }) else { return }
        note("node \(node.number) gets a wrong retention")
        count(.mistypedSettings)
        node.settings.limits.retentionMilliseconds = 500
        node.hasTypo = true
        crash(node, isPowerLoss: false)
    }

    /// Fixes a mistyped retention on the only remaining member, where no longer retention would override it.
    private func correctLastMember() {
        let staying = checker.metadata.members.values.filter {
            ![.joining, .leaving, .left].contains($0.state)
        }
        guard staying.count == 1, case let last = node(staying[0].node), last.hasTypo else { return }
        note("node \(last.number) gets the right retention")
        last.settings.limits = plan.chat.limits
        last.hasTypo = false
        crash(last, isPowerLoss: false)
    }

    func changeReplicationFactor() {
        let state = checker.metadata
        // Detecting a diverged replica takes three voters, and detecting a wrong clock takes two.
        let lowest = plan.divergesStates ? 3 : plan.hasWrongClocks ? 2 : 1
        let factor = Int.random(in: lowest...5, using: &random)
        let change = MembershipChange(
            state, metadataVoters: checker.configuration(of: .metadata)?.voters.map(\.node) ?? [],
            down: Set(nodes.filter { !$0.isUp }.map(\.id)))
        let disks = state.members.mapValues { _ in MembershipChange.Disk(used: 0, spare: 0) }
        guard lost == nil, state.hasReachedFloor,
            let leader = leaderOfMetadata,
            change.refusal(ofReplicationFactor: factor, disks: disks) == nil
        else { return }
        note("operator: the replication factor is to be \(factor)")
        count(.replicationChanges)
        if factor < 3 { years?.hasOrderedFewReplicas = true }
        let command = MetadataCommand.setReplicationFactor(UInt32(factor))
        _ = leader.raft.propose(group: .metadata, command: command.encoded())
        pump(leader)
    }

    /// Returns whether a node that has just left keeps running for a while.
    func letLinger(_ node: SimulatedNode) -> Bool {
        guard years != nil, node.isRunning, random.chance(percent: 70) else { return false }
        count(.lingeringNodes)
        years?.lingering[node.number] = (now, now + UInt64.random(in: 1_000_000...15_000_000, using: &random))
        return true
    }

    // MARK: Oracles

    func tendYears() {
        for (number, time) in (years?.lingering ?? [:]).sorted(by: { $0.key < $1.key }) {
            let node = node(number)
            if now >= time.until || !node.isUp {
                years?.lingering[number] = nil
                retire(node)
                continue
            }
            if node.isRunning { announceLeaving(node) }
            if now - time.since > Years.verdictLife { checkSilence(of: node) }
        }
        if years != nil { correctLastMember() }
        checkReunion()
    }

    private func checkSilence(of removed: SimulatedNode) {
        guard let leader = leaderOfMetadata, leader.metadata.hasLeft(removed.id), leader !== removed else {
            return
        }
        for fault in leader.health.status.faults where ([fault.node] + fault.peers).contains(removed.id) {
            checker.fail("node \(removed.number) has left, and causes the fault \(fault.kind) (rule Y4)")
        }
    }

    /// Ends the faults. If `years` is set, all nodes first reboot, and the oldest seed node stays down.
    func endFaults() {
        guard years != nil else { return beginEnding() }
        network.stopFaults()
        let absent = firstSeed?.number ?? 0
        note("all nodes reboot, except node \(absent)")
        years?.reunion = (absent, now)
        for node in nodes {
            stop(node, isPowerLoss: false)
            (node.settings.limits, node.hasTypo) = (plan.chat.limits, false)
            replaceLostSeeds(of: node)
        }
        reviveAll()
    }

    /// Gives a new seed to a node whose seeds left before it learned of any other member.
    private func replaceLostSeeds(of node: SimulatedNode) {
        guard node.life != .gone, node.identity.metadataReplica != nil, node.storedMembers.isEmpty,
            node.metadata.members.isEmpty, !node.settings.seeds.isEmpty, seed(of: node) == nil,
            let member = nodes.first(where: { $0.life != .gone && !$0.metadata.members.isEmpty })
        else { return }
        note("node \(node.number) gets a new seed")
        node.settings.seeds = [member.address]
    }

    private func checkReunion() {
        guard let since = years?.reunion?.since, now - since > 500_000 else { return }
        let voters = checker.configuration(of: .metadata)?.voters.map { node($0.node) } ?? []
        let healthy = voters.filter { $0.isRunning && $0.swim != nil }
        let haveMet = healthy.contains { node in
            2 * healthy.count { node.swim?.record(of: $0.id)?.status.isPresent == true } > voters.count
        }
        if haveMet || 2 * healthy.count <= voters.count {
            if haveMet { count(.reunions) }
            years?.reunion = nil
            beginEnding()
        } else if now - since > Years.reunion {
            checker.fail(
                "nodes \(healthy.map(\.number)) are a healthy majority, and never meet again (rule Y1)"
            )
        }
    }
}
