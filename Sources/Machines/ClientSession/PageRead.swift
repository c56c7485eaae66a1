import ClientProtocol
import Model
import Vocabulary

/// A read of history or catch-up, with the bytes that its shell must reserve first (rule B5).
package struct PageRead: Sendable {
    package let operation: Operation
    package let token: OperationToken
    package var bytes: Int
    /// The page may turn out larger than `bytes`. If there is no room for it then, it is dropped and read again.
    package let isEstimate: Bool

    /// The size of a page as frames. This encodes it, so call it only if the reservation may be too small.
    package static func bytes(of response: OperationResponse) -> Int {
        switch response {
        case .history(let page): ServerFrame.history(ref: nil, page).count
        case .caughtUp(let page):
            page.messages.reduce(0) { $0 + ServerFrame.message($1).count }
                + page.updates.reduce(0) { $0 + ServerFrame.update($1).count }
        default: 0
        }
    }
}

extension Sizes {
    /// The largest page of history, and the largest of catch-up.
    package var historyReservationBytes: Int { size(1_000_000) }
    var catchUpReservationBytes: Int { size(480_000) }
    /// The room for each missed message. Most devices miss only a few, so hundreds can catch up at once.
    var missedMessageReservationBytes: Int { size(64 << 10) }
}

extension ClientSession {
    package var isWritable: Bool { unwritableSince == nil }

    /// `nil` unless the operation reads a page.
    package func pageRead(_ operation: Operation, _ token: OperationToken) -> PageRead? {
        switch operation {
        case .conversation(_, .read(.history)):
            let bytes = rules.limits.sizes.historyReservationBytes
            return PageRead(operation: operation, token: token, bytes: bytes, isEstimate: false)
        case .conversation(let conversation, .read(.catchUp(let query))):
            let sizes = rules.limits.sizes
            let missed = feeds[conversation]?.target.seq.distance(after: query.after.seq) ?? query.limit
            let estimate = max(1, min(missed, query.limit)) * sizes.missedMessageReservationBytes
            let bytes = min(estimate, sizes.catchUpReservationBytes)
            return PageRead(operation: operation, token: token, bytes: bytes, isEstimate: bytes == estimate)
        default: return nil
        }
    }
}
