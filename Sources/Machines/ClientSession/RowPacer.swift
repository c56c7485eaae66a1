import Vocabulary

extension Sizes {
    /// The rows that take as long to read as a request of one work unit takes to serve.
    package var rowsPerWorkUnit: Int { size(128) }
    /// The price of any operation, apart from the rows that its leader reports.
    package var operationRows: Int { size(24) }
    /// Held back while an operation runs, because its cost is not known yet. So a payer with a full budget can start
    /// 32 at once, and a payer who has spent it only one.
    fileprivate var depositRows: Int { size(4_000) }
}

/// Gives each payer a budget of rows, and holds back the work of payers who have overspent (rule B4).
///
/// The cost of a read is known only afterwards. So a balance can become negative, and the payer's next work waits, in
/// order, until the debt is paid off. The budget is that of `Limits.frameRatePerSecond` and `Limits.frameBurst`.
package struct RowPacer<Payer: Hashable & Sendable, Work: Sendable>: Sendable {
    package enum Admission: Hashable, Sendable {
        /// Start the work now, and call `finish` when it ends.
        case start
        /// The work waits. Call `release`.
        case queued
        case refused(retryAfterMilliseconds: UInt64)
    }

    package struct Release: Sendable {
        /// Start these in order, and call `finish` for each.
        package var ready: [Work] = []
        /// Call `release` again at this time.
        package var wakeAt: Tick?
    }

    private struct Account: Sendable {
        /// In thousandths of a row, so that a millisecond adds a whole number.
        var balance: Int
        var filledAt: Tick
        var waiting: [(work: Work, price: Int, since: Tick)] = []
        var wakeAt = Tick.zero
    }

    /// Work is refused if the payer is further behind than this.
    package static var backlogMillisecondsMax: UInt64 { 5_000 }
    /// No single request, however dear, locks its user out for longer.
    private static var debtMillisecondsMax: Int { 60_000 }
    private static var pauseMillisecondsMax: Int { 1_000 }
    private static var sweepCountMin: Int { 1_024 }

    /// Rows per second, which is thousandths per millisecond.
    private let rate: Int
    private let full: Int
    private let deposit: Int
    private var accounts: [Payer: Account] = [:]
    private var sweepCount = Self.sweepCountMin

    package init(limits: Limits) {
        rate = max(1, limits.frameRatePerSecond) * limits.sizes.rowsPerWorkUnit
        full = limits.frameBurst * limits.sizes.rowsPerWorkUnit * 1_000
        deposit = min(limits.sizes.depositRows * 1_000, full / 32)
    }

    package var payerCount: Int { accounts.count }

    /// - Parameter price: the rows that the work is known to cost.
    package mutating func admit(_ work: Work, price: Int, for payer: Payer, now: Tick) -> Admission {
        withAccount(of: payer, now: now) { [rate, deposit] account in
            if account.waiting.isEmpty, account.balance >= 0 {
                account.balance -= price * 1_000 + deposit
                return .start
            }
            let backlog = max(
                Self.milliseconds(toRepay: account.balance, rate: rate),
                account.waiting.first.map { now.since($0.since) } ?? 0)
            guard backlog <= Self.backlogMillisecondsMax else {
                return .refused(retryAfterMilliseconds: backlog)
            }
            account.waiting.append((work, price, now))
            return .queued
        }
    }

    /// Settles work that has ended.
    ///
    /// - Parameter rows: what it has cost beyond its price.
    package mutating func finish(rows: Int, for payer: Payer, now: Tick) -> Release {
        withAccount(of: payer, now: now) { [rate, full, deposit] account in
            let balance = min(full, account.balance + deposit) - rows * 1_000
            account.balance = max(balance, -Self.debtMillisecondsMax * rate)
        }
        return release(payer, now: now)
    }

    /// Takes the waiting work that the payer can now afford.
    package mutating func release(_ payer: Payer, now: Tick) -> Release {
        withAccount(of: payer, now: now) { [rate, deposit] account in
            var release = Release()
            while account.balance >= 0, !account.waiting.isEmpty {
                let next = account.waiting.removeFirst()
                account.balance -= next.price * 1_000 + deposit
                release.ready.append(next.work)
            }
            let due = now + Self.milliseconds(toRepay: account.balance, rate: rate)
            if !account.waiting.isEmpty, account.wakeAt <= now || due < account.wakeAt {
                account.wakeAt = due
                release.wakeAt = due
            }
            return release
        }
    }

    /// Charges for work that does not queue here. Returns the milliseconds that the payer should pause, which is at
    /// most a second. Use a payer either with this method or with `admit`.
    package mutating func charge(rows: Int, to payer: Payer, now: Tick) -> UInt64 {
        withAccount(of: payer, now: now) { [rate] account in
            account.balance = max(account.balance - rows * 1_000, -Self.pauseMillisecondsMax * rate)
            return Self.milliseconds(toRepay: account.balance, rate: rate)
        }
    }

    /// The milliseconds until the payer's debt is paid off.
    package func debtMilliseconds(of payer: Payer, now: Tick) -> UInt64 {
        guard let account = accounts[payer] else { return 0 }
        return Self.milliseconds(toRepay: balance(of: account, now: now), rate: rate)
    }

    private static func milliseconds(toRepay balance: Int, rate: Int) -> UInt64 {
        UInt64((max(0, -balance) + rate - 1) / rate)
    }

    private mutating func withAccount<Result>(
        of payer: Payer, now: Tick, _ body: (inout Account) -> Result
    ) -> Result {
        if accounts.count >= sweepCount { forgetRested(now: now) }
        var account = accounts[payer].take() ?? Account(balance: full, filledAt: now)
        account.balance = balance(of: account, now: now)
        account.filledAt = max(account.filledAt, now)
        let result = body(&account)
        accounts[payer] = account
        return result
    }

    private func balance(of account: Account, now: Tick) -> Int {
        let elapsed = now.since(account.filledAt)
        return elapsed > (full - account.balance) / rate ? full : account.balance + Int(elapsed) * rate
    }

    /// A full account equals a new one, so only recent payers take memory.
    private mutating func forgetRested(now: Tick) {
        accounts = accounts.filter { !$0.value.waiting.isEmpty || balance(of: $0.value, now: now) < full }
        sweepCount = max(Self.sweepCountMin, 2 * accounts.count)
    }
}
