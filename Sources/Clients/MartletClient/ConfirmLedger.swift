import NIOCore

/// Decides which cursor to confirm, and when. The server does not repeat the receipts and changes before it.
struct ConfirmLedger: Sendable {
    private static let interval = TimeAmount.seconds(5)

    private var isEnabled = false
    /// The last cursor of the current connection.
    private var latest: String?
    /// How many cursors of any connection wait in the queue of updates.
    private var unhandled = 0
    private var ready: String?
    private var notBefore = NIODeadline.distantPast

    /// `nil` if there is nothing to confirm.
    var due: NIODeadline? { ready == nil ? nil : notBefore }

    mutating func connected(isEnabled: Bool) {
        self.isEnabled = isEnabled
        latest = nil
        ready = nil
        notBefore = .distantPast
    }

    mutating func received(_ cursor: String) {
        unhandled += 1
        if isEnabled { latest = cursor }
    }

    /// The app has reached the oldest waiting cursor. Nothing becomes due while it is behind.
    mutating func handled() {
        unhandled -= 1
        if unhandled == 0 { ready = latest }
    }

    mutating func take(now: NIODeadline) -> ByteBuffer? {
        guard let cursor = ready.take() else { return nil }
        notBefore = now + Self.interval
        return FrameText.confirm(cursor: cursor)
    }
}
