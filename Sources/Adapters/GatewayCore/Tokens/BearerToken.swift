import HummingbirdCore
import NIOHTTP1

/// The token of a request: `Authorization: Bearer`, or `?access_token=` for browsers. Other schemes, such as the
/// `Basic` credentials for a proxy, are ignored.
package enum BearerToken {
    package static let missing = TokenVerifier.refusal(
        "no token: send 'Authorization: Bearer <token>' or ?access_token=")

    package static func find(in head: HTTPRequestHead, _ uri: URI) -> String? {
        for header in head.headers["authorization"] {
            let parts = header.split(separator: " ")
            if parts.count == 2, parts[0].lowercased() == "bearer" { return String(parts[1]) }
        }
        return uri.queryParameters["access_token"].map { String($0) }
    }
}
