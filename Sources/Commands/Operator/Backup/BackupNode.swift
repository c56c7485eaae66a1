import Backup
import CommandKit
import Foundation
import MartletClient
import NIOCore
import NIOHTTP1
import NodeConfig

/// One node's admin port, with the secret that it requires for access to messages.
struct BackupNode: Sendable {
    let endpoint: Endpoint
    let id: String
    let storage: NodeDisk?
    private let token: String?

    /// Fetches the node's identity, and finds the secret that it accepts.
    ///
    /// - Parameter token: from `--token-file`. Without it, the node's cookie is read if it is on this host.
    init(_ endpoint: Endpoint, token: String?) async throws {
        let connection: RESTConnection
        var response: RESTConnection.Response
        var token = token
        do {
            connection = try await RESTConnection.connect(to: endpoint, timeout: AdminOptions.timeout)
            defer { connection.close() }
            response = try await connection.call(.GET, "/backup/node", token: token)
            if token == nil, let cookie = AdminCookieFile.secret(for: response, of: endpoint) {
                token = cookie
                response = try await connection.call(.GET, "/backup/node", token: cookie)
            }
        } catch {
            throw CommandFailure(.unavailable, "\(error)")
        }
        self.endpoint = endpoint
        self.token = token
        let identity = try Self.decode(BackupIdentity.self, response, endpoint)
        (id, storage) = (identity.nodeID, identity.storage)
    }

    func overview() async throws -> BackupOverview {
        let connection = try await RESTConnection.connect(to: endpoint)
        defer { connection.close() }
        let response = try await connection.call(.GET, "/backup", token: token)
        return try Self.decode(BackupOverview.self, response, endpoint)
    }

    /// Notifies the node that the backup has finished.
    func notify(_ finished: FinishedBackup) async throws { try await notify("/backup/finished", finished) }

    func notify(_ failed: FailedBackup) async throws { try await notify("/backup/failed", failed) }

    private func notify(_ path: String, _ news: some Encodable) async throws {
        let connection = try await RESTConnection.connect(to: endpoint, timeout: AdminOptions.timeout)
        defer { connection.close() }
        let body = String(decoding: try JSONEncoder().encode(news), as: UTF8.self)
        let response = try await connection.call(.POST, path, token: token, json: body)
        guard response.status == 200 else {
            throw AdminOptions.failure(response, from: endpoint)
        }
    }

    /// Returns the node's last recorded run; `nil` if it cannot write to its disk.
    func record(_ claim: BackupClaim) async throws -> UInt32? {
        let connection = try await RESTConnection.connect(to: endpoint, timeout: AdminOptions.timeout)
        defer { connection.close() }
        let body = String(decoding: try JSONEncoder().encode(claim), as: UTF8.self)
        let response = try await connection.call(.POST, "/backup/claim", token: token, json: body)
        if response.status == 503 { return nil }
        return try Self.decode(BackupClaim.self, response, endpoint).run
    }

    /// Passes each block of the response to `take`. Throws if the response is incomplete.
    func read(
        _ path: String, _ request: some Encodable, take: (BackupBlock) async throws -> Void
    ) async throws {
        var parser = BackupBlock.Parser()
        let body = Array(try JSONEncoder().encode(request))
        let response = try await RESTStream.post(path, body, to: endpoint, token: token) { part in
            parser.add(part.readableBytesView)
            while let block = try parser.next() {
                if case .failed(let reason) = block {
                    throw CommandFailure(.tryAgain, "\(endpoint): \(reason)")
                }
                try await take(block)
            }
        }
        guard response.status == 200 else { throw AdminOptions.failure(response, from: endpoint) }
        guard parser.isEmpty else { throw truncation }
    }

    private static func decode<T: Decodable>(
        _ type: T.Type, _ response: RESTConnection.Response, _ endpoint: Endpoint
    ) throws -> T {
        guard response.status == 200 else { throw AdminOptions.failure(response, from: endpoint) }
        do { return try JSONDecoder().decode(type, from: Data(response.body.readableBytesView)) } catch {
            throw AdminOptions.unexpectedResponse(from: endpoint)
        }
    }

    /// The error for a response that ended early.
    var truncation: CommandFailure {
        CommandFailure(
            .unavailable, "the response from \(endpoint) was truncated; run the backup again to resume it")
    }
}
