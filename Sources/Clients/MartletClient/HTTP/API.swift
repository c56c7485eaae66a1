import NIOCore
import NIOHTTP1

/// The REST API, called as the signed-in user.
struct API: Sendable {
    /// The requests other than `GET` that change nothing.
    private static let lookups = ["/v1/encryption/devices", "/v1/users/me/archive/lookup"]

    let transport: APITransport
    let token: APITransport.TokenSource
    /// Whether to refuse requests that change state. Set in a notification extension, which cannot store
    /// results.
    var onlyReads = false

    @discardableResult
    func call(_ request: APIRequest) async throws -> RESTConnection.Response {
        guard !onlyReads || request.method == .GET || Self.lookups.contains(request.path) else {
            throw ClientError(.invalid, "opening a push changes nothing on the server")
        }
        return try await transport.call(request, token: token)
    }

    @discardableResult
    func call(_ method: HTTPMethod, _ path: APIPath, query: APIRequest.Query = [:]) async throws
        -> RESTConnection.Response
    {
        try await call(APIRequest(method, path, query: query))
    }

    @discardableResult
    func call(_ method: HTTPMethod, _ path: APIPath, json: JSONObject) async throws -> RESTConnection.Response
    {
        try await call(APIRequest(method, path, json: json))
    }

    /// Reads the encryption state, not the user's row of the conversation, which can be missing or late.
    func isEncrypted(_ conversationID: String) async throws -> Bool {
        try await call(.GET, "/v1/conversations/\(conversationID)/encryption").read { try $0["encrypted"] }
    }

    /// A list whose pages hold their items in the field `name`.
    func paged<Item: Decodable>(
        _ name: FieldName, request: @escaping @Sendable (_ cursor: String?) -> APIRequest
    ) -> Paged<Item> {
        Paged(retryTime: .nanoseconds(transport.retryFor.nanoseconds)) { cursor in
            try await call(request(cursor)).read { fields in
                Page(
                    items: try fields[name], nextCursor: try fields["next_cursor", default: nil],
                    previousCursor: try fields["prev_cursor", default: nil],
                    isPartial: try fields["partial", default: false],
                    newestSeq: try fields["newest_seq", default: nil],
                    goneUpToSeq: try fields["gone_up_to_seq", default: nil])
            }
        }
    }
}
