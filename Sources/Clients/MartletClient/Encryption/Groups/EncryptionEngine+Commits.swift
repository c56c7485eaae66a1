import EncryptionRules
import Foundation
import MartletMLS
import NIOHTTP1

/// Joins a conversation's MLS group, and keeps its leaves in line with the admitted users' devices.
extension EncryptionEngine {
    /// Commits whatever is due before this device may send.
    func prepare(_ chat: EncryptedChat) async throws -> EncryptedChat.Preparation {
        if let ready = chat.preparation, .now < ready.end, ready.basis == (chat.record, device.pins, changes),
            chat.group?.hasPendingProposals == false
        {
            return ready
        }
        chat.preparation = try await advance(chat, isSending: true)
        guard let ready = chat.preparation else {
            throw ClientError(.unavailable, "the group keeps changing; retry later")
        }
        return ready
    }

    /// Prepares for reading: follows the log, joins the group if needed, and renews the device's keys. A
    /// refusal only leaves messages unreadable. With `repairs`, a broken MLS group is replaced.
    func follow(_ chat: EncryptedChat, repairs: Bool = false, withMembers: Bool = false) async throws {
        do {
            let page = try await readLog(chat, withMembers: withMembers)
            guard let view = chat.view, view.isActive, device.isUnlocked, !isPushReader else { return }
            let isBroken = chat.record.brokenGeneration == page.epoch.generation
            if page.epoch.number == 0 || (isBroken && !repairs) {
                try await decide(in: chat) { try $0.catchUpIfEvicted(view: view, trust: &$1) }
            } else if isBroken || chat.record.isRenewalDue(goneUpTo: view.goneUpTo, now: now) {
                _ = try await advance(chat, isSending: true)
            } else if !chat.record.isInGroup || chat.record.epoch ?? .zero < page.epoch {
                _ = try await advance(chat, isSending: false)
            }
        } catch let error as ClientError where error.isRejection {}
    }

    private func advance(_ chat: EncryptedChat, isSending: Bool) async throws -> EncryptedChat.Preparation? {
        var hasRemoved = false
        let start = ContinuousClock.now
        for _ in 0..<GroupRecord.attemptsLimit {
            let changesBefore = changes
            let page = try await readLog(chat, withMembers: true)
            let view = page.view(peer: chat.state.peer)
            guard let proof = try ownProof() else { throw ClientError.locked }
            switch try await decide(
                in: chat, { $0.nextStep(view: view, device: proof, connection: connection, trust: &$1) })
            {
            case .fail(let refusal): throw ClientError(refusal)
            case .postPending: break
            case .startGeneration:
                guard isSending else { return nil }
                try await startGeneration(in: chat, view: view, as: proof)
            case .join:
                switch try await join(chat, page: page, as: proof) {
                case nil, .commit: break
                case .notInRoster where !isSending: return nil
                case .notInRoster(let wait) where .now < start + .milliseconds(wait):
                    try await Task.sleep(for: .seconds(1))
                case .notInRoster, .invalidGroup: try await startGeneration(in: chat, view: view, as: proof)
                }
            case .checkGroup:
                guard isSending, let group = chat.group else { return nil }
                let plan = try await decide(in: chat) {
                    try $0.planCommit(
                        view: view, leaves: group.leaves.map(\.summary),
                        hasProposals: group.hasPendingProposals,
                        proposedRemovals: group.proposedRemovals.compactMap { group.leaf(at: $0)?.key },
                        device: proof, now: now, trust: &$1)
                }
                if try await commit(plan, to: group, in: chat) { break }
                return EncryptedChat.Preparation(
                    view: page.fields, waiting: plan.waiting,
                    recipientDevices: plan.peer.flatMap { chat.trust.directory[$0]?.certifiedDeviceIDs },
                    end: .now + .milliseconds(plan.lifetime(afterRemoval: hasRemoved)),
                    basis: (chat.record, chat.trust.pins, changesBefore))
            }
            hasRemoved = hasRemoved || chat.record.pending?.removing.isEmpty == false
            try await postPending(in: chat)
        }
        return nil
    }

    private func startGeneration(in chat: EncryptedChat, view: GroupView, as proof: DeviceProof) async throws
    {
        let plan = try await decide(in: chat) {
            try $0.planGeneration(view: view, device: proof, now: now, trust: &$1)
        }
        let group = try MLSGroup(
            groupID: IDs.mlsGroup(conversationID: chat.id, generation: view.epoch.generation + 1),
            seed: Array(device.seed),
            now: Int64(serverTime / 1_000), using: &random)
        _ = try await commit(plan, to: group, in: chat)
    }

    /// Returns `nil` if the log must be read again.
    private func join(_ chat: EncryptedChat, page: LogPage, as proof: DeviceProof) async throws -> GroupRecord
        .JoinPlan?
    {
        guard let published = try await api.publication("group-info", of: chat.id) else {
            return .invalidGroup
        }
        guard published.position <= page.position else { return nil }
        guard let info = try? MLSGroupInfo(message: published.message), info.epoch == page.epoch.number,
            info.extensions.isEmpty,
            info.groupID == IDs.mlsGroup(conversationID: chat.id, generation: page.epoch.generation)
        else { return .invalidGroup }
        let (view, leaves) = (page.view(peer: chat.state.peer), info.leaves.map(\.summary))
        let plan = try await decide(in: chat) {
            try $0.planJoin(view: view, leaves: leaves, device: proof, trust: &$1)
        }
        if case .commit(let own) = plan {
            guard let made = try? MLSGroup.joinExternally(info, seed: Array(device.seed), using: &random)
            else { return .invalidGroup }
            setPending(own, made, peer: nil, in: chat)
        }
        return plan
    }

    /// Makes the plan's commit the pending one. Returns false if none is needed.
    private func commit(_ plan: CommitPlan, to group: MLSGroup, in chat: EncryptedChat) async throws -> Bool {
        var (plan, group, packages) = (plan, group, [DeviceProof: MLSValidPackage]())
        while case let devices = plan.devicesToClaim, !devices.isEmpty {
            for (device, bytes) in try await api.claimPackages(of: devices) {
                packages[device] = try? MLSValidPackage(message: bytes, now: Int64(serverTime / 1_000))
            }
            plan.take {
                packages[$0].map {
                    .init(signatureKey: $0.signatureKey, identity: $0.identity, size: $0.message.count)
                }
            }
        }
        while let own = try plan.commit(
            seed: Array(device.seed), formerKeys: keyring?.formerAccountKeys ?? [])
        {
            let removing = group.leaves.filter { own.removing.contains($0.key) }.map(\.index)
            if let made = try? group.commit(
                adding: own.adding.compactMap { packages[$0] }, removing: removing,
                inviteKeys: own.inviteKeys?.map(Base64URL.decode),
                authenticatedData: own.authenticatedData, updatePath: own.updatesPath,
                seed: Array(device.seed), using: &random)
            {
                // Keeps the advanced ratchet, because encrypting the commit has used one of its keys.
                if own.ending.number > 0 { chat.group = group }
                setPending(own, made, peer: plan.peer, in: chat)
                return true
            }
            var usable: [MLSValidPackage] = []
            for device in own.adding {
                if let package = packages[device], group.canAdd(package, besides: usable, removing: removing)
                {
                    usable.append(package)
                } else {
                    plan.leaveOut(device)
                }
            }
            if usable.count == own.adding.count {
                chat.record.markBroken()
                return true
            }
        }
        return false
    }

    private func setPending(
        _ own: OwnCommit, _ made: MLSPreparedCommit, peer: String?, in chat: EncryptedChat
    ) {
        var request: JSON = [
            "generation": JSON(own.ending.generation), "epoch": JSON(own.ending.number),
            "proofs": JSON(own.proofs),
        ]
        request["commit"] = JSON(bytes: made.message)
        request["group_info"] = JSON(bytes: made.groupInfo)
        request["welcome"] = made.welcome.map(JSON.init(bytes:)) ?? .null
        request["peer_id"] = JSON(own.ending.number == 0 ? peer : nil)
        chat.record.pending = own
        chat.state.pending = .init(
            request: request, tree: Data(made.next.epochState), ratchets: Data(made.next.messageState))
    }

    /// Only the log shows whether the commit took effect; the response is not trusted.
    private func postPending(in chat: EncryptedChat) async throws {
        guard chat.record.pending != nil, let pending = chat.state.pending else { return }
        let isFirst = !isKnownEncrypted(chat.id)
        noteEncrypted(chat.id)
        if isFirst { device.unannounced.insert(chat.id) }
        defer { if isFirst { scheduleUpkeep() } }
        try await save(chat)
        do {
            try await api.send(.POST, "/v1/conversations/\(chat.id)/encryption/commits", pending.request)
            if isFirst { try? await announceEncryption(of: chat.id) }
        } catch let error as ClientError where error.isRejection {
            if error.isStale { return }
            let page = try await readLog(chat)
            guard chat.record.pending.take() != nil else { return }
            if isFirst, !page.isEncrypted, chat.record.epoch == nil { device.encrypted[chat.id] = nil }
            throw error
        }

    }
}
