import Model
import NIOConcurrencyHelpers
import Testing
import Vocabulary

/// The routes for devices, keys and conversation settings: their operations and their refusals.
@Suite struct AccountRouteTests {
    private static let conversation = ConversationID(high: 0, low: 5)
    private static let ann = UserID(unchecked: "ann")
    private static let phone = DeviceID(unchecked: "phone")
    private static let keys =
        #"{"identity_key":"aWQ=","signed_prekey":{"key_id":1,"public_key":"c3A","signature":"c2ln"},"one_time_prekeys":[{"key_id":1,"public_key":"b25l"}]}"#

    /// Method, path, body, and the expected request to the cluster.
    private static let asked: [(String, String, String, UserRequest)] = [
        ("GET", "/v1/users/me/devices", "", .read(.account(.devices))),
        (
            "PATCH", "/v1/users/me/devices/phone", #"{"name":"Work"}"#,
            .write(.account(.renameDevice(phone, name: "Work")))
        ),
        ("DELETE", "/v1/users/me/devices/phone", "", .write(.account(.revokeDevice(phone)))),
        (
            "PUT", "/v1/users/me/devices/phone/push", #"{"provider":"fcm","token":"t:1","content":"sender"}"#,
            .write(
                .account(
                    .claimPush(
                        phone,
                        PushRegistration(target: .fcm(token: "t:1"), content: .sender, registeredAt: .zero))))
        ),
        (
            "PUT", "/v1/users/me/devices/phone/push",
            #"{"provider":"webhook","url":"https://h.example/x"}"#,
            .write(
                .account(
                    .claimPush(
                        phone,
                        PushRegistration(
                            target: .webhook(url: "https://h.example/x", secret: nil), content: .full,
                            registeredAt: .zero))))
        ),
        (
            "DELETE", "/v1/users/me/devices/phone/push", "",
            .write(.account(.removePush(phone, registeredUpTo: nil)))
        ),
        (
            "PUT", "/v1/users/me/devices/phone/keys", keys,
            .write(
                .account(
                    .uploadKeys(
                        phone,
                        KeyUpload(
                            identityKey: "aWQ=",
                            signedPrekey: Prekey(id: 1, publicKey: "c3A", signature: "c2ln"),
                            oneTimePrekeys: [Prekey(id: 1, publicKey: "b25l")]))))
        ),
        ("GET", "/v1/users/me/devices/phone/keys", "", .read(.account(.keyStock(phone)))),
        ("GET", "/v1/conversations/\(conversation)", "", .read(.account(.row(conversation)))),
        (
            "PATCH", "/v1/conversations/\(conversation)/settings",
            #"{"muted_until":9000,"pinned":true,"marked_unread":false}"#,
            .write(
                .account(
                    .settings(
                        conversation,
                        RowSettingsChange(mute: .until(Timestamp(9_000)), pinned: true, markedUnread: false),
                        pending: nil)))
        ),
        (
            "PATCH", "/v1/conversations/\(conversation)/settings", #"{"muted_until":null}"#,
            .write(.account(.settings(conversation, RowSettingsChange(mute: .off), pending: nil)))
        ),
    ]

    @Test func eachRouteSendsTheExpectedOperation() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            for (method, path, body, request) in Self.asked {
                _ = try await RawClient.connect(rig.port) { client in
                    try await client.request(method, path, token: token, body: body)
                }
                #expect(
                    rig.cluster.operations.last == .user(Self.ann, request),
                    "\(method) \(path)")
            }
        }
    }

    @Test func everyPushRegistrationClaimsItsToken() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            for isDataOnly in [false, true] {
                _ = try await RawClient.connect(rig.port) { client in
                    try await client.request(
                        "PUT", "/v1/users/me/devices/phone/push", token: token,
                        body: #"{"provider":"fcm","token":"t","data_only":\#(isDataOnly)}"#)
                }
                let push = PushRegistration(
                    target: .fcm(token: "t", isDataOnly: isDataOnly), content: .full, registeredAt: .zero)
                #expect(rig.cluster.operations.last == .account(Self.ann, .claimPush(Self.phone, push)))
            }
        }
    }

    @Test func eachKeyFetchHasAFreshID() async throws {
        try await GatewayRig.run { rig in
            let bundle = DeviceKeyBundle(
                device: Self.phone, identityKey: "aWQ",
                signedPrekey: Prekey(id: 1, publicKey: "c3A", signature: "c2ln"),
                oneTimePrekey: Prekey(id: 9, publicKey: "b25l"))
            rig.cluster.state.withLockedValue {
                $0.stub = { operation in
                    guard case .user(_, .write(.fetchKeys)) = operation else { return nil }
                    return .account(.keys([bundle]))
                }
            }
            let token = try await rig.token()
            var ids: [KeyFetchID] = []
            for _ in 0..<2 {
                let response = try await RawClient.connect(rig.port) { client in
                    try await client.request("GET", "/v1/users/bob/keys", token: token)
                }
                #expect(
                    response.body
                        == #"{"user_id":"bob","devices":[{"device_id":"phone","identity_key":"aWQ","signed_prekey":{"key_id":1,"public_key":"c3A","signature":"c2ln"},"one_time_prekey":{"key_id":9,"public_key":"b25l"}}]}"#
                )
                guard
                    case .user(UserID(unchecked: "bob"), .write(.fetchKeys(let id, by: Self.ann)))? =
                        rig.cluster.operations.last
                else {
                    Issue.record("no fetch")
                    return
                }
                ids.append(id)
            }
            #expect(ids[0] != ids[1])
        }
    }

    @Test func devicesAreShownWithoutTheirTokens() async throws {
        try await GatewayRig.run { rig in
            let push = PushRegistration(
                target: .fcm(token: "a secret"), content: .silent, registeredAt: Timestamp(3))
            let device = DeviceState(
                device: Self.phone, name: "Ann's", createdAt: Timestamp(1), usedAt: Timestamp(2),
                node: NodeID(high: 0, low: 9), push: push, oneTimePrekeys: 4)
            rig.cluster.state.withLockedValue {
                $0.stub = { operation in
                    guard case .user(_, .read(.account)) = operation else { return nil }
                    return .account(.devices([device]))
                }
            }
            let token = try await rig.token(device: "phone")
            let response = try await RawClient.connect(rig.port) { client in
                try await client.request("GET", "/v1/users/me/devices", token: token)
            }
            #expect(
                response.body
                    == #"{"devices":[{"device_id":"phone","name":"Ann's","created_at":1,"last_active_at":2,"connected":true,"node_id":"00000000-0000-0000-0000-000000000009","current":true,"push":{"provider":"fcm","content":"silent","registered_at":3},"one_time_prekeys":4}]}"#
            )
        }
    }

    @Test func badBodiesAreRefusedWithTheirField() async throws {
        let push = "/v1/users/me/devices/phone/push"
        let keys = "/v1/users/me/devices/phone/keys"
        let settings = "/v1/conversations/\(Self.conversation)/settings"
        let many = (0...100).map { #"{"key_id":\#($0),"public_key":"aa"}"# }.joined(separator: ",")
        let cases: [(String, String, String, String, String?)] = [
            ("PATCH", "/v1/users/me/devices/phone", "{}", "missing_field", "name"),
            ("PATCH", "/v1/users/me/devices/phone", #"{"name":7}"#, "invalid_request", "name"),
            (
                "PATCH", "/v1/users/me/devices/phone",
                #"{"name":"\#(String(repeating: "x", count: 129))"}"#, "invalid_request", "name"
            ),
            ("DELETE", "/v1/users/me/devices/a%20b", "", "invalid_request", nil),
            ("PUT", push, "[]", "invalid_request", nil),
            ("PUT", push, "{}", "missing_field", "provider"),
            ("PUT", push, #"{"provider":"pigeon"}"#, "invalid_request", "provider"),
            ("PUT", push, #"{"provider":"apns","token":"xyz"}"#, "invalid_request", "token"),
            ("PUT", push, #"{"provider":"apns","token":"abcd"}"#, "invalid_request", "token"),
            (
                "PUT", push, #"{"provider":"apns","token":"\#(String(repeating: "x", count: 64))"}"#,
                "invalid_request", "token"
            ),
            ("PUT", push, #"{"provider":"fcm","token":"a b"}"#, "invalid_request", "token"),
            ("PUT", push, #"{"provider":"webpush","endpoint":"ftp://x"}"#, "invalid_request", "endpoint"),
            (
                "PUT", push, #"{"provider":"webpush","endpoint":"https://x","keys":{"p256dh":"BA"}}"#,
                "invalid_request", "keys.p256dh"
            ),
            (
                "PUT", push, #"{"provider":"webhook","url":"https://x","secret":"short"}"#,
                "invalid_request", "secret"
            ),
            ("PUT", push, #"{"provider":"fcm","token":"t","content":"all"}"#, "invalid_request", "content"),
            ("PUT", push, #"{"provider":"fcm","token":"t","data_only":1}"#, "invalid_request", "data_only"),
            (
                "PUT", push, #"{"provider":"webhook","url":"https://x","data_only":true}"#,
                "invalid_request", "data_only"
            ),
            ("PUT", keys, "{}", "missing_field", "one_time_prekeys"),
            (
                "PUT", keys, #"{"signed_prekey":{"key_id":1,"public_key":"aa"}}"#, "missing_field",
                "signed_prekey.signature"
            ),
            (
                "PUT", keys, #"{"one_time_prekeys":[{"key_id":1,"public_key":"a a"}]}"#, "invalid_request",
                "one_time_prekeys.0.public_key"
            ),
            (
                "PUT", keys, #"{"one_time_prekeys":[{"key_id":-1,"public_key":"aa"}]}"#, "invalid_request",
                "one_time_prekeys.0.key_id"
            ),
            ("PUT", keys, #"{"one_time_prekeys":[\#(many)]}"#, "invalid_request", "one_time_prekeys"),
            ("PATCH", settings, "{}", "invalid_request", nil),
            ("PATCH", settings, #"{"pinned":1}"#, "invalid_request", "pinned"),
            ("PATCH", settings, #"{"muted_until":-1}"#, "invalid_request", "muted_until"),
            ("PATCH", settings, #"{"pinned":true,"archived":true}"#, "invalid_request", "pinned"),
        ]
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            for (method, path, body, code, field) in cases {
                let response = try await RawClient.connect(rig.port) { client in
                    try await client.request(method, path, token: token, body: body)
                }
                #expect(response.status == 400, "\(method) \(path) \(body)")
                #expect(
                    response.body.contains(#""code":"\#(code)""#),
                    "\(method) \(path) \(body) \(response.body)")
                if let field {
                    #expect(response.body.contains(#""field":"\#(field)""#), "\(body) \(response.body)")
                }
            }
            #expect(!rig.cluster.operations.contains { $0.isOfAccount })
        }
    }

    /// The literal `me` in other routes must not shadow `/v1/users/:id/presence`.
    @Test func presenceRouteAcceptsBothMeAndAUserID() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            for path in ["/v1/users/bob/presence", "/v1/users/me/presence"] {
                let response = try await RawClient.connect(rig.port) { client in
                    try await client.request("GET", path, token: token)
                }
                #expect(response.status == 200, "\(path)")
            }
        }
    }

    @Test func onlyABackendActsForAnotherUser() async throws {
        try await GatewayRig.run { rig in
            for (scope, status) in [(nil, 403), ("server", 404)] {
                let token = try await rig.token("robot", scope: scope)
                let response = try await RawClient.connect(rig.port) { client in
                    try await client.request("GET", "/v1/users/me/devices?sender_id=ann", token: token)
                }
                #expect(response.status == status)
            }
            #expect(
                rig.cluster.operations.last
                    == .account(Self.ann, .devices))
        }
    }

    @Test func accountIsDeletedOnlyByItsOwnerOrABackend() async throws {
        try await GatewayRig.run { rig in
            rig.cluster.state.withLockedValue {
                $0.stub = { operation in
                    guard case .user(_, .write(.account)) = operation else { return nil }
                    return .account(.done)
                }
            }
            let cases: [(String, String, String?, Int)] = [
                ("ann", "/v1/users/me", nil, 200), ("ann", "/v1/users/ann", nil, 200),
                ("bob", "/v1/users/ann", nil, 403), ("robot", "/v1/users/ann", "server", 200),
            ]
            for (user, path, scope, status) in cases {
                let token = try await rig.token(user, scope: scope)
                let response = try await RawClient.connect(rig.port) { client in
                    try await client.request("DELETE", path, token: token)
                }
                #expect(response.status == status, "\(user) \(path)")
                if status == 200 { #expect(response.body == #"{"user_id":"ann","deleted":true}"#) }
            }
            let actors = rig.cluster.operations.compactMap { operation -> String? in
                guard case .admin(.write(.account(Self.ann, .erase), let entry?)) = operation else {
                    return nil
                }
                return entry.actor?.text ?? entry.source
            }
            #expect(actors == ["ann", "ann", "backend"])
        }
    }

    /// Exports two conversations of thirty messages each, over several pages.
    @Test func pagedExportIsComplete() async throws {
        let ids = [ConversationID(high: 0, low: 1), ConversationID(high: 0, low: 2)]
        try await GatewayRig.run { rig in
            rig.cluster.state.withLockedValue { $0.stub = { Self.respond($0, ids) } }
            let token = try await rig.token()
            var lines: [String] = []
            var cursor: String?
            var pages = 0
            repeat {
                let path = "/v1/users/me/export" + (cursor.map { "?cursor=\($0)" } ?? "")
                let response = try await RawClient.connect(rig.port) { client in
                    try await client.request("GET", path, token: token)
                }
                #expect(response.status == 200)
                let page = response.body.split(separator: "\n").map { String($0) }
                lines += page
                pages += 1
                cursor = page.last.flatMap { line in
                    guard line.hasPrefix(#"{"type":"next","cursor":""#) else { return nil }
                    return String(line.dropFirst(25).dropLast(2))
                }
            } while cursor != nil && pages < 20
            #expect(pages > 2)
            func count(_ kind: String) -> Int { lines.count { $0.hasPrefix(#"{"type":"\#(kind)""#) } }
            #expect(count("profile") == 1 && count("device") == 1 && count("conversation") == 2)
            #expect(count("message") == 60)
            #expect(lines.contains { $0.hasPrefix(#"{"type":"settings","last_seen":"everyone""#) })
            #expect(
                lines.filter { $0.hasPrefix(#"{"type":"block""#) } == [
                    #"{"type":"block","user_id":"bea","blocked_at":4}"#,
                    #"{"type":"block","user_id":"bob","blocked_at":5}"#,
                ])
            #expect(lines.last == #"{"type":"end"}"#)
            let bad = try await RawClient.connect(rig.port) { client in
                try await client.request("GET", "/v1/users/me/export?cursor=AAAA", token: token)
            }
            #expect(bad.status == 400 && bad.body.contains("bad_cursor"))
        }
    }

    private static func respond(_ operation: Operation, _ ids: [ConversationID]) -> OperationResponse? {
        switch operation {
        case .user(_, .read(.account(.devices))):
            return .account(
                .devices([
                    DeviceState(device: phone, name: "", createdAt: Timestamp(1), usedAt: Timestamp(2))
                ]))
        case .user(_, .read(.account(.rows(let after, _)))):
            let rest = ids.filter { after == nil || $0 > (after ?? $0) }
            let rows = rest.prefix(1).map {
                InboxRow(
                    conversation: $0, kind: .direct, peer: ann, title: "", head: Seq(30), rev: Rev(30),
                    lastAt: Timestamp(1), preview: "", headOrdinal: Ordinal(30),
                    markOrdinal: Ordinal(30), read: Seq(30), memberEpoch: 1, isMember: true,
                    version: InboxVersion(1))
            }
            return .account(.rows(ConversationsPage(rows: rows, hasMore: rest.count > 1)))
        case .user(_, .read(.privacy(.blocks(let after, _)))):
            // Returns one block per page.
            let isFirst = after == nil
            let block = BlocksPage.Block(
                user: UserID(unchecked: isFirst ? "bea" : "bob"), at: Timestamp(isFirst ? 4 : 5))
            return .privacy(.blocks(BlocksPage(blocks: [block], hasMore: isFirst)))
        case .conversation(_, .read(.history(let query))):
            let first = (query.bound?.raw ?? 0) + 1
            let last = min(30, first + UInt64(query.limit) - 1)
            let messages = (first...max(first, last)).filter { $0 <= 30 }.map { seq in
                MessageRecord(
                    conversation: query.conversation, seq: Seq(seq), ordinal: Ordinal(seq),
                    messageID: MessageID(high: query.conversation.raw.low, low: seq), sender: ann,
                    senderDevice: nil, recipient: .user(ann),
                    clientMessageID: ClientMessageID(unchecked: "c"),
                    type: .text, content: String(repeating: "x", count: 20_000), timestamp: Timestamp(1),
                    clientTimestamp: nil)
            }
            return .history(HistoryPage(messages: messages, hasMore: last < 30, newest: Seq(30)))
        default: return nil
        }
    }
}

extension Operation {
    fileprivate var isOfAccount: Bool {
        switch self {
        case .user(_, .read(.account)), .user(_, .write(.account)): true
        default: false
        }
    }
}
