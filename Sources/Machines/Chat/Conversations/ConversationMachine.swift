import Model
import Vocabulary

/// One active conversation on its leader. Proposes sends in order of arrival, merges receipts, and gives a
/// retried send the first attempt's response. All other state is in the log, or is resent by clients.
package struct ConversationMachine: ActiveConversation {
    package let conversation: ConversationID
    private var sends: [SendKey: PendingSend] = [:]
    /// A group's rate limit.
    private var rate: TokenBucket?
    /// The receipts for the next flush.
    private var receipts: [UserID: MergedReceipt] = [:]
    /// Message changes in flight, each with the token of its first request.
    var changes: [MessageChangeRequest: UInt64] = [:]
    /// Changes of the disappearing time in flight, each with the token of its first request.
    var disappearing: [DisappearingRequest: UInt64] = [:]
    var lastUsed: Tick

    private struct SendKey: Hashable, Sendable {
        var sender: UserID
        var clientMessageID: ClientMessageID
    }

    private struct PendingSend: Sendable {
        var digest: UInt64
        var token: UInt64
    }

    private struct MergedReceipt: Sendable {
        var mark: ReceiptMark
        var token: UInt64
    }

    package init(conversation: ConversationID, now: Tick) {
        self.conversation = conversation
        lastUsed = now
    }

    /// Proposes a send. The retry of a stored send gets its response at once, and the retry of one in flight
    /// shares its response. Membership is checked only when the entry is applied, because this node may be a
    /// deposed leader with stale state.
    package mutating func send<View: StateView>(
        _ token: UInt64, _ request: SendRequest, refusalIfNew: Refusal? = nil, limits: Limits, now: Moment,
        reader: ChatReader<View>
    ) -> [ChatDirective] {
        lastUsed = now.tick
        let digest = request.payloadDigest
        let key = SendKey(sender: request.sender, clientMessageID: request.clientMessageID)
        if let pending = sends[key] {
            guard pending.digest == digest else { return [.respond(token, .refused(.duplicateMismatch))] }
            return [.share(token, with: pending.token)]
        }
        if let earlier = reader.earlierSend(
            conversation, sender: request.sender, clientMessageID: request.clientMessageID, digest: digest),
            !Mutant.plants(.dedupByClock)
        {
            return [.respond(token, OperationResponse(earlier))]
        }
        if let refusal = refusalIfNew ?? rateRefusal(request, limits, now: now.tick) {
            return [.respond(token, .refused(refusal))]
        }
        sends[key] = PendingSend(digest: digest, token: token)
        var command = SendCommand(conversation: conversation, request: request, digest: digest, at: now.wall)
        if request.media.isEmpty, !Mutant.plants(.dedupByClock) {
            command.checkedThrough = reader.view.head(of: conversation)
        }
        command.storesCompactly = request.type == .encrypted
        if Mutant.plants(.seqAtPropose) {
            let head = reader.conversation(conversation)?.head ?? .zero
            command.request.clientTimestamp = Timestamp(Int64(head.raw) + Int64(sends.count))
        }
        return [.propose(.sendMessage(command), for: [token])]
    }

    /// Applies a group's rate limit, which all members share. Retries of accepted sends never get here.
    private mutating func rateRefusal(_ request: SendRequest, _ limits: Limits, now: Tick) -> Refusal? {
        guard case .group = request.recipient, !request.isUnlimited else { return nil }
        var bucket = rate ?? TokenBucket(burst: limits.groupSendBurst, now: now)
        defer { rate = bucket }
        let retryAfter = bucket.takeOrRetryDelay(
            burst: limits.groupSendBurst, perSecond: limits.groupSendRatePerSecond, now: now)
        return retryAfter.map { milliseconds in
            Refusal(
                .rateLimited,
                "this group's limit of \(limits.groupSendRatePerSecond) messages per second was exceeded; retry later",
                retryAfterMilliseconds: milliseconds,
                details: [RefusalDetail("limit", .number(Int64(limits.groupSendRatePerSecond)))])
        }
    }

    package mutating func applied(_ outcome: MessageOutcome) {
        sends[SendKey(sender: outcome.sender, clientMessageID: outcome.clientMessageID)] = nil
    }

    package mutating func refused(_ send: SendCommand) {
        sends[SendKey(sender: send.request.sender, clientMessageID: send.request.clientMessageID)] = nil
    }

    /// Adds a receipt to the next flush. The request gets its response when the receipt is committed.
    package mutating func addReceipt(
        _ token: UInt64, user: UserID, status: ReceiptStatus, upTo seq: Seq, now: Moment
    ) -> [ChatDirective] {
        lastUsed = now.tick
        let none = ReceiptMark(conversation: conversation, user: user, delivered: .zero, read: .zero)
        let earlier = receipts[user]
        var merged = earlier ?? MergedReceipt(mark: none, token: token)
        if status == .delivered || !Mutant.plants(.readNotDelivered) {
            merged.mark.delivered = max(merged.mark.delivered, seq)
        }
        if status == .read { merged.mark.read = max(merged.mark.read, seq) }
        receipts[user] = merged
        return earlier.map { [.share(token, with: $0.token)] } ?? []
    }

    /// Takes the merged receipts for the partition's next batch, each with its token. Responds at once to
    /// those that would change nothing.
    package mutating func takeReceipts<View: StateView>(
        reader: ChatReader<View>
    ) -> (marks: [(ReceiptMark, UInt64)], responses: [ChatDirective]) {
        var marks: [(ReceiptMark, UInt64)] = []
        var responses: [ChatDirective] = []
        let record = reader.conversation(conversation)
        for user in receipts.keys.sorted() {
            guard let merged = receipts[user] else { continue }
            if let record, let member = reader.view.member(user, of: conversation, record),
                member.hasAlready(merged.mark, head: record.head)
            {
                responses.append(.respond(merged.token, .ok))
            } else {
                marks.append((merged.mark, merged.token))
            }
        }
        receipts.removeAll(keepingCapacity: true)
        return (marks, responses)
    }

    /// Whether the machine can be discarded: nothing is in flight, and it was unused for `milliseconds`.
    package func isIdle(now: Tick, after milliseconds: UInt64) -> Bool {
        sends.isEmpty && receipts.isEmpty && changes.isEmpty && disappearing.isEmpty
            && now.since(lastUsed) >= milliseconds
    }
}

extension ConversationMember {
    fileprivate func hasAlready(_ mark: ReceiptMark, head: Seq) -> Bool {
        let last = lastVisible(head: head)
        // A receipt beyond the last message may refer to a message that is still being committed.
        guard mark.delivered <= last else { return false }
        return delivered >= max(mark.delivered, mark.read) && read >= mark.read
    }
}
