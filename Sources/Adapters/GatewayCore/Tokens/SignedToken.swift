import Codec
import Model

/// A JWT in the compact form of RFC 7515, split into its parts. Nothing in it has been verified.
package struct SignedToken: Sendable {
    package let header: TokenFields
    /// The encoded header and payload, which the signature covers.
    let signedBytes: [UInt8]
    let signature: [UInt8]
    private let encodedPayload: ArraySlice<UInt8>

    package init(_ text: String) throws(Refusal) {
        let bytes = Array(text.utf8)
        let parts = bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 3 else {
            throw TokenVerifier.refusal(
                "the token is malformed: a signed JWT has three parts; opaque and encrypted tokens are not supported"
            )
        }
        guard let header = Base64.decode(parts[0]).flatMap({ TokenFields($0) }) else {
            throw TokenVerifier.refusal(
                "the token is malformed: its header is not a JSON object in base64url")
        }
        guard let signature = Base64.decode(parts[2]) else {
            throw TokenVerifier.refusal("the token is malformed: its signature is not base64url")
        }
        self.header = header
        self.signature = signature
        signedBytes = Array(bytes[..<parts[1].endIndex])
        encodedPayload = parts[1]
    }

    package func algorithm() throws(Refusal) -> String {
        guard let name = try header.string("alg") else {
            throw TokenVerifier.refusal("the token's header has no 'alg'")
        }
        return ProviderKey.canonicalName(name)
    }

    /// Call this only after the signature has been verified.
    package func claims() throws(Refusal) -> TokenFields {
        guard let claims = Base64.decode(encodedPayload).flatMap({ TokenFields($0) }) else {
            throw TokenVerifier.refusal(
                "the token is malformed: its payload is not a JSON object in base64url")
        }
        return claims
    }
}
