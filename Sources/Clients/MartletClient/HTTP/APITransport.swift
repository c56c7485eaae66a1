import AsyncHTTPClient
import NIOCore
import NIOHTTP1
import Synchronization

/// Makes REST requests, and retries transient failures on any node.
final class APITransport: Sendable {
    /// Returns a token other than the one that was rejected.
    typealias TokenSource = @Sendable (_ rejected: String?) async throws -> String

    let nodes: NodeList
    let retryFor: TimeAmount
    let limits = ServerLimits()
    private let clusterID = Mutex<String?>(nil)
    private let overloadRetryFor: TimeAmount
    /// How long a node may take to respond before the client looks for another.
    private let failoverDelay: Duration
    /// The timeout is longer than a long poll.
    private let pool = HTTPPool(silence: .seconds(40))

    init(
        _ endpoints: [Endpoint], retryFor: TimeAmount = .seconds(20),
        overloadRetryFor: TimeAmount = .minutes(5), failoverDelay timeout: Duration = .seconds(4)
    ) throws {
        guard !endpoints.isEmpty else { throw ClientError(.invalid, "at least one endpoint is required") }
        nodes = NodeList(endpoints)
        self.failoverDelay = timeout
        self.retryFor = retryFor
        self.overloadRetryFor = overloadRetryFor
    }

    /// The cluster that last welcomed this device.
    var knownCluster: String? {
        get { clusterID.withLock { $0 } }
        set { clusterID.withLock { $0 = newValue } }
    }

    /// Returns a successful response. Throws ``ClientError`` or `CancellationError`.
    @discardableResult
    func call(_ request: APIRequest, token source: TokenSource? = nil) async throws -> RESTConnection.Response
    {
        var backoff = Backoff(endpoints: nodes.all, longestMilliseconds: 2_000)
        var random = SystemRandomNumberGenerator()
        var deadline: NIODeadline?
        var rejected: String?
        var mayHaveSucceeded = false
        var overloads = 0
        let start = NIODeadline.now()
        while true {
            var token: String?
            var failure: ClientError
            do {
                token = try await source?(rejected)
                // Only the first attempt fails over early, because a request may be slow on every node.
                let isWatched = deadline == nil && request.timeout == APIRequest.usualTimeout
                return try await attempt(request, at: nodes.current, token: token, isWatched: isWatched)
            } catch let error as ClientError {
                failure = error
            }
            // Fetching the token has already been retried, so count that time toward this request's deadline.
            if source != nil, token == nil { deadline = deadline ?? start + retryFor }
            let isTokenRejected = failure.code == .unauthenticated || failure.refusal?.isOtherCluster == true
            if isTokenRejected, token != nil, rejected == nil {
                rejected = token
                continue
            }
            mayHaveSucceeded = mayHaveSucceeded || failure.code == .outcomeUnknown
            guard failure.isTransient, request.isIdempotent || !mayHaveSucceeded else { throw failure }
            var pause = TimeAmount.milliseconds(
                failure.refusal?.retryAfterMilliseconds.map { Int64(min(max($0, 1), 86_400_000)) }
                    ?? Int64(backoff.delayAfterFailure(using: &random)))
            if let refusal = failure.refusal, refusal.isOverload {
                pause = .milliseconds(Int64(refusal.pause(afterRefusals: overloads, using: &random)))
                overloads += 1
                if .now() < start + overloadRetryFor { deadline = nil }
            }
            let end = deadline ?? .now() + retryFor
            deadline = end
            guard .now() + pause < end else {
                if mayHaveSucceeded { failure.code = .outcomeUnknown }
                throw failure
            }
            try await Task.sleep(for: .nanoseconds(pause.nanoseconds))
        }
    }

    /// Returns the head of the response. With `isWatched`, a late response makes later requests use another
    /// node, and a read fails at once. A write keeps waiting, because an abandoned one could take effect
    /// after the next.
    private func start(
        _ request: APIRequest, at node: Endpoint, token: String?, isWatched: Bool
    ) async throws -> HTTPClientResponse {
        try Task.checkCancellation()
        let call = Task {
            try await pool.start(
                request.method, request.path, at: node, token: token, headers: request.headers,
                body: request.body, deadline: .now() + request.timeout)
        }
        let watch = Task {
            if isWatched, await failOverAfterDelay(from: node), request.method == .GET { call.cancel() }
        }
        let result = await withTaskCancellationHandler {
            await call.result
        } onCancel: {
            call.cancel()
        }
        watch.cancel()
        if call.isCancelled, !Task.isCancelled { throw node.failure(cause: .responseTimeout) }
        return try result.get()
    }

    /// Returns false if no other node responds, or if the task is cancelled first.
    private func failOverAfterDelay(from node: Endpoint) async -> Bool {
        guard (try? await Task.sleep(for: failoverDelay)) != nil,
            let other = await pool.firstReachable(of: nodes.all.filter { $0 != node })
        else { return false }
        nodes.failed(node)
        nodes.use(other)
        return true
    }

    private func attempt(
        _ request: APIRequest, at node: Endpoint, token: String?, isWatched: Bool
    ) async throws -> RESTConnection.Response {
        let open: ClientError.Code =
            request.method == .GET || request.method == .HEAD ? .unavailable : .outcomeUnknown
        let answer: RESTConnection.Response
        do {
            let response = try await start(request, at: node, token: token, isWatched: isWatched)
            answer = try await pool.collect(response, from: node)
        } catch let failure as ConnectionFailure {
            nodes.failed(node)
            switch failure.cause {
            case .responseTimeout, .closed, .other: throw ClientError(open, failure.description)
            case .unreadableAuthority: throw ClientError(.invalid, failure.description)
            default: throw ClientError(.unavailable, failure.description)
            }
        }
        let status = answer.status
        let provenance = self.provenance(of: answer, to: request.method)
        guard provenance == .cluster else {
            // 413 is final, because retrying it would block the outbox. A node's 416 has no body.
            if status == 413 || status == 416 {
                throw ClientError(foreign: answer, provenance, at: node, as: .refused)
            }
            nodes.failed(node)
            let isOpen = status >= 500 && status != 503
            throw ClientError(foreign: answer, provenance, at: node, as: isOpen ? open : .unavailable)
        }
        if status < 300 || status == 303 { return answer }
        let isNodeFailure = status == 408 || status >= 500 && status != 507
        if isNodeFailure, answer.refusal?.isSameOnEveryNode != true { nodes.failed(node) }
        let code: ClientError.Code =
            switch status {
            case 401: .unauthenticated
            case 408, 503: .unavailable
            default: isNodeFailure ? open : .refused
            }
        let reason = "\(node): \(ErrorBody.reason(status: status, body: answer.text))"
        throw ClientError(
            code, refusal(in: answer) ?? Refusal(status: status, code: Refusal.foreignCode, message: reason))
    }

    /// Only the cluster that last welcomed this device may make it delete its keys. A cloned cluster accepts
    /// the same tokens.
    func refusal(in response: RESTConnection.Response) -> Refusal? {
        guard var refusal = response.refusal else { return nil }
        let cluster = response.headers.first(name: Provenance.header)
        if refusal.reportsRemoval, cluster == nil || cluster != knownCluster { refusal.isUnproven = true }
        return refusal
    }

    /// Determines who sent a response.
    func provenance(of response: RESTConnection.Response, to method: HTTPMethod) -> Provenance {
        var evidence = Provenance.Evidence(
            status: response.status, cluster: response.headers.first(name: Provenance.header),
            knownCluster: knownCluster)
        if response.status >= 300 {
            evidence.refusal = method == .HEAD ? Refusal(ofHead: response.status) : response.refusal
        }
        return Provenance(evidence)
    }
}

extension Refusal {
    var isOtherCluster: Bool { code == Provenance.otherCluster.rawValue }

    /// A response to `HEAD` has no body.
    fileprivate init(ofHead status: Int) {
        let code = status == 401 ? "unauthenticated" : status < 429 ? "not_found" : "unavailable"
        self.init(status: status, code: code, message: "")
    }
}

extension ClientError {
    /// The error for a response from outside the cluster. A status below 429 becomes 502 (an outage), unless
    /// `code` is `refused`.
    init(
        foreign response: RESTConnection.Response, _ provenance: Provenance, at node: Endpoint, as code: Code
    ) {
        let isOther = provenance == .otherCluster
        let reason =
            response.status < 300
            ? "the response has no \(Provenance.header) header, which a proxy must pass on"
            : ErrorBody.reason(status: response.status, body: "")
        let message =
            isOther
            ? "another cluster responds at \(node) (\(response.refusal?.message ?? "")); if it has replaced this one, sign out"
            : "\(node): \(reason)"
        let status = code == .refused || response.status >= 429 ? response.status : 502
        let name = isOther ? provenance.rawValue : Refusal.foreignCode
        self.init(code, message, refusal: Refusal(status: status, code: name, message: message))
    }
}
