import Codec
import Consensus
import PeerFrames
import PeerProtocol
import Vocabulary

/// Group 0 on the shard that hosts it: applying, proposing and joining.
extension ShardHost {
    /// Makes this shard host the state machine of group 0. Call this after all shards have been restored.
    ///
    /// - Parameter replica: the replica ID that this node got when it joined.
    package mutating func hostMetadata(joining replica: ReplicaID?) {
        if replicas[.metadata] == nil, let replica {
            create(.metadata, replica: replica, configuration: .empty)
        }
        loadMetadata()
    }

    mutating func loadMetadata() {
        do {
            let view = ports.view(of: .metadata, generation: replicas[.metadata]?.generation ?? 0)
            let host = try MetadataHost(reading: view)
            metadataHost?.failPendingProposals()
            metadataHost = host
            if host.state.formation != nil { ports.publish(host.state) }
        } catch {
            end(.unreadableMetadata(error))
        }
    }

    mutating func apply(metadata entries: [LogEntry]) {
        guard var host = metadataHost, let hosted = replicas[.metadata], !entries.isEmpty else { return }
        let before = host.state.epoch
        var transaction = StateTransaction(base: ports.view(of: .metadata, generation: hosted.generation))
        for entry in entries {
            if case .command(let command) = entry.payload {
                do {
                    try host.apply(command, at: entry.index)
                } catch {
                    return end(.unreadableEntry(error, .metadata))
                }
            }
            if isCompared(at: entry.index, of: .metadata) {
                let digest = host.store(in: &transaction.changes)
                raft.recordState(group: .metadata, StateMark(index: entry.index, digest: digest))
            }
        }
        host.store(in: &transaction.changes)
        metadataHost = host
        write(transaction, of: entries, group: .metadata)
        if host.state.epoch != before { ports.publish(host.state) }
        serveApplied()
        coordinate()
    }

    mutating func proposeMetadata(
        _ command: [UInt8], respond: @escaping @Sendable (ControlResponse) -> Void
    ) {
        propose(metadata: command) { outcome, _ in
            switch outcome {
            case .applied, .unchanged: respond(.committed)
            case .refused(let refusal): respond(.refused("\(refusal)"))
            case nil: respond(.notLeader(hint: nil))
            }
        }
    }

    /// Admits a node, which becomes a member when the entry commits. The request is idempotent.
    mutating func admit(_ request: JoinRequest, respond: @escaping @Sendable (ControlResponse) -> Void) {
        guard request.featureMax >= FeatureLevel.floor else {
            return respond(
                .refused(
                    "this node is older than version \(FeatureLevel.floorVersion); upgrade it, then join again"
                ))
        }
        // It would receive replicas, and then exit at the first entry that it cannot read.
        guard request.featureMax >= replicas.featureLevel else {
            return respond(
                .refused(
                    "this node is too old for the cluster's feature level \(replicas.featureLevel); "
                        + "upgrade it, then join again"))
        }
        let profile = MemberProfile(
            node: request.node, name: request.name, zone: request.zone.isEmpty ? nil : request.zone,
            weight: request.weight, featureMax: request.featureMax)
        propose(metadata: MetadataCommand.addMember(profile).encoded()) { outcome, state in
            switch outcome {
            case .refused(let refusal): respond(.refused("\(refusal)"))
            case .applied, .unchanged:
                guard let member = state.members[request.node], let formation = state.formation else {
                    return respond(.refused("the cluster is not formed"))
                }
                respond(
                    .joined(
                        JoinResponse(
                            cluster: formation.cluster, number: member.number,
                            metadataReplica: member.metadataReplica)))
            case nil: respond(.notLeader(hint: nil))
            }
        }
    }

    private mutating func propose(
        metadata command: [UInt8],
        outcome: @escaping @Sendable (MetadataOutcome?, ClusterMetadata) -> Void
    ) {
        guard metadataHost != nil else { return outcome(nil, ClusterMetadata()) }
        switch raft.propose(group: .metadata, command: command) {
        case .success(let position): metadataHost?.waiting[position.index] = outcome
        case .failure: outcome(nil, ClusterMetadata())
        }
    }
}
