import Synchronization

/// Excludes other tasks across suspension points, which an actor alone does not. Tasks get it in order of arrival.
final class AsyncLock: Sendable {
    /// `nil` while the lock is free.
    private let waiting = Mutex<[CheckedContinuation<Void, Never>]?>(nil)

    nonisolated(nonsending) func acquire() async {
        await withCheckedContinuation { task in
            let isFree = waiting.withLock { waiting in
                waiting = waiting.map { $0 + [task] } ?? []
                return waiting?.isEmpty == true
            }
            if isFree { task.resume() }
        }
    }

    func release() {
        let next = waiting.withLock { waiting in
            if waiting?.isEmpty == true { waiting = nil }
            return waiting?.removeFirst()
        }
        next?.resume()
    }
}
