import Model
import NIOConcurrencyHelpers
import Testing
import Vocabulary

@testable import GatewayCore

/// Checks every documented error code over WebSocket and REST.
@Suite(.timeLimit(.minutes(10))) struct RefusalTests {
    /// Each code with its HTTP status and its name in the protocol.
    private static let documented: [(RefusalCode, Int, String)] = [
        (.invalidRequest, 400, "invalid_request"), (.messageTooLong, 400, "message_too_long"),
        (.badCursor, 400, "bad_cursor"), (.missingField, 400, "missing_field"),
        (.unauthenticated, 401, "unauthenticated"), (.wrongCredentials, 401, "wrong_credentials"),
        (.forbidden, 403, "forbidden"),
        (.blocked, 403, "blocked"),
        (.notMember, 403, "not_member"), (.groupSendRestricted, 403, "group_send_restricted"),
        (.senderMismatch, 403, "sender_mismatch"), (.signUpClosed, 403, "sign_up_closed"),
        (.notFound, 404, "not_found"),
        (.recipientUnknown, 404, "recipient_unknown"), (.mediaUnknown, 404, "media_unknown"),
        (.duplicateMismatch, 409, "duplicate_mismatch"),
        (.staleDevices, 409, "stale_devices"), (.userExists, 409, "user_exists"),
        (.pinsFull, 409, "pins_full"), (.gone, 410, "gone"),
        (.frameTooLarge, 413, "frame_too_large"), (.mediaTooLarge, 413, "media_too_large"),
        (.rateLimited, 429, "rate_limited"),
        (.unavailable, 503, "unavailable"), (.overloaded, 503, "overloaded"), (.draining, 503, "draining"),
        (.unknown, 504, "unknown"), (.storageFull, 507, "storage_full"), (.suspended, 403, "suspended"),
        (.staleEpoch, 409, "stale_epoch"), (.encryptionRequired, 409, "encryption_required"),
        (.annotationsFull, 409, "annotations_full"), (.annotationClosed, 409, "annotation_closed"),
        (.callFull, 409, "call_full"), (.callEnded, 410, "call_ended"), (.callActive, 409, "call_active"),
        (.callAnswered, 409, "call_answered"),
    ]

    private func send(_ id: String, content: String = "hi", more: String = "") -> String {
        #"{"type":"send","ref":"r","client_message_id":"\#(id)","recipient_id":"bob","recipient_type":"user","message_type":"text","content":"\#(content)"\#(more)}"#
    }

    @Test func everyRefusalCodeIsDocumented() { #expect(Self.documented.map(\.0) == RefusalCode.allCases) }

    @Test func clusterRefusalsReachTheClientOverRESTAndWebSocket() async throws {
        var limits = Limits()
        // Two sends for each code exceed the default burst.
        limits.sendBurst = 1_000
        try await GatewayRig.run(limits: limits) { rig in
            let token = try await rig.token()
            for (code, status, word) in Self.documented {
                rig.cluster.state.withLockedValue { state in
                    state.stub = { operation in
                        guard case .conversation(_, .write(.send)) = operation else { return nil }
                        return .refused(
                            Refusal(
                                code, "no", retryAfterMilliseconds: 9, details: [.init("max", .number(3))]))
                    }
                }
                let tail = #""code":"\#(word)","message":"no","retry_after_ms":9,"max":3}"#
                let response = try await RawClient.connect(rig.port) { client in
                    try await client.request("POST", "/v1/messages", token: token, body: send("x"))
                }
                #expect(response.status == status && response.body == #"{"error":{"# + tail + "}", "\(word)")
                let frame = try await RawClient.connect(rig.port) { client in
                    _ = try await client.upgrade("/v1/ws?device=phone", token: token)
                    try await client.send(send("x"))
                    return try await client.frame(of: "error")
                }
                #expect(
                    frame
                        == #"{"type":"error","ref":"r","client_message_id":"x","status":\#(status),"# + tail,
                    "\(word)")
            }
        }
    }

    @Test func gatewayRefusesBadRESTRequests() async throws {
        var limits = Limits()
        limits.sendBurst = 30
        limits.sendRatePerSecond = 0
        limits.textScalarsMax = 10
        limits.frameBytesMax = 2_000
        try await GatewayRig.run(limits: limits) { rig in
            let token = try await rig.token()
            func ask(
                _ method: String, _ path: String, _ body: String = "", token: String?
            ) async throws -> RawClient.Response {
                try await RawClient.connect(rig.port) { client in
                    try await client.request(method, path, token: token, body: body)
                }
            }
            try await RawClient.connect(rig.port) { client in
                for number in 1...30 {
                    let response = try await client.request(
                        "POST", "/v1/messages", token: token, body: send("first \(number)"))
                    #expect(response.status == 201)
                }
            }
            let limited = try await ask("POST", "/v1/messages", send("6"), token: token)
            #expect(limited.status == 429 && limited.body.contains(#""retry_after_ms":"#))
            let many = (0...100).map { #""u\#($0)""# }.joined(separator: ",")
            let cases: [(String, String, String, Int, String)] = [
                ("POST", "/v1/presence", #"{"user_ids":[\#(many)]}"#, 400, #""invalid_request","#),
                ("POST", "/v1/messages", send("2"), 429, #""rate_limited","message":"more than 0 per"#),
                ("POST", "/v1/messages", send("3", content: "12345678901"), 400, #""message_too_long","#),
                ("POST", "/v1/messages", #"{"content":"x"}"#, 400, #""missing_field","#),
                ("POST", "/v1/messages", "[]", 400, #""invalid_request","#),
                (
                    "POST", "/v1/messages", send("4", content: String(repeating: "x", count: 3_000)), 413,
                    #""frame_too_large","#
                ),
                (
                    "POST", "/v1/messages", send("5", more: #","sender_id":"eve""#), 403,
                    #""sender_mismatch","#
                ),
                ("GET", "/v1/conversations?cursor=AAAA", "", 400, #""bad_cursor","#),
                ("PUT", "/v1/users/eve", "", 403, #""forbidden","#),
                ("GET", "/v1/nowhere", "", 404, #""not_found","#),
                ("PATCH", "/v1/users/me/settings", #"{"online":"friends"}"#, 400, #""invalid_request","#),
                (
                    "PATCH", "/v1/users/me/settings", #"{"quiet_hours":{"start":"1:00"}}"#, 400,
                    #""invalid_request","#
                ),
                (
                    "PATCH", "/v1/users/me/settings",
                    #"{"quiet_hours":{"start":"01:00","end":"02:00","time_zone":"Mars/Base"}}"#, 400,
                    #""invalid_request","#
                ),
                ("PUT", "/v1/users/me/blocks/ann", "", 400, #""invalid_request","#),
                ("PUT", "/v1/users/me/blocks/no%20one", "", 400, #""invalid_request","#),
                ("GET", "/v1/users/me/blocks?limit=1001", "", 400, #""invalid_request","#),
                ("GET", "/v1/users/me/blocks?cursor=x", "", 400, #""bad_cursor","#),
            ]
            for (method, path, body, status, code) in cases {
                let response = try await ask(method, path, body, token: token)
                #expect(response.status == status, "\(method) \(path) \(body.prefix(80))")
                #expect(response.body.hasPrefix(#"{"error":{"code":"# + code), "\(response.body)")
            }
            #expect(try await ask("GET", "/v1/conversations", token: nil).status == 401)
            #expect(try await ask("GET", "/v1/conversations", token: "x.y.z").status == 401)
            rig.cluster.state.withLockedValue { $0.isReady = false }
            let unready = try await ask("GET", "/v1/conversations", token: token)
            #expect(unready.status == 503 && unready.body.contains(#""code":"unavailable""#))
            rig.cluster.state.withLockedValue {
                $0.isReady = true
                $0.isDraining = true
            }
            let draining = try await RawClient.connect(rig.port) { client in
                try await client.upgrade("/v1/ws?device=phone", token: token)
            }
            #expect(draining.status == 503 && draining.body.contains(#""code":"draining""#))
        }
    }

    @Test func rateLimitsArePerUserAndDevice() async throws {
        var limits = Limits()
        limits.sendBurst = 3
        limits.sendRatePerSecond = 1
        let buckets = UserBuckets(limits: limits)
        let (ann, bob) = (UserID(unchecked: "ann"), UserID(unchecked: "bob"))
        let phone = DeviceID(unchecked: "phone")
        let now = Tick(1_000)
        for _ in 1...3 { #expect(buckets.refusalOfSend(ann, device: phone, now: now) == nil) }
        let refused = buckets.refusalOfSend(ann, device: phone, now: now)
        #expect(refused?.code == .rateLimited && refused?.retryAfterMilliseconds == 1_000)
        // A user's devices share one rate limit, and each user has a separate one.
        #expect(buckets.refusalOfSend(ann, device: DeviceID(unchecked: "laptop"), now: now) != nil)
        #expect(buckets.refusalOfSend(bob, now: now) == nil)
        #expect(buckets.refusalOfSend(ann, now: now + 1_000) == nil)
        // Requests other than sends have a separate rate limit.
        #expect(buckets.refusalOfRequest(ann, now: now) == nil)
    }

    @Test func abusiveClientIsClosedWithCode4008ButBackendIsNotRateLimited() async throws {
        var limits = Limits()
        limits.frameBurst = 5
        limits.frameRatePerSecond = 0
        try await GatewayRig.run(limits: limits) { rig in
            let token = try await rig.token()
            let code = try await RawClient.connect(rig.port) { client in
                _ = try await client.upgrade("/v1/ws?device=phone", token: token)
                try await client.send(bytes: Array(#"{"type":"ping"}"#.utf8), copies: 2_100)
                return try await client.closeCode()
            }
            #expect(code == 4_008)
            let backend = try await rig.token("backend", scope: "server")
            try await RawClient.connect(rig.port) { client in
                _ = try await client.upgrade("/v1/ws?device=phone", token: backend)
                for _ in 0..<50 { try await client.send(#"{"type":"ping"}"#) }
                for _ in 0..<50 { #expect(try await client.frame(of: "pong") != nil) }
                let statuses = try await RawClient.connect(rig.port) { client in
                    var statuses: Set<Int> = []
                    for number in 0..<80 {
                        statuses.insert(
                            try await client.request(
                                "POST", "/v1/messages", token: backend, body: send("\(number)")
                            ).status)
                    }
                    return statuses
                }
                #expect(statuses == [201])
            }
        }
    }

    @Test func hiddenUserAppearsOfflineAndUnknownUserIs404() async throws {
        try await GatewayRig.run { rig in
            rig.cluster.state.withLockedValue { state in
                state.stub = { operation in
                    guard case .batch(_, .read(.presence(_, let users))) = operation else { return nil }
                    return .presence(users.map { PresenceState(user: $0, online: false, lastSeen: nil) })
                }
            }
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                let hidden = try await client.request("GET", "/v1/users/bob/presence", token: token)
                #expect(hidden.status == 200 && hidden.body == #"{"user_id":"bob","status":"offline"}"#)
                let unknown = try await client.request("GET", "/v1/users/nobody/presence", token: token)
                #expect(unknown.status == 404 && unknown.body.contains(#""code":"not_found""#))
            }
        }
    }

    @Test func settingsAndBlocksReachTheCluster() async throws {
        try await GatewayRig.run { rig in
            let token = try await rig.token()
            try await RawClient.connect(rig.port) { client in
                let settings = try await client.request(
                    "PATCH", "/v1/users/me/settings", token: token,
                    body:
                        #"{"last_seen":"contacts","read_receipts":false,"quiet_hours":{"start":"22:05","end":"07:30","time_zone":"Europe/Berlin"},"other":1}"#
                )
                #expect(
                    settings.body
                        == #"{"last_seen":"everyone","online":"everyone","read_receipts":true,"group_add":"everyone","quiet_hours":null}"#
                )
                #expect(
                    try await client.request("PUT", "/v1/users/me/blocks/bob", token: token).body
                        == #"{"user_id":"bob","blocked":true}"#)
                #expect(
                    try await client.request("DELETE", "/v1/users/me/blocks/bob", token: token).body
                        == #"{"user_id":"bob","blocked":false}"#)
                #expect(
                    try await client.request("GET", "/v1/users/me/blocks", token: token).body
                        == #"{"blocks":[],"next_cursor":null,"has_more":false}"#)
            }
            var change = SettingsChange()
            change.lastSeen = .contacts
            change.readReceipts = false
            change.quietHours = .hours(
                QuietHours(startMinute: 1_325, endMinute: 450, timeZone: "Europe/Berlin"))
            let (ann, bob) = (UserID(unchecked: "ann"), UserID(unchecked: "bob"))
            #expect(rig.cluster.operations.contains(.privacy(ann, .settings(change))))
            #expect(
                rig.cluster.operations.contains(.privacy(ann, .block(bob, isBlocked: true))))
            #expect(
                rig.cluster.operations.contains(.privacy(ann, .block(bob, isBlocked: false))))
        }
    }
}
