import Crypto
import Foundation

/// Cipher suite 1 (X25519, AES-128-GCM, SHA-256, Ed25519) with the labelled operations of RFC 9420, section 5.
/// Labels are given without the prefix "MLS 1.0 ".
package enum Suite {
    static let identifier: UInt16 = 1
    static let secretSize = 32
    static let keySize = 16
    static let nonceSize = 12
    static let tagSize = 16
    static let zeros = [UInt8](repeating: 0, count: secretSize)
    private static let labelPrefix = Array("MLS 1.0 ".utf8)
    private static var hpke: HPKE.Ciphersuite {
        .init(kem: .Curve25519_HKDF_SHA256, kdf: .HKDF_SHA256, aead: .AES_GCM_128)
    }

    package static func hash(_ bytes: [UInt8]) -> [UInt8] {
        var hash = SHA256()
        bytes.withUnsafeBytes { hash.update(bufferPointer: $0) }
        return hash.finalize().array
    }

    /// `RefHash`, whose label gets no prefix.
    static func reference(label: String, _ value: [UInt8]) -> [UInt8] {
        hash(
            Writer.encode {
                $0.opaque(Array(label.utf8))
                $0.opaque(value)
            })
    }

    static func mac(key: [UInt8], _ content: [UInt8]) -> [UInt8] {
        HMAC<SHA256>.authenticationCode(for: content, using: SymmetricKey(data: key)).array
    }

    static func verify(mac: [UInt8], key: [UInt8], _ content: [UInt8]) -> Bool {
        mac.count == secretSize
            && HMAC<SHA256>.isValidAuthenticationCode(
                mac, authenticating: content, using: SymmetricKey(data: key))
    }

    static func equalInConstantTime(_ first: [UInt8], _ second: [UInt8]) -> Bool {
        first.count == second.count && SymmetricKey(data: first) == SymmetricKey(data: second)
    }

    static func extract(salt: [UInt8], _ material: [UInt8]) -> [UInt8] {
        HKDF<SHA256>.extract(inputKeyMaterial: SymmetricKey(data: material), salt: salt).array
    }

    private static func expand(_ secret: [UInt8], info: [UInt8], length: Int) -> [UInt8] {
        HKDF<SHA256>.expand(pseudoRandomKey: secret, info: info, outputByteCount: length).array
    }

    /// `length` is the caller's constant, from 1 to 8,160.
    package static func expandWithLabel(_ secret: [UInt8], label: String, context: [UInt8], length: Int = 32)
        -> [UInt8]
    {
        let info = Writer.encode {
            $0.uint16(UInt16(length))
            write(label, context, to: &$0)
        }
        return expand(secret, info: info, length: length)
    }

    static func deriveSecret(_ secret: [UInt8], _ label: String) -> [UInt8] {
        expandWithLabel(secret, label: label, context: [])
    }

    private static func write(_ label: String, _ content: [UInt8], to writer: inout Writer) {
        writer.length(labelPrefix.count + label.utf8.count)
        writer.raw(labelPrefix)
        writer.raw(Array(label.utf8))
        writer.opaque(content)
    }

    private static func labelled(_ label: String, _ content: [UInt8]) -> [UInt8] {
        Writer.encode { write(label, content, to: &$0) }
    }

    // MARK: Signatures

    package static func signatureKey(seed: [UInt8]) throws -> [UInt8] {
        try signer(seed).publicKey.rawRepresentation.array
    }

    package static func sign(seed: [UInt8], label: String, content: [UInt8]) throws -> [UInt8] {
        try signer(seed).signature(for: labelled(label, content)).array
    }

    package static func verify(key: [UInt8], label: String, content: [UInt8], signature: [UInt8]) -> Bool {
        guard key.count == 32, signature.count == 64,
            let key = try? Curve25519.Signing.PublicKey(rawRepresentation: key)
        else { return false }
        return key.isValidSignature(signature, for: labelled(label, content))
    }

    private static func signer(_ seed: [UInt8]) throws -> Curve25519.Signing.PrivateKey {
        try require(seed.count == 32, .malformed("signature seed"))
        return try .init(rawRepresentation: seed)
    }

    // MARK: AEAD

    static func seal(_ plaintext: [UInt8], key: [UInt8], nonce: [UInt8], authenticating data: [UInt8]) throws
        -> [UInt8]
    {
        let box = try AES.GCM.seal(
            plaintext, using: SymmetricKey(data: key), nonce: .init(data: nonce), authenticating: data)
        return box.ciphertext.array + box.tag.array
    }

    static func open(_ ciphertext: [UInt8], key: [UInt8], nonce: [UInt8], authenticating data: [UInt8]) throws
        -> [UInt8]
    {
        guard
            let plaintext = try? AES.GCM.open(
                .init(combined: nonce + ciphertext), using: SymmetricKey(data: key), authenticating: data)
        else { throw MLSError.decryptionFailed }
        return plaintext.array
    }

    // MARK: HPKE

    package static func encryptionKey(privateKey: [UInt8]) throws -> [UInt8] {
        try agreementKey(privateKey).publicKey.rawRepresentation.array
    }

    /// The private half of `DeriveKeyPair` (RFC 9180, section 7.1.3), which swift-crypto does not offer.
    package static func derivePrivateKey(_ material: [UInt8]) -> [UInt8] {
        let prefix = Array("HPKE-v1KEM".utf8) + [0, 0x20]
        let secret = extract(salt: zeros, prefix + Array("dkp_prk".utf8) + material)
        return expand(secret, info: [0, 32] + prefix + Array("sk".utf8), length: 32)
    }

    /// swift-crypto draws the ephemeral key itself, so the result differs from call to call.
    package static func encrypt(to key: [UInt8], label: String, context: [UInt8], plaintext: [UInt8]) throws
        -> (kem: [UInt8], ciphertext: [UInt8])
    {
        var sender = try sender(to: key, info: labelled(label, context))
        return (sender.encapsulatedKey.array, try sender.seal(plaintext).array)
    }

    package static func decrypt(
        privateKey: [UInt8], label: String, context: [UInt8], kem: [UInt8], ciphertext: [UInt8]
    ) throws -> [UInt8] {
        var recipient = try recipient(privateKey, kem: kem, info: labelled(label, context))
        guard ciphertext.count >= tagSize, let plaintext = try? recipient.open(ciphertext) else {
            throw MLSError.decryptionFailed
        }
        return plaintext.array
    }

    static func export(to key: [UInt8], label: String) throws -> (kem: [UInt8], secret: [UInt8]) {
        let sender = try sender(to: key, info: [])
        return (
            sender.encapsulatedKey.array,
            try sender.exportSecret(context: labelPrefix + label.utf8, outputByteCount: secretSize).array
        )
    }

    static func export(privateKey: [UInt8], kem: [UInt8], label: String) throws -> [UInt8] {
        try recipient(privateKey, kem: kem, info: []).exportSecret(
            context: labelPrefix + label.utf8, outputByteCount: secretSize
        ).array
    }

    /// False for the points of small order, with which every shared secret is zero (RFC 9180, section 7.1.4).
    static func isUsable(encryptionKey key: [UInt8]) -> Bool {
        guard key.count == 32 else { return false }
        var point = key
        point[31] &= 0x7f
        return !smallOrderPoints.contains(point)
    }

    private static let smallOrderPoints: [[UInt8]] = {
        let zeroAndOne = [0, 1].map { (first: UInt8) in [first] + [UInt8](repeating: 0, count: 31) }
        let aroundThePrime = [0xec, 0xed, 0xee].map { (first: UInt8) in
            [first] + [UInt8](repeating: 0xff, count: 30) + [0x7f]
        }
        let orderEight: [[UInt64]] = [
            [0xe0eb_7a7c_3b41_b8ae, 0x1656_e3fa_f19f_c46a, 0xda09_8deb_9c32_b1fd, 0x8662_0516_5f49_b800],
            [0x5f9c_95bc_a350_8c24, 0xb1d0_b155_9c83_ef5b, 0x0444_5cc4_581c_8e86, 0xd822_4edd_d09f_1157],
        ]
        return zeroAndOne + aroundThePrime
            + orderEight.map { words in Writer.encode { for word in words { $0.uint64(word) } } }
    }()

    private static func agreementKey(_ bytes: [UInt8]) throws -> Curve25519.KeyAgreement.PrivateKey {
        try require(bytes.count == 32, .malformed("private key"))
        return try .init(rawRepresentation: bytes)
    }

    private static func sender(to key: [UInt8], info: [UInt8]) throws -> HPKE.Sender {
        try require(isUsable(encryptionKey: key), .invalid("unusable encryption key"))
        return try HPKE.Sender(
            recipientKey: Curve25519.KeyAgreement.PublicKey(rawRepresentation: key), ciphersuite: hpke,
            info: Data(info))
    }

    private static func recipient(_ privateKey: [UInt8], kem: [UInt8], info: [UInt8]) throws -> HPKE.Recipient
    {
        try require(isUsable(encryptionKey: kem), .decryptionFailed)
        return try HPKE.Recipient(
            privateKey: agreementKey(privateKey), ciphersuite: hpke, info: Data(info),
            encapsulatedKey: Data(kem))
    }
}

extension ContiguousBytes {
    fileprivate var array: [UInt8] { withUnsafeBytes { [UInt8]($0) } }
}

extension RandomNumberGenerator {
    package mutating func bytes(_ count: Int) -> [UInt8] {
        var writer = Writer()
        while writer.bytes.count < count { writer.uint64(next()) }
        return Array(writer.bytes.prefix(max(count, 0)))
    }
}
