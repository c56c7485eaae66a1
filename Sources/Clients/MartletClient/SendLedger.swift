import NIOCore

/// The sends that have no final response yet.
///
/// A send is retried with the same frame after a lost connection, an `unknown` or a transient refusal, until
/// it gets `sent` or a final refusal. The cluster deduplicates it (guarantee G4). Sends to one recipient are
/// written in call order, even when retried, and all except the oldest have `follows`.
/// The caller supplies the time, in nanoseconds.
package struct SendLedger: Sendable {
    /// Names one send on the wire (`ref`) and in this ledger.
    package typealias Ref = UInt64

    package enum Verdict: Hashable, Sendable {
        /// The send is finished. Notify the caller.
        case settled
        /// The send is written again at the retry time.
        case retrying
        case unknownRef
    }

    private struct Entry {
        let frame: ByteBuffer
        let recipient: Recipient?
        var deadline: UInt64
        /// If set, `overloaded` extends the deadline to at least this many nanoseconds after the retry.
        let extra: UInt64?
        /// Written on this connection and not answered.
        var isInFlight = false
    }

    /// Holds back a recipient's sends after a transient refusal, so that none overtakes the refused one.
    private struct Hold {
        /// The retry time; 0 once it has passed.
        var notBefore: UInt64 = 0
        /// How many of the oldest sends may be in flight. It grows by one with each success.
        var window = 1
        /// How often the oldest send has been refused.
        var refusals = 0
    }

    /// The most frames in flight. The server stops reading a connection at 64.
    package let window: Int
    private var entries: [Ref: Entry] = [:]
    private var order: [Ref] = []
    private var inFlight = 0
    private var holds: [Recipient?: Hold] = [:]

    package init(window: Int = 64) { self.window = window }

    package var isEmpty: Bool { entries.isEmpty }
    package var count: Int { entries.count }
    var oldest: Ref? { order.first }

    /// Queues a send under a new `ref`. It expires at `deadline`. With `extra`, each `overloaded` response
    /// extends that to `extra` after the retry.
    package mutating func add(
        _ ref: Ref, frame: ByteBuffer, to recipient: Recipient? = nil, deadline: UInt64, extra: UInt64? = nil
    ) {
        precondition(entries[ref] == nil, "send ref \(ref) is in the ledger already")
        entries[ref] = Entry(frame: frame, recipient: recipient, deadline: deadline, extra: extra)
        order.append(ref)
    }

    /// The frames to write now, in order, as far as the window allows. They count as in flight from here on.
    package mutating func due(now: UInt64) -> [ByteBuffer] {
        var room: [Recipient?: Int] = [:]
        for (recipient, hold) in holds {
            if hold.notBefore <= now { holds[recipient]?.notBefore = 0 }
            room[recipient] = hold.notBefore <= now ? hold.window : 0
        }
        guard inFlight < window, inFlight < entries.count else { return [] }
        var frames: [ByteBuffer] = []
        var waiting: Set<Recipient?> = []
        for ref in order {
            guard inFlight < window else { break }
            guard var entry = entries[ref], room[entry.recipient] != 0 else { continue }
            room[entry.recipient]? -= 1
            let follows = !waiting.insert(entry.recipient).inserted
            guard !entry.isInFlight else { continue }
            entry.isInFlight = true
            entries[ref] = entry
            inFlight += 1
            frames.append(follows ? FrameText.following(entry.frame) : entry.frame)
        }
        return frames
    }

    /// Settles a send that the cluster has committed.
    package mutating func received(sent ref: Ref) -> Verdict {
        guard let entry = entries[ref] else { return .unknownRef }
        if var hold = holds[entry.recipient] {
            (hold.window, hold.refusals) = (min(hold.window + 1, window), 0)
            holds[entry.recipient] = hold
        }
        _ = remove(ref)
        return .settled
    }

    /// How often in a row the oldest send to the same recipient has been refused.
    package func refusals(before ref: Ref) -> Int {
        entries[ref].flatMap { holds[$0.recipient]?.refusals } ?? 0
    }

    /// Settles a refused send, or retries it at `retryAt` if the refusal is transient.
    package mutating func received(_ refusal: Refusal, for ref: Ref, retryAt: UInt64) -> Verdict {
        guard refusal.isTransient else { return remove(ref) ? .settled : .unknownRef }
        guard var entry = entries[ref], entry.isInFlight else { return .unknownRef }
        entry.isInFlight = false
        entries[ref] = entry
        inFlight -= 1
        let lane = order.filter { entries[$0]?.recipient == entry.recipient }
        var hold = holds[entry.recipient] ?? Hold()
        hold.window = 1
        // Later sends are refused only because the oldest was, so their refusals must not delay its retry.
        if ref == lane.first || hold.refusals == 0 { hold.notBefore = max(hold.notBefore, retryAt) }
        if ref == lane.first { hold.refusals += 1 }
        holds[entry.recipient] = hold
        for waiting in lane where refusal.isOverload {
            guard let other = entries[waiting], let extra = other.extra else { continue }
            entries[waiting]?.deadline = max(other.deadline, retryAt + extra)
        }
        return .retrying
    }

    /// Makes all sends in flight due again.
    package mutating func disconnected() {
        for ref in order { entries[ref]?.isInFlight = false }
        // Without a connection, a retry time in the past would wake the client again and again.
        for recipient in holds.keys { holds[recipient]?.notBefore = 0 }
        inFlight = 0
    }

    /// Removes and returns the sends that are past their deadline.
    package mutating func expire(now: UInt64) -> [Ref] {
        let expired = order.filter { ref in entries[ref].map { $0.deadline <= now } ?? false }
        for ref in expired { _ = remove(ref) }
        return expired
    }

    /// Removes one send, such as a cancelled one. Returns false if it is unknown.
    package mutating func remove(_ ref: Ref) -> Bool {
        guard let entry = entries.removeValue(forKey: ref) else { return false }
        if entry.isInFlight { inFlight -= 1 }
        // Responses mostly come in order, so the search usually ends at the first element.
        if let index = order.firstIndex(of: ref) { order.remove(at: index) }
        if holds[entry.recipient] != nil, !entries.values.contains(where: { $0.recipient == entry.recipient })
        {
            holds[entry.recipient] = nil
        }
        return true
    }

    package mutating func removeAll() -> [Ref] {
        let all = order
        entries.removeAll()
        order.removeAll()
        holds.removeAll()
        inFlight = 0
        return all
    }

    /// The earliest deadline or retry time.
    package var nextWake: UInt64? {
        guard let deadline = entries.values.lazy.map(\.deadline).min() else { return nil }
        return holds.values.reduce(deadline) { $1.notBefore > 0 ? min($0, $1.notBefore) : $0 }
    }
}
