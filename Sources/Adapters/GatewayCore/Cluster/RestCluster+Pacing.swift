import ClientSession
import Model
import Requests
import Vocabulary

/// Charges a route's work to its user, and delays it while the user is over budget (rule B4).
extension RestCluster {
    func paced<Response>(_ request: ClusterRequest<Response>) async throws(Refusal) -> Response {
        guard let payer, !request.operation.isSend else {
            return try await services.cluster.request(request, on: loop)
        }
        return try await run(for: .operations(payer)) { meter throws(Refusal) in
            try await services.cluster.request(request, on: loop, meter: meter)
        }
    }

    func paced(_ query: SurveyQuery, timeoutMilliseconds: UInt64) async throws(Refusal) -> Survey {
        func survey() async -> Survey {
            await services.cluster.survey(query, timeoutMilliseconds: timeoutMilliseconds, on: loop)
        }
        guard let payer else { return await survey() }
        // Details are part of a conversation list, which must not wait for a search.
        let account: Pacing.Payer = if case .details = query { .operations(payer) } else { .searches(payer) }
        return try await run(for: account) { meter in
            await RowMeter.$ofSurvey.withValue(meter) { await survey() }
        }
    }

    /// Waits until the user can afford work in the gateway that takes as long as this many simple requests.
    package func pay(workUnits: Int) async throws(Refusal) {
        guard let payer else { return }
        let price = workUnits * services.limits.sizes.rowsPerWorkUnit
        try await services.pacing.run(price: price, for: .operations(payer), on: loop) { _ in }
    }

    private func run<Value>(
        for payer: Pacing.Payer, _ work: (RowMeter) async throws(Refusal) -> Value
    ) async throws(Refusal) -> Value {
        try await services.pacing.run(price: services.limits.sizes.operationRows, for: payer, on: loop, work)
    }
}

extension Operation {
    /// A send reads a fixed number of rows, and has its own limit.
    fileprivate var isSend: Bool {
        if case .conversation(_, .write(.send)) = self { true } else { false }
    }
}
