/// Runs the jobs for one receiver of events, a limited number at once. A receiver that hangs fills only its own lane.
struct EventLane: Sendable {
    typealias Job = @Sendable () async -> Void

    private let queue: AsyncStream<Job>.Continuation
    private let worker: Task<Void, Never>

    init(jobsMax: Int) {
        let (jobs, queue) = AsyncStream<Job>.makeStream()
        self.queue = queue
        worker = Task {
            await withTaskGroup(of: Void.self) { group in
                var running = 0
                for await job in jobs {
                    if running == jobsMax { await group.next() } else { running += 1 }
                    group.addTask { await job() }
                }
            }
        }
    }

    func add(_ job: @escaping Job) { queue.yield(job) }

    func stop() {
        queue.finish()
        worker.cancel()
    }
}
