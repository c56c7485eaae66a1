import ClientProtocol
import Hummingbird
import Logging
import Model
import NIOCore
import NodeConfig
import Vocabulary

/// What a route knows of its request besides path and query.
package struct RestContext: RequestContext {
    package typealias Source = Origin

    /// Where a context comes from.
    package struct Origin: RequestContextSource {
        package var logger: Logger
        var caller: Caller
        var request: RestRequest
        /// The work that every request of this size causes. Routes that cause more take it with `more`.
        var cost: Int
        var cluster: RestCluster
        var baseURL: @Sendable () -> String

        package init(
            logger: Logger, caller: Caller, request: RestRequest, cost: Int, cluster: RestCluster,
            baseURL: @escaping @Sendable () -> String
        ) {
            self.logger = logger
            self.caller = caller
            self.request = request
            self.cost = cost
            self.cluster = cluster
            self.baseURL = baseURL
        }
    }

    package var coreContext: CoreRequestContextStorage
    package let caller: Caller
    package let body: ByteBuffer
    /// Whom limits count the request for; `nil` when its address is not known.
    package let customer: IPAddress?
    private let cost: Int
    package let cluster: RestCluster
    /// The server's URL as the client sees it, without a trailing slash.
    package let baseURL: @Sendable () -> String

    package init(source: Origin) {
        coreContext = CoreRequestContextStorage(source: source)
        caller = source.caller
        body = source.request.body
        customer = source.request.customer
        cost = source.cost
        cluster = source.cluster
        baseURL = source.baseURL
    }

    /// The fields of the body, which must be one JSON object.
    package func fields() throws(Refusal) -> ClientFields {
        try ClientFields(Array(body.readableBytesView))
    }

    /// Whom the request is made for: a backend may name another user, everyone else only themselves.
    package func actor(_ named: UserID?) async throws(Refusal) -> UserID {
        guard let named, named != caller.user else { return caller.user }
        guard caller.isServer else {
            throw Refusal(.senderMismatch, "sender_id is not the user of the token")
        }
        try await cluster.ensure(named)
        try await cluster.admit(Caller(actingFor: named))
        return named
    }

    /// The same for requests without a body: `?sender_id=`.
    package func actor(_ request: Request) async throws(Refusal) -> UserID {
        guard let text = request.uri.queryParameters["sender_id"] else { return caller.user }
        guard let user = UserID(String(text)) else {
            throw ClientFields.bad(.senderID, "is not a valid user ID")
        }
        return try await actor(user)
    }

    /// The user whom the body names, or else the query.
    package func actor(_ request: Request, _ fields: ClientFields?) async throws(Refusal) -> UserID {
        guard let named = try fields?.optionalUser(.senderID) else { return try await actor(request) }
        return try await actor(named)
    }

    /// The body, which must be one JSON object.
    package func object() throws(Refusal) -> BodyObject { try BodyObject(Array(body.readableBytesView)) }

    /// The user whose data the request is about. Counts the request towards the user's rate limit.
    package func own(_ request: Request, more: Int = 0) async throws(Refusal) -> UserID {
        let user = try await actor(request)
        try admit(user, more: more)
        return user
    }

    package func device(_ name: String) throws(Refusal) -> DeviceID {
        guard let text = coreContext.parameters.get(name), let device = DeviceID(percentDecoded(text)) else {
            throw Refusal(.invalidRequest, "the device ID in the path is not valid")
        }
        return device
    }

    /// Throws unless the token may change what belongs to the device.
    package func authorize(_ device: DeviceID) throws(Refusal) {
        guard caller.authority.actsFor(device) else {
            throw Refusal(.forbidden, "the token is bound to another device and may change only that device")
        }
    }

    /// Throws unless the token may decide about all of the user's devices.
    package func authorizeForAllDevices() throws(Refusal) {
        guard caller.authority.actsForAll else {
            throw Refusal(
                .forbidden,
                "this request affects all of the user's devices: use an owner device's token or one without a device"
            )
        }
    }

    /// An id in the path that no one can have is not found.
    package func identity<I: Identity128>(_ name: String, _: I.Type = I.self) throws(Refusal) -> I {
        guard let text = coreContext.parameters.get(name), let identity = I(text) else {
            throw Refusal(.notFound, "no such resource")
        }
        return identity
    }

    package func user(_ name: String) throws(Refusal) -> UserID {
        guard let text = coreContext.parameters.get(name), let user = UserID(percentDecoded(text)) else {
            throw Refusal(.invalidRequest, "the user ID in the path is not valid")
        }
        return user
    }

    /// Takes tokens of the user's bucket; backends have none.
    ///
    /// - Parameter more: work besides that of any request of this size.
    package func admit(_ user: UserID, isSend: Bool = false, more: Int = 0) throws(Refusal) {
        guard !caller.isServer else { return }
        let now = GatewayClock.tick
        let buckets = cluster.services.buckets
        if let refusal = isSend
            ? buckets.refusalOfSend(user, device: caller.device, now: now)
            : buckets.refusalOfRequest(
                user, cost: cost + more, now: now)
        {
            throw refusal
        }
    }
}
