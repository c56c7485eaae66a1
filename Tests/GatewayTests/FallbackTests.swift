import ClientProtocol
import Model
import NIOConcurrencyHelpers
import Testing
import Vocabulary

/// Server-sent events and long poll: the same events and cursors as the WebSocket.
@Suite(.timeLimit(.minutes(10))) struct FallbackTests {
    private func record(_ seq: UInt64) -> MessageRecord {
        MessageRecord(
            conversation: ConversationID(high: 0, low: 2), seq: Seq(seq), ordinal: Ordinal(seq),
            messageID: MessageID(high: 0, low: seq), sender: UserID(unchecked: "bob"), senderDevice: nil,
            recipient: .user(UserID(unchecked: "ann")),
            clientMessageID: ClientMessageID(unchecked: "m\(seq)"),
            type: .text, content: "hi \(seq)\nthere", timestamp: Timestamp(1), clientTimestamp: nil)
    }

    /// Stubs the catch-up of one conversation with `messages`.
    private func catchUpStub(_ messages: [MessageRecord]) -> @Sendable (Operation) -> OperationResponse? {
        let conversation = ConversationID(high: 0, low: 2)
        let end = ConversationPosition(seq: messages.last?.seq ?? .zero, rev: Rev(UInt64(messages.count)))
        return { operation in
            switch operation {
            case .user(_, .read(.openSession)):
                return .opened(
                    SessionOpened(
                        version: InboxVersion(1),
                        missed: [.init(conversation: conversation, position: .start, head: end)]))
            case .conversation(_, .read(.catchUp)):
                return .caughtUp(
                    CatchUpPage(messages: messages, statuses: [], position: end, hasMore: false))
            default: return nil
            }
        }
    }

    @Test func pollReturnsMissedEventsImmediately() async throws {
        try await GatewayRig.run { rig in
            rig.cluster.state.withLockedValue { $0.stub = catchUpStub([record(1), record(2)]) }
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                let asked = ContinuousClock.now
                let response = try await client.request(
                    "GET", "/v1/poll?device=d&wait_ms=40000", token: token)
                #expect(response.status == 200 && asked.duration(to: .now) < .seconds(20))
                #expect(response.body.hasPrefix(#"{"events":[{"type":"message","#))
                #expect(response.body.contains(#""content":"hi 2\nthere""#))
                #expect(!response.body.contains("welcome") && !response.body.contains("sync_done"))
                // The connection can be reused.
                #expect(try await client.request("GET", "/v1/conversations", token: token).status == 200)
            }
            // The session stays open between two polls, so the user does not go offline.
            let operations = rig.cluster.operations
            #expect(
                !operations.contains { if case .user(_, .write(.closeSession)) = $0 { true } else { false } })
            #expect(rig.cluster.state.withLockedValue { $0.sessions.isEmpty })
        }
    }

    @Test func pollWaitsForAnEventOrItsTimeout() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                let empty = try await client.request("GET", "/v1/poll?device=d&wait_ms=1", token: token)
                #expect(empty.status == 200)
                #expect(empty.body.hasPrefix(#"{"events":[],"cursor":""#))
                let cursor = empty.body.dropFirst(#"{"events":[],"cursor":""#.count).dropLast(2)
                rig.cluster.state.withLockedValue { state in
                    state.onAttach = { [cluster = rig.cluster] in
                        cluster.pushSoon(.message(record(1), rev: Rev(1)))
                    }
                }
                let live = try await client.request(
                    "GET", "/v1/poll?device=d&wait_ms=50000&cursor=\(cursor)", token: token)
                #expect(live.body.contains(#""seq":1,"#))
            }
            guard
                case .user(_, .read(.openSession(let second)))? = rig.cluster.operations.last(where: {
                    if case .user(_, .read(.openSession)) = $0 { true } else { false }
                })
            else { throw Missing() }
            #expect(second.cursor != nil)
        }
    }

    @Test func badPollsAreRefused() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                for (query, code) in [
                    ("device=d&wait_ms=55001", "invalid_request"), ("device=d&wait_ms=x", "invalid_request"),
                    ("device=d&cursor=!!", "bad_cursor"), ("wait_ms=1", "missing_field"),
                ] {
                    try await RawClient.connect(rig.port) { client in
                        let response = try await client.request("GET", "/v1/poll?\(query)", token: token)
                        #expect(response.status == 400)
                        #expect(response.body.contains(code))
                    }
                }
                #expect(try await client.request("GET", "/v1/poll?device=d", token: nil).status == 401)
            }
        }
    }

    @Test func eventStreamDeliversEveryFrameAndCursor() async throws {
        try await GatewayRig.run { rig in
            rig.cluster.state.withLockedValue { $0.stub = catchUpStub([record(1)]) }
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                try await client.write(
                    Array("GET /v1/events?device=d&access_token=\(token) HTTP/1.1\r\nhost: x\r\n\r\n".utf8))
                let head = try await client.text(until: "\r\n\r\n")
                #expect(head.contains("200 OK") && head.lowercased().contains("text/event-stream"))
                #expect(try await client.text(until: "data: {\"type\":\"welcome\"") != "")
                #expect(try await client.text(until: "data: {\"type\":\"message\"") != "")
                #expect(try await client.text(until: "id: ") != "")
                #expect(try await client.text(until: "data: {\"type\":\"sync_done\",\"cursor\":") != "")
                rig.cluster.push(.message(record(2), rev: Rev(2)))
                #expect(try await client.text(until: "\"seq\":2,") != "")
                rig.cluster.push(.close(code: 4003, reason: "revoked"))
                #expect(
                    try await client.text(until: "event: close\ndata: {\"type\":\"close\",\"code\":4003")
                        != "")
                // The final chunk ends the stream.
                #expect(try await client.text(until: "0\r\n\r\n") != "")
            }
        }
    }

    @Test func aClientThatLeavesItsEventStreamClosesItsSession() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                try await client.write(
                    Array(
                        "GET /v1/events?device=d HTTP/1.1\r\nhost: x\r\nauthorization: Bearer \(token)\r\n\r\n"
                            .utf8))
                #expect(try await client.text(until: "sync_done") != "")
            }
            try await rig.cluster.waitFor {
                if case .user(_, .write(.closeSession)) = $0 { true } else { false }
            }
        }
    }

    @Test func lastEventIDOverridesTheCursorInTheURL() async throws {
        let cursor = CursorText.text(SyncCursor(version: InboxVersion(7), marks: []))
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                try await client.write(
                    Array(
                        """
                        GET /v1/events?device=d&cursor=no HTTP/1.1\r\nhost: x\r\nlast-event-id: \(cursor)\r\n\
                        authorization: Bearer \(token)\r\n\r\n
                        """.utf8))
                #expect(try await client.text(until: "sync_done") != "")
            }
            let opened = rig.cluster.operations.compactMap { operation -> OpenSession? in
                if case .user(_, .read(.openSession(let open))) = operation { open } else { nil }
            }
            #expect(opened.first?.cursor?.version == InboxVersion(7))
        }
    }

    @Test func anEventStreamIsToldToRetryAfterATemporaryRefusal() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            func expect(_ path: String, token: String, status: Int, body: String) async throws {
                try await RawClient.connect(rig.port) { client in
                    let response = try await client.request("GET", path + "?device=d", token: token)
                    #expect(response.status == status && response.body.hasPrefix(body))
                }
            }
            try await expect("/v1/events", token: "invalid", status: 401, body: "{")
            rig.cluster.state.withLockedValue { $0.isReady = false }
            try await expect("/v1/events", token: token, status: 200, body: "retry: 1000\n: unavailable\n\n")
            try await expect("/v1/poll", token: token, status: 503, body: "{")
            rig.cluster.state.withLockedValue { $0.isDraining = true }
            try await expect("/v1/events", token: token, status: 200, body: "retry: 1000\n: draining\n\n")
        }
    }

    @Test func aReceiptAdvancesTheDeviceThatItOrItsTokenNames() async throws {
        try await GatewayRig.run { rig in
            let (free, bound) = (try await rig.token(), try await rig.token(device: "phone"))
            let path = "/v1/messages/\(MessageID(high: 0x8000, low: 1 << 63 | 7 << 14))/status"
            for (query, token, status) in [
                ("", free, 200), ("?device=laptop", free, 200), ("", bound, 200),
                ("?device=laptop", bound, 403), ("?device=!", free, 400),
            ] {
                try await RawClient.connect(rig.port) { client in
                    let response = try await client.request(
                        "POST", path + query, token: token, body: #"{"status":"delivered"}"#)
                    #expect(response.status == status)
                }
            }
            var acks: [DeviceAck] = []
            for case .user(_, .write(.deviceAcks(let batch))) in rig.cluster.operations { acks += batch }
            #expect(acks.map(\.device.text) == ["laptop", "phone"])
            #expect(acks.allSatisfy { $0.position.seq == Seq(7) })
        }
    }

    @Test func preflightAllowsAnyOrigin() async throws {
        try await GatewayRig.run { rig in
            try await RawClient.connect(rig.port) { client in
                try await client.write(Array("OPTIONS /v1/messages HTTP/1.1\r\nhost: x\r\n\r\n".utf8))
                let head = try await client.text(until: "\r\n\r\n").lowercased()
                #expect(head.contains("204") && head.contains("access-control-allow-origin: *"))
            }
        }
    }

    private struct Missing: Error {}
}
