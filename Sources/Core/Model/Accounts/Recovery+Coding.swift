import Codec
import Vocabulary

extension Passkey: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(id, publicKey, origin, name, counter)
        writer.write(createdAt, usedAt, secret)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            id: reader.read(), publicKey: reader.read(), origin: reader.read(), name: reader.read(),
            counter: reader.read())
        createdAt = try reader.read()
        usedAt = try reader.read()
        secret = try reader.read()
    }
}

extension SealedSecret: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(accountKey, data) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(accountKey: reader.read(), data: reader.read())
    }
}

extension SignInChallenge: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(nonce, expires) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(nonce: reader.read(), expires: reader.read())
    }
}

extension ChallengeSigner: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .accountKey(let key): writer.write(tag: 1, key)
        case .passkey(let id, let counter): writer.write(tag: 2, id, counter)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .accountKey(reader.read())
        case 2: self = try .passkey(id: reader.read(), counter: reader.read())
        case let tag: throw .unknown(field: "challenge signer", value: UInt64(tag))
        }
    }
}

extension RecoveryChange: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .setAlias(let alias, let key): writer.write(tag: 1, alias, key)
        case .addPasskey(let passkey): writer.write(tag: 2, passkey)
        case .removePasskey(let id): writer.write(tag: 3, id)
        case .seal(let id, let secret): writer.write(tag: 4, id, secret)
        case .signIn(let signer, let challenge, let device, let heedsProvider):
            writer.write(tag: 5, signer, challenge, device, heedsProvider)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .setAlias(reader.read(), accountKey: reader.read())
        case 2: self = try .addPasskey(reader.read())
        case 3: self = try .removePasskey(id: reader.read())
        case 4: self = try .seal(id: reader.read(), reader.read())
        case 5: self = try .signIn(reader.read(), reader.read(), reader.read(), heedsProvider: reader.read())
        case let tag: throw .unknown(field: "recovery change", value: UInt64(tag))
        }
    }
}

extension RecoveryState: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(accountKey, alias, isAliasCurrent, passkeys)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        accountKey = try reader.read()
        alias = try reader.read()
        isAliasCurrent = try reader.read()
        passkeys = try reader.read()
    }
}
