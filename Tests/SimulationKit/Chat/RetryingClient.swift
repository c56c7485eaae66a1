import Model
import Registration
import Vocabulary

/// A client that repeats a request through random nodes until it has a final response. It does not wait long for one,
/// so attempts can overlap.
final class RetryingClient {
    typealias Attempt<Value> = (SimulatedGateway, _ respond: @escaping (Result<Value, Refusal>) -> Void) ->
        Void

    private unowned let simulation: Simulation
    private var random: SeededGenerator
    private(set) var pendingRequests = 0

    init(_ simulation: Simulation, random: SeededGenerator) {
        self.simulation = simulation
        self.random = random
    }

    func request<Value>(
        _ attempt: @escaping Attempt<Value>, then finish: @escaping (Result<Value, Refusal>) -> Void
    ) {
        var isDone = false
        var retryAt: UInt64 = 0
        pendingRequests += 1
        poll { [self] in
            guard !isDone, simulation.now >= retryAt, let gateway = simulation.anyGateway(using: &random)
            else {
                return isDone
            }
            retryAt = simulation.now + UInt64.random(in: 1_000_000...6_000_000, using: &random)
            attempt(gateway) { [self] result in
                if case .failure(let refusal) = result, refusal.isTransient {
                    retryAt = 0
                } else if !isDone {
                    isDone = true
                    pendingRequests -= 1
                    finish(result)
                }
            }
            return false
        }
    }

    /// - Parameter finish: gets `nil` if the operation succeeded.
    func perform(_ operation: Operation, then finish: @escaping (Refusal?) -> Void) {
        let attempt: Attempt<Void> = { gateway, respond in
            gateway.perform(operation) { result in
                if case .refused(let refusal) = result {
                    respond(.failure(refusal))
                } else {
                    respond(.success(()))
                }
            }
        }
        request(attempt) { result in
            if case .failure(let refusal) = result { finish(refusal) } else { finish(nil) }
        }
    }

    private func poll(until isDone: @escaping () -> Bool) {
        if !isDone() { simulation.after(milliseconds: 300) { self.poll(until: isDone) } }
    }
}
