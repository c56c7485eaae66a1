import ClientProtocol
import Vocabulary

/// Collects a session's frames for one long poll, and decides when to respond.
///
/// It takes every frame, even when it is full, so that the session's cursor covers exactly these events. The
/// shell must tell the session to stop writing once it is full.
package struct PollBatch: Sendable {
    /// How long a poll that has timed out waits for its catch-up.
    package static let catchUpMillisecondsMax: UInt64 = 5_000

    package private(set) var events: [[UInt8]] = []
    package private(set) var bytes = 0
    private var isSynced = false
    private var hasTimedOut = false
    private let eventsMax: Int
    private let bytesMax: Int

    package init(sizes: Sizes) {
        eventsMax = sizes.pollEvents
        bytesMax = sizes.pollBytes
    }

    package var isFull: Bool { events.count >= eventsMax || bytes >= bytesMax }
    /// Whether to respond now. Unless the response is full, the client must have caught up first.
    package var isDue: Bool { isFull || isSynced && (hasTimedOut || !events.isEmpty) }

    package mutating func add(_ frame: [UInt8]) {
        switch StreamFrame(frame) {
        case .welcome: break
        case .cursor(_, let isSynced): self.isSynced = self.isSynced || isSynced
        case .event:
            events.append(frame)
            bytes += frame.count
        }
    }

    /// Records that the client's waiting time is over. If the poll is still not due, respond after
    /// `catchUpMillisecondsMax` at the latest.
    package mutating func timedOut() { hasTimedOut = true }

    /// Takes the body of the response.
    package mutating func takeResponse(cursor: String) -> [UInt8] {
        RestResponse.poll(events: exchange(&events, with: []), cursor: cursor)
    }
}

extension Sizes {
    /// The limits of one poll's response. Further events follow with the next poll.
    fileprivate var pollEvents: Int { size(512) }
    fileprivate var pollBytes: Int { size(480_000, tiny: 1...4_096) }
}
