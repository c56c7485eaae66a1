import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import Vocabulary

/// One HTTP request while it is being received.
struct IncomingRequest {
    enum Purpose {
        /// Opens a session; its body is ignored.
        case session(SessionRequest)
        /// The token is valid: the body is kept.
        case caller(Caller, InFlightLimiter.Claim)
        /// A request that needs no token, such as a sign-up. The body is kept if it is short.
        case anonymous
        /// The body is streamed as it arrives. The response may be sent before the body ends.
        case media(BodyStream)
        /// The response is already known, so the body is ignored.
        case decided(GatewayResponse)
    }

    /// The head as rewritten for routing by `RestResponder.normalize`.
    let head: HTTPRequestHead
    let target: RequestTarget
    var purpose = Purpose.decided(.refusal(BearerToken.missing))
    private(set) var body: ByteBuffer?
    /// Bytes of the body received so far, kept or not.
    private(set) var bytes = 0
    /// The socket is not read until the budget has room for the body.
    var isAwaitingRoom = false
    /// The leader has been asked whether the token was signed out.
    var isTokenChecked = false
    private let began: Tick

    init(head: HTTPRequestHead, target: RequestTarget, began: Tick) {
        self.head = head
        self.target = target
        self.began = began
    }

    /// Whether the connection can be reused. Even a refused upgrade request stops the HTTP decoder.
    var staysOpen: Bool {
        head.isKeepAlive && head.method != .CONNECT && !head.headers.contains(name: "upgrade")
    }

    /// Whether the body may be too long to arrive together with the head.
    var isLong: Bool {
        if head.headers.contains(name: "transfer-encoding") { return true }
        return head.contentLength ?? 0 > InFlightLimiter.freeBytes
    }

    /// The size limit of an authenticated JSON body. It is higher for an MLS commit, which grows with its
    /// group and cannot be split.
    func bodyBytesMax(_ limits: Limits) -> Int {
        let isCommit = head.method == .POST && target.path.hasSuffix("/encryption/commits")
        return max(limits.frameBytesMax, isCommit ? EncryptionLimits.commitRequestBytesMax : 0)
    }

    /// Whose debt the request waits for before it reserves bytes for its response; `nil` if it reserves none.
    func payerOfPage(sizes: Sizes) -> Pacing.Payer? {
        guard case .caller(let caller, _) = purpose, !caller.isServer, head.responseReservation(sizes) > 0
        else {
            return nil
        }
        return target.path.hasSuffix("/search") ? .searches(caller.user) : .operations(caller.user)
    }

    /// Refuses the request early if its head announces an encoded or oversized JSON body.
    mutating func checkAnnouncedBody(limits: Limits) {
        let max: Int
        switch purpose {
        case .caller: max = bodyBytesMax(limits)
        case .anonymous: max = InFlightLimiter.freeBytes
        case .session, .media, .decided: return
        }
        if let refusal = head.encodingRefusal {
            purpose = .decided(refusal)
        } else if head.expectsContinue, head.contentLength ?? 0 > max {
            purpose = .decided(.refusal(Self.tooLarge(max: max)))
        }
    }

    /// The body without the byte order mark that Windows tools put before JSON (RFC 8259, section 8.1).
    var json: ByteBuffer {
        var json = body ?? ByteBuffer()
        if json.readableBytesView.starts(with: [0xEF, 0xBB, 0xBF]) { json.moveReaderIndex(forwardBy: 3) }
        return json
    }

    mutating func receive(_ part: ByteBuffer, limits: Limits) {
        bytes += part.readableBytes
        let refusal: Refusal?
        switch purpose {
        case .session, .decided: return
        case .media(let body): return body.receive(part)
        case .anonymous:
            refusal = bytes > InFlightLimiter.freeBytes ? Self.tooLarge(max: InFlightLimiter.freeBytes) : nil
        case .caller: refusal = bytes > bodyBytesMax(limits) ? Self.tooLarge(max: bodyBytesMax(limits)) : nil
        }
        if let refusal { return refuse(refusal) }
        if body == nil {
            body = part
        } else {
            var part = part
            body?.writeBuffer(&part)
        }
    }

    /// Drops the body, and ignores the rest of it.
    mutating func refuse(_ refusal: Refusal) {
        body = nil
        isAwaitingRoom = false
        purpose = .decided(.refusal(refusal))
    }

    static func tooLarge(max: Int) -> Refusal {
        Refusal(
            .frameTooLarge, "the body has more than \(max) bytes",
            details: [.init("max", .number(Int64(max)))])
    }

    /// A short request must arrive within `strangerMilliseconds`, and a long one at a minimum rate.
    func isTooSlow(now: Tick, limits: Limits) -> Bool {
        if case .media(let body) = purpose {
            return body.isTooSlow(now: now, bytesPerSecondMin: limits.bodyBytesPerSecondMin)
        }
        let elapsed = now.since(began)
        guard elapsed >= limits.strangerMilliseconds, !isAwaitingRoom else { return false }
        return UInt64(bytes) < elapsed * UInt64(limits.bodyBytesPerSecondMin) / 1_000
    }
}
