import Codec
import Model
import Vocabulary

/// Keys of the MLS delivery service. The epoch itself is in `ConversationRecord`.
///
/// | table | key after the table byte | value |
/// |---|---|---|
/// | 0xB4 encryption log | conversation (16), position (8) | `EncryptionEntry` |
/// | 0xB5 proofs | conversation (16), position (8) | a commit's `EncryptionEntry` without its message |
/// | 0xB6 welcomes | conversation (16), position (8) | the commit's MLS welcome |
/// | 0xB7 group infos | conversation (16) | the MLS group info of the current epoch |
/// | 0xB8 account keys | user, 0 | `AccountKey` |
/// | 0xB9 MLS devices | user, 0, device | `MLSDeviceRecord` |
/// | 0xBA key packages | user, 0, device | the one-time key packages, oldest first |
/// | 0xBB archive | user, 0, id | the encrypted record |
/// | 0xBC archive sizes | user, 0 | the number of records |
/// | 0xBD signed-out devices | user, 0 | `[SignedOutDevice]`, oldest first |
extension Tables {
    enum EncryptionTable: UInt8 {
        case encryptionLog = 0xB4
        case proofs, welcomes, groupInfos, accountKeys, mlsDevices, keyPackages, archive, archiveSizes
        case signedOutDevices
    }

    static func encryption(_ table: EncryptionTable, _ id: ConversationID, _ position: UInt64? = nil)
        -> [UInt8]
    {
        var writer = ByteWriter(capacity: 25)
        writer.u8(table.rawValue)
        writer.identity(id)
        if let position { writer.u64BigEndian(position) }
        return writer.bytes
    }

    /// A conversation's rows after a position.
    static func encryption(_ table: EncryptionTable, _ id: ConversationID, after position: UInt64) -> KeyRange
    {
        KeyRange(lower: encryption(table, id, position) + [0], upper: encryption(table, id, .max))
    }

    static func encryption(_ table: EncryptionTable, _ user: UserID) -> [UInt8] {
        [table.rawValue] + user.text.utf8 + [0]
    }

    static func encryption(_ table: EncryptionTable, _ user: UserID, _ device: DeviceID) -> [UInt8] {
        encryption(table, user) + device.text.utf8
    }
}

struct MLSDeviceRecord: Hashable, Sendable {
    var certificate: DeviceCertificate
    /// Handed out when no one-time key package is available.
    var lastResort: [UInt8]?
    /// The record and the key packages stay when the device's session ends.
    var isLasting = false
}

extension MLSDeviceRecord: BinaryCodable {
    func write(into writer: inout ByteWriter) {
        writer.write(certificate, lastResort)
        // Added later: other records keep their old bytes.
        if isLasting { writer.write(tag: 1) }
    }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(certificate: reader.read(), lastResort: reader.read())
        while !reader.isAtEnd {
            switch try reader.u8() {
            case 1: isLasting = true
            case let tag: throw .unknown(field: "MLS device part", value: UInt64(tag))
            }
        }
    }
}
