import Codec
import Vocabulary

extension KeyFetchID: BinaryCodable {}

extension Prekey: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(id, publicKey, signature) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(id: reader.read(), publicKey: reader.read(), signature: reader.read())
    }
}

extension KeyUpload: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(identityKey, signedPrekey, oneTimePrekeys)
    }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(identityKey: reader.read(), signedPrekey: reader.read(), oneTimePrekeys: reader.read())
    }
}

extension DeviceKeyBundle: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(device, identityKey, signedPrekey, oneTimePrekey)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            device: reader.read(), identityKey: reader.read(), signedPrekey: reader.read(),
            oneTimePrekey: reader.read())
    }
}

extension KeyStock: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(signedPrekeyID, oneTimePrekeys, highestID)
    }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(signedPrekeyID: reader.read(), oneTimePrekeys: reader.read(), highestID: reader.read())
    }
}
