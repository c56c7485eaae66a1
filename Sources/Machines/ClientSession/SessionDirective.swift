import ClientProtocol
import Model
import Vocabulary

/// Identifies one operation of one session until its result arrives.
package struct OperationToken: Hashable, Sendable {
    package let raw: UInt64
    package init(_ raw: UInt64) { self.raw = raw }
}

/// Work for the session's shell, which must execute directives in order.
package enum SessionDirective: Hashable, Sendable {
    case write([UInt8])
    /// Write an `error` frame, and count it.
    indirect case refuse(RefusedFrame)
    /// Execute an operation, and return its response with this token.
    case perform(Operation, OperationToken)
    case performAndForget(Operation)
    /// Start or stop reading from the socket. Reading stops when too many requests are in flight, or when the
    /// client does not read its responses.
    case read(Bool)
    /// Tell the user's partition whether this device counts as online.
    case foreground(Bool)
    /// Close with a code of the client protocol. No directive follows.
    case close(code: UInt16, reason: String)
}

/// The close codes of the client protocol, and the two of RFC 6455 that this server sends.
package enum CloseCode {
    package static let goingAway: UInt16 = 1001
    package static let tooBig: UInt16 = 1009
    package static let draining: UInt16 = 4000
    package static let replaced: UInt16 = 4001
    package static let tokenExpired: UInt16 = 4002
    package static let revoked: UInt16 = 4003
    package static let rateLimitAbuse: UInt16 = 4008
    package static let protocolViolation: UInt16 = 4009
    package static let slowConsumer: UInt16 = 4010
}

package struct SessionIdentity: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var session: SessionKey
    /// A trusted backend. It may send as other users, and has no rate limit.
    package var isServer: Bool
    /// When the token expires.
    package var expires: Tick
    /// When the token was issued, if it is bound to the device.
    package var boundSince: Timestamp?
    /// The client has asked for `devices_changed` and `key_note` frames.
    package var wantsDeviceEvents: Bool

    package init(
        user: UserID, device: DeviceID, session: SessionKey, isServer: Bool, expires: Tick,
        boundSince: Timestamp? = nil, wantsDeviceEvents: Bool = false
    ) {
        self.wantsDeviceEvents = wantsDeviceEvents
        self.boundSince = boundSince
        self.user = user
        self.device = device
        self.session = session
        self.isServer = isServer
        self.expires = expires
    }
}

/// The limits and times of sessions. All sessions of a node share one object, so that an idle session stays small.
package final class SessionRules: Sendable {
    package let limits: Limits
    /// `nil` if calls are turned off.
    package let calls: CallRelay?
    /// Messages in one page of catch-up. `catchUpsMax` conversations catch up at the same time.
    package let pageLimit: Int
    package let catchUpsMax: Int
    let feedBounds: ConversationFeed.Bounds
    /// Receipts and acknowledgements of one session are collected for this long.
    package let mergeMilliseconds: UInt64 = 100
    /// The time between two batches of `delivered` receipts, rounded down to `beatMilliseconds`.
    package let deliveredMilliseconds: UInt64 = 500
    /// Long delays are rounded to multiples of this interval, so that a node's sessions send their batches
    /// together.
    package let beatMilliseconds: UInt64 = 100
    /// After this many consecutive `delivered` batches, acknowledgements are batched with the receipts.
    package let busyBatches: UInt8 = 3
    /// False if the push grace period is so short that a held acknowledgement could cause a notification.
    package let mayHoldAcks: Bool
    /// Acknowledgements that are not urgent are sent when this many wait.
    package let waitingAcksMax: Int
    /// The shortest time between two cursors, and the delay for acknowledging a device's own sends.
    package let cursorMilliseconds: UInt64 = 1_000
    /// How long a due cursor waits to share a socket write with a message or a `sent` frame.
    package let cursorWaitMilliseconds: UInt64 = 300
    /// The shortest time between two writes of presence changes.
    package let presenceMilliseconds: UInt64 = 1_000
    /// Token bucket of typing notices: burst, and per second. Further ones are dropped.
    package let typingBurst = 10
    package let typingRatePerSecond = 3
    /// The pause before a temporary refusal is retried.
    package let retryMilliseconds: UInt64 = 500
    package let presenceRetryMilliseconds: UInt64 = 5_000
    /// A client that reads nothing for this long is disconnected.
    package let slowMilliseconds: UInt64 = 60_000
    /// Token bucket of rate-limit refusals. A client that empties it is disconnected.
    package let refusalBurst = 2_000
    package let refusalRatePerSecond = 100

    /// - Parameter pushGraceMilliseconds: how long push notifications wait for an acknowledgement.
    package init(
        limits: Limits, pushGraceMilliseconds: UInt64 = .max, calls: CallRelay? = CallRelay()
    ) {
        self.limits = limits
        self.calls = calls
        pageLimit = limits.sizes.catchUpMessages
        catchUpsMax = limits.sizes.concurrentCatchUps
        feedBounds = ConversationFeed.Bounds(limits.sizes)
        waitingAcksMax = limits.sizes.waitingAcks
        mayHoldAcks = pushGraceMilliseconds >= 2 * deliveredMilliseconds
    }
}

extension Sizes {
    fileprivate var waitingAcks: Int { size(64) }
}
