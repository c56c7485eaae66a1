import Model
import Vocabulary

/// A `send` frame that the session has accepted from its client.
struct ClientSend: Sendable {
    /// A send's conversation, and its position among the connection's sends.
    struct Place: Sendable {
        var conversation: ConversationID
        var number: UInt64
    }

    var request: SendRequest
    var ref: String?
    var place: Place
    /// The client says that an earlier send to this conversation has no final response yet.
    var follows: Bool
}

/// Keeps a connection's sends to one conversation in order after a temporary refusal (guarantee G5).
///
/// The client may have sent more before it reads the refusal. So its sends form a queue, and start only in their
/// original order. A send with `follows` passes another only if the client repeats it without that one. Any other
/// send may also come from a client that has given up on the refused ones, and only its timing shows that: such a
/// client pauses, and one that pipelines does not. After an overload, a client always has ten seconds to repeat a send.
struct RetryQueue: Sendable {
    typealias Refused = (send: ClientSend, refusal: Refusal)

    private struct Entry: Sendable {
        var id: ClientMessageID
        var number: UInt64
        /// The latest attempt, while it waits for its turn.
        var parked: Parked?
    }

    private struct Parked: Sendable {
        var send: ClientSend
        var since: Tick
        var due: Tick
        /// At `due`, the earlier sends count as given up, unless one of them was refused again.
        var mayPass: Bool
    }

    /// The client has given up on the oldest send if it has not repeated it this long after it could have.
    static let retryTimeoutMilliseconds: UInt64 = 10_000
    /// How long a send waits for the repetition of earlier ones, because clients retry at random times.
    static let parkingMilliseconds: UInt64 = 1_000
    /// A client that sends nothing for this long after a refusal has read it.
    static let quietMilliseconds: UInt64 = 500
    /// How long a send waits for a second one, which would show that the client pipelines.
    static let pairingMilliseconds: UInt64 = 250
    /// Further sends are refused without being queued.
    private static let entriesMax = 1_024

    /// Ordered by `number`.
    private var entries: [Entry] = []
    private var cause: Refusal
    /// Whether the client has repeated one of the sends.
    private var isRepeating = false
    /// When each send with `follows` last came out of turn, since the client last repeated the oldest send.
    private var heldFollowers: [ClientMessageID: Tick] = [:]
    /// A send that arrives before this time has not waited for `retry_after_ms`.
    private var retryAt = Tick.zero
    private var quietAt = Tick.zero
    private(set) var abandonedAt = Tick.zero
    /// Set while the cluster still has sends that it refuses because they follow this one. None starts meanwhile.
    var brokenAt: UInt64?

    init(cause: Refusal) { self.cause = cause }

    var isFinished: Bool { entries.isEmpty && brokenAt == nil }
    var deadline: Tick? { entries.lazy.compactMap(\.parked?.due).min() }
    var refusalOfLaterSends: Refusal { cause.forLaterSend }

    /// Records the temporary refusal of a send whose turn had come.
    mutating func refused(_ id: ClientMessageID, number: UInt64, with refusal: Refusal, now: Tick) {
        if !cause.isOverload { cause = refusal }
        retryAt = max(retryAt, now + (refusal.retryAfterMilliseconds ?? 0))
        postpone(now: now)
        var entry = Entry(id: id, number: number)
        if let known = entries.firstIndex(where: { $0.id == id }) {
            entry = entries.remove(at: known)
            entry.number = min(entry.number, number)
        }
        entries.insert(entry, at: entries.firstIndex { $0.number > entry.number } ?? entries.count)
    }

    /// Records a final response, which the client may get for an earlier attempt of a queued send.
    mutating func settled(_ id: ClientMessageID) {
        entries.removeAll { $0.id == id && $0.parked == nil }
    }

    /// Parks a send, or returns it among those to refuse. Call `takeNext` afterwards.
    mutating func arrived(_ send: ClientSend, now: Tick) -> [Refused] {
        let id = send.request.clientMessageID
        let known = entries.firstIndex { $0.id == id }
        if known == nil, !send.follows, hasGivenUp(now: now) { dropUnparked(before: entries.count) }
        let place = known ?? entries.count
        guard known.map({ entries[$0].parked == nil }) ?? (place < Self.entriesMax) else {
            return [(send, refusal(at: place, for: send, now: now))]
        }
        if known == nil {
            entries.append(Entry(id: id, number: send.place.number))
        } else {
            isRepeating = true
        }
        var parked = Parked(send: send, since: now, due: now + Self.parkingMilliseconds, mayPass: false)
        parked.send.place.number = entries[place].number
        var isPipelining = false
        if entries[..<place].allSatisfy({ $0.parked != nil }) {
            // It is its turn, once the cluster has responded to all sends.
        } else if send.follows {
            guard let previous = heldFollowers.updateValue(now, forKey: id) else {
                return [(send, refusal(at: place, for: send, now: now))]
            }
            // The client has dropped the earlier send or sent it another way. One late repeat does not show
            // that, because the line may have stalled.
            parked.mayPass = previous >= abandonedAt
        } else if cause.isOverload || now >= abandonedAt {
            parked.mayPass = abandonedAt <= parked.due
            parked.due = min(parked.due, max(abandonedAt, now))
        } else if now >= quietAt {
            parked.mayPass = true
        } else if known == nil, isRepeating {
            // The repeats are probably on their way. Refusing this send would keep the queue from ever emptying.
            parked.mayPass = true
            if deadline != nil { expectPause(from: parked.due) }
        } else if deadline != nil {
            isPipelining = true
        } else {
            parked.mayPass = known == nil && now >= retryAt
            parked.due = parked.mayPass ? quietAt : now + Self.pairingMilliseconds
        }
        entries[place].parked = parked
        guard isPipelining else { return [] }
        expectPause(from: now)
        return takeParked(dueBy: Tick(.max), now: now)
    }

    /// Removes and returns the send whose turn has come, if it is here.
    mutating func takeNext(now: Tick) -> ClientSend? {
        guard brokenAt == nil else { return nil }
        let passing = entries.lastIndex { entry in
            guard let parked = entry.parked, parked.mayPass, parked.due <= now else { return false }
            return now >= abandonedAt || (!cause.isOverload && parked.since >= retryAt)
        }
        if let passing { dropUnparked(before: passing) }
        guard let send = entries.first?.parked?.send else { return nil }
        entries.removeFirst()
        // The client is repeating its sends, so none of those that are parked now may pass.
        retryAt = max(retryAt, now)
        postpone(now: now)
        return send
    }

    /// Removes and returns the sends that cannot wait any longer. They keep their places.
    mutating func takeParked(dueBy due: Tick, now: Tick) -> [Refused] {
        var refused: [Refused] = []
        for place in entries.indices {
            guard let parked = entries[place].parked, parked.due <= due else { continue }
            entries[place].parked = nil
            refused.append((parked.send, refusal(at: place, for: parked.send, now: now)))
        }
        return refused
    }

    /// Whether a new send shows that the client will not repeat the refused ones.
    private func hasGivenUp(now: Tick) -> Bool {
        now >= abandonedAt || (now >= quietAt && !isRepeating && !cause.isOverload)
    }

    /// The client pipelines, so more sends may be on their way. Only a pause after its refusals shows their end.
    private mutating func expectPause(from refusal: Tick) {
        retryAt = max(retryAt, refusal + Self.quietMilliseconds)
        quietAt = max(quietAt, retryAt)
    }

    private mutating func postpone(now: Tick) {
        heldFollowers = [:]
        quietAt = max(retryAt, now + Self.quietMilliseconds)
        abandonedAt = (cause.isOverload ? now : max(retryAt, now)) + Self.retryTimeoutMilliseconds
    }

    private mutating func dropUnparked(before end: Int) {
        entries.replaceSubrange(..<end, with: entries[..<end].filter { $0.parked != nil })
    }

    private func refusal(at place: Int, for send: ClientSend, now: Tick) -> Refusal {
        var refusal = cause.forLaterSend
        // Under overload the delay grows with the place, so that retries arrive roughly in order.
        refusal.retryAfterMilliseconds =
            cause.isOverload
            ? 500 + 10 * UInt64(place) : max(1, (send.follows ? retryAt : quietAt).since(now))
        return refusal
    }
}
