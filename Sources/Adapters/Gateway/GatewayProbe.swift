import Model
import Observability
import PortSecurity

/// The metrics of the client port, with one function for each event.
struct GatewayProbe: Sendable {
    /// Recognizes message frames. Every server frame begins with its type.
    private static let messageStart = Array(#"{"type":"message","#.utf8)

    private let metrics: NodeMetrics

    init(_ metrics: NodeMetrics) { self.metrics = metrics }

    var sessions: Int { Int(metrics.sessions.value) }

    var connections: Int { Int(metrics.connections.value) }

    func connectionRejected(_ reason: ConnectionLimiter.Refusal) {
        metrics.connectionsRefused.add(reason == .total ? "total" : "address")
    }
    /// Counts a connection that was closed because the client was too slow.
    func connectionTimedOut() { metrics.connectionsRefused.add("slow") }
    func slowConsumerClosed() { metrics.connectionsRefused.add("bytes") }
    func accepted() { metrics.connections.add(1) }
    func closed() { metrics.connections.add(-1) }
    func sessionOpened() { metrics.sessions.add(1) }
    func sessionClosed() { metrics.sessions.add(-1) }
    func received(frames: Int) { metrics.framesIn.add(frames) }
    func wrote(_ frame: [UInt8]) {
        metrics.framesOut.add()
        if frame.starts(with: Self.messageStart) { metrics.delivered.add() }
    }
    func refused(_ code: RefusalCode) { metrics.refusals.add(code.word) }
}
