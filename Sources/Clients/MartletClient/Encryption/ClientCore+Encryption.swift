import EncryptionRules
import NIOCore

/// Routes frames through the ``EncryptionEngine``, and holds back receipts for it.
extension ClientCore {
    /// Returns false if the event can go straight to the app.
    func intercept(_ event: Event, for engine: EncryptionEngine) -> Bool {
        switch event {
        case .connected(let welcome):
            lastSignal = Task { await engine.connected(welcome) }
            return false
        case .other("devices_changed", _): Task { await engine.accountChanged() }
        case .other("key_note", _): Task { await engine.scheduleUpkeep() }
        case .cursor, .caughtUp:
            lanes.append(cursor: event)
            lanes.takeCursors().forEach(deliver)
        case .message(let message): enqueue(.event(event), in: message.conversationID)
        case .receipt(let receipt): enqueue(.event(event), in: receipt.conversationID)
        case .group(let change): enqueue(.event(event), in: change.groupID)
        case .restored(let id, _):
            heldReceipts[id] = nil
            enqueue(.event(event), in: id)
        case .other(let type, let json) where ["update", "annotation", "gone"].contains(type):
            enqueue(.event(event), in: JSON(parsing: json)?["conversation_id"].text ?? "")
        default: return false
        }
        return true
    }

    func enqueue(_ item: UpdateQueue.Item, in conversationID: String) {
        if lanes.append(item, to: conversationID) { decryptNext(in: conversationID) }
        demandChanged()
        if lanes.count > EventLimits.hard, case .live(let connection) = phase { connection.close() }
    }

    func limitReceipts(in conversationID: String, to limit: Int?) {
        receiptLimits[conversationID] = limit.map { UInt64(clamping: $0) }
        for (status, seq) in heldReceipts.removeValue(forKey: conversationID) ?? [:] {
            mark(status, conversationID: conversationID, upTo: seq)
        }
    }

    private func decryptNext(in id: String, pause: Int64 = 250) {
        let batch = lanes.batch(of: id)
        guard let engine, !batch.isEmpty else { return }
        loop.nonisolated().makeFutureWithTask { [lastSignal] in
            await lastSignal?.value
            return try await engine.process(batch, in: id)
        }.assumeIsolated().whenComplete { result in
            switch result {
            case .success(let items):
                self.lanes.finish(batch.count, of: id)
                for item in items {
                    if case .event(let event) = item { self.deliver(event) }
                    if case .repeated(let message) = item { self.context.updates.append(repeated: message) }
                }
                self.lanes.takeCursors().forEach(self.deliver)
                self.decryptNext(in: id)
                self.demandChanged()
            case .failure(let error as ClientError) where error.refusal?.code == "store_damaged":
                self.finish(error)
            case .failure:
                _ = self.loop.scheduleTask(in: .milliseconds(pause)) {
                    self.decryptNext(in: id, pause: min(2 * pause, 5_000))
                }
            }
        }
    }
}
