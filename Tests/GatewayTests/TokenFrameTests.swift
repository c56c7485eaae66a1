import Model
import NIOConcurrencyHelpers
import NIOCore
import Observability
import Testing
import Vocabulary

@testable import Gateway

/// WebSockets that send their token in the first frame.
@Suite(.timeLimit(.minutes(10))) struct TokenFrameTests {
    private static let path = "/v1/ws?auth=frame&device=d"
    private static let handshake =
        "upgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n"

    private func message(_ token: String) -> String { #"{"type":"authenticate","token":"\#(token)"}"# }

    private func frame(_ text: String, first: UInt8 = 0x81) -> [UInt8] {
        let count = text.utf8.count
        let length: [UInt8] =
            count < 126 ? [0x80 | UInt8(count)] : [0xFE, UInt8(count >> 8), UInt8(count & 0xFF)]
        let mask: [UInt8] = [1, 2, 3, 4]
        let payload: [UInt8] = text.utf8.enumerated().map { $1 ^ mask[$0 & 3] }
        return Array([[first], length, mask, payload].joined())
    }

    @Test func tokenFrameParsingDoesNotDependOnHowTheBytesAreSplit() {
        let long = String(repeating: "x", count: 900)
        let start = frame(#"{"type":"authenticate","#, first: 0x01)
        let end = frame(#""token":"t"}"#, first: 0x80)
        let ping = frame("", first: 0x89)
        let endless: [UInt8] = [0x81] + Array(repeating: 0xFF, count: 13)
        let cases: [([UInt8], TokenFrameReader.Outcome)] = [
            (frame(message("a+b/c=")), .token("a+b/c=")),
            (frame(message(long)), .token(long)),
            (start + ping + end, .token("t")),
            (start, .incomplete),
            (endless, .incomplete),
            (frame(message(long + long)), .tooLarge),
            (Array(repeatElement(ping, count: 200).joined()), .tooLarge),
            (end, .invalid),
            (start + start, .invalid),
            ([0x81, 0x00], .invalid),
            (frame(message("t"), first: 0x82), .invalid),
            (frame(message("t"), first: 0xC1), .invalid),
            (frame("", first: 0x88), .invalid),
            (frame(""), .invalid),
            (frame(#"{"type":"ping","token":"t"}"#), .invalid),
            (frame(#"{"type":"authenticate","token":1}"#), .invalid),
            (frame(#"{"type":"authenticate"}"#), .invalid),
        ]
        for (number, (bytes, expected)) in cases.enumerated() {
            var whole = TokenFrameReader(bytesMax: 1_024)
            #expect(whole.read(ByteBuffer(bytes: bytes)) == expected, "case \(number)")
            var slow = TokenFrameReader(bytesMax: 1_024)
            var outcome = TokenFrameReader.Outcome.incomplete
            for byte in bytes where outcome == .incomplete { outcome = slow.read(ByteBuffer(bytes: [byte])) }
            #expect(outcome == expected, "case \(number), byte by byte")
        }
    }

    @Test func framesAfterTheTokenReachTheSession() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                #expect(try await client.upgrade(Self.path, token: nil).status == 101)
                try await client.write(frame(message(token)) + frame(#"{"type":"ping","ref":"early"}"#))
                #expect(
                    try await client.frame()?.text.hasPrefix(#"{"type":"welcome","user_id":"ann""#) == true)
                #expect(try await client.frame(of: "pong") == #"{"type":"pong","ref":"early"}"#)
                try await client.send(#"{"type":"ping","ref":"late"}"#)
                #expect(try await client.frame(of: "pong") == #"{"type":"pong","ref":"late"}"#)
            }
        }
    }

    @Test func refusedTokenGetsAnErrorFrameThatDoesNotEchoIt() async throws {
        try await GatewayRig.run { rig in
            let expired = try await rig.token(lasts: -1)
            let cases: [(String, String, UInt16)] = [
                (message("nonsense"), "unauthenticated", 1008),
                (message(expired), "unauthenticated", 1008),
                (message(try await rig.token(device: "other")), "forbidden", 1008),
                (expired, "invalid_request", 4009),
            ]
            for (text, code, closeCode) in cases {
                try await RawClient.connect(rig.port) { client in
                    _ = try await client.upgrade(Self.path, token: nil)
                    try await client.send(text)
                    let error = try await client.frame()?.text ?? ""
                    #expect(error.contains(#""code":"\#(code)""#) && !error.contains(expired))
                    #expect(try await client.closeCode() == closeCode)
                    #expect(try await client.frame() == nil)
                }
            }
            #expect(rig.cluster.operations.isEmpty)
        }
    }

    @Test func failedHandshakeGetsAnHTTPError() async throws {
        try await GatewayRig.run { rig in
            let plain = try await RawClient.connect(rig.port) { try await $0.request("GET", Self.path) }
            #expect(plain.status == 400)
            rig.cluster.state.withLockedValue { $0.isDraining = true }
            let draining = try await RawClient.connect(rig.port) {
                try await $0.upgrade(Self.path, token: nil)
            }
            #expect(draining.status == 503)
        }
    }

    @Test func missingTokenFrameTimesOut() async throws {
        var limits = Limits()
        limits.strangerMilliseconds = 300
        try await GatewayRig.run(limits: limits) { rig in
            try await RawClient.connect(rig.port) { client in
                // The timeout may expire before the handshake is written.
                _ = try? await client.upgrade(Self.path, token: nil)
                let frame = try? await client.frame()
                #expect(frame == nil)
            }
            #expect(rig.metrics.connectionsRefused.values.first?.value == 1)
        }
    }

    /// Without `Connection: upgrade`, the HTTP decoder keeps parsing requests, which a session cannot accept.
    @Test func requestsPipelinedAfterASessionRequestAreDropped() async throws {
        try await GatewayRig.run { rig in
            let authorization = "authorization: Bearer \(try await rig.token())\r\n"
            let cases = [
                ("/v1/events?device=e", authorization, true),
                ("/v1/ws?device=w", authorization + Self.handshake, true),
                (Self.path, Self.handshake, false),
            ]
            for (path, headers, isWelcome) in cases {
                try await RawClient.connect(rig.port) { client in
                    let first = "GET \(path) HTTP/1.1\r\nhost: x\r\n\(headers)\r\n"
                    try await client.write(Array((first + "GET /v1/server HTTP/1.1\r\nhost: x\r\n\r\n").utf8))
                    let text = try await client.text(until: "sync_done")
                    #expect(text.isEmpty != isWelcome, "\(path)")
                }
            }
        }
    }
}
