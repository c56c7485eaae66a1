import ClientSession
import Model
import NIOCore
import NodeConfig
import Synchronization
import Vocabulary

/// Runs this node's `RowPacer` for all connections. Sends, backends and the operator never pass through it.
package final class Pacing: Sendable {
    /// Each has its own budget, so that a long search or a download does not delay the opening of a chat.
    package enum Payer: Hashable, Sendable {
        case operations(UserID)
        case searches(UserID)
        case downloads(UserID)
        /// The frames of all of a user's WebSockets, except sends.
        case frames(UserID)
        /// Requests that were refused, which other limits do not count.
        case refusals(UserID)
        /// Requests without a valid token. `nil` if the address is unknown.
        case address(IPAddress?)
    }

    private typealias Pacer = RowPacer<Payer, @Sendable () -> Void>

    private static let shortDebtMilliseconds: UInt64 = 100
    private let pacer: Mutex<Pacer>

    init(limits: Limits) { pacer = Mutex(Pacer(limits: limits)) }

    /// Charges for work that is done. Returns the milliseconds that the payer should pause.
    package func charge(rows: Int, to payer: Payer) -> UInt64 {
        pacer.withLock { $0.charge(rows: rows, to: payer, now: GatewayClock.tick) }
    }

    /// Calls `begin` at once if the payer is within budget or is refused, and otherwise later on `loop`. Unless it gets
    /// a refusal, the caller must then finish a `Turn`.
    package func start(
        price: Int, for payer: Payer, on loop: any EventLoop, _ begin: @escaping @Sendable (Refusal?) -> Void
    ) {
        let later: @Sendable () -> Void = { loop.execute { begin(nil) } }
        switch pacer.withLock({ $0.admit(later, price: price, for: payer, now: GatewayClock.tick) }) {
        case .start: begin(nil)
        case .queued: release(payer, on: loop)
        case .refused(let wait):
            begin(
                Refusal(
                    .rateLimited, "this user's recent requests have read too much; retry later",
                    retryAfterMilliseconds: wait))
        }
    }

    fileprivate func finish(rows: Int, for payer: Payer, on loop: any EventLoop) {
        execute(pacer.withLock { $0.finish(rows: rows, for: payer, now: GatewayClock.tick) }, payer, on: loop)
    }

    /// Waits out a long debt without joining the queue, so that a request holds no bytes meanwhile. A short one may be
    /// only the deposits of running work, and one beyond the backlog leads to a refusal at once.
    package func waitForDebt(of payer: Payer) async {
        let debt = pacer.withLock { $0.debtMilliseconds(of: payer, now: GatewayClock.tick) }
        guard debt > Self.shortDebtMilliseconds, debt <= Pacer.backlogMillisecondsMax else { return }
        try? await Task.sleep(for: .milliseconds(debt))
    }

    /// Runs `work` once the payer can afford it, and charges what it adds to the meter.
    func run<Value>(
        price: Int, for payer: Payer, on loop: any EventLoop,
        _ work: (RowMeter) async throws(Refusal) -> Value
    ) async throws(Refusal) -> Value {
        let refusal = await withCheckedContinuation { continuation in
            start(price: price, for: payer, on: loop) { continuation.resume(returning: $0) }
        }
        if let refusal { throw refusal }
        let turn = Turn(self, payer: payer, loop: loop)
        defer { turn.finish() }
        return try await work(turn.meter)
    }

    private func release(_ payer: Payer, on loop: any EventLoop) {
        execute(pacer.withLock { $0.release(payer, now: GatewayClock.tick) }, payer, on: loop)
    }

    private func execute(_ release: Pacer.Release, _ payer: Payer, on loop: any EventLoop) {
        for work in release.ready { work() }
        guard let due = release.wakeAt else { return }
        loop.scheduleTask(deadline: .uptimeNanoseconds(due.raw * 1_000_000)) { self.release(payer, on: loop) }
    }
}

extension Pacing {
    /// Work that `start` has admitted. It is settled on `deinit` at the latest, because its session may end first.
    package final class Turn: Sendable {
        package let meter = RowMeter()
        private let pacing: Pacing
        private let payer: Payer
        private let loop: any EventLoop
        private let isFinished = Atomic<Bool>(false)

        package init(_ pacing: Pacing, payer: Payer, loop: any EventLoop) {
            self.pacing = pacing
            self.payer = payer
            self.loop = loop
        }

        deinit { finish() }

        /// Charges what the meter shows.
        package func finish() {
            guard !isFinished.exchange(true, ordering: .relaxed) else { return }
            pacing.finish(rows: meter.rows, for: payer, on: loop)
        }
    }
}
