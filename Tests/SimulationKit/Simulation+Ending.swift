import Chat
import Consensus
import Health
import Membership
import Model
import PeerProtocol
import Placement
import Shard
import Storage
import Vocabulary

extension Simulation {
    /// Heals all faults, so that the cluster can converge.
    func beginEnding() {
        note("everything is healed")
        isEnding = true
        endingStart = now
        network.stopFaults()
        reviveAll()
    }

    /// Whether the liveness checks C1 to C6 hold. To save time, it checks only on every 256th event.
    var isConverged: Bool {
        guard isEnding, liveness == nil, eventCount % 256 == 0, now > endingStart + 500_000 else {
            return false
        }
        guard let reason = pendingConvergence() else { return true }
        // The reason at the deadline can be a brief one that hides the lasting one.
        note("not converged yet: \(reason)")
        return false
    }

    /// Returns why the cluster has not converged yet, or `nil` if it has. `butLastTurn` ignores the last
    /// presence test (`LastTurn`), which starts only after everything else has converged.
    func pendingConvergence(butLastTurn: Bool = false) -> String? {
        let living = nodes.filter { $0.life != .gone }
        if let down = living.first(where: { !$0.isRunning || $0.swim == nil }) {
            return "node \(down.number) is not up"
        }
        if let planted = states.planted { return "\(planted) has diverged and goes on (R4)" }
        if let client = clients.first(where: { $0.operation != nil }) {
            return "client \(client.number) waits for an answer"
        }
        if let (node, state) = desiredStates.min(by: { $0.key < $1.key }) {
            let name = checker.metadata.members[node]?.state.name ?? "no member"
            return "node \(SimulatedNode.number(of: node)) is \(name) and not done with \(state.name)"
        }
        return pendingMemberConvergence(among: living)
            ?? groups.lazy.compactMap { group in
                self.pendingConvergence(of: group, among: living).map { "group \(group): \($0)" }
            }.first
            ?? leftoverState(on: living)
            ?? pendingChatConvergence()
            ?? registrationsDiffer(on: living)
            ?? presenceDiffers(butLastTurn: butLastTurn)
    }

    /// Finds leftover rows of abandoned snapshots or removed replicas.
    private func leftoverState(on living: [SimulatedNode]) -> String? {
        for node in living {
            for (group, generation) in node.store.generations()
            where node.replicas[group]?.generation != generation {
                return "node \(node.number) keeps generation \(generation) of group \(group)"
            }
        }
        return nil
    }

    private func pendingMemberConvergence(among living: [SimulatedNode]) -> String? {
        let metadata = checker.metadata
        if let behind = living.first(where: { $0.metadata.epoch != metadata.epoch }) {
            return "node \(behind.number) has metadata of epoch \(behind.metadata.epoch)"
        }
        for node in living where metadata.members[node.id]?.state != .up {
            return "node \(node.number) is \(metadata.members[node.id]?.state.name ?? "no member")"
        }
        let present = Set(living.map(\.id))
        for node in living {
            let view = node.swim?.records ?? []
            let alive = Set(view.filter { $0.status == .alive }.map(\.node))
            let seeming = Set(view.filter { $0.status.isPresent }.map(\.node))
            if alive != present || seeming != present {
                return "node \(node.number) sees alive \(alive.sorted().map(SimulatedNode.number))"
            }
        }
        let liveness = Dictionary(
            uniqueKeysWithValues: present.map { ($0, Coordinator.Liveness(isAlive: true, since: .zero)) })
        let commands = coordinator.nextCommands(state: metadata, liveness: liveness, now: tick)
        if let next = commands.first { return "the coordinator would \(next)" }
        if let moving = metadata.partitions.firstIndex(where: { $0.move != nil }) {
            return "partition \(moving) is being moved: \(metadata.partitions[moving])"
        }
        let leaders = metadata.partitions.indices.map { index in
            living.first { $0.raft.isLeader(of: RaftGroupID(PartitionID(UInt32(index)))) }?.id
        }
        for node in living {
            if let fault = node.health.status.faults.first(where: {
                $0.kind != .probation || plan.awaitsProbation
            }) {
                return
                    "node \(node.number) reports \(fault.kind) on node \(SimulatedNode.number(of: fault.node))"
            }
        }
        let unfit = membersWithWrongClocks(among: living).union(living.flatMap(\.health.status.unfit))
        let transfers = coordinator.leaderTransfers(
            state: metadata, leaders: leaders, liveness: liveness, unfit: unfit)
        if transfers.contains(where: { unfit.contains($0.from) }) { return "an unfit node leads" }
        return LeaderPlacement.isUneven(leaders: leaders, eligible: present.subtracting(unfit))
            && !transfers.isEmpty ? "leaders are uneven" : nil
    }

    private func pendingConvergence(of group: RaftGroupID, among living: [SimulatedNode]) -> String? {
        let hosts = living.compactMap { node in
            node.raft.status(of: group).map { (node: node, status: $0) }
        }
        let leaders = hosts.filter { $0.status.isLeader }
        guard leaders.count == 1, let leader = leaders.first?.status else {
            return "\(leaders.count) leaders of "
                + "\(hosts.map { "\($0.node.number) \($0.status.role) \($0.status.term)" })"
        }
        guard leader.commitIndex == leader.lastIndex, !leader.isConfigurationInFlight else {
            return "committed \(leader.commitIndex) of \(leader.lastIndex), \(leader.progress)"
        }
        let wanted: Configuration
        if let partition = group.partition {
            wanted = Configuration(voters: checker.metadata.assignment(of: partition)?.voters ?? [])
        } else {
            wanted = checker.metadata.desiredMetadataConfiguration(current: leader.configuration)
        }
        guard leader.configuration == wanted,
            Set(hosts.map { $0.node.id }) == Set(wanted.allReplicas.map(\.node))
        else { return "\(leader.configuration) on \(hosts.map { $0.node.number })" }
        for host in hosts where host.status.lastApplied != leader.commitIndex {
            return "node \(host.node.number) has applied \(host.status.lastApplied) of \(leader.commitIndex)"
        }
        return nil
    }

    /// Checks that all replicas end with the same state, which matches what clients had acknowledged.
    func checkEnd() {
        let living = nodes.filter { $0.life != .gone }
        for group in groups {
            let hosts = living.filter { $0.replicas[group] != nil }
            let hashes = Set(
                hosts.map { node in
                    node.store.stateHash(group: group, generation: node.replicas[group]?.generation ?? 0)
                })
            if hashes.count > 1 {
                checker.fail("group \(group): the replicas' states differ at the end (C3)")
            }
            if group != .metadata, let node = hosts.first {
                let view = node.store.view(group: group, generation: node.replicas[group]?.generation ?? 0)
                var census = RowCensus()
                for row in view.pairs(from: [], to: [0xFF], limit: .max, reverse: false) { census.take(row) }
                if let complaint = census.gapReport { checker.fail("group \(group): \(complaint) (Y9)") }
                // Clients are not shown such a pin, but it would take one of the few places.
                for (id, known) in chat.checker.ledger.conversations.sorted(by: { $0.key < $1.key }) {
                    for seq in ChatReader(view).conversation(id)?.pins ?? []
                    where known.message(seq)?.fate.isDeleted == true {
                        checker.fail("the deleted message \(seq) of \(id) is still pinned")
                    }
                }
            }
        }
        for conversation in checker.model.conversations {
            let group = RaftGroupID(PartitionID.of(conversation, count: plan.partitions))
            for node in living where node.replicas[group] != nil {
                if let differs = historyDiffers(conversation, group: group, on: node) {
                    checker.fail("node \(node.number) has another history of \(conversation): \(differs)")
                }
            }
        }
        for sent in checker.model.acknowledged {
            let stored = checker.model.messages[sent.conversation] ?? []
            let place = Int(sent.seq.raw) - 1
            if place >= stored.count || stored[place] != sent.message {
                checker.fail("\(sent.message.id) was acknowledged and is not there once")
            }
        }
        checkChatAtEnd()
    }

    private func historyDiffers(_ conversation: ConversationID, group: RaftGroupID, on node: SimulatedNode)
        -> String?
    {
        let sent = checker.model.messages[conversation] ?? []
        let ledger = chat.checker.ledger[conversation]
        let gone = Int(ledger?.gone.raw ?? 0)
        let expected = sent.enumerated().dropFirst(gone).map { place, message in
            var now = message
            if let known = ledger?.message(Seq(UInt64(place) + 1)) {
                now.content = known.isGone(for: sent[0].sender) ? "" : known.currentContent
            }
            return now
        }
        let view = node.store.view(group: group, generation: node.replicas[group]?.generation ?? 0)
        var found: [ConversationModel.Message] = []
        var position = ConversationPosition.start
        while let user = sent.first?.sender {
            let query = CatchUpQuery(conversation: conversation, user: user, after: position, limit: 100)
            let response = ChatReader(view).hidingNothing.catchUp(query)
            guard case .success(let page) = response else { return "\(user) gets \(response)" }
            for message in page.messages {
                let next = Seq(UInt64(gone + found.count) + 1)
                guard message.seq == next else { return "\(message.seq) stands in the place of \(next)" }
                found.append(
                    ConversationModel.Message(
                        sender: message.sender, id: message.clientMessageID, content: message.content))
            }
            position = page.position
            if !page.hasMore { break }
        }
        if found.count != expected.count { return "\(found.count) messages, not \(expected.count)" }
        let wrong = zip(found, expected).enumerated().first { $0.element.0 != $0.element.1 }
        return wrong.map { "\(gone + $0.offset + 1) is \($0.element.0), not \($0.element.1)" }
    }
}
