import GatewayCore
import Model
import NIOCore
import Vocabulary

/// Charges a download to its user, and pauses it while the user is over budget (rule B4).
struct PacedDownload: ResponseBodySource {
    /// With the default limits, a user can download about 130 MB a second from one node.
    private static let bytesPerRow = 2_048

    let source: any ResponseBodySource
    let user: UserID
    let pacing: Pacing

    func next() async throws(Refusal) -> ByteBuffer? {
        guard let piece = try await source.next() else { return nil }
        let pause = pacing.charge(rows: piece.readableBytes / Self.bytesPerRow, to: .downloads(user))
        if pause > 0 { try? await Task.sleep(for: .milliseconds(pause)) }
        return piece
    }
}
