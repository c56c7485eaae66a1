import Codec
import Model
import Vocabulary

/// The positions of one user's devices in one conversation.
///
/// A device without an entry has the position `acked`. Before `acked` moves, all known devices get an entry with its
/// old value. So a device that registers later starts after everything that others have acknowledged, and no known
/// device loses its position.
package struct PositionsRecord: Hashable, Sendable {
    /// The furthest position that any of the user's devices has acknowledged.
    package private(set) var acked: ConversationPosition = .start
    private var entries: [Entry] = []
    /// The user's `deviceEpoch` when `entries` were written. Removing a device leaves its entries, so those of a
    /// device that was added later belong to an earlier one with the same ID.
    private var epoch: UInt64 = 0

    fileprivate struct Entry: Hashable, Sendable {
        var device: DeviceID
        var position: ConversationPosition
    }

    package init() {}

    /// - Parameter user: is read only if the device has an entry.
    func position(of device: DeviceID, of user: @autoclosure () -> UserRecord?) -> ConversationPosition {
        guard let entry = entries.first(where: { $0.device == device }), let known = user()?.device(device),
            known.epoch <= epoch
        else { return acked }
        return entry.position
    }

    /// Removes a device's entry. Returns false if there was none.
    mutating func forget(_ device: DeviceID) -> Bool {
        let before = entries.count
        entries.removeAll { $0.device == device }
        return entries.count != before
    }

    /// Limits all positions to `head`. Returns whether that changed any.
    mutating func limit(to head: Seq) -> Bool {
        let before = self
        acked.seq = min(acked.seq, head)
        for place in entries.indices { entries[place].position.seq = min(entries[place].position.seq, head) }
        return self != before
    }

    /// Moves `device` forward. Returns false if nothing has changed.
    mutating func acknowledge(
        _ device: DeviceID, _ position: ConversationPosition, of user: UserRecord
    ) -> Bool {
        let before = self
        let known = user.devices.map(\.id)
        let moved = self.position(of: device, of: user).merged(with: position)
        for later in user.devices where later.epoch > epoch { _ = forget(later.id) }
        let furthest = acked.merged(with: position)
        if furthest != acked {
            for other in known where !entries.contains(where: { $0.device == other }) {
                entries.append(Entry(device: other, position: acked))
            }
        }
        if let index = entries.firstIndex(where: { $0.device == device }) {
            entries[index].position = moved
        } else if known.contains(device) {
            entries.append(Entry(device: device, position: moved))
        }
        acked = furthest
        // Drops the entries of removed devices, and those that equal `acked`.
        entries.removeAll { !known.contains($0.device) || $0.position == acked }
        epoch = entries.isEmpty ? 0 : user.deviceEpoch
        return self != before
    }
}

extension PositionsRecord: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(acked, entries)
        // Written only if set, so that other records keep their original encoding.
        if epoch > 0 { writer.write(epoch) }
    }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        acked = try reader.read()
        entries = try reader.read()
        if !reader.isAtEnd { epoch = try reader.read() }
    }
}

extension PositionsRecord.Entry: BinaryCodable {
    func write(into writer: inout ByteWriter) { writer.write(device, position) }
    init(from reader: inout ByteReader) throws(DecodingFailure) {
        device = try reader.read()
        position = try reader.read()
    }
}

extension ConversationPosition {
    /// The later of both values for each field.
    package func merged(with other: ConversationPosition) -> ConversationPosition {
        ConversationPosition(seq: max(seq, other.seq), rev: max(rev, other.rev))
    }

    package func covers(_ other: ConversationPosition) -> Bool { seq >= other.seq && rev >= other.rev }
}

extension Tables {
    static func positions(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        key(.positions, user, conversation)
    }

    static func positions(_ user: UserID) -> KeyRange { KeyRange(prefix: start(.positions, user).bytes) }
}

extension StateView {
    func positions(_ user: UserID, _ conversation: ConversationID) -> PositionsRecord? {
        record(Tables.positions(user, conversation))
    }
}

extension ChatReader {
    /// A device's committed position in a conversation.
    package func position(
        of device: DeviceID, of user: UserID, in conversation: ConversationID
    ) -> ConversationPosition {
        view.positions(user, conversation)?.position(of: device, of: view.user(user)) ?? .start
    }
}
