import ClientProtocol
import JWTKit
import Logging
import NIOCore
import NIOPosix
import Observability
import Vocabulary

@testable import Gateway
@testable import GatewayCore

/// Fuzzes the client port over a real socket, through HTTP, the WebSocket, the session, the router, the
/// leaders' machines and the reader. A trap or a 5xx response is a finding.
final class ClientTarget: FuzzTarget {
    static let secret = Array("a secret that only the fuzzer knows".utf8)

    private let port: Int
    private let token: String
    private let clusterAccess: FuzzClusterAccess

    private struct Token: JWTPayload {
        var sub: String
        var exp: Double
        var scope: String
        func verify(using algorithm: some JWTAlgorithm) {}
    }

    init(provider: ProviderKeys? = nil) {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let clusterAccess = FuzzClusterAccess(loop: group.next())
        let secret = Self.secret
        (port, token) = blockingWait {
            let keys = JWTKeyCollection()
            await keys.add(hmac: HMACKey(from: secret), digestAlgorithm: .sha256)
            // Refused requests would otherwise be paced.
            var limits = Limits()
            limits.frameRatePerSecond = 1_000_000
            let server = GatewayServer(
                configuration: GatewayConfiguration(host: "127.0.0.1", port: 0, limits: limits),
                cluster: clusterAccess, tokens: TokenVerifier(secrets: [secret], provider: provider),
                group: group,
                metrics: NodeMetrics(), logger: Logger(label: "fuzz") { _ in SwiftLogNoOpLogHandler() })
            let claims = Token(sub: "ann", exp: 4_000_000_000, scope: "server")
            return (try await server.start(), try await keys.sign(claims))
        }
        self.clusterAccess = clusterAccess
    }

    func run(_ input: FuzzBytes) {
        var input = input
        clusterAccess.begin()
        var count = 0
        while !input.isEmpty, count < 12, !input.chance(10) {
            check(responses(to: text(of: input.request(), token: token)))
            count += 1
        }
        if !input.isEmpty { check(responses(to: webSocket(&input, token: token))) }
    }

    /// Makes one HTTP request and opens one WebSocket session, both with this token.
    func present(_ token: String) {
        clusterAccess.begin()
        check(
            responses(
                to: text(of: FuzzRequest(method: "GET", path: "/v1/conversations", body: ""), token: token)))
        // This input makes `webSocket` send a handshake without a cursor, and no frames.
        var choices = FuzzBytes([99])
        check(responses(to: webSocket(&choices, token: token)))
    }

    /// Sends `Connection: close`, so that the end of the stream marks the end of the response.
    private func text(of request: FuzzRequest, token: String) -> [UInt8] {
        let body = Array(request.body.utf8)
        let head =
            "\(request.method) \(request.path) HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(token)\r\n"
            + "Connection: close\r\nContent-Length: \(body.count)\r\n\r\n"
        return Array(head.utf8) + body
    }

    private func webSocket(_ input: inout FuzzBytes, token: String) -> [UInt8] {
        var path = "/v1/ws?device=phone&access_token=\(token)"
        if input.chance(70) { path += "&cursor=\(input.cursor(.sync))" }
        var bytes = Array(
            ("GET \(path) HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n").utf8)
        var count = 0
        while !input.isEmpty, count < 24 {
            let opcode: UInt8 = input.chance(95) ? 0x81 : input.byte()
            append(opcode, Array(input.frame().utf8), to: &bytes)
            count += 1
        }
        append(0x88, [0x03, 0xE8], to: &bytes)
        return bytes
    }

    private func append(_ opcode: UInt8, _ payload: [UInt8], to bytes: inout [UInt8]) {
        bytes.append(opcode)
        if payload.count < 126 {
            bytes.append(0x80 | UInt8(payload.count))
        } else {
            bytes += [0xFE, UInt8(payload.count >> 8 & 0xFF), UInt8(payload.count & 0xFF)]
        }
        // A zero mask leaves the payload unchanged.
        bytes += [0, 0, 0, 0] + payload
    }

    /// Sends the bytes, and reads until the server closes the connection or falls silent.
    private func responses(to bytes: [UInt8]) -> [UInt8] {
        let socket = FuzzSocket(port: port)
        defer { socket.close() }
        socket.write(bytes)
        var answers: [UInt8] = []
        while !endsWithCloseFrame(answers), let more = socket.read() { answers += more }
        return answers
    }

    /// After its close frame, the server waits for the client to close the socket.
    private func endsWithCloseFrame(_ responses: [UInt8]) -> Bool {
        (2..<126).contains { length in
            let tail = responses.suffix(2 + length)
            return tail.count == 2 + length && tail.starts(with: [0x88, UInt8(length)])
        }
    }

    /// Traps on any 5xx response.
    private func check(_ responses: [UInt8]) {
        var rest = responses[...]
        let end = Array("\r\n\r\n".utf8)
        while let head = rest.firstRange(of: end) {
            let text = String(decoding: rest[..<head.lowerBound], as: UTF8.self).lowercased()
            guard text.hasPrefix("http/1.1 ") else { return }
            if text.hasPrefix("http/1.1 5") {
                fatalError(String(decoding: rest.prefix(1_000), as: UTF8.self))
            }
            guard let length = text.split(separator: "content-length: ").dropFirst().first,
                let count = Int(length.prefix { $0.isNumber })
            else { return }
            rest = rest[head.upperBound...].dropFirst(count)
        }
    }
}
