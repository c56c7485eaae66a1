import ClientProtocol
import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import Vocabulary

/// A session's large output and its pages. It exists only while there are any, so an idle session pays nothing.
final class SessionLoad {
    fileprivate(set) var backlog: OutputBacklog?
    fileprivate var hasProgressed = false
    /// Covers the backlog or the events of a long poll, which had `counted` bytes at the last update.
    fileprivate var outputClaim: InFlightLimiter.Claim?
    fileprivate var counted = 0
    fileprivate var isOverBudget = false
    /// Pages that have not been read yet. Only the first asks for room, so that one session cannot fill the queue.
    fileprivate var pages: [(page: PageRead, turn: Pacing.Turn?)] = []
    fileprivate var nextRoom: (claim: InFlightLimiter.Claim, isGranted: Bool)?
    /// The room of pages and pushes whose frames are being written.
    fileprivate var spent: [InFlightLimiter.Claim] = []

    var hasSpentRoom: Bool { !spent.isEmpty }
    fileprivate var isIdle: Bool { backlog == nil && counted == 0 && pages.isEmpty && spent.isEmpty }
}

/// Keeps a session within the node's budget of bytes (rule B5).
extension ClientConnection {
    /// The session stops writing above the first amount of unread output, and resumes at the second.
    private static let pauseBytes = 256 << 10
    private static let resumeBytes = 64 << 10
    /// Under TLS, each unread write takes a buffer of 16 KiB or more, however short it is. So the channel's count of
    /// bytes is not enough, and after this many writes the next ones wait until the kernel has taken them.
    private static let unconfirmedWritesMax: UInt8 = 4

    private func currentLoad() -> SessionLoad {
        let load = self.load ?? SessionLoad()
        self.load = load
        return load
    }

    /// Has `balance` called, now or at the end of the running step.
    private func rebalance() { step { _, _, _ in } }

    // MARK: - Output

    func transmit(_ buffer: ByteBuffer) {
        if load?.backlog == nil, buffer.readableBytes <= OutputBacklog.pieceBytes, channel.isWritable,
            unconfirmedWrites < Self.unconfirmedWritesMax
        {
            if services.isSecure { unconfirmedWrites += 1 }
            return write(buffer, promise: nil)
        }
        guard channel.isActive else { return }
        unconfirmedWrites = 0
        let load = currentLoad()
        let backlog = load.backlog ?? makeBacklog()
        load.backlog = backlog
        backlog.add(buffer)
        rebalance()
    }

    private func makeBacklog() -> OutputBacklog {
        OutputBacklog { [self] piece in
            let written = channel.eventLoop.makePromise(of: Void.self)
            write(piece, promise: written)
            return written.futureResult
        } advanced: { [self] _ in
            load?.hasProgressed = true
            rebalance()
        }
    }

    private func write(_ buffer: ByteBuffer, promise: EventLoopPromise<Void>?) {
        if case .events = outlet {
            channel.writeAndFlush(HTTPServerResponsePart.body(.byteBuffer(buffer)), promise: promise)
        } else {
            channel.pipeline.syncOperations.writeAndFlush(NIOAny(buffer), promise: promise)
        }
    }

    /// Reserves room for large pushes. If there is none, the session must fall behind, and catch up by pages.
    func hasRoom(for pushes: [SessionDelivery]) -> Bool {
        let bytes = pushes.reduce(0) { $0 + $1.event.frame.count }
        guard bytes > InFlightLimiter.freeBytes, machine.isWritable, !isClosing else { return true }
        let claim = services.inFlight.claim(for: machine.identity)
        guard claim.resize(to: bytes) else { return false }
        currentLoad().spent.append(claim)
        return true
    }

    /// Brings the claims up to date, applies back-pressure, and starts pages. Runs at the end of each step.
    func balance(_ load: SessionLoad) {
        if load.backlog?.isEmpty == true {
            load.backlog = nil
            if isClosing, case .events = outlet { endEventStream() }
        }
        if case .poll(let collector) = outlet {
            count(collector.batch.bytes, in: load)
        } else {
            let unread = load.backlog?.bytes ?? 0
            count(unread, in: load)
            let isWritable =
                !load.isOverBudget && unread <= (machine.isWritable ? Self.pauseBytes : Self.resumeBytes)
            if isWritable != machine.isWritable { writabilityChanged(isWritable) }
        }
        startPages(of: load)
        if load.isIdle { self.load = nil }
    }

    private func count(_ unread: Int, in load: SessionLoad) {
        let bytes = unread > InFlightLimiter.freeBytes ? unread : 0
        let hasProgressed = exchange(&load.hasProgressed, with: false)
        let spent = exchange(&load.spent, with: [])
        if bytes == 0, load.counted == 0 {
            for claim in spent { claim.release() }
        } else if bytes != load.counted || hasProgressed || !spent.isEmpty {
            let claim = load.outputClaim ?? services.inFlight.claim(for: machine.identity, remedy: remedy)
            load.outputClaim = claim
            load.counted = bytes
            load.isOverBudget = !claim.holdOutput(bytes, replacing: spent, hasProgressed: hasProgressed)
        }
    }

    /// A long poll that keeps its events for long is waiting for a page, not for its client.
    private var remedy: InFlightLimiter.Remedy {
        guard case .poll = outlet else { return .close(channel) }
        return .call { [self, loop = channel.eventLoop] in
            loop.execute { self.assumeIsolated { $0.respondToPoll() } }
        }
    }

    // MARK: - Pages

    func enqueue(_ page: PageRead, turn: Pacing.Turn?) {
        currentLoad().pages.append((page, turn))
        rebalance()
    }

    private func startPages(of load: SessionLoad) {
        while machine.isWritable, !isClosing, let next = load.pages.first {
            let (page, turn) = (next.page, next.turn)
            let room = load.nextRoom ?? requestRoom(for: page)
            guard room.isGranted else {
                // A long poll cannot drop its events to make room, so it must not hold them while it waits.
                if case .poll = outlet, load.counted > 0 {
                    channel.eventLoop.execute { self.assumeIsolated { $0.respondToPoll() } }
                }
                return load.nextRoom = room
            }
            load.nextRoom = nil
            load.pages.removeFirst()
            services.cluster.perform(page.operation, on: channel.eventLoop, meter: turn?.meter) {
                [self] result in
                turn?.finish()
                assumeIsolated { $0.pageArrived(page, result, claim: room.claim) }
            }
        }
        // A session that cannot write needs no room.
        load.nextRoom = nil
    }

    private func requestRoom(for page: PageRead) -> (claim: InFlightLimiter.Claim, isGranted: Bool) {
        let claim = services.inFlight.claim(for: machine.identity)
        let admission = claim.request(page.bytes, for: .page) { [self, loop = channel.eventLoop] id in
            loop.execute { self.assumeIsolated { $0.roomGranted(to: id) } }
        }
        return (claim, admission == .granted)
    }

    private func roomGranted(to id: UInt64) {
        guard load?.nextRoom?.claim.id == id else { return }
        load?.nextRoom?.isGranted = true
        rebalance()
    }

    private func pageArrived(_ page: PageRead, _ result: OperationResponse, claim: InFlightLimiter.Claim) {
        guard !isClosing else {
            claim.release()
            return operationFinished(page.token, result: result)
        }
        // Even a full reservation is gone if the read took so long that others needed the room.
        if page.isEstimate || !claim.resize(to: page.bytes), case let bytes = PageRead.bytes(of: result),
            bytes > InFlightLimiter.freeBytes, !claim.resize(to: bytes)
        {
            claim.release()
            var again = page
            again.bytes = bytes
            return pace(page.operation, page.token, page: again)
        }
        currentLoad().spent.append(claim)
        operationFinished(page.token, result: result)
    }
}
