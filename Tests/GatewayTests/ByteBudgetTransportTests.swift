import ClientProtocol
import Model
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Observability
import Testing
import Vocabulary

@testable import Gateway

/// Rule B5 on real sockets. `ByteBudgetTests` has the decisions.
@Suite(.timeLimit(.minutes(10))) struct ByteBudgetTransportTests {
    private static let chat = ConversationID(high: 0, low: 2)
    private static let history = "/v1/conversations/\(chat)/messages"
    private static let historyFrame = #"{"type":"history","conversation_id":"\#(chat)"}"#

    private static func record(_ seq: UInt64, bytes: Int) -> MessageRecord {
        MessageRecord(
            conversation: chat, seq: Seq(seq), ordinal: Ordinal(seq), messageID: MessageID(high: 0, low: seq),
            sender: UserID(unchecked: "bob"), senderDevice: nil, recipient: .user(UserID(unchecked: "ann")),
            clientMessageID: ClientMessageID(unchecked: "m\(seq)"), type: .text,
            content: String(repeating: "x", count: bytes) + "end\(seq)", timestamp: Timestamp(1),
            clientTimestamp: nil)
    }

    /// A node with room for one page. Every page is one message of `bytes`, and "away" has missed `missed` of them.
    private func run(missed: UInt64 = 100, bytes: Int = 450_000, _ body: (GatewayRig) async throws -> Void)
        async throws
    {
        var limits = Limits()
        limits.clientBytesInFlightMax = 1 << 20
        try await GatewayRig.run(limits: limits) { rig in
            rig.cluster.state.withLockedValue { state in
                state.stub = { operation in
                    let end = ConversationPosition(seq: Seq(missed), rev: Rev(missed))
                    switch operation {
                    case .user(let user, .read(.openSession)) where user.text == "away":
                        let row = SessionOpened.Missed(conversation: Self.chat, position: .start, head: end)
                        return .opened(SessionOpened(version: InboxVersion(1), missed: [row]))
                    case .conversation(_, .read(.catchUp(let query))):
                        let seq = query.after.seq.next
                        return .caughtUp(
                            CatchUpPage(
                                messages: [Self.record(seq.raw, bytes: bytes)], statuses: [],
                                position: ConversationPosition(seq: seq, rev: Rev(seq.raw)),
                                hasMore: seq < end.seq))
                    case .conversation(_, .read(.history)):
                        let messages = [Self.record(1, bytes: bytes)]
                        return .history(HistoryPage(messages: messages, hasMore: false, newest: Seq(1)))
                    default: return nil
                    }
                }
            }
            try await body(rig)
            try await until { reserved(rig) == 0 }
        }
    }

    private func reserved(_ rig: GatewayRig) -> Int? {
        rig.server.queues.first { $0.name == "client_bytes" }?.depth
    }

    private func until(_ holds: () -> Bool) async throws {
        while !holds() { try await Task.sleep(for: .milliseconds(10)) }
    }

    private func head(_ line: String, _ token: String, _ headers: String = "") -> String {
        "\(line) HTTP/1.1\r\nhost: x\r\nauthorization: Bearer \(token)\r\n\(headers)\r\n"
    }

    /// Opens a socket that writes `text` and never reads.
    private func stalled(_ rig: GatewayRig, _ text: String) async throws -> any Channel {
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.autoRead, value: false).channelOption(.socketOption(.so_rcvbuf), value: 4_096)
            .connect(host: "127.0.0.1", port: rig.port).get()
        channel.writeAndFlush(ByteBuffer(string: text), promise: nil)
        return channel
    }

    @Test(arguments: ["ws", "events", "poll", "history", "body"])
    func aStalledClientIsClosedForOneThatReads(transport: String) async throws {
        try await run { rig in
            let token = try await rig.token("away", scope: "server")
            let upgrade =
                "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
            let text =
                switch transport {
                case "ws": head("GET /v1/ws?device=d", token, upgrade)
                case "events": head("GET /v1/events?device=d", token)
                case "poll": String(repeating: head("GET /v1/poll?device=d", token), count: 30)
                case "history": String(repeating: head("GET \(Self.history)", token), count: 30)
                default:
                    head("POST /v1/messages", token, "content-length: 900000\r\n")
                        + String(repeating: " ", count: 100_000)
                }
            let channel = try await stalled(rig, text)
            defer { channel.close(promise: nil) }
            let reader = try await rig.token("ann", scope: "server")
            // The kernel takes some pages first, so the reader goes on until it has had to wait.
            while !rig.metrics.connectionsRefused.values.contains(where: { $0.label == "bytes" }) {
                try await RawClient.connect(rig.port) { (client) async throws in
                    try await client.write(Array(head("GET \(Self.history)", reader).utf8))
                    let response = try await client.response()
                    #expect(response.status == 200 && response.body.utf8.count > 450_000)
                }
            }
        }
    }

    @Test func readersWaitForEachOtherAndNoneFails() async throws {
        try await run(bytes: 50_000) { rig in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<8 {
                    let (token, port) = (try await rig.token("user\(number)"), rig.port)
                    group.addTask {
                        try await RawClient.connect(port) { client in
                            #expect(try await client.request("GET", Self.history, token: token).status == 200)
                            #expect(try await client.upgrade("/v1/ws?device=d", token: token).status == 101)
                            try await client.send(bytes: Array(Self.historyFrame.utf8), copies: 6)
                            for _ in 1...6 { #expect(try await client.frame(of: "history") != nil) }
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(rig.metrics.connectionsRefused.values.isEmpty)
        }
    }

    @Test func largeOutputKeepsItsOrderOnAnEventStream() async throws {
        try await run(missed: 5, bytes: 50_000) { rig in
            let request = head("GET /v1/events?device=d", try await rig.token("away"))
            try await RawClient.connect(rig.port) { (client) async throws in
                try await client.write(Array(request.utf8))
                for seq in 1...5 { #expect(try await client.text(until: "end\(seq)").utf8.count > 50_000) }
                #expect(try await client.text(until: "sync_done") != "")
            }
        }
    }

    /// The stalled body leaves no room, so the long one waits until that connection is closed.
    @Test(arguments: [false, true]) func longInputWaitsForRoom(isFrame: Bool) async throws {
        try await run { rig in
            let start = head("POST /v1/messages", try await rig.token("bob"), "content-length: 1000000\r\n")
            let channel = try await stalled(rig, start + String(repeating: " ", count: 20_000))
            defer { channel.close(promise: nil) }
            try await until { reserved(rig) == 1_000_000 }
            let token = try await rig.token()
            let send =
                #"{"type":"send","client_message_id":"c","recipient_id":"bob","recipient_type":"user","message_type":"text","content":"hi"}"#
                + String(repeating: " ", count: 100_000)
            try await RawClient.connect(rig.port) { (client) async throws in
                if isFrame {
                    #expect(try await client.upgrade("/v1/ws?device=d", token: token).status == 101)
                    try await client.send(send)
                    #expect(try await client.frame(of: "sent") != nil)
                } else {
                    #expect(
                        try await client.request("POST", "/v1/messages", token: token, body: send).status
                            == 201)
                }
            }
        }
    }

    /// A user's page is paced as well, unlike a backend's.
    @Test func aUsersPageWaitsForRoom() async throws {
        try await run(bytes: 100) { rig in
            let start = head("POST /v1/messages", try await rig.token("bob"), "content-length: 1000000\r\n")
            let channel = try await stalled(rig, start + String(repeating: " ", count: 20_000))
            defer { channel.close(promise: nil) }
            try await until { reserved(rig) == 1_000_000 }
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { (client) async throws in
                #expect(try await client.upgrade("/v1/ws?device=d", token: token).status == 101)
                try await client.send(Self.historyFrame)
                #expect(try await client.frame(of: "history") != nil)
            }
            try await until { rig.metrics.connectionsRefused.values.contains(where: { $0.label == "bytes" }) }
        }
    }

    @Test func aLiveMessageWithoutRoomArrivesByCatchUp() async throws {
        try await run(missed: 1, bytes: 50_000) { rig in
            let start = head("POST /v1/messages", try await rig.token("bob"), "content-length: 1000000\r\n")
            let channel = try await stalled(rig, start + String(repeating: " ", count: 20_000))
            defer { channel.close(promise: nil) }
            try await until { reserved(rig) == 1_000_000 }
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { (client) async throws in
                #expect(try await client.upgrade("/v1/ws?device=d", token: token).status == 101)
                #expect(try await client.frame(of: "sync_done") != nil)
                rig.cluster.push(.message(Self.record(1, bytes: 50_000), rev: Rev(1)))
                #expect(try await client.frame(of: "resync") != nil)
                #expect(try await client.frame(containing: "end1") != nil)
            }
        }
    }
}
