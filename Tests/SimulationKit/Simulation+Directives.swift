import Chat
import Codec
import Consensus
import Membership
import PeerFrames
import PeerProtocol
import Shard
import Snapshots
import Storage
import Vocabulary

/// Checks and executes the directives of a shard's turn.
extension Simulation {
    func carryOutDirectives(of node: SimulatedNode) {
        let ports = node.ports
        for effect in exchange(&ports.directives, with: []) where checker.violations.isEmpty {
            if case .applied(let entries, let group, let before, let digest) = effect {
                applied(entries, of: group, after: before, digest: digest, on: node)
            } else if node.isUp, ports.failure == nil {
                carryOut(effect, of: node)
            }
        }
        switch ports.failure {
        case nil: break
        case .diverged(let divergence): diverged(divergence, on: node)
        case let failure?: checker.fail("node \(node.number) ends: \(failure)")
        }
    }

    func orFail(_ body: () throws -> Void) {
        do { try body() } catch { checker.fail("\(error)") }
    }

    /// Delivers the input after a random delay in microseconds, unless the process ends first.
    private func report(
        _ input: ShardInput, to node: SimulatedNode, after delay: ClosedRange<UInt64>, flushes: Bool = false
    ) {
        schedule(
            .input(input, node: node.number, boot: node.boots, flushes: flushes),
            after: .random(in: delay, using: &random))
    }

    private func carryOut(_ effect: SimulatedShardPorts.Directive, of node: SimulatedNode) {
        switch effect {
        case .append(let items, let sequence): append(items, sequence: sequence, on: node)
        case .applied: break
        case .flush(.compaction):
            // Entries that are applied during the flush are not part of it.
            flushStore(of: node)
            report(.flushed, to: node, after: 100...50_000)
        case .flush(.removal(let group)):
            scenario?.tombstones(self, node)
            report(.removed(group), to: node, after: 1_000...300_000, flushes: true)
        case .flush(.waitingReplica): break
        case .prefetch(let read):
            count(.coldReads)
            let isSlow = areFaultsOn && random.chance(percent: 10)
            report(.work(.prefetched(read)), to: node, after: isSlow ? 20_000...500_000 : 100...20_000)
        case .snapshot(let directive): orFail { try carryOut(directive, on: node) }
        case .frames(let frames, let peer): send(frames, from: node, to: peer)
        case .raft(let output): send(output, from: node)
        case .partitions(let output):
            checkReads(output, on: node)
            step(node) { $0.send(output) }
        case .leading(let group, let term):
            checkStart(of: group, term: term, on: node)
            noteGuessedTime(of: group, on: node)
            announce(group, term: term, on: node)
        case .notLeading(let group):
            node.leaders.withdraw(group, from: node.id)
            node.led[group] = nil
            interruptClients(of: group, on: node)
        case .publish(let metadata): publish(metadata, on: node)
        case .propose(let command): proposeMetadata(command.encoded(), from: node)
        case .compute(let plan):
            // A slow plan lets the cluster change while it is computed.
            let isSlow = areFaultsOn && random.chance(percent: self.plan.slowPlanPercent)
            report(.planned(plan.compute()), to: node, after: isSlow ? 100_000...3_000_000 : 50...3_000)
        case .copyFiles(let copy):
            // `MediaScenario` simulates the files themselves.
            report(.filesCopied(copy), to: node, after: 1_000...200_000)
        case .askClock(let peer):
            for other in peer.map({ [$0] }) ?? node.peers.sorted().map(SimulatedNode.id) {
                askClock(of: other, from: node)
            }
        case .event(let event): observe(event, on: node)
        case .call(let body): body()
        }
    }

    // MARK: Log and state

    private func append(_ items: [LogItem], sequence: UInt64, on node: SimulatedNode) {
        for item in items {
            checker.persisting(item)
            guard case .compacted(let group, let replica, let point) = item,
                let hosted = node.replicas[group],
                node.raft.replicaID(of: group) == replica
            else { continue }
            count(.compactions)
            checker.compacted(
                group: group, replica: replica, to: point.lastIncludedIndex,
                persisted: node.store.persistedApplied(group: group, generation: hosted.generation))
        }
        node.disk.append(items, sequence: sequence, at: now)
    }

    private func applied(
        _ entries: [LogEntry], of group: RaftGroupID, after before: LogIndex, digest: StateDigest?,
        on node: SimulatedNode
    ) {
        guard let position = node.raft.position(of: group), let last = entries.last else { return }
        note("\(node.number) applies \(group): \(entries.count) to \(last.index)")
        guard entries[0].index == before.next else {
            return checker.fail(
                "group \(group): node \(node.number) applies \(entries[0].index) after \(before)")
        }
        for entry in entries where checker.violations.isEmpty {
            var (hash, outcomes) = (checker.stateHash(group: group, at: entry.index), [CommandOutcome]())
            let isFirst = entry.index == checker.appliedIndex(group).next
            if isFirst {
                orFail {
                    let result = try reference.apply(entry, of: group)
                    (hash, outcomes) = (result.0.raw, result.1)
                }
                if let wrong = reference.overrun {
                    checker.fail("group \(group): entry \(entry.index): \(wrong) (B3)")
                }
            }
            checker.applied(
                entry, group: group, replica: position.replica, term: position.term, stateHash: hash,
                outcomes: outcomes)
            if isFirst, group == .metadata { checker.applied(reference.metadata, at: entry.index) }
        }
        if node.isUp { respondToClients(of: group, through: last.index, on: node) }
        guard group != .metadata, let digest else { return }
        check(StateMark(index: last.index, digest: digest), of: group, on: node)
        fingerprint = (fingerprint ^ digest.raw ^ UInt64(node.number)) &* 0x0000_0100_0000_01B3
    }

    private func check(_ mark: StateMark, of group: RaftGroupID, on node: SimulatedNode) {
        guard group != .metadata, mark.digest.raw != checker.stateHash(group: group, at: mark.index) else {
            return
        }
        checker.fail("group \(group): node \(node.number) has another state after \(mark.index) (I4)")
    }

    private func publish(_ metadata: ClusterMetadata, on node: SimulatedNode) {
        if reference.metadataByEpoch[metadata.epoch] != metadata {
            checker.fail("node \(node.number) has other metadata at epoch \(metadata.epoch) (I4)")
        }
        node.metadata = metadata
        node.inputs.append(.metadata(metadata))
        if let number = metadata.members[node.id]?.number, node.swim?.own.number != number {
            node.identity.number = number
            node.swim?.updateOwnRecord(number: number)
        }
        scenario?.metadataChanged(self, node)
    }

    private func carryOut(_ directive: SnapshotInbox.Directive, on node: SimulatedNode) throws {
        switch directive {
        case .send(let frame, let sender): send([.snapshot(frame)], from: node, to: sender)
        case .open(let copy, _): node.copies[copy.group, default: 0] += 1
        case .store(let content, let bytes, let copy):
            let pairs: [StatePair]
            switch content {
            case .rows(let rows): pairs = rows
            case .table(let piece):
                count(.tablePieces)
                pairs = try [StatePair](decoding: piece.bytes)
            }
            try node.store.ingest(pairs, group: copy.group, generation: copy.generation)
            report(.snapshotEvent(.stored(bytes: bytes)), to: node, after: 0...500)
        case .seal(let copy, let applied):
            try node.store.write(
                StateChanges(digest: node.store.digest(group: copy.group, generation: copy.generation)),
                group: copy.group, generation: copy.generation, applied: applied)
            report(.snapshotEvent(.durable(copy)), to: node, after: 1_000...60_000, flushes: true)
        case .discard(let copy): node.store.removeGeneration(group: copy.group, generation: copy.generation)
        }
    }

    // MARK: Raft

    private func send(_ output: RaftDirectives, from node: SimulatedNode) {
        for (to, messages) in output.messages {
            for message in messages {
                checker.sent(message)
                note("\(node.number) -> \(SimulatedNode.number(of: to)) \(message.summary)")
            }
            send(.raft(messages), from: node, to: to)
        }
        for (to, beat) in output.heartbeats { send(.heartbeat(beat), from: node, to: to) }
        for (to, ack) in output.heartbeatAcks { send(.heartbeatAck(ack), from: node, to: to) }
        for change in output.leadership {
            note("\(node.number) is \(change.role.rawValue) of group \(change.group) in term \(change.term)")
        }
    }

    /// Checks that a new leader starts its machines only after applying all entries of earlier terms.
    private func checkStart(of group: RaftGroupID, term: Term, on node: SimulatedNode) {
        guard group != .metadata, let applied = node.replicas[group]?.applied,
            let last = node.raft.entryTerm(of: group, at: applied), last < term
        else { return }
        checker.fail("group \(group): node \(node.number) serves term \(term) with the state of term \(last)")
    }

    /// Checks that a read sees every entry that any replica had applied before the read arrived (rule Q1).
    private func checkReads(_ output: PartitionDirectives, on node: SimulatedNode) {
        for (caller, response) in output.responses {
            guard let (group, floor) = node.readFloors.removeValue(forKey: caller), case .result = response,
                let applied = node.replicas[group]?.applied, applied < floor
            else { continue }
            checker.fail(
                "group \(group): node \(node.number) serves a read at \(applied), "
                    + "\(floor) was applied before it came (rule Q1)")
        }
    }

    private func observe(_ event: ShardEvent, on node: SimulatedNode) {
        switch event {
        case .created(let group, let replica, let configuration):
            checker.creating(group: group, replica: replica, configuration: configuration)
        case .elected(let group, let term):
            guard let status = node.raft.status(of: group) else { return }
            checker.elected(status.replica, group: group, term: term, firstIndex: status.firstIndex) {
                node.raft.entryTerm(of: group, at: $0)
            }
            checkElection(of: node, in: group)
            scenario?.elected(self, node, group)
        case .committed(let group, _, let outcomes):
            scenario?.chatApplied(self, node, group, outcomes.map(\.outcome))
        case .disputed(let dispute): disputed(dispute, on: node)
        case .coordinated(let command): coordinated(command, on: node)
        case .step(let assignment, let step):
            note("\(node.number) takes a step of a move: \(step)")
            scenario?.takesStep(self, node, assignment, step)
        case .moveUndone: count(.undoneMoves)
        case .snapshotResumed: count(.resumedSnapshots)
        case .snapshotInstalled(let copy, let mark, _, _):
            note("\(node.number) installs a snapshot of \(copy.group) at \(mark.index)")
            count(.snapshots)
            check(mark, of: copy.group, on: node)
        case .metadataGroup, .movesStuck, .snapshotSent: break
        }
    }

    /// Checks that a proposal agrees with the coordinator's current gossip, even if its plan is old.
    private func coordinated(_ command: MetadataCommand, on node: SimulatedNode) {
        note("\(node.number) coordinates: \(command)")
        func isAlive(_ member: NodeID) -> Bool { node.liveness[member]?.isAlive == true }
        switch command {
        case .setMemberState(let member, .dead) where isAlive(member):
            checker.fail(
                "the coordinator gives up node \(SimulatedNode.number(of: member)), which it holds alive")
        case .planMove(let partition, let target, _):
            count(.moves)
            let present = node.metadata.assignment(of: partition)?.nodesAfterMove ?? []
            if let dead = target.first(where: { !present.contains($0) && !isAlive($0) }) {
                checker.fail(
                    "the coordinator moves \(partition) to node \(SimulatedNode.number(of: dead)), which it holds dead"
                )
            }
        case .abortMove: count(.abortedMoves)
        default: break
        }
    }
}

extension RaftMessage {
    /// A trace line without the entries' contents.
    fileprivate var summary: String {
        let what: String =
            switch body {
            case .appendEntries(let previous, let entries, let commit):
                "append \(entries.count) after \(previous.index)@\(previous.term) commit \(commit)"
            default: "\(body)"
            }
        return "g\(group) r\(from)>r\(to) t\(term) \(what)"
    }
}
