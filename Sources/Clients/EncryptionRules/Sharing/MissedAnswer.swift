/// Collects the keys that a member gets for a `MissedRequest`. This client never asks its user, so it leaves the
/// notes for the account's other devices where a key needs agreement.
package struct MissedAnswer: Sendable {
    /// The most seqs that one share spans, so that its recipient finds them within five pages.
    private static let span = 200

    enum Ruling: Equatable {
        case give, withhold, askUser, leave
    }

    /// The device whose key package to claim for `KeyShare.sealed`.
    package let standby: DeviceProof

    private let request: MissedRequest
    private let recipient: ShareRecipient
    private let me: String
    private let firstEpoch: Epoch
    private var given: [(seq: Int, item: KeyShare.Item)] = []
    private var needsAgreement = false
    private var leavesSome = false

    /// Call this after preparing the group. `firstEpoch` is the first that this device has been in there. Nil means
    /// that the member may get nothing yet: delete only the request's `overdueNoteIDs`.
    package init?(to request: MissedRequest, recipient: ShareRecipient, me: String, firstEpoch: Epoch) {
        guard request.userID != me, recipient.admissionSeq != nil, !recipient.hasOfferedKey,
            let standby = recipient.standby,
            standby.isStandby, standby.userID == request.userID, standby.accountKey == recipient.pinnedKey,
            standby.accountKey == recipient.keyInUse, standby.isCertified
        else { return nil }
        self.standby = standby
        self.request = request
        self.recipient = recipient
        self.me = me
        self.firstEpoch = firstEpoch
    }

    /// Call this for each body on the fetched messages, but only after a `show` function has accepted it. `seq` is
    /// that of the message.
    package mutating func add(_ body: OpenedBody, seq: Int) {
        switch ruling(on: body, seq: seq) {
        case .give:
            given.append(
                (
                    seq,
                    KeyShare.Item(
                        name: body.key.name, key: body.key.key, isOwn: body.doubt == nil,
                        expiresAt: body.expiresAt)
                ))
        case .withhold: break
        case .askUser: needsAgreement = true
        case .leave: leavesSome = true
        }
    }

    /// Call this for each fetched message whose key this device does not have.
    package mutating func addUnopened(seq: Int, sender: String) {
        if sender == me, request.covers(seq: seq) { leavesSome = true }
    }

    /// The shares to seal and post after the last message.
    package var shares: [KeyShare] {
        var shares: [KeyShare] = []
        for (seq, item) in given.sorted(by: { $0.seq < $1.seq }) {
            if let last = shares.indices.last, shares[last].keys.count < KeyShare.keyLimit,
                seq - shares[last].from < Self.span
            {
                shares[last].to = seq
                shares[last].keys.append(item)
            } else {
                shares.append(KeyShare(from: seq, to: seq, keys: [item]))
            }
        }
        return shares
    }

    /// The notes to delete once the server has stored all shares for the recipient.
    package func finishedNoteIDs(serverTime: Int) -> [String] {
        let isRecent = Milliseconds.between(request.oldestTime, and: serverTime) < 7 * Milliseconds.day
        return needsAgreement || (leavesSome && isRecent) ? request.overdueNoteIDs : request.noteIDs
    }

    /// The table "Missed messages" of docs/encryption-protocol/sharing.md, row by row.
    func ruling(on body: OpenedBody, seq: Int) -> Ruling {
        let key = body.key
        func isSent(since start: Epoch?) -> Bool {
            guard let start else { return true }
            return key.epoch.map { $0 >= start } ?? false
        }
        guard key.name.sender == me, key.conversationID == request.conversationID, body.doubt != .keysChanged,
            body.doubt != .notAdmitted,
            request.covers(seq: seq)
        else { return .withhold }
        let wasWaiting = body.payload.content?.waiting.contains(request.userID) ?? false
        let wasAdmitted = seq > (recipient.admissionSeq ?? .max) && isSent(since: recipient.admissionEpoch)
        let isMadeHere = key.origin == .own
        let isUndelivered = seq > request.range.deliveredSeq
        let isSinceBoth = isSent(since: firstEpoch) && isSent(since: recipient.since)

        if !wasWaiting, !wasAdmitted { return .withhold }
        if isMadeHere, isSinceBoth { return .give }
        if !isMadeHere, wasWaiting, recipient.since == nil, isUndelivered { return .give }
        if !isSinceBoth, isUndelivered { return .askUser }
        if !request.names(seq) || isMadeHere || !isSent(since: recipient.since) { return .withhold }
        if !key.isSecondHand, isSinceBoth, recipient.since == nil { return .askUser }
        return isUndelivered ? .askUser : .leave
    }
}
