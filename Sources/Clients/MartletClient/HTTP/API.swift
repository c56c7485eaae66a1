import NIOHTTP1

/// The REST API, called as the signed-in user.
struct API: Sendable {
    let transport: APITransport
    let token: APITransport.TokenSource

    @discardableResult
    func call(_ request: APIRequest) async throws -> RESTConnection.Answer {
        try await transport.call(request, token: token)
    }

    @discardableResult
    func call(_ method: HTTPMethod, _ path: APIPath, query: APIRequest.Query = [:]) async throws
        -> RESTConnection.Answer
    {
        try await call(APIRequest(method, path, query: query))
    }

    @discardableResult
    func call(_ method: HTTPMethod, _ path: APIPath, json: JSONObject) async throws -> RESTConnection.Answer {
        try await call(APIRequest(method, path, json: json))
    }

    /// A list whose pages hold their items in the field `name`.
    func paged<Item: Decodable>(
        _ name: FieldName, request: @escaping @Sendable (_ cursor: String?) -> APIRequest
    ) -> Paged<Item> {
        Paged { cursor in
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
