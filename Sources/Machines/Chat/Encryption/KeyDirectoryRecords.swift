import Codec
import Model
import Vocabulary

/// A device's keys in the directory. Its one-time keys have rows of their own.
struct DeviceKeysRecord: Hashable, Sendable {
    var identityKey: String
    var signedPrekey: Prekey
    var oneTimePrekeys = 0
    /// The highest id of a one-time key ever stored; `nil` before the first.
    var highestID: UInt32?

    var stock: KeyStock {
        KeyStock(signedPrekeyID: signedPrekey.id, oneTimePrekeys: oneTimePrekeys, highestID: highestID)
    }
}

/// The keys that one request got. Kept for a while, so that a retry gets the same.
struct KeyFetchRecord: Hashable, Sendable {
    var at: Timestamp
    var bundles: [DeviceKeyBundle]
}

extension DeviceKeysRecord: BinaryCodable {
    func write(into writer: inout ByteWriter) {
        writer.write(identityKey, signedPrekey, oneTimePrekeys, highestID)
    }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        identityKey = try reader.read()
        signedPrekey = try reader.read()
        oneTimePrekeys = try reader.read()
        highestID = try reader.read()
    }
}

extension KeyFetchRecord: BinaryCodable {
    func write(into writer: inout ByteWriter) { writer.write(at, bundles) }
    init(from reader: inout ByteReader) throws(DecodingFailure) {
        at = try reader.read()
        bundles = try reader.read()
    }
}

extension StateView {
    func deviceKeys(_ user: UserID, _ device: DeviceID) -> DeviceKeysRecord? {
        record(Tables.deviceKeys(user, device))
    }

    func keyFetch(_ user: UserID, _ id: KeyFetchID) -> KeyFetchRecord? { record(Tables.keyFetch(user, id)) }
}
