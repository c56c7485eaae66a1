import Glibc
import NIOCore
import Synchronization

/// A listening or datagram socket that is bound again if an error closes it (rule B6).
///
/// SwiftNIO closes such a socket at most errors of `accept` and `recvmsg`, although they concern only one connection
/// or datagram.
package final class LastingSocket: Sendable {
    package typealias Bind = @Sendable (SocketAddress) -> EventLoopFuture<any Channel>

    private struct State {
        var channel: any Channel
        /// `nil` after `close`.
        var bind: Bind?
    }

    private let state: Mutex<State>
    private let warn: @Sendable (String) -> Void

    /// - Parameters:
    ///   - channel: the socket, which is bound already.
    ///   - bind: opens another one like it.
    package init(_ channel: any Channel, warn: @escaping @Sendable (String) -> Void, bind: @escaping Bind) {
        state = Mutex(State(channel: channel, bind: bind))
        self.warn = warn
        if let address = channel.localAddress { watch(channel, at: address) }
    }

    /// The latest socket. It may be closed.
    package var channel: any Channel { state.withLock { $0.channel } }

    /// Closes the socket for good. Wait for `channel.closeFuture` before you bind the port again.
    package func close() {
        state.withLock { $0.bind = nil }
        channel.close(promise: nil)
    }

    private func watch(_ channel: any Channel, at address: SocketAddress) {
        channel.closeFuture.whenComplete { [self] _ in
            guard state.withLock({ $0.bind != nil }) else { return }
            warn("an error has closed the port; opening it again")
            reopen(at: address, failures: 0)
        }
    }

    private func reopen(at address: SocketAddress, failures: Int) {
        channel.eventLoop.scheduleTask(in: Self.pause(afterFailures: failures)) { [self] in
            guard let bind = state.withLock({ $0.bind }) else { return }
            bind(address).whenComplete { [self] result in
                switch result {
                case .success(let channel): adopt(channel, at: address)
                case .failure(let error):
                    warn("cannot open the port again, and will keep trying: \(error)")
                    reopen(at: address, failures: failures + 1)
                }
            }
        }
    }

    private func adopt(_ channel: any Channel, at address: SocketAddress) {
        let isWanted = state.withLock { state in
            state.channel = channel
            return state.bind != nil
        }
        guard isWanted else { return channel.close(promise: nil) }
        Self.closeOnExec(channel)
        watch(channel, at: address)
    }

    /// The wait before a port is bound again: 10 ms at first, and at most 2.56 s.
    package static func pause(afterFailures failures: Int) -> TimeAmount {
        .milliseconds(10 << min(failures, 8))
    }

    /// Keeps child processes from inheriting the port, because they could outlive the node.
    package static func closeOnExec(_ channel: any Channel) {
        channel.eventLoop.execute {
            _ = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) {
                fcntl($0, F_SETFD, FD_CLOEXEC)
            }
        }
    }

    /// Makes a listener pause while the process has no descriptors or memory for another connection. It would
    /// otherwise spin, and starve its event loop.
    @Sendable package static func pauseWhenExhausted(_ listener: any Channel) -> EventLoopFuture<Void> {
        listener.eventLoop.makeCompletedFuture {
            try listener.pipeline.syncOperations.addHandler(
                AcceptBackoffHandler { $0.errnoCode == ECONNABORTED ? nil : .milliseconds(100) })
        }
    }
}
