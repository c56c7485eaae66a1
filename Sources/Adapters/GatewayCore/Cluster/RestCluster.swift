import Model
import NIOCore
import Requests
import Vocabulary

/// The routes' interface to the cluster: typed requests with `await`.
package struct RestCluster: Sendable {
    package let services: SharedServices
    package let loop: any EventLoop
    /// The user who is charged for requests and surveys; `nil` if there is no limit.
    let payer: UserID?

    package init(services: SharedServices, loop: any EventLoop, chargingTo caller: Caller? = nil) {
        payer = caller?.isServer == false ? caller?.user : nil
        self.services = services
        self.loop = loop
    }

    package func request<Response>(_ request: ClusterRequest<Response>) async throws(Refusal) -> Response {
        guard case .conversation(_, .read(.history(let query))) = request.operation else {
            return try await paced(request)
        }
        return try await services.pages.withPermit(for: query.user) { () throws(Refusal) in
            try await paced(request)
        }
    }

    /// `nil` if the response is `not_found`.
    package func find<Response>(_ request: ClusterRequest<Response>) async throws(Refusal) -> Response? {
        try await self.request(request.absent(on: .notFound))
    }

    package func perform(_ operation: Operation) async throws(Refusal) {
        try await request(.perform(operation))
    }

    /// Queries many partitions at once. The timeout limits the wait for partitions without a leader.
    package func survey<Value>(
        _ survey: ClusterSurvey<Value>, timeoutMilliseconds: UInt64 = 500
    )
        async throws(Refusal) -> Partial<Value>
    {
        try await survey.response(from: paced(survey.query, timeoutMilliseconds: timeoutMilliseconds))
    }

    /// Like `survey`, but waits as long as a request does, and fails unless every partition responds.
    package func completeSurvey<Value>(_ survey: ClusterSurvey<Value>) async throws(Refusal) -> Value {
        try await self.survey(survey, timeoutMilliseconds: services.limits.sendHoldMilliseconds).complete()
    }

    /// The key for deriving IDs. Anything that grants access must use `accountKeys` instead.
    package func accountKey() throws(Refusal) -> [UInt8] { try services.cluster.requireAccountKey() }

    package func accountKeys() throws(Refusal) -> AccountKeys { try services.cluster.requireAccountKeys() }

    package func ensure(_ user: UserID) async throws(Refusal) {
        let refusal = await withCheckedContinuation { continuation in
            services.users.ensure(user, on: loop) { continuation.resume(returning: $0) }
        }
        if let refusal { throw refusal }
    }

    /// Throws if the token's device is signed out or its user is suspended.
    package func admit(_ caller: Caller) async throws(Refusal) {
        let refusal = await withCheckedContinuation { continuation in
            services.devices.check(caller, on: loop) { continuation.resume(returning: $0) }
        }
        if let refusal { throw refusal }
    }
}

extension Partial {
    /// `flatMap` for a step that makes further requests.
    package func then<Other>(_ step: (Value) async throws(Refusal) -> Partial<Other>) async throws(Refusal)
        -> Partial<Other>
    {
        switch self {
        case .whole(let value): try await step(value)
        case .part(let value): try await step(value).asPart
        }
    }
}
