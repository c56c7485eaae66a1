import Crypto
import CryptoExtras
import FoundationEssentials

/// The public key of a passkey or an account.
enum VerifyingKey {
    case es256(P256.Signing.PublicKey)
    case ed25519(Curve25519.Signing.PublicKey)
    case rs256(_RSA.Signing.PublicKey)

    init?(ed25519 bytes: [UInt8]) {
        guard let key = try? Curve25519.Signing.PublicKey(rawRepresentation: bytes) else { return nil }
        self = .ed25519(key)
    }

    /// Reads a COSE key (RFC 9053, RFC 8230). `nil` for other algorithms, and for RSA outside 2048 to 4096 bits.
    init?(cose bytes: [UInt8]) {
        guard let map = CBOR.parse(bytes) else { return nil }
        let (type, algorithm) = (map[.integer(1)], map[.integer(3)])
        let (first, second, third) = (map[.integer(-1)], map[.integer(-2)], map[.integer(-3)])
        if type == .integer(2), algorithm == .integer(-7), first == .integer(1) {
            guard case .bytes(let x)? = second, case .bytes(let y)? = third, x.count == 32, y.count == 32,
                let key = try? P256.Signing.PublicKey(rawRepresentation: x + y)
            else { return nil }
            self = .es256(key)
        } else if type == .integer(1), algorithm == .integer(-8), first == .integer(6) {
            guard case .bytes(let x)? = second, let key = VerifyingKey(ed25519: x) else { return nil }
            self = key
        } else if type == .integer(3), algorithm == .integer(-257) {
            guard case .bytes(let modulus)? = first, case .bytes(let exponent)? = second,
                (256...513).contains(modulus.count), (1...4).contains(exponent.count),
                let key = try? _RSA.Signing.PublicKey(n: modulus, e: exponent),
                (2_048...4_096).contains(key.keySizeInBits)
            else { return nil }
            self = .rs256(key)
        } else {
            return nil
        }
    }

    func hasSigned(_ message: [UInt8], signature: [UInt8]) -> Bool {
        switch self {
        case .es256(let key):
            guard let parsed = try? P256.Signing.ECDSASignature(derRepresentation: signature) else {
                return false
            }
            return key.isValidSignature(parsed, for: message)
        case .ed25519(let key): return key.isValidSignature(signature, for: message)
        case .rs256(let key):
            return key.isValidSignature(
                _RSA.Signing.RSASignature(rawRepresentation: signature), for: message,
                padding: .insecurePKCS1v1_5)
        }
    }
}
