import ClientProtocol
import Vocabulary

/// Limits a client's work with one budget for everything it sends, and a window of requests in flight.
extension ClientSession {
    /// A frame costs 1, plus 1 for each full KiB.
    package static func cost(ofBytes count: Int) -> Int { 1 + count >> 10 }

    /// A response costs 1 for each full 16 KiB, charged after it is sent.
    package static func cost(ofResponseBytes count: Int) -> Int { count >> 14 }

    /// Charges a frame that is not a send. Returns `nil`, or the milliseconds until the client may repeat it.
    mutating func chargeFrame(_ cost: Int, now: Tick) -> UInt64? {
        if now < framesRefusedUntil { return framesRefusedUntil.since(now) }
        let limits = rules.limits
        let wait = frameBucket.takeOrRetryDelay(
            cost, burst: limits.frameBurst, perSecond: limits.frameRatePerSecond, now: now)
        if wait == nil { unsharedCost += min(cost, limits.frameBurst) }
        return wait
    }

    /// Charges recent frames to a budget that the user's connections share, and that is twice as large as that of one.
    /// It does so in batches, because receipts are on the path of a message.
    ///
    /// - Parameter charge: takes rows, and returns the milliseconds for which further frames are refused.
    package mutating func shareCost(now: Tick, charge: (Int) -> UInt64) {
        guard unsharedCost >= 16 else { return }
        framesRefusedUntil = now + charge(unsharedCost * rules.limits.sizes.rowsPerWorkUnit / 2)
        unsharedCost = 0
    }

    /// Counts a ping, a pong or a fragment like any other frame.
    ///
    /// - Returns: false if the client has exceeded its rate. A ping is then not answered.
    package mutating func admitsControlFrame(now: Tick, out: inout [SessionDirective]) -> Bool {
        guard !isClosed else { return false }
        noteActivity(now: now, out: &out)
        let limits = rules.limits
        if identity.isServer
            || frameBucket.takeOrRetryDelay(
                burst: limits.frameBurst, perSecond: limits.frameRatePerSecond, now: now)
                == nil
        {
            return true
        }
        _ = toleratesRefusal(cost: 1, now: now, out: &out)
        return false
    }

    /// Counts a frame that exceeds the rate. Returns true if the frame should only be refused. After too
    /// many, it disconnects the client and returns false.
    mutating func toleratesRefusal(cost: Int, now: Tick, out: inout [SessionDirective]) -> Bool {
        let wait = refusalBucket.takeOrRetryDelay(
            cost, burst: rules.refusalBurst, perSecond: rules.refusalRatePerSecond, now: now)
        guard wait != nil else { return true }
        close(code: CloseCode.rateLimitAbuse, reason: "rate limit abuse", now: now, out: &out)
        return false
    }

    // MARK: - The window

    /// Whether another request may start: the socket is writable, and the window is not full.
    var hasRoom: Bool { unwritableSince == nil && inFlight < rules.limits.sendsInFlightMax }

    /// Keeps a frame that arrived after the window was full, until there is room.
    mutating func hold(_ text: UnsafeBufferPointer<UInt8>, now: Tick, out: inout [SessionDirective]) {
        // The socket is not being read, so only frames that were already in flight can arrive.
        guard held.bytes + text.count <= 4 * rules.limits.frameBytesMax else {
            return close(code: CloseCode.rateLimitAbuse, reason: "rate limit abuse", now: now, out: &out)
        }
        held.append(text)
    }

    /// Handles held frames while the window has room, then resumes reading from the socket.
    mutating func resumeReading(now: Tick, out: inout [SessionDirective]) {
        while !isClosed, hasRoom, let text = held.removeFirst() {
            text.withUnsafeBufferPointer { parseAndHandle($0, now: now, out: &out) }
        }
        guard !isClosed else { return }
        updateReading(out: &out)
        closeIfDrained(now: now, out: &out)
    }
}

extension ClientSession.Pending {
    /// A request's share of the window. A page of history can be as large as sixteen long messages.
    func weight(limits: Limits) -> Int {
        switch self {
        case .send, .call: 1
        case .history: max(1, limits.sendsInFlightMax / 4)
        case .open, .receipt, .catchUp, .presence, .nothing: 0
        }
    }
}

/// Frames in the order in which they arrived, stored in one array.
struct HeldFrames: Sendable {
    private var content: [UInt8] = []
    private var ends: [Int] = []
    /// The index of the first remaining frame. `start` is its offset in `content`.
    private var next = 0
    private var start = 0

    var isEmpty: Bool { next == ends.count }
    var bytes: Int { content.count }

    mutating func append(_ text: UnsafeBufferPointer<UInt8>) {
        content.append(contentsOf: text)
        ends.append(content.count)
    }

    mutating func removeFirst() -> [UInt8]? {
        guard next < ends.count else { return nil }
        let text = Array(content[start..<ends[next]])
        start = ends[next]
        next += 1
        if isEmpty { self = HeldFrames() }
        return text
    }
}

extension ClientFrame {
    /// The additional cost of frames that cause more work than their length suggests.
    var extraCost: Int {
        // Each user may be on another partition.
        if case .presenceSubscribe(let users) = self { return users.count / 4 }
        return 0
    }
}
