import ClientProtocol
import Model
import Vocabulary

/// How far the user has received or read a conversation.
struct Receipt: Hashable, Sendable {
    var conversation: ConversationID
    var status: ReceiptStatus
    var seq: Seq
}

extension ClientSession {
    /// Handles a `status` frame (step 6 on the path of a message). The user's receipt also serves as this
    /// device's acknowledgement of the same messages.
    mutating func receipt(
        _ status: ReceiptStatus, _ target: ReceiptRequest.Target, ref: String?, now: Tick,
        out: inout [SessionDirective]
    ) {
        guard var receipt = resolve(status, target) else {
            let request = ReceiptRequest(user: identity.user, status: status, target: target)
            return perform(.receipt(request), .receipt(ref: ref, nil), out: &out)
        }
        if feeds[receipt.conversation]?.acknowledge(receipt.seq, isRead: status == .read) == true {
            isCursorDirty = true
            noteAck(receipt.conversation)
        }
        receipt.seq = feeds[receipt.conversation]?.lastHad(upTo: receipt.seq) ?? receipt.seq
        if let ref {
            // The client wants a response, so the receipt is sent at once. The response follows its commit.
            flush(now: now, out: &out)
            let request = ReceiptRequest(
                user: identity.user, status: status, target: .upTo(receipt.conversation, receipt.seq))
            return perform(.receipt(request), .receipt(ref: ref, receipt), out: &out)
        }
        let isNews = noteReceipt(receipt)
        guard isNews || !unflushedAcks.isEmpty else { return }
        let windowEnd = flushedAt.map { max(now, $0 + rules.mergeMilliseconds) } ?? now
        flushDue = min(flushDue ?? windowEnd, windowEnd)
    }

    /// Finds the conversation of a receipt by message id, if this session has seen a message of that conversation.
    private func resolve(_ status: ReceiptStatus, _ target: ReceiptRequest.Target) -> Receipt? {
        switch target {
        case .upTo(let conversation, let seq):
            return Receipt(conversation: conversation, status: status, seq: seq)
        case .message(let message):
            guard let conversation = conversations[message.raw.high] else { return nil }
            let seq = Self.seq(of: message)
            // Only messages that were written to the device are certain to exist.
            guard let feed = feeds[conversation], seq <= feed.written.seq, seq > .zero else { return nil }
            return Receipt(conversation: conversation, status: status, seq: seq)
        }
    }

    /// Merges a receipt with those that have not been sent yet. Returns false if it adds nothing.
    private mutating func noteReceipt(_ receipt: Receipt) -> Bool {
        if let feed = feeds[receipt.conversation] {
            let known = receipt.status == .read ? feed.read : max(feed.read, feed.delivered)
            guard receipt.seq > known else { return false }
            remember(receipt)
        }
        let place = unflushedReceipts.firstIndex {
            $0.conversation == receipt.conversation && $0.status == receipt.status
        }
        if let place {
            unflushedReceipts[place].seq = max(unflushedReceipts[place].seq, receipt.seq)
        } else {
            unflushedReceipts.append(receipt)
        }
        return true
    }

    private mutating func remember(_ receipt: Receipt) {
        switch receipt.status {
        case .delivered: feeds[receipt.conversation]?.delivered = receipt.seq
        case .read: feeds[receipt.conversation]?.read = receipt.seq
        }
    }

    mutating func noteAck(_ conversation: ConversationID, isUrgent: Bool = true) {
        if isUrgent { hasUrgentAck = true }
        if !unflushedAcks.contains(conversation) { unflushedAcks.append(conversation) }
    }

    /// Queues the acknowledgement of a message that this device sent. It is not urgent, so it waits longer.
    mutating func noteOwnAck(_ conversation: ConversationID, now: Tick) {
        noteAck(conversation)
        flushDue = flushDue ?? onBeat(now + rules.cursorMilliseconds)
    }

    /// Sends the merged acknowledgements, then the receipts.
    ///
    /// - Parameter isWhole: also sends `delivered` receipts that would otherwise wait for their next batch.
    mutating func flush(now: Tick, isWhole: Bool = true, out: inout [SessionDirective]) {
        flushDue = nil
        guard !unflushedAcks.isEmpty || !unflushedReceipts.isEmpty else { return }
        let next = deliveredAt.map { onBeat($0 + rules.deliveredMilliseconds) } ?? now
        let isEarly = !isWhole && next > now
        if isEarly, isBusy, unflushedReceipts.allSatisfy({ $0.status == .delivered }) {
            flushDue = next
            return
        }
        flushedAt = now
        if isWhole || hasUrgentAck { flushAcks(out: &out) }
        var receipts = unflushedReceipts.filter { !isImplied($0, by: unflushedReceipts) }
        unflushedReceipts.removeAll()
        if isEarly {
            unflushedReceipts = receipts.filter { $0.status == .delivered }
            receipts.removeAll { $0.status == .delivered }
            if !unflushedReceipts.isEmpty { flushDue = next }
        }
        if receipts.contains(where: { $0.status == .delivered }) {
            deliveredInARow =
                now < next + rules.deliveredMilliseconds ? min(deliveredInARow + 1, rules.busyBatches) : 1
            deliveredAt = now
        }
        for receipt in receipts {
            let request = ReceiptRequest(
                user: identity.user, status: receipt.status, target: .upTo(receipt.conversation, receipt.seq),
                mayWait: !isWhole)
            perform(.receipt(request), .receipt(ref: nil, receipt), out: &out)
        }
    }

    /// Whether messages keep arriving, so that acknowledgements wait for the next `delivered` batch.
    private var isBusy: Bool { rules.mayHoldAcks && deliveredInARow == rules.busyBatches }

    mutating func flushAcks(out: inout [SessionDirective]) {
        let acks = unflushedAcks.compactMap { conversation in
            feeds[conversation].map {
                DeviceAck(
                    user: identity.user, device: identity.device, conversation: conversation,
                    position: $0.acked)
            }
        }
        unflushedAcks.removeAll()
        hasUrgentAck = false
        if !acks.isEmpty { out.append(.performAndForget(.user(identity.user, .write(.deviceAcks(acks))))) }
    }

    /// `read` implies `delivered`.
    private func isImplied(_ receipt: Receipt, by receipts: [Receipt]) -> Bool {
        receipt.status == .delivered
            && receipts.contains {
                $0.conversation == receipt.conversation && $0.status == .read && $0.seq >= receipt.seq
            }
    }

    mutating func respondToReceipt(
        _ result: OperationResponse, ref: String?, receipt: Receipt?, now: Tick, out: inout [SessionDirective]
    ) {
        if case .ok = result {
            if let ref { out.append(.write(ServerFrame.ok(ref: ref))) }
            return
        }
        let refusal = Self.refusal(result)
        if let ref { return out.append(.refuse(RefusedFrame(refusal: refusal, ref: ref))) }
        guard let receipt, refusal.code.isTemporary else { return }
        // No error can be sent without a `ref`, so retry the receipt after a transient failure.
        unflushedReceipts.append(receipt)
        flushDue = flushDue ?? now + rules.retryMilliseconds
    }
}
