import PeerProtocol
import Vocabulary

/// Receives a snapshot as a new generation of the group's state, which is not current yet (rule R5).
package struct SnapshotReceiver {
    package enum Verdict: Hashable, Sendable {
        case accept
        /// The chunk is a duplicate, or an earlier one was lost and the sender will repeat both.
        case ignore
        case fail
    }

    package let transfer: UInt64
    package let from: NodeID
    package let generation: UInt32
    package let point: SnapshotPoint
    package let startedAt: Tick
    package private(set) var received: UInt32 = 0
    package private(set) var receivedBytes = 0
    package var isComplete = false
    /// The digest of all pairs that were received so far.
    private var digest = StateDigest()
    /// Whether a chunk or a query has arrived. Until then, there is nothing worth resuming.
    private var isResumable = false
    private(set) var lastContact: Tick

    package init(transfer: UInt64, from: NodeID, generation: UInt32, point: SnapshotPoint, now: Tick) {
        self.transfer = transfer
        self.from = from
        self.generation = generation
        self.point = point
        startedAt = now
        lastContact = now
    }

    /// The silence after which both sides abort a transfer.
    static func timeoutMilliseconds(isResumable: Bool) -> UInt64 { isResumable ? 60_000 : 10_000 }

    package func hasExpired(now: Tick) -> Bool {
        !isComplete && now.since(lastContact) > Self.timeoutMilliseconds(isResumable: isResumable)
    }

    /// Counts a chunk if it is the next one. The caller then stores it.
    ///
    /// - Parameter content: `nil` if the chunk is damaged.
    package mutating func take(_ content: SnapshotContent?, number: UInt32, now: Tick)
        -> Verdict
    {
        isResumable = true
        lastContact = now
        guard number == received else { return .ignore }
        guard let content else { return .fail }
        content.add(to: &digest)
        receivedBytes += content.byteCount
        received += 1
        return .accept
    }

    package func verifyEnd(chunks: UInt32, digest expected: StateDigest) -> Verdict {
        if chunks > received && isResumable { return .ignore }
        return chunks == received && expected == digest ? .accept : .fail
    }

    /// Responds to `SnapshotFrame.query`. Frames arrive in order, so any missing chunk is lost.
    package mutating func respondToQuery(attempt: UInt32, chunks: UInt32, hasEnded: Bool, now: Tick)
        -> SnapshotFrame
    {
        isResumable = true
        lastContact = now
        guard !isComplete, received < chunks || hasEnded else {
            return .progress(transfer: transfer, received: received)
        }
        return .rewind(transfer: transfer, received: received, attempt: attempt)
    }
}
