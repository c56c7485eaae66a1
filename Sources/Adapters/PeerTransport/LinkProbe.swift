import PeerFrames

/// A large first frame that a peer must answer before the link counts as open (rule Y5). It detects paths
/// that drop large packets, which the handshake and keep-alives would not.
enum LinkProbe {
    private static let id = UInt64.max
    /// More than a jumbo frame, and less than TCP's initial window.
    private static let byteCount = 10_000

    static let request = PeerFrame.control(id: id, .fullSync([UInt8](repeating: 0, count: byteCount)))
    static let response = PeerFrame.controlResponse(id: id, .committed)

    static func isRequest(id: UInt64) -> Bool { id == Self.id }

    static func isResponse(_ frame: PeerFrame) -> Bool {
        if case .controlResponse(id, _) = frame { true } else { false }
    }
}
