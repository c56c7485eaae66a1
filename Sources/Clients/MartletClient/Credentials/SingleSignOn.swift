import Foundation
import NIOCore
import NIOHTTP1

/// One sign-in at the cluster's OpenID Connect provider.
///
/// Open ``url`` in an `ASWebAuthenticationSession` or the system's browser. Pass the address that your app receives to
/// ``response(from:)``, and connect with ``Authentication/singleSignOn(_:)``. Do not use a web view: it can read the
/// password, and Google blocks it.
public struct SingleSignOn: Sendable {
    /// The provider's response, together with the secrets of its flow.
    public struct Response: Sendable {
        fileprivate let cookie: String
        fileprivate let fields: JSONObject
        /// The provider's form was open for too long, and it expects a new sign-in, which usually needs no input. Start
        /// one, but only once. Keycloak does this.
        public let asksForAnotherAttempt: Bool

        func request(_ path: APIPath, deviceName: String? = nil) throws -> APIRequest {
            var fields = fields
            if let deviceName { fields.add("device_name", deviceName) }
            var request = try APIRequest(.POST, path, json: fields)
            request.headers.add(name: "Cookie", value: cookie)
            // The node waits for the provider, which accepts a code only once.
            request.timeout = .seconds(40)
            request.isIdempotent = false
            return request
        }
    }

    /// The provider's sign-in page.
    public let url: URL
    private let cookie: String

    /// Starts a sign-in that ends at the cluster's `/v1/oidc/callback`, where only a web view could intercept it. Apps
    /// use ``init(endpoints:redirectURI:)``.
    public init(endpoints: [Endpoint]) async throws {
        try await self.init(endpoints, query: [:])
    }

    /// Starts a sign-in at any of these nodes.
    ///
    /// - Parameter redirectURI: where your app receives the response, such as `org.example.chat:/signed-in`. It must be
    ///   in the cluster's `accounts.oidc.app_redirect_uris`.
    public init(endpoints: [Endpoint], redirectURI: URL) async throws {
        try await self.init(endpoints: endpoints, redirectURI: redirectURI, reauthenticate: false)
    }

    /// Like ``init(endpoints:redirectURI:)``.
    ///
    /// - Parameter reauthenticate: makes the provider ask who is signing in, even if the browser has a session there.
    ///   Pass `true` once anybody has been signed in on this device, or the next person gets that account.
    public init(endpoints: [Endpoint], redirectURI: URL, reauthenticate: Bool) async throws {
        try await self.init(
            endpoints,
            query: ["redirect_uri": redirectURI.absoluteString, "prompt": reauthenticate ? "login" : nil])
    }

    private init(_ endpoints: [Endpoint], query: APIRequest.Query) async throws {
        let response = try await APITransport(endpoints).call(
            APIRequest(.GET, "/v1/oidc/start", query: query))
        guard let url = response.headers.first(name: "Location").flatMap({ URL(string: $0) }),
            let cookie = response.headers.first(name: "Set-Cookie")
        else { throw ClientError(.unavailable, "the node did not start a sign-in; check its log") }
        self.url = url
        self.cookie = String(cookie.prefix { $0 != ";" })
    }

    /// Reads the provider's response from the address that it redirected to.
    public func response(from callback: URL) -> Response {
        var fields: JSONObject = [:]
        // The query is form-encoded, so a plus sign is a space.
        let address = callback.absoluteString.replacingOccurrences(of: "+", with: "%20")
        let items = URLComponents(string: address)?.queryItems ?? []
        for item in items where ["code", "state", "error", "error_description"].contains(item.name) {
            fields.add(item.name, item.value ?? "")
        }
        let isExpired =
            items.contains(URLQueryItem(name: "error", value: "temporarily_unavailable"))
            && items.contains(URLQueryItem(name: "error_description", value: "authentication_expired"))
        return Response(cookie: cookie, fields: fields, asksForAnotherAttempt: isExpired)
    }
}
