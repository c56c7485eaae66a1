import AsyncHTTPClient
import NIOCore
import NIOHTTP1

/// A request whose answer may be too long to hold: it is taken in parts, and the other side waits while one is taken.
package enum RESTStream {
    /// Posts a body over a connection of its own. The server may be silent for a minute.
    ///
    /// - Parameter take: gets the parts of a successful answer. Its errors pass unchanged.
    /// - Returns: the status, and the body of an answer that was no success.
    package static func post(
        _ path: String, _ body: [UInt8], to endpoint: Endpoint, token: String?,
        take: (ByteBuffer) async throws -> Void
    ) async throws -> RESTConnection.Answer {
        let pool = HTTPPool(silence: .seconds(60))
        defer { pool.close() }
        let response = try await pool.start(
            .POST, path, at: endpoint, token: token, headers: ["Content-Type": "application/json"],
            body: ByteBuffer(bytes: body))
        guard response.status == .ok else { return try await pool.collect(response, from: endpoint) }
        var parts = response.body.makeAsyncIterator()
        while true {
            let part: ByteBuffer?
            do { part = try await parts.next() } catch { throw endpoint.failure(error) }
            guard let part else {
                return RESTConnection.Answer(status: 200, headers: response.headers, body: ByteBuffer())
            }
            try await take(part)
        }
    }
}
