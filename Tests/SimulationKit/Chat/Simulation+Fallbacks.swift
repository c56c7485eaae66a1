import Codec
import Model
import Vocabulary

enum DeviceTransport {
    case webSocket, events, poll
}

/// A catch-up over several long polls, or over event streams that break after their first cursor.
struct FallbackCatchUp {
    struct Message: Hashable {
        var conversation: ConversationID
        var seq: UInt64
    }

    let transport: DeviceTransport
    /// How often each message has arrived since the user's inbox was last committed.
    var arrivals: [Message: Int] = [:]
    var inboxCommits = 0
    /// When the last cursor arrived.
    var resumedAt: UInt64 = 0
}

/// After a lost connection, some devices stay away longer and then catch up without a WebSocket (rule B1). They
/// acknowledge nothing meanwhile, so only their cursors make progress. A device that never finishes keeps the
/// run from converging.
extension Simulation {
    /// A conversation's mark can leave a tiny cursor, and a later change then repeats its messages. But the
    /// change is soon committed, and until then the mark stays.
    private static let arrivalsMax = 5
    /// A slower response has waited for a leader or a disk, and need not make progress.
    private static let promptMicroseconds: UInt64 = 900_000

    /// Chooses how a device that has lost its connection catches up.
    func chooseTransport(_ number: Int) {
        guard var random = chat.fallbacks else { return }
        defer { chat.fallbacks = random }
        if let transport = chat.devices[number].fallback?.transport {
            // A lost response may be repeated.
            chat.devices[number].fallback = FallbackCatchUp(transport: transport)
        } else if areFaultsOn, chat.isWarm, chat.devices[number].wasSynced, random.chance(percent: 60) {
            chat.devices[number].fallback = FallbackCatchUp(
                transport: random.chance(percent: 65) ? .poll : .events)
            chat.devices[number].reconnectAt += UInt64.random(in: 0...6_000_000, using: &random)
        }
    }

    /// Handles the response to a poll, or one event of a stream.
    func receiveWithoutSocket(_ text: [UInt8], device number: Int, on id: UInt64) {
        guard case .object(let object)? = try? JSONReader.parse(text) else {
            return chat.checker.fail("a response is no JSON object: \(text)")
        }
        note("device \(number) gets \(String(decoding: text.prefix(600), as: UTF8.self))")
        if chat.presence != nil { chat.checker.presence.aliveAt[chat.devices[number].viewer.user] = now }
        var isFinished = object.text("type") == "sync_done"
        if case .array(let events)? = object["events"] {
            for case .object(let event) in events { take(event, device: number, on: id) }
            isFinished = events.isEmpty
        } else {
            take(object, device: number, on: id)
        }
        if let cursor = object.text("cursor") {
            resume(number, at: cursor, isFinished: isFinished, after: id)
        }
    }

    private func take(_ event: JSONObject, device number: Int, on id: UInt64) {
        let stored = ["message", "group", "gone", "conversation", "update", "annotation", "status"]
        guard let type = event.text("type"), stored.contains(type) else { return }
        read(event, type: type, number, on: id)
        guard type == "message", let conversation = event.conversation, let seq = event.number("seq"),
            var fallback = chat.devices[number].fallback
        else { return }
        let viewer = chat.devices[number].viewer
        let commits = chat.checker.inboxCommits[viewer.user] ?? 0
        if commits != fallback.inboxCommits || now - fallback.resumedAt > Self.promptMicroseconds {
            fallback.arrivals = [:]
        }
        fallback.inboxCommits = commits
        let message = FallbackCatchUp.Message(conversation: conversation, seq: seq)
        fallback.arrivals[message, default: 0] += 1
        if fallback.arrivals[message] == Self.arrivalsMax + 1 {
            chat.checker.fail(
                "\(viewer.user)/\(viewer.device) gets \(seq) of \(conversation) again and again (B1)")
        }
        chat.devices[number].fallback = fallback
    }

    /// Ends the connection, and opens the next one at once with its cursor.
    private func resume(_ number: Int, at cursor: String, isFinished: Bool, after id: UInt64) {
        guard let connection = chat.connections.removeValue(forKey: id) else { return }
        schedule(.chat(.nodeSideClosed(id, node: connection.node, boot: connection.boot)), after: 3_000)
        chat.devices[number].disconnected(at: now, pause: 0)
        chat.devices[number].cursor = cursor
        chat.devices[number].fallback?.resumedAt = now
        if isFinished { chat.devices[number].fallback = nil }
        guard liveness == nil, let host = hosts.first(where: { $0.value == connection.node })?.key else {
            return
        }
        connect(number, toHost: host, resumes: true)
    }
}
