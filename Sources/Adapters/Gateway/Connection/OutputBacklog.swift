import NIOCore
import NIOSSL

/// Hands large output to a channel one piece at a time, each after the previous one has reached the kernel.
///
/// So the channel holds a fixed amount, the rest can be counted, and a slow client's progress shows. It also bounds the
/// TLS handler, which encrypts all that it gets at once, and keeps a buffer of that size until the connection ends.
final class OutputBacklog {
    /// With the overhead of TLS and HTTP, a piece still fits into 32 KiB.
    static let pieceBytes = 32_000
    /// The most that a channel takes without a backlog, apart from one more piece.
    static let waterMark = ChannelOptions.Types.WriteBufferWaterMark(low: 16 << 10, high: 32 << 10)

    /// The memory that the backlog holds. A buffer counts in full until its last piece is taken.
    private(set) var bytes = 0
    private(set) var result: Result<Void, any Error> = .success(())
    private var buffers = CircularBuffer<(rest: ByteBuffer, size: Int)>(initialCapacity: 2)
    private var isWriting = false
    private var isPumping = false
    private let write: (ByteBuffer) -> EventLoopFuture<Void>
    private let advanced: (OutputBacklog) -> Void

    /// - Parameter advanced: called when a piece that had to wait is written, or has failed. `add` never calls it.
    init(write: @escaping (ByteBuffer) -> EventLoopFuture<Void>, advanced: @escaping (OutputBacklog) -> Void)
    {
        self.write = write
        self.advanced = advanced
    }

    var isEmpty: Bool { buffers.isEmpty && !isWriting }

    func add(_ buffer: ByteBuffer) {
        let size = buffer.readableBytes
        bytes += size
        if let last = buffers.last?.size, last + size <= Self.pieceBytes {
            let place = buffers.index(before: buffers.endIndex)
            buffers[place].rest.writeImmutableBuffer(buffer)
            buffers[place].size += size
        } else {
            buffers.append((buffer, size))
        }
        if !isPumping { pump() }
    }

    private func pump() {
        isPumping = true
        while !isWriting, let piece = takePiece() {
            isWriting = true
            write(piece).assumeIsolated().whenComplete { [self] in written($0) }
        }
        isPumping = false
    }

    private func written(_ outcome: Result<Void, any Error>) {
        isWriting = false
        if case .failure = outcome {
            result = outcome
            buffers.removeAll()
            bytes = 0
        }
        guard !isPumping else { return }
        pump()
        advanced(self)
    }

    private func takePiece() -> ByteBuffer? {
        guard let left = buffers.first?.rest.readableBytes else { return nil }
        guard left <= Self.pieceBytes else {
            return buffers[buffers.startIndex].rest.readSlice(length: Self.pieceBytes)
        }
        let (rest, size) = buffers.removeFirst()
        bytes -= size
        guard size > Self.pieceBytes else { return rest }
        // A slice would keep the whole buffer in memory.
        var copy = ByteBuffer()
        copy.writeImmutableBuffer(rest)
        return copy
    }
}

extension Channel {
    /// Closes without the goodbye of TLS, which would wait for seconds behind the unread bytes. Call this on the loop.
    func closeAtOnce() {
        guard let tls = try? pipeline.syncOperations.context(handlerType: NIOSSLServerHandler.self) else {
            return close(promise: nil)
        }
        tls.close(promise: nil)
    }
}
