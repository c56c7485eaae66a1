import ClientSession
import GatewayCore
import HummingbirdCore
import Model
import NIOCore
import NIOHTTP1
import NIOWebSocket
import Vocabulary

/// Decides whether a request may open a session. The node must be ready, the token, device and cursor must be
/// valid, and the user must exist.
struct UpgradeGate: Sendable {
    let services: GatewayServices
    let loop: any EventLoop

    /// Everything that a channel needs to become a session.
    struct Admission: Sendable {
        let identity: SessionIdentity
        let signer: TokenSigner?
        let cursor: SyncCursor?
        let responseHeaders: HTTPHeaders
        let waitMilliseconds: Int
        /// An event stream to an HTTP/1.0 client must not be chunked.
        let version: HTTPVersion
    }

    typealias Completion = @Sendable (Result<Admission, Refusal>) -> Void

    /// Calls `completion` on the loop, synchronously if the token and the user are cached.
    func admit(
        _ request: SessionRequest, token: String?, channel: any Channel, completion: @escaping Completion
    ) {
        if let refusal = unavailability { return completion(.failure(refusal)) }
        guard let token else { return completion(.failure(BearerToken.missing)) }
        if let caller = services.shared.tokens.cachedCaller(for: token) {
            return admit(request, caller: caller, channel: channel, completion: completion)
        }
        Task { [services, loop] in
            do throws(Refusal) {
                let caller = try await services.shared.tokens.verify(token)
                loop.execute { admit(request, caller: caller, channel: channel, completion: completion) }
            } catch {
                loop.execute { completion(.failure(error)) }
            }
        }
    }

    /// Builds the handshake response for a WebSocket that will send its token in the first frame.
    func admitWithoutToken(
        _ request: SessionRequest, channel: any Channel,
        completion: @escaping @Sendable (Result<HTTPHeaders, Refusal>) -> Void
    ) {
        if let refusal = unavailability { return completion(.failure(refusal)) }
        buildHandshakeResponse(request, channel: channel, completion: completion)
    }

    private var unavailability: Refusal? {
        if services.drain.isDraining || services.cluster.isDraining {
            return Refusal(
                .draining, "this node is draining: connect to another node", retryAfterMilliseconds: 1_000)
        }
        if !services.cluster.isReady {
            return Refusal(.unavailable, "this node is not ready yet", retryAfterMilliseconds: 1_000)
        }
        return nil
    }

    private func admit(
        _ request: SessionRequest, caller: Caller, channel: any Channel, completion: @escaping Completion
    ) {
        let identity: SessionIdentity
        let cursor: SyncCursor?
        let wait: Int
        do throws(Refusal) {
            identity = SessionIdentity(
                user: caller.user, device: try request.device(pinned: caller.device),
                session: SessionKey(
                    node: services.cluster.nodeID, number: services.cluster.nextSessionNumber()),
                isServer: caller.isServer, expires: caller.sessionEnd,
                boundSince: caller.device == nil ? nil : caller.issued,
                wantsDeviceEvents: request.wantsDeviceEvents)
            cursor = try request.cursor()
            // Another node may have learned of the level first. Until this one has, a peer may be too old.
            if cursor?.start != nil, services.cluster.featureLevel < FeatureLevel.boundedWork {
                throw Refusal(
                    .unavailable, "this node does not support the cursor yet; try again",
                    retryAfterMilliseconds: 1_000)
            }
            wait = try request.waitMilliseconds()
        } catch {
            return completion(.failure(error))
        }
        buildHandshakeResponse(request, channel: channel) { shaken in
            switch shaken {
            case .failure(let refusal): completion(.failure(refusal))
            case .success(let headers):
                ensure(caller) { refusal in
                    if let refusal { return completion(.failure(refusal)) }
                    // This comes last, so that a token that was signed out cannot spend its user's budget.
                    if !caller.isServer,
                        let refusal = services.shared.buckets.refusalOfSession(
                            identity, now: GatewayClock.tick)
                    {
                        return completion(.failure(refusal))
                    }
                    let admission = Admission(
                        identity: identity, signer: caller.signer, cursor: cursor, responseHeaders: headers,
                        waitMilliseconds: wait,
                        version: request.head.version)
                    completion(.success(admission))
                }
            }
        }
    }

    /// Checks that a signed-up user's device is still signed in. For a backend's user, creates the user if
    /// needed and checks for suspension.
    private func ensure(_ caller: Caller, _ completion: @escaping @Sendable (Refusal?) -> Void) {
        if caller.isAccount { return services.shared.devices.check(caller, on: loop, completion: completion) }
        services.shared.users.ensure(caller.user, on: loop) { refusal in
            if let refusal { return completion(refusal) }
            services.shared.devices.checkSuspension(of: caller.user, on: loop, completion: completion)
        }
    }

    private func buildHandshakeResponse(
        _ request: SessionRequest, channel: any Channel,
        completion: @escaping @Sendable (Result<HTTPHeaders, Refusal>) -> Void
    ) {
        guard request.kind == .webSocket else { return completion(.success([:])) }
        let refusal = Refusal(.invalidRequest, "not a WebSocket handshake of version 13")
        guard
            request.head.headers[canonicalForm: "upgrade"].contains(where: { $0.lowercased() == "websocket" })
        else { return completion(.failure(refusal)) }
        let upgrader = NIOWebSocketServerUpgrader(
            shouldUpgrade: { channel, _ in channel.eventLoop.makeSucceededFuture(HTTPHeaders()) },
            upgradePipelineHandler: { channel, _ in channel.eventLoop.makeSucceededVoidFuture() })
        upgrader.buildUpgradeResponse(
            channel: channel, upgradeRequest: request.head, initialResponseHeaders: HTTPHeaders()
        ).whenComplete { result in
            switch result {
            case .success(let headers): completion(.success(headers))
            case .failure: completion(.failure(refusal))
            }
        }
    }
}

extension Caller {
    /// Users who signed up here keep their session past the token's expiry, until the device signs out.
    fileprivate var sessionEnd: Tick {
        isAccount ? GatewayClock.tick + 10 * 366 * 86_400_000 : GatewayClock.tick(at: expires)
    }
}

extension String {
    /// The address of the WebSocket at an origin, as `ws://host:port/v1/ws` or `wss://host/chat/v1/ws`.
    var webSocketURL: String { "ws\(dropFirst("http".count))/v1/ws" }
}
