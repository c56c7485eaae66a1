import Model
import NIOCore
import Requests
import Synchronization
import Vocabulary

/// Checks whether a token has been revoked. Signing its device out or suspending its user takes effect within
/// a second on every node: the leader of the user's partition closes the sockets, and requests are checked
/// with that leader, whose response each node caches for half a second.
package final class DeviceTokens: Sendable {
    private struct Key: Hashable, Sendable {
        var user: UserID
        var device: DeviceID?
        var issued: Timestamp
        var isAccount: Bool

        init(_ caller: Caller) {
            user = caller.user
            device = caller.device
            issued = caller.issued
            isAccount = caller.isAccount
        }
    }

    private let cluster: any ClusterAccess
    /// When each token was last known to be valid.
    private let known = Mutex(GenerationalCache<Key, Tick>(limit: 65_536))
    /// Tokens whose last check showed that their device is signed out.
    private let signedOut = Mutex(GenerationalCache<Key, Bool>(limit: 10_000))
    private static let freshMilliseconds: UInt64 = 500
    /// How long a cached result is used if the leader does not respond. A partition without a leader cannot
    /// revoke anything, and should not block requests to other partitions.
    private static let staleMilliseconds: UInt64 = 30_000
    private static let leaderTimeout = TimeAmount.milliseconds(400)

    init(cluster: any ClusterAccess) { self.cluster = cluster }

    /// Calls `completion` once, on `loop`. A refusal means that the token is no longer valid.
    package func check(
        _ caller: Caller, on loop: any EventLoop, completion: @escaping @Sendable (Refusal?) -> Void
    ) {
        let key = Key(caller)
        let now = GatewayClock.tick
        let asked = known.withLock { $0[key] }
        if let asked, now.since(asked) < Self.freshMilliseconds { return completion(nil) }
        let isStaleEnough = asked.map { now.since($0) < Self.staleMilliseconds } ?? false
        let once = Once(completion)
        if isStaleEnough { loop.scheduleTask(in: Self.leaderTimeout) { once(nil) } }
        cluster.perform(caller.validityQuery, on: loop) { [self] result in
            switch result {
            case .account:
                known.withLock { $0[key] = now }
                signedOut.withLock { $0[key] = nil }
                if asked == nil, let link = caller.link {
                    cluster.perform(.link(.used(link)), on: loop) { _ in }
                }
                once(nil)
            case .refused(let refusal) where refusal.code.isTransient && isStaleEnough: once(nil)
            case .refused(let refusal) where refusal.code == .notFound && caller.device == nil:
                claim(caller, on: loop) { once($0) }
            case .refused(let refusal):
                if !refusal.code.isTransient { known.withLock { $0[key] = nil } }
                if refusal.code == .unauthenticated { signedOut.withLock { $0[key] = true } }
                once(refusal)
            default: once(.unexpectedResult)
            }
        }
    }

    /// The name under which the caller's requests and bytes are counted. Tokens that were signed out have their own,
    /// which is no valid ID, so that they cannot use up their user's share. This grants and refuses nothing.
    package func shareholder(for caller: Caller) -> UserID {
        guard caller.device != nil, signedOut.withLock({ $0[Key(caller)] }) != nil else { return caller.user }
        return UserID(unchecked: caller.user.text + " (signed out)")
    }

    /// Refuses a suspended user, so that the handshake fails with 403. Waits only briefly, because the leader
    /// checks again when the session opens.
    package func checkSuspension(
        of user: UserID, on loop: any EventLoop, completion: @escaping @Sendable (Refusal?) -> Void
    ) {
        let once = Once(completion)
        let timeout = loop.scheduleTask(in: Self.leaderTimeout) { once(nil) }
        check(Caller(actingFor: user), on: loop) { refusal in
            timeout.cancel()
            once(refusal?.code == .suspended ? refusal : nil)
        }
    }

    /// For a token without a device: creates its user if that user does not exist yet.
    private func claim(
        _ caller: Caller, on loop: any EventLoop, completion: @escaping @Sendable (Refusal?) -> Void
    ) {
        cluster.perform(.account(caller.user, .claim), on: loop) { result in
            if case .refused(let refusal) = result { return completion(refusal) }
            completion(nil)
        }
    }

    /// Call this when this node signs the device out.
    package func forget(_ caller: Caller) { known.withLock { $0[Key(caller)] = nil } }

    /// Calls the completion at most once.
    private final class Once: Sendable {
        private let completion: Mutex<(@Sendable (Refusal?) -> Void)?>

        init(_ completion: @escaping @Sendable (Refusal?) -> Void) { self.completion = Mutex(completion) }

        func callAsFunction(_ refusal: Refusal?) {
            let taken = completion.withLock { completion in
                defer { completion = nil }
                return completion
            }
            taken?(refusal)
        }
    }
}

extension Caller {
    /// The operation that checks the token with the user's partition.
    fileprivate var validityQuery: Operation {
        if isAccount { return .account(user, .signedIn(device)) }
        if let device { return .account(user, .deviceToken(device, issued: issued)) }
        return .standing(of: user)
    }

    /// Represents the user that a backend acts for.
    package init(actingFor user: UserID) {
        self.init(user: user, device: nil, issued: .zero, isServer: false, expires: .zero)
    }
}

extension RefusalCode {
    /// Whether the refusal means only that the leader is unavailable, and says nothing about the token.
    fileprivate var isTransient: Bool {
        switch self {
        case .unavailable, .unknown, .overloaded, .draining: true
        default: false
        }
    }
}
