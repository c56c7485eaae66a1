import GatewayCore
import Model
import Registration
import Requests
import Vocabulary

extension RestCluster {
    func run<Value: Sendable>(
        _ procedure: @escaping RegistrationMachine<Value>.Procedure,
        hashPassword: () async throws(Refusal) -> PasswordHash? = { nil }
    )
        async throws(Refusal) -> Value
    {
        var machine = RegistrationMachine(seed: .random(in: 0...UInt64.max), procedure)
        while true {
            switch machine.next(now: GatewayClock.wall) {
            case .perform(let operation): machine.performed(await result(of: operation))
            case .search(let query): machine.searched(await result(of: query))
            case .hashPassword:
                do { machine.hashed(.success(try await hashPassword())) } catch {
                    machine.hashed(.failure(error))
                }
            case .finish(let result): return try result.get()
            }
        }
    }

    private func result(of operation: Operation) async -> OperationResponse {
        return await withCheckedContinuation { continuation in
            services.cluster.perform(operation, on: loop) { continuation.resume(returning: $0) }
        }
    }

    private func result(of query: PeopleQuery) async -> Result<Partial<[UserProfile]>, Refusal> {
        do {
            if query.allowsPartial { return .success(try await survey(.people(query))) }
            return .success(.whole(try await completeSurvey(.people(query))))
        } catch {
            return .failure(error)
        }
    }
}
