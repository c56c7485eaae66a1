import Codec
import FoundationEssentials
import JWTKit

/// One public key of an identity provider (RFC 7517). It is immutable: no token can change how later ones are verified.
package struct ProviderKey: Sendable {
    private static let rsaNames = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]
    private static let ecdsaNames = ["P-256": "ES256", "P-384": "ES384", "P-521": "ES512"]
    package static let algorithmNames = rsaNames + ecdsaNames.values.sorted() + ["EdDSA"]

    let id: String?
    /// One verifier if the key names its `alg`, otherwise one for each algorithm of its type.
    private let verifiers: [String: any JWTAlgorithm]

    /// RFC 9864 calls EdDSA with Curve25519 `Ed25519`.
    static func canonicalName(_ algorithm: String) -> String { algorithm == "Ed25519" ? "EdDSA" : algorithm }

    init(_ jwk: JSONObject) async throws(KeySetFailure) {
        var verifiers: [String: any JWTAlgorithm] = [:]
        for name in try Self.algorithms(of: jwk) {
            do {
                verifiers[name] = try await Self.verifier(name, jwk)
            } catch let failure as KeySetFailure {
                throw failure
            } catch {
                throw KeySetFailure(
                    "it is not a valid \(name) key (RSA keys need at least 2048 bits): \(error)")
            }
        }
        id = jwk.string("kid")
        self.verifiers = verifiers
    }

    func supports(_ algorithm: String) -> Bool { verifiers[algorithm] != nil }

    func hasSigned(_ token: SignedToken, algorithm: String) -> Bool {
        guard let verifier = verifiers[algorithm], !token.signature.isEmpty else { return false }
        return (try? verifier.verify(token.signature, signs: token.signedBytes)) == true
    }

    private static func algorithms(of jwk: JSONObject) throws(KeySetFailure) -> [String] {
        if let use = jwk.string("use"), use != "sig" { throw KeySetFailure("its 'use' is not 'sig'") }
        if case .array(let operations)? = jwk["key_ops"], !operations.isEmpty,
            !operations.contains(.string("verify")), !operations.contains(.string("sign"))
        {
            throw KeySetFailure("its 'key_ops' does not allow 'verify'")
        }
        let stated = jwk.string("alg").map(canonicalName)
        let possible: [String]
        switch (jwk.string("kty") ?? "", jwk.string("crv") ?? "") {
        case ("RSA", _): possible = rsaNames
        case ("EC", ""): possible = ecdsaNames.values.filter { $0 == stated }
        case ("EC", let curve): possible = ecdsaNames[curve].map { [$0] } ?? []
        case ("OKP", "Ed25519"): possible = ["EdDSA"]
        default: possible = []
        }
        guard !possible.isEmpty else {
            throw KeySetFailure(
                "its 'kty' or 'crv' is not supported; use RSA, P-256, P-384, P-521 or Ed25519")
        }
        guard let stated else { return possible }
        guard possible.contains(stated) else {
            throw KeySetFailure("its 'alg' is not one of \(possible.joined(separator: ", "))")
        }
        return [stated]
    }

    /// jwt-kit hands out its verifiers only through a key collection.
    private static func verifier(_ name: String, _ jwk: JSONObject) async throws -> any JWTAlgorithm {
        let keys = JWTKeyCollection()
        switch name {
        case "EdDSA": await keys.add(eddsa: try EdDSA.PublicKey(x: jwk.required("x"), curve: .ed25519))
        case "ES256": await keys.add(ecdsa: try ecdsaKey(ES256PublicKey.self, jwk, coordinateBytes: 32))
        case "ES384": await keys.add(ecdsa: try ecdsaKey(ES384PublicKey.self, jwk, coordinateBytes: 48))
        case "ES512": await keys.add(ecdsa: try ecdsaKey(ES512PublicKey.self, jwk, coordinateBytes: 66))
        default:
            let digest: DigestAlgorithm =
                name.hasSuffix("256") ? .sha256 : name.hasSuffix("384") ? .sha384 : .sha512
            if name.hasPrefix("PS") {
                await keys.add(pss: try rsaKey(jwk), digestAlgorithm: digest)
            } else {
                await keys.add(rsa: try rsaKey(jwk), digestAlgorithm: digest)
            }
        }
        return try await keys.getKey()
    }

    private static func rsaKey(_ jwk: JSONObject) throws -> Insecure.RSA.PublicKey {
        if jwk["n"] == nil, let pem = jwk.certificatePEM {
            return try Insecure.RSA.PublicKey(certificatePEM: pem)
        }
        return try Insecure.RSA.PublicKey(modulus: jwk.required("n"), exponent: jwk.required("e"))
    }

    private static func ecdsaKey<Curve>(
        _: ECDSA.PublicKey<Curve>.Type, _ jwk: JSONObject, coordinateBytes: Int
    ) throws -> ECDSA.PublicKey<Curve> {
        if jwk["x"] == nil, let pem = jwk.certificatePEM {
            return try ECDSA.PublicKey<Curve>(certificate: pem)
        }
        // Some libraries write coordinates as plain integers: without leading zeros, or with an extra one.
        func coordinate(_ name: String) throws -> String {
            let digits = (Base64.decode(try jwk.required(name).utf8) ?? []).drop { $0 == 0 }
            return Base64.url([UInt8](repeating: 0, count: max(0, coordinateBytes - digits.count)) + digits)
        }
        return try ECDSA.PublicKey<Curve>(parameters: (x: coordinate("x"), y: coordinate("y")))
    }
}

extension JSONObject {
    fileprivate func string(_ name: String) -> String? {
        if case .string(let text)? = self[name] { text } else { nil }
    }

    fileprivate func required(_ name: String) throws(KeySetFailure) -> String {
        guard let text = string(name), !text.isEmpty else { throw KeySetFailure("its '\(name)' is missing") }
        return text
    }

    /// The first certificate of `x5c`, which holds the key. The chain is not checked: the key set itself is trusted.
    fileprivate var certificatePEM: String? {
        guard case .array(let chain)? = self["x5c"], case .string(let text)? = chain.first else { return nil }
        let digits = Array(text.utf8.filter { $0 > 0x20 })
        let lines = stride(from: 0, to: digits.count, by: 64).map {
            String(decoding: digits[$0...].prefix(64), as: UTF8.self)
        }
        return "-----BEGIN CERTIFICATE-----\n\(lines.joined(separator: "\n"))\n-----END CERTIFICATE-----"
    }
}
