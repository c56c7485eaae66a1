import Codec
import Vocabulary

/// A user's own row on the user's partition.
package struct UserRecord: Hashable, Sendable {
    package struct Device: Hashable, Sendable {
        package var id: DeviceID
        /// The device has all inbox rows up to this version. Its position in a conversation may still lag.
        package var version: InboxVersion = .zero
        /// When the device was last connected or sent an acknowledgement, to the minute. Used to find the
        /// least recently used device.
        package var usedAt: Timestamp
        /// Tokens issued up to this time are refused. Set when the device's entry overflows from `revoked`.
        var revokedUntil: Timestamp?
        /// Whether a script uses the device; see `TemporaryDevices`.
        var isTemporary = false
        /// The user's `deviceEpoch` when the device was added.
        var epoch: UInt64 = 0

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
    /// While the user is online: the start of the `Leadership` during which they connected.
    var onlineUnder: Timestamp?
    /// When the account was deleted. Its ID is never reused.
    package var erased: Timestamp?
    /// The account was deleted, but its imported messages stay in their groups.
    var keepsImports = false
    /// In the order of their registration.
    package var devices: [Device] = []
    /// The latest revocations, oldest first. Tokens that were issued earlier are no longer valid for these devices.
    package private(set) var revoked: [Revocation] = []
    /// Tokens issued up to this time are refused for devices that are not in `devices`. It is the time of the
    /// latest lasting revocation dropped from `revoked`, so every revocation stays in force. At worst, a
    /// device needs a new token before it can reconnect.
    private var othersRevokedUntil: Timestamp?
    /// A device has registered for push at some time, so the user has a push outbox.
    package var hasPush = false
    /// The badge count for push notifications. Only users with push have it.
    var unread: UnreadTotal?
    var inboxIndexes = InboxIndexes.unreviewed
    /// How many devices were added since `SweepCommand.begin`.
    var deviceEpoch: UInt64 = 0

    package struct Revocation: Hashable, Sendable {
        package var device: DeviceID
        package var at: Timestamp
        /// The user or an operator chose to remove the device. Recorded since feature level 9.
        var isRemoval = false
    }

    package init() {}

    package var isActive: Bool { created != nil && erased == nil }

    mutating func erase(at: Timestamp) {
        erased = at
        lastSeen = nil
        onlineUnder = nil
        devices = []
        revoked = []
        othersRevokedUntil = nil
        hasPush = false
        unread = nil
    }

    package func device(_ id: DeviceID) -> Device? { devices.first { $0.id == id } }

    /// - Parameter isLasting: if the list overflows, the revocation that is dropped from it stays in force.
    mutating func revoke(_ device: DeviceID, at: Timestamp, isLasting: Bool = false, isRemoval: Bool = false)
    {
        devices.removeAll { $0.id == device }
        revoked.removeAll { $0.device == device }
        revoked.append(Revocation(device: device, at: at, isRemoval: isRemoval))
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
    mutating func add(_ device: DeviceID, at: Timestamp, isTemporary: Bool = false) {
        var device = Device(id: device, usedAt: at)
        device.isTemporary = isTemporary
        device.epoch = deviceEpoch
        device.revokedUntil = othersRevokedUntil
        devices.append(device)
    }

    mutating func evict(at index: Int) -> DeviceID {
        let device = devices.remove(at: index)
        if let until = device.revokedUntil { othersRevokedUntil = max(othersRevokedUntil ?? until, until) }
        return device.id
    }

    /// False if the device's session merely ended, or if the removal has been dropped from `revoked`.
    func wasRemoved(_ device: DeviceID) -> Bool { revoked.contains { $0.device == device && $0.isRemoval } }

    /// Whether a token that is bound to `device` and was issued at `issued` is revoked.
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
        // Written only if set, so that other records keep their original encoding.
        if othersRevokedUntil != nil || devices.contains(where: { $0.revokedUntil != nil }) {
            writer.write(tag: Self.revokedMark, othersRevokedUntil)
            for device in devices { writer.write(device.revokedUntil) }
        }
        if let onlineUnder { writer.write(tag: Self.onlineMark, onlineUnder) }
        if keepsImports { writer.write(tag: Self.importsMark) }
        if let unread { writer.write(tag: Self.unreadMark, unread) }
        if revoked.contains(where: \.isRemoval) {
            writer.write(tag: Self.removalsMark)
            for revocation in revoked { writer.write(revocation.isRemoval) }
        }
        if devices.contains(where: \.isTemporary) {
            writer.write(tag: Self.temporaryMark)
            for device in devices { writer.write(device.isTemporary) }
        }
        if deviceEpoch > 0 {
            writer.write(tag: Self.epochsMark, deviceEpoch)
            for device in devices { writer.write(device.epoch) }
        }
        switch inboxIndexes {
        case .unreviewed: break
        case .absent(let rows): writer.write(tag: Self.unindexedMark, rows)
        case .needed: writer.write(tag: Self.indexedMark)
        }
    }

    private static let revokedMark: UInt8 = 1
    private static let onlineMark: UInt8 = 2
    private static let importsMark: UInt8 = 3
    private static let unreadMark: UInt8 = 4
    private static let removalsMark: UInt8 = 5
    private static let temporaryMark: UInt8 = 6
    private static let unindexedMark: UInt8 = 7
    private static let indexedMark: UInt8 = 8
    private static let epochsMark: UInt8 = 12

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        created = try reader.read()
        inboxVersion = try reader.read()
        lastSeen = try reader.read()
        erased = try reader.read()
        devices = try reader.read()
        revoked = try reader.read()
        hasPush = try reader.read()
        while !reader.isAtEnd {
            switch try reader.u8() {
            case Self.revokedMark:
                othersRevokedUntil = try reader.read()
                for place in devices.indices { devices[place].revokedUntil = try reader.read() }
            case Self.onlineMark: onlineUnder = try reader.read(Timestamp.self)
            case Self.importsMark: keepsImports = true
            case Self.unreadMark: unread = try reader.read(UnreadTotal.self)
            case Self.removalsMark:
                for place in revoked.indices { revoked[place].isRemoval = try reader.read() }
            case Self.temporaryMark:
                for place in devices.indices { devices[place].isTemporary = try reader.read() }
            case Self.unindexedMark: inboxIndexes = try .absent(rows: reader.read())
            case Self.indexedMark: inboxIndexes = .needed
            case Self.epochsMark:
                deviceEpoch = try reader.read()
                for place in devices.indices { devices[place].epoch = try reader.read() }
            case let mark: throw .unknown(field: "user mark", value: UInt64(mark))
            }
        }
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

extension StateView {
    func user(_ user: UserID) -> UserRecord? { record(Tables.user(user)) }
}

extension StateTransaction {
    mutating func put(_ user: UserID, _ record: UserRecord) { set(Tables.user(user), record.encoded()) }
}

extension ChatRules {
    static let revocationsMax = 32
}
