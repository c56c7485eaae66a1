import Model
import NIOConcurrencyHelpers
import Testing
import Vocabulary

@testable import GatewayCore

/// Rule B4: a user is charged for the rows that the leaders report.
@Suite(.timeLimit(.minutes(10))) struct PacingTests {
    private static let conversation = ConversationID(high: 1, low: 2)
    private static let history = "/v1/conversations/\(conversation)/messages"
    private static let send =
        #"{"client_message_id":"1","recipient_id":"bob","recipient_type":"user","message_type":"text","content":"x"}"#

    private func status(_ rig: GatewayRig, _ path: String, _ token: String) async throws -> Int {
        try await RawClient.connect(rig.port) { try await $0.request("GET", path, token: token).status }
    }

    @Test func aDebtStopsOnlyItsUsersReads() async throws {
        try await GatewayRig.run { rig in
            rig.cluster.state.withLockedValue { $0.rows = 100_000_000 }
            let (ann, bob) = try await (rig.token(), rig.token("bob"))
            #expect(try await status(rig, Self.history, ann) == 200)
            let performed = rig.cluster.operations.count
            let refused = try await RawClient.connect(rig.port) {
                try await $0.request("GET", Self.history, token: ann)
            }
            #expect(refused.status == 429 && refused.body.contains("retry_after_ms"))
            #expect(rig.cluster.operations.count == performed)
            let sent = try await RawClient.connect(rig.port) {
                try await $0.request("POST", "/v1/messages", token: ann, body: Self.send)
            }
            #expect(sent.status == 201)
            #expect(try await status(rig, Self.history, bob) == 200)
            let backend = try await rig.token("backend", scope: "server")
            for _ in 1...3 { #expect(try await status(rig, Self.history + "?sender_id=ann", backend) == 200) }
        }
    }

    @Test func aSmallDebtOnlyDelays() async throws {
        try await GatewayRig.run { rig in
            rig.cluster.state.withLockedValue { $0.rows = 128_000 + 6_400 }
            let (token, start) = (try await rig.token(), GatewayClock.tick)
            for _ in 1...2 { #expect(try await status(rig, Self.history, token) == 200) }
            #expect(GatewayClock.tick.since(start) >= 100)
        }
    }

    @Test func socketsAndRoutesShareTheBudget() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                _ = try await client.upgrade("/v1/ws?device=phone", token: token)
                #expect(try await client.frame(of: "sync_done") != nil)
                rig.cluster.state.withLockedValue { $0.rows = 100_000_000 }
                for (ref, expected) in [("first", "messages"), ("second", "rate_limited")] {
                    try await client.send(
                        #"{"type":"history","ref":"\#(ref)","conversation_id":"\#(Self.conversation)"}"#)
                    #expect(try await client.frame(containing: ref)?.contains(expected) == true)
                }
                try await client.send(#"{"type":"send","# + Self.send.dropFirst())
                #expect(try await client.frame(of: "sent") != nil)
            }
            #expect(try await status(rig, Self.history, token) == 429)
        }
    }

    @Test(arguments: [nil, "ann"]) func pagesWithoutATokenAndRefusalsArePaced(user: String?) async throws {
        var limits = Limits()
        (limits.frameBurst, limits.frameRatePerSecond) = (10, 100)
        try await GatewayRig.run(limits: limits) { rig in
            let token: String? = if let user { try await rig.token(user) } else { nil }
            let start = GatewayClock.tick
            try await RawClient.connect(rig.port) { client in
                for _ in 1...30 {
                    let response = try await client.request(
                        "GET", user == nil ? "/v1/server" : "/v1/nowhere", token: token)
                    #expect(response.status == (user == nil ? 200 : 404))
                }
            }
            #expect(GatewayClock.tick.since(start) >= 200)
        }
    }

    @Test func aSignedOutTokenDoesNotTakeItsUsersRequests() async throws {
        var limits = Limits()
        limits.userRequestsMax = 1
        try await GatewayRig.run(limits: limits) { rig in
            rig.cluster.state.withLockedValue {
                $0.stub = { operation in
                    guard case .user(_, .read(.account(.deviceToken(let device, _)))) = operation,
                        device.text == "stolen"
                    else { return nil }
                    return .refused(Refusal(.unauthenticated, "revoked"))
                }
            }
            let (stolen, own) = try await (rig.token(device: "stolen"), rig.token(device: "phone"))
            #expect(try await status(rig, Self.history, stolen) == 401)
            let head =
                "POST /v1/messages HTTP/1.1\r\nhost: x\r\nauthorization: Bearer \(stolen)\r\ncontent-length: 9\r\nexpect: 100-continue\r\n\r\n"
            try await RawClient.connect(rig.port) { (client) async throws in
                try await client.write(Array(head.utf8))
                _ = try await client.text(until: "\r\n\r\n")
                #expect(try await status(rig, Self.history, own) == 200)
            }
        }
    }

    @Test func aSignedOutTokenDoesNotSpendItsUsersBudget() async throws {
        var limits = Limits()
        (limits.frameBurst, limits.frameRatePerSecond) = (101, 0)
        try await GatewayRig.run(limits: limits) { rig in
            rig.cluster.state.withLockedValue {
                $0.stub = { operation in
                    guard case .user(_, .read(.openSession(let open))) = operation,
                        open.device.text == "stolen"
                    else { return nil }
                    return .refused(Refusal(.unauthenticated, "revoked"))
                }
            }
            let stolen = try await rig.token(device: "stolen")
            for _ in 1...8 { #expect(try await status(rig, "/v1/poll?wait_ms=0", stolen) == 401) }
            #expect(try await status(rig, "/v1/poll?wait_ms=0", rig.token(device: "phone")) == 200)
        }
    }
}
