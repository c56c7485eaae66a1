/// Takes the facts for sharing from a conversation's state and pins. The functions throw `LookupNeeded`.
extension GroupRecord {
    /// Call this with a share that has opened, after reading the log.
    package func judge(_ share: KeyShare, signer: DeviceProof, in chat: ChatFacts, trust: inout Trust) throws
        -> ShareIntake.Verdict
    {
        var sender = KeySender(
            device: signer, account: signer.accountKey, standing: .unknown, isAdmitted: admits(signer.userID))
        // Attribution can change a pin, which a stranger's note must not do.
        if sender.isAdmitted {
            let attribution = try trust.attribute(signer)
            (sender.account, sender.standing) = (attribution.accountKey, attribution.authority)
        }
        return ShareIntake.judge(share, signer: sender, in: chat)
    }

    /// Call this after preparing the group. If it returns nil, delete only the request's `overdueNoteIDs`.
    package func answer(_ request: MissedRequest, trust: inout Trust) throws -> MissedAnswer? {
        let user = request.userID
        guard request.conversationID == scope.conversationID, admits(user), !intents.removing.contains(user),
            let firstEpoch
        else { return nil }
        try trust.requireDirectory(for: [user])
        let entry = trust.directory[user]
        let recipient = ShareRecipient(
            admissionSeq: scope.isDirect ? 0 : state?.members[user],
            admissionEpoch: scope.isDirect ? nil : state?.admittedIn[user]?.epoch,
            pinnedKey: trust.pins[user]?.key, hasOfferedKey: trust.pins[user]?.offered != nil,
            keyInUse: trust.keys[user]?.key,
            since: trust.keys[user]?.since,
            standby: entry?.devices(certificates: &trust.certificates).first(where: \.isStandby))
        return MissedAnswer(to: request, recipient: recipient, me: scope.me, firstEpoch: firstEpoch)
    }
}
