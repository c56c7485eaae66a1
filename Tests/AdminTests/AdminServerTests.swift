import Logging
import NIOCore
import NIOPosix
import NodeConfig
import Testing

@testable import Admin

@Suite(.timeLimit(.minutes(10))) struct AdminServerTests {
    /// Rule B6. Closing the channel stands in for the errors of `accept` at which SwiftNIO does that.
    @Test func thePortOpensAgainWhileAConnectionRemains() async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let server = AdminServer(
            address: HostPort(host: "127.0.0.1", port: 0), source: FakeSource(), access: AdminAccess(),
            group: group,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let (listeners, sink) = AsyncStream<any Channel>.makeStream()
        let serving = Task {
            defer { sink.finish() }
            try await server.run { sink.yield($0) }
        }
        var opened = listeners.makeAsyncIterator()
        let first = try #require(await opened.next())
        let connection = try await ClientBootstrap(group: group).connect(to: #require(first.localAddress))
            .get()
        try await first.close()
        let second = try #require(await opened.next())
        #expect(second.isActive)
        try? await connection.close()
        try await second.close()
        #expect(await opened.next()?.isActive == true)
        serving.cancel()
        try await serving.value
    }
}
