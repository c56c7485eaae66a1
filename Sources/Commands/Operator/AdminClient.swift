import ArgumentParser
import CommandKit
import Foundation
import MartletClient
import NIOCore
import NIOHTTP1
import NodeConfig

struct AdminOptions: ParsableArguments {
    @Option(help: "URL of a node's admin port. (default: from --config, or http://127.0.0.1:8412)")
    var admin: String?

    @Option(
        name: [.short, .long],
        path: .file,
        help:
            "A node's YAML file, which supplies the admin port, its token and its CA. (default: $MARTLET_CONFIG)"
    )
    var config: String?

    @Option(path: .file, help: "File containing the admin bearer token, if the node requires one.")
    var tokenFile: String?

    @Option(path: .authority, help: "PEM file with the CA certificate for an https:// admin port.")
    var ca: String?

    @Flag(help: "Print the response as JSON.")
    var json = false

    static let timeout = TimeAmount.seconds(15)

    func validate() throws {
        if ConfiguredNode.file(config, explicit: admin) == nil { _ = try endpoint() }
    }

    func endpoint() throws -> Endpoint {
        let node = try ConfiguredNode.named(by: config, explicit: self.admin)
        let admin = admin ?? node?.adminURL ?? "http://127.0.0.1:8412"
        guard var endpoint = Endpoint(admin) else {
            throw ValidationError("--admin must be http://host:port or https://host:port, not '\(admin)'")
        }
        endpoint.authorityFile = ca ?? node?.adminAuthority
        endpoint.basePath = ""
        return endpoint
    }

    /// Returns the JSON text of a successful response.
    func get(_ path: String) async throws -> String { try await call(.GET, path, timeout: Self.timeout) }

    /// Returns the JSON text of a successful response.
    func post(_ path: String, timeout: TimeAmount = Self.timeout) async throws -> String {
        try await call(.POST, path, timeout: timeout)
    }

    /// Starts an operation, and prints the node's summary of it.
    func startOperation(_ path: String, method: HTTPMethod = .POST) async throws {
        let response = try await call(method, path, timeout: Self.timeout)
        if json { return print(response) }
        if let summary = try decode([String: String].self, from: response)["summary"] {
            print(summary.printable)
        }
        print("accepted; follow the progress with 'martlet status'")
    }

    func decode<Value: Decodable>(_ type: Value.Type, from text: String) throws -> Value {
        guard let value = try? JSONDecoder().decode(type, from: Data(text.utf8)) else {
            throw Self.unexpectedResponse(from: try endpoint())
        }
        return value
    }

    /// Sends these fields as a JSON body, and returns the JSON text of a successful response.
    func send(_ method: HTTPMethod, _ path: String, _ fields: [String: Any]? = nil) async throws -> String {
        let body = try fields.map {
            String(decoding: try JSONSerialization.data(withJSONObject: $0), as: UTF8.self)
        }
        // The timeout is long because the node may wait twice for a leader.
        return try await exchange(method, path, body: body, timeout: .seconds(40)).text
    }

    /// The token or cookie that the node accepts for users' data.
    func secret() async throws -> String? {
        try await exchange(.GET, "/session", timeout: Self.timeout).token
    }

    private func call(_ method: HTTPMethod, _ path: String, timeout: TimeAmount) async throws -> String {
        try await exchange(method, path, timeout: timeout).text
    }

    private func exchange(_ method: HTTPMethod, _ path: String, body: String? = nil, timeout: TimeAmount)
        async throws -> (text: String, token: String?)
    {
        let endpoint = try endpoint()
        var token = try readToken()
        var response: RESTConnection.Response
        do {
            let connection = try await RESTConnection.connect(to: endpoint, timeout: timeout)
            defer { connection.close() }
            response = try await connection.call(method, path, token: token, json: body)
            if token == nil, let cookie = AdminCookieFile.secret(for: response, of: endpoint) {
                token = cookie
                response = try await connection.call(method, path, token: cookie, json: body)
            }
        } catch {
            throw CommandFailure(.unavailable, "\(error)")
        }
        guard (200..<300).contains(response.status) else { throw Self.failure(response, from: endpoint) }
        guard (try? JSONSerialization.jsonObject(with: Data(response.text.utf8))) != nil else {
            throw Self.unexpectedResponse(from: endpoint)
        }
        return (response.text, token)
    }

    /// The token in `--token-file`, or in the configuration's `admin.token_file`.
    func readToken() throws -> String? {
        guard
            let tokenFile = try tokenFile ?? ConfiguredNode.named(by: config, explicit: self.admin)?.tokenFile
        else { return nil }
        do {
            return String(decoding: TextFile.secret(try TextFile.contents(of: tokenFile)), as: UTF8.self)
        } catch {
            throw CommandFailure(.failed, "cannot read the token file \(tokenFile): \(error)")
        }
    }

    /// Describes an error response, with a remedy if the cause is the port or the token.
    static func failure(_ response: RESTConnection.Response, from endpoint: Endpoint) -> CommandFailure {
        var reason = ErrorBody.reason(status: response.status, body: response.text)
        if response.status == 401, response.text.contains("cookie_file") {
            reason +=
                ". On the node's host, run the command with sudo; elsewhere, pass a token with --token-file."
        } else if response.status == 401 {
            reason += ". Check that this is the admin port, and pass its token with --token-file."
        } else if response.status < 500, response.headers.first(name: "server") != "martlet" {
            reason += ". --admin must point to a node's admin port (listen.admin)."
        }
        return CommandFailure(response.status == 503 ? .tryAgain : .failed, "\(endpoint): \(reason)")
    }

    static func unexpectedResponse(from endpoint: Endpoint) -> CommandFailure {
        CommandFailure(
            .failed,
            "\(endpoint) sent an unexpected response. --admin must point to a node's admin port (listen.admin)."
        )
    }
}

struct TextTable {
    private var rows: [[String]]

    init(_ head: [String]) { rows = [head] }

    mutating func add(_ row: [String]) { rows.append(row.map(\.printable)) }

    var text: String {
        let widths = (rows.first ?? []).indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            let cells = zip(row, widths).map { cell, width in
                cell + String(repeating: " ", count: width - cell.count)
            }
            return cells.joined(separator: "  ").trimmingCharacters(in: .whitespaces)
        }.joined(separator: "\n")
    }
}
