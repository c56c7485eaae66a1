import Codec
import Model
import Vocabulary

extension StateTransaction {
    mutating func apply(_ batch: DeviceAckBatch) {
        for ack in batch.acks { acknowledge(ack, at: batch.at) }
        for version in batch.versions {
            guard var record = user(version.user),
                let index = record.devices.firstIndex(where: { $0.id == version.device })
            else { continue }
            let before = record.devices[index]
            record.devices[index].version = max(before.version, version.version)
            record.devices[index].noteUse(at: batch.at)
            if record.devices[index] != before { put(version.user, record) }
        }
    }

    private mutating func acknowledge(_ ack: DeviceAck, at: Timestamp) {
        guard var record = user(ack.user), record.erased == nil else { return }
        var positions = positions(ack.user, ack.conversation) ?? PositionsRecord()
        if positions.acknowledge(ack.device, ack.position, of: record) {
            set(Tables.positions(ack.user, ack.conversation), positions.encoded())
        }
        guard let index = record.devices.firstIndex(where: { $0.id == ack.device }),
            record.devices[index].noteUse(at: at)
        else { return }
        put(ack.user, record)
    }
}

extension UserRecord.Device {
    /// Updates `usedAt`. Returns whether it changed and must be stored.
    @discardableResult
    fileprivate mutating func noteUse(at: Timestamp) -> Bool {
        // Temporary devices are evicted by last use, and many can run in a minute, so they need exact times.
        guard at.since(usedAt) >= (isTemporary ? 1 : ChatRules.deviceUseMilliseconds) else { return false }
        usedAt = at
        return true
    }
}

extension ChatRules {
    /// The use of a device is recorded at most this often.
    static let deviceUseMilliseconds: Int64 = 60_000
}
