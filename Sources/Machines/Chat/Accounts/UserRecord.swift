import Codec
import Model
import Vocabulary

/// A user's own row on the user's partition.
package struct UserRecord: Hashable, Sendable {
    package struct Device: Hashable, Sendable {
        package var id: DeviceID
        /// The device needs nothing from rows up to this version, apart from what its positions say.
        package var version: InboxVersion = .zero
        /// When the device was last connected or acknowledged something, to the minute. Shows which device was unused
        /// longest.
        package var usedAt: Timestamp
        /// Tokens that were issued up to this time are refused. The revocation itself is no longer listed.
        var revokedUntil: Timestamp?

        init(id: DeviceID, version: InboxVersion = .zero, usedAt: Timestamp) {
            self.id = id
            self.version = version
            self.usedAt = usedAt
        }
    }
    /// `nil` if others have written to the user, but the user has never connected.
    package var created: Timestamp?
    package var inboxVersion: InboxVersion = .zero
    package var lastSeen: Timestamp?
    /// When the account was deleted. Its id is never used again.
    package var erased: Timestamp?
    /// In the order of their registration.
    package var devices: [Device] = []
    /// The latest revocations, oldest first. Tokens that were issued earlier are no longer valid for these devices.
    package private(set) var revoked: [Revocation] = []
    /// The same for all devices that are not listed: the time of the latest lasting revocation that was
    /// forgotten. So every revocation stays in force, however many there are. At worst, a device needs a new
    /// token before it can connect again.
    private var othersRevokedUntil: Timestamp?
    /// A device has once registered for push, so the user has an outbox.
    package var hasPush = false

    package struct Revocation: Hashable, Sendable {
        package var device: DeviceID
        package var at: Timestamp
    }

    package init() {}

    package var isActive: Bool { created != nil && erased == nil }

    mutating func erase(at: Timestamp) {
        erased = at
        lastSeen = nil
        devices = []
        revoked = []
        othersRevokedUntil = nil
        hasPush = false
    }

    package func device(_ id: DeviceID) -> Device? { devices.first { $0.id == id } }

    /// - Parameter isLasting: whether revocations stay in force when there are too many to remember each one.
    mutating func revoke(_ device: DeviceID, at: Timestamp, isLasting: Bool = false) {
        devices.removeAll { $0.id == device }
        revoked.removeAll { $0.device == device }
        revoked.append(Revocation(device: device, at: at))
        guard revoked.count > ChatRules.revocationsMax else { return }
        let oldest = revoked.removeFirst()
        guard isLasting else { return }
        if let back = devices.firstIndex(where: { $0.id == oldest.device }) {
            devices[back].revokedUntil = max(devices[back].revokedUntil ?? oldest.at, oldest.at)
        } else {
            othersRevokedUntil = max(othersRevokedUntil ?? oldest.at, oldest.at)
        }
    }

    /// Adds a device that is new, or was removed before.
    mutating func add(_ device: DeviceID, at: Timestamp) {
        var device = Device(id: device, usedAt: at)
        device.revokedUntil = othersRevokedUntil
        devices.append(device)
    }

    /// Removes a device to make room for another.
    mutating func evict(at index: Int) -> DeviceID {
        let device = devices.remove(at: index)
        if let until = device.revokedUntil { othersRevokedUntil = max(othersRevokedUntil ?? until, until) }
        return device.id
    }

    /// Whether a revocation has ended a token that is bound to `device` and was issued at `issued`.
    package func isRevoked(_ device: DeviceID, issued: Timestamp) -> Bool {
        if revoked.contains(where: { $0.device == device && $0.at >= issued }) { return true }
        let known = self.device(device)
        return (known == nil ? othersRevokedUntil : known?.revokedUntil).map { $0 >= issued } ?? false
    }
}

extension UserRecord: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(created, inboxVersion, lastSeen, erased, devices, revoked)
        writer.write(hasPush)
        // Added later: a record without it keeps its old bytes.
        if othersRevokedUntil != nil || devices.contains(where: { $0.revokedUntil != nil }) {
            writer.write(tag: Self.revokedMark, othersRevokedUntil)
            for device in devices { writer.write(device.revokedUntil) }
        }
    }

    private static let revokedMark: UInt8 = 1

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        created = try reader.read()
        inboxVersion = try reader.read()
        lastSeen = try reader.read()
        erased = try reader.read()
        devices = try reader.read()
        revoked = try reader.read()
        hasPush = try reader.read()
        if reader.isAtEnd { return }
        let mark = try reader.u8()
        guard mark == Self.revokedMark else { throw .unknown(field: "user mark", value: UInt64(mark)) }
        othersRevokedUntil = try reader.read()
        for place in devices.indices { devices[place].revokedUntil = try reader.read() }
    }
}

extension UserRecord.Device: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(id, version, usedAt) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(id: reader.read(), version: reader.read(), usedAt: reader.read())
    }
}

extension UserRecord.Revocation: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(device, at) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(device: reader.read(), at: reader.read())
    }
}

/// The positions of one user's devices in one conversation.
///
/// A device without an entry has the position `acked`. Before `acked` moves, all known devices get an entry with its
/// old value. So a device that registers later starts after everything that others have acknowledged, and no known
/// device loses its position.
package struct PositionsRecord: Hashable, Sendable {
    /// The furthest position that any of the user's devices has acknowledged.
    package private(set) var acked: ConversationPosition = .start
    private var entries: [Entry] = []

    fileprivate struct Entry: Hashable, Sendable {
        var device: DeviceID
        var position: ConversationPosition
    }

    package init() {}

    package func position(of device: DeviceID) -> ConversationPosition {
        entries.first { $0.device == device }?.position ?? acked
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

    /// Moves `device` forward. `known` are the user's devices. Returns false if nothing has changed.
    mutating func acknowledge(
        _ device: DeviceID, _ position: ConversationPosition, known: [DeviceID]
    ) -> Bool {
        let before = self
        let moved = self.position(of: device).merged(with: position)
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
        // Entries are not needed for removed devices, and if they equal `acked`.
        entries.removeAll { !known.contains($0.device) || $0.position == acked }
        return self != before
    }
}

extension PositionsRecord: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(acked, entries) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        acked = try reader.read()
        entries = try reader.read()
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

    /// Whether both fields are at least those of `other`.
    package func covers(_ other: ConversationPosition) -> Bool { seq >= other.seq && rev >= other.rev }
}
