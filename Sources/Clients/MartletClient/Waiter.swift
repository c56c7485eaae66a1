import Synchronization

/// Hands one result to a task that may stop waiting for it, without cancelling the work that produces it.
final class Waiter<Value: Sendable>: Sendable {
    private let results = AsyncStream.makeStream(of: Result<Value, any Error>.self)
    private let isOver = Atomic(false)

    /// Whether the task has stopped waiting.
    var hasEnded: Bool { isOver.load(ordering: .relaxed) }

    /// Only the first call counts.
    func resume(with result: Result<Value, any Error>) { results.continuation.yield(result) }

    /// Returns `nil` after the timeout, and throws if the task is cancelled. Call it once.
    func value(within timeout: Duration? = nil) async throws -> Value? {
        let timer = timeout.map { timeout in
            Task { [results] in
                try await Task.sleep(for: timeout)
                results.continuation.finish()
            }
        }
        defer {
            timer?.cancel()
            isOver.store(true, ordering: .relaxed)
        }
        for await result in results.stream { return try result.get() }
        try Task.checkCancellation()
        return nil
    }
}

extension Task {
    /// Like `value`, but returns `nil` after the timeout, and throws if the caller is cancelled. The task continues.
    func value(within timeout: Duration?) async throws -> Success? {
        let waiter = Waiter<Success>()
        Task<Void, Never> { waiter.resume(with: await result.mapError { $0 }) }
        return try await waiter.value(within: timeout)
    }
}
