import ClientSession
import GatewayCore
import Model
import NIOCore
import Synchronization
import Vocabulary

/// The shell of the `ByteBudget` that all transports and event loops share. It also limits each user's requests.
final class InFlightLimiter: Sendable {
    /// How to free the bytes of a claim that has stalled while others wait.
    enum Remedy: Sendable {
        case close(any Channel)
        /// Called from any thread.
        case call(@Sendable () -> Void)
    }

    fileprivate struct Callbacks: Sendable {
        var remedy: Remedy?
        var granted: (@Sendable (UInt64) -> Void)?
    }

    private struct State: Sendable {
        var budget: ByteBudget
        var callbacks: [UInt64: Callbacks] = [:]
        var requests: [UserID: Int] = [:]
        var isRelieving = false
    }

    /// Bodies, frames and unread output up to this size are not counted: every connection may use this much.
    static let freeBytes = 16_384
    private static let reliefInterval = Duration.milliseconds(100)

    private let requestsMax: Int
    private let state: Mutex<State>
    private let lastID = Atomic<UInt64>(0)
    private let closed: @Sendable (UserID?, _ bytes: Int) -> Void

    /// - Parameter closed: reports a connection that is closed as a slow consumer.
    init(limits: Limits, closed: @escaping @Sendable (UserID?, _ bytes: Int) -> Void = { _, _ in }) {
        requestsMax = limits.userRequestsMax
        state = Mutex(State(budget: ByteBudget(limits: limits)))
        self.closed = closed
    }

    var bytes: Int { state.withLock { $0.budget.bytes } }

    /// An empty claim. It takes no lock until it is used.
    func claim(for identity: SessionIdentity, remedy: Remedy? = nil) -> Claim {
        Claim(self, identity.user, isServer: identity.isServer, isRequest: false, remedy: remedy)
    }

    /// Starts counting a request, and returns its claim. Backends have no limit on concurrent requests.
    func begin(_ user: UserID, isServer: Bool, remedy: Remedy? = nil) throws(Refusal) -> Claim {
        let isAdmitted =
            isServer
            || state.withLock { state in
                guard state.requests[user, default: 0] < requestsMax else { return false }
                state.requests[user, default: 0] += 1
                return true
            }
        guard isAdmitted else {
            throw Refusal(
                .rateLimited, "more than \(requestsMax) requests at once", retryAfterMilliseconds: 1_000,
                details: [.init("limit", .number(Int64(requestsMax)))])
        }
        return Claim(self, user, isServer: isServer, isRequest: true, remedy: remedy)
    }

    private func endRequest(of user: UserID) {
        state.withLock { state in
            let left = state.requests[user, default: 1] - 1
            state.requests[user] = left > 0 ? left : nil
        }
    }

    /// Applies one event of a claim, and executes the directives.
    private func update<Outcome: Sendable>(
        _ id: UInt64?, _ callbacks: Callbacks? = nil,
        _ event: (inout ByteBudget, Tick, inout [ByteBudget.Directive]) -> Outcome
    ) -> Outcome {
        // Callbacks are called and released outside the lock, because either can end another claim.
        let (outcome, due, replaced, startsRelief) = state.withLock { state in
            var directives: [ByteBudget.Directive] = []
            let outcome = event(&state.budget, GatewayClock.tick, &directives)
            let replaced = id.flatMap { state.callbacks[$0] }
            if let id { state.callbacks[id] = state.budget.contains(id) ? callbacks ?? replaced : nil }
            var due: [(ByteBudget.Directive, Callbacks?)] = []
            for directive in directives {
                switch directive {
                case .grant(let id):
                    due.append((directive, state.callbacks[id]))
                    state.callbacks[id]?.granted = nil
                case .evict(let id, _, _): due.append((directive, state.callbacks.removeValue(forKey: id)))
                }
            }
            let startsRelief = state.budget.isShort && !state.isRelieving
            if startsRelief { state.isRelieving = true }
            return (outcome, due, replaced, startsRelief)
        }
        withExtendedLifetime(replaced) {}
        for (directive, callbacks) in due { execute(directive, callbacks) }
        if startsRelief { Task { await relieve() } }
        return outcome
    }

    private func execute(_ directive: ByteBudget.Directive, _ callbacks: Callbacks?) {
        switch (directive, callbacks?.remedy) {
        case (.grant(let id), _): callbacks?.granted?(id)
        case (.evict(_, let user, let bytes), .close(let channel)?):
            closed(user, bytes)
            channel.eventLoop.execute { channel.closeAtOnce() }
        case (.evict, .call(let remedy)?): remedy()
        case (.evict, nil): break
        }
    }

    /// Runs only during a shortage, so a node with room has no timer.
    private func relieve() async {
        var isShort = true
        while isShort {
            try? await Task.sleep(for: Self.reliefInterval)
            update(nil) { budget, now, out in budget.relieve(now: now, out: &out) }
            isShort = state.withLock { state in
                state.isRelieving = state.budget.isShort
                return state.isRelieving
            }
        }
    }
}

extension InFlightLimiter {
    /// A part of the budget. It is released on `deinit` at the latest, so no path can leak it.
    final class Claim: Sendable {
        private let limiter: InFlightLimiter
        private let holder: ByteBudget.Holder
        private let isRequest: Bool
        private let remedy: Remedy?
        /// Spares the lock when an empty claim is released.
        private let isUsed = Atomic<Bool>(false)

        static let userRefusal = Refusal(
            .rateLimited, "this user has too many bytes in unfinished requests and unread responses",
            retryAfterMilliseconds: 1_000)
        private static let nodeRefusal = Refusal(
            .overloaded, "the node has too many large requests and responses in flight",
            retryAfterMilliseconds: 1_000)

        fileprivate init(
            _ limiter: InFlightLimiter, _ user: UserID, isServer: Bool, isRequest: Bool, remedy: Remedy?
        ) {
            self.limiter = limiter
            let id = limiter.lastID.wrappingAdd(1, ordering: .relaxed).newValue
            holder = ByteBudget.Holder(id: id, user: isServer ? nil : user)
            self.isRequest = isRequest
            self.remedy = remedy
        }

        deinit {
            release()
            if isRequest, let user = holder.user { limiter.endRequest(of: user) }
        }

        var id: UInt64 { holder.id }

        /// Adds `count` bytes for the node's own work, unless that would exceed a limit.
        @discardableResult func reserve(_ count: Int) -> Refusal? {
            let shortage = update { budget, now, out in
                budget.resize(holder, to: budget.bytes(of: id) + count, for: .work, now: now, out: &out)
            }
            return shortage.map { $0 == .user ? Self.userRefusal : Self.nodeRefusal }
        }

        /// Sets the size to that of a page that has been read. Returns false if there is no room for it.
        func resize(to size: Int) -> Bool {
            update { budget, now, out in budget.resize(holder, to: size, for: .work, now: now, out: &out) }
                == nil
        }

        /// - Parameter granted: called with `id`, from any thread, if the claim had to wait.
        func request(_ size: Int, for use: ByteBudget.Use, granted: @escaping @Sendable (UInt64) -> Void)
            -> ByteBudget.Admission
        {
            update(granted: granted) { budget, now, out in
                budget.request(holder, size, for: use, now: now, out: &out)
            }
        }

        /// Gives up the claim's bytes, and waits for room for a page. Waiting with bytes could block others for good.
        func waitForPage(of size: Int) async {
            release()
            guard size > InFlightLimiter.freeBytes else { return }
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let admission = request(size, for: .page) { _ in continuation.resume() }
                if admission != .waiting { continuation.resume() }
            }
        }

        /// Records the output that the client has not read. Returns false if a limit is exceeded.
        @discardableResult func holdOutput(_ size: Int, replacing pages: [Claim] = [], hasProgressed: Bool)
            -> Bool
        {
            update { budget, now, out in
                if hasProgressed { budget.progressed(id, now: now) }
                return budget.holdOutput(holder, size, replacing: pages.map(\.id), now: now, out: &out)
            }
        }

        /// Records that the client's input has grown from `old` to `new` bytes. Only whole pieces count as progress,
        /// so that a trickle cannot keep a large claim.
        func received(from old: Int, to new: Int) {
            guard old / OutputBacklog.pieceBytes != new / OutputBacklog.pieceBytes else { return }
            limiter.update(nil) { budget, now, _ in budget.progressed(id, now: now) }
        }

        func release() {
            guard isUsed.exchange(false, ordering: .relaxed) else { return }
            let holder = holder
            limiter.update(holder.id) { budget, now, out in
                budget.set(holder, to: 0, for: .work, now: now, out: &out)
            }
        }

        private func update<Outcome: Sendable>(
            granted: (@Sendable (UInt64) -> Void)? = nil,
            _ event: (inout ByteBudget, Tick, inout [ByteBudget.Directive]) -> Outcome
        ) -> Outcome {
            isUsed.store(true, ordering: .relaxed)
            return limiter.update(id, Callbacks(remedy: remedy, granted: granted), event)
        }
    }
}
