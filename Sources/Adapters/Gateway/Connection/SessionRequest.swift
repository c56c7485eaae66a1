import ClientProtocol
import ClientSession
import GatewayCore
import HummingbirdCore
import Model
import NIOCore
import NIOHTTP1
import Vocabulary

/// A request that opens a session: the WebSocket, server-sent events, or one long poll.
struct SessionRequest: Sendable {
    enum Kind: Hashable, Sendable {
        case webSocket
        case events
        case poll

        init?(path: String) {
            switch path {
            case "/v1/ws": self = .webSocket
            case "/v1/events": self = .events
            case "/v1/poll": self = .poll
            default: return nil
            }
        }
    }
    let head: HTTPRequestHead
    let uri: URI
    let kind: Kind

    static let waitMillisecondsMax = 55_000
    private static let waitMillisecondsDefault = 25_000

    /// `nil` for any other request.
    init?(_ head: HTTPRequestHead) {
        guard head.method == .GET, head.uri.hasPrefix("/v1/") else { return nil }
        uri = URI(head.uri)
        guard let kind = Kind(path: uri.path) else { return nil }
        self.kind = kind
        self.head = head
    }

    static let eventStreamHeaders = [
        ("content-type", "text/event-stream"), ("cache-control", "no-store"), ("x-accel-buffering", "no"),
        GatewayResponse.anyOrigin,
    ]

    /// An `EventSource` gives up for good at any status except 200 (WHATWG HTML, 9.2.3). So a temporary refusal
    /// is an empty stream that says when to reconnect (rule B6).
    func response(refusing refusal: Refusal) -> GatewayResponse {
        guard kind == .events, refusal.code.isTemporary else { return .refusal(refusal) }
        let wait = max(refusal.retryAfterMilliseconds ?? 0, 1_000)
        var response = GatewayResponse(
            status: 200, headers: Self.eventStreamHeaders,
            body: ByteBuffer(string: "retry: \(wait)\n: \(refusal.code.word)\n\n"))
        response.refusalCode = refusal.code
        return response
    }

    /// Whether the client has asked for `devices_changed` frames.
    var wantsDeviceEvents: Bool { uri.queryParameters["device_events"] == "1" }

    /// Whether the token comes in the WebSocket's first frame instead of in this request.
    var hasTokenInFrame: Bool { kind == .webSocket && uri.queryParameters["auth"] == "frame" }

    /// Whether the HTTP decoder certainly stops after this request. Otherwise it may parse further requests.
    var endsHTTP: Bool {
        kind == .webSocket
            && head.headers["connection"].contains {
                ["upgrade", "keep-alive, upgrade"].contains($0.lowercased())
            }
    }

    /// The device's last cursor. A browser that reconnects sends it as `Last-Event-ID` (WHATWG HTML, 9.2.3); the URL
    /// then still has the cursor of the first request.
    func cursor() throws(Refusal) -> SyncCursor? {
        let header = kind == .events ? head.headers.first(name: "last-event-id") : nil
        guard let text = header ?? uri.queryParameters["cursor"].map({ String($0) }), !text.isEmpty else {
            return try cursorOfRestore()
        }
        return try CursorText.syncCursor(text)
    }

    /// Builds a cursor from `?restore=`, for a device that has messages but no cursor. The cursor skips no
    /// events, but lets the session report a later restore from a backup.
    private func cursorOfRestore() throws(Refusal) -> SyncCursor? {
        guard let text = uri.queryParameters["restore"], !text.isEmpty else { return nil }
        let greatest = RestoreNumber.greatest.raw
        guard let number = UInt16(text), number <= greatest else {
            throw Refusal(
                .invalidRequest, "restore must be 0 to \(greatest)",
                details: [.init("field", .text("restore")), .init("max", .number(Int64(greatest)))])
        }
        return SyncCursor(version: RestoreNumber(number).floor(), marks: [])
    }

    /// How long a poll waits for an event.
    func waitMilliseconds() throws(Refusal) -> Int {
        guard kind == .poll, let text = uri.queryParameters["wait_ms"] else {
            return Self.waitMillisecondsDefault
        }
        guard let wait = Int(text), (0...Self.waitMillisecondsMax).contains(wait) else {
            throw Refusal(
                .invalidRequest, "wait_ms must be 0 to \(Self.waitMillisecondsMax)",
                details: [
                    .init("field", .text("wait_ms")), .init("max", .number(Int64(Self.waitMillisecondsMax))),
                ])
        }
        return wait
    }

    /// The device that connects.
    func device(pinned: DeviceID?) throws(Refusal) -> DeviceID {
        guard let device = try uri.device(pinned: pinned) else {
            throw Refusal(.missingField, "device is missing", details: [.init("field", .text("device"))])
        }
        return device
    }
}

extension URI {
    /// The device that the token is bound to, or else the one that `?device=` names.
    func device(pinned: DeviceID?) throws(Refusal) -> DeviceID? {
        guard let text = queryParameters["device"] else { return pinned }
        guard let device = DeviceID(String(text)) else {
            throw Refusal(
                .invalidRequest, "device must be 1 to 64 of A-Z a-z 0-9 . _ @ -",
                details: [.init("field", .text("device"))])
        }
        guard pinned == nil || pinned == device else {
            throw Refusal(.forbidden, "the token is for another device")
        }
        return device
    }
}
