import ClientSession
import Model
import Synchronization
import Vocabulary

/// The token buckets that all connections and requests of one user or device share on this node. Messages,
/// edits, reactions and group changes count as sends; other requests are charged by the work that they cause
/// (rule H7). Each node counts separately, and a group's leader enforces the group's own limit.
package final class UserBuckets: Sendable {
    private struct Buckets: Sendable {
        var sends: TokenBucket
        var others: TokenBucket
        /// For the sessions of tokens in `signedOut`.
        var signedOut: TokenBucket
    }

    private struct Device: Hashable, Sendable {
        var user: UserID
        var device: DeviceID
    }

    private let limits: Limits
    private let users = Mutex(GenerationalCache<UserID, Buckets>(limit: 100_000))
    private let devices = Mutex(GenerationalCache<Device, TokenBucket>(limit: 100_000))
    /// Devices whose sessions this node has opened.
    private let knownDevices = Mutex(GenerationalCache<Device, Bool>(limit: 100_000))
    /// When the last token that a device's leader has rejected was issued. A backend's token passes the handshake even
    /// if its device is signed out.
    private let signedOut = Mutex(GenerationalCache<Device, Timestamp>(limit: 10_000))
    /// Users whose session was closed for abuse, and when they may open a new one.
    private let banned = Mutex(GenerationalCache<UserID, Tick>(limit: 10_000))
    private static let banMilliseconds: UInt64 = 10_000
    /// The cost of opening a session. It is registered with the leader of the user's partition, and reads what the
    /// device has missed. A new device is also written to the log, and may replace another one.
    private static let sessionCost = 5
    private static let deviceCost = 50

    init(limits: Limits) { self.limits = limits }

    /// Takes a token for a send. Returns a refusal if there is none.
    ///
    /// - Parameter device: the device to charge as well; `nil` if its connection applies that limit.
    package func refusalOfSend(_ user: UserID, device: DeviceID? = nil, now: Tick) -> Refusal? {
        if let device, let refusal = refusalOfSend(of: Device(user: user, device: device), now: now) {
            return refusal
        }
        return take(user, now: now, perSecond: limits.sendRatePerSecond) { [limits] in
            $0.sends.takeOrRetryDelay(burst: limits.sendBurst, perSecond: limits.sendRatePerSecond, now: now)
        }
    }

    private func refusalOfSend(of device: Device, now: Tick) -> Refusal? {
        let (burst, rate) = (limits.sendBurst, limits.sendRatePerSecond)
        let retryAfter = devices.withLock { devices in
            var bucket = devices[device] ?? TokenBucket(burst: burst, now: now)
            defer { devices[device] = bucket }
            return bucket.takeOrRetryDelay(burst: burst, perSecond: rate, now: now)
        }
        return retryAfter.map { ClientSession.rateLimited(retryAfter: $0, perSecond: rate) }
    }

    /// Takes tokens for any other request.
    package func refusalOfRequest(_ user: UserID, cost: Int = 1, now: Tick) -> Refusal? {
        take(user, now: now, perSecond: limits.frameRatePerSecond) { [limits] in
            $0.others.takeOrRetryDelay(
                cost, burst: limits.frameBurst, perSecond: limits.frameRatePerSecond, now: now)
        }
    }

    /// Charges the cost of a long response after it has been produced.
    package func spend(_ cost: Int, of user: UserID, now: Tick) {
        guard cost > 0 else { return }
        _ = take(user, now: now, perSecond: limits.frameRatePerSecond) { buckets in
            buckets.others.spend(cost)
            return nil
        }
    }

    /// Takes tokens for opening a session: a WebSocket, an event stream or one long poll.
    package func refusalOfSession(_ session: SessionIdentity, now: Tick) -> Refusal? {
        let user = session.user
        if let end = banned.withLock({ $0[user] }), now < end {
            return ClientSession.rateLimited(
                retryAfter: end.since(now), perSecond: limits.frameRatePerSecond)
        }
        let device = Device(user: user, device: session.device)
        if let issued = session.boundSince, signedOut.withLock({ $0[device] }) == issued {
            return take(user, now: now, perSecond: limits.frameRatePerSecond) { [limits] in
                $0.signedOut.takeOrRetryDelay(
                    Self.sessionCost, burst: limits.frameBurst, perSecond: limits.frameRatePerSecond, now: now
                )
            }
        }
        let isMet = knownDevices.withLock { $0[device] != nil }
        let refusal = refusalOfRequest(user, cost: isMet ? Self.sessionCost : Self.deviceCost, now: now)
        if refusal == nil, !isMet { knownDevices.withLock { $0[device] = true } }
        return refusal
    }

    /// Charges further sessions with this session's token separately, so that they cannot lock the user out.
    package func noteSignedOut(_ session: SessionIdentity) {
        guard let issued = session.boundSince else { return }
        signedOut.withLock { $0[Device(user: session.user, device: session.device)] = issued }
    }

    /// Briefly bans an abusive user, whose next session would otherwise start with a full bucket.
    package func ban(_ user: UserID, now: Tick) {
        banned.withLock { $0[user] = now + Self.banMilliseconds }
    }

    private func take(
        _ user: UserID, now: Tick, perSecond: Int, _ bucket: (inout Buckets) -> UInt64?
    ) -> Refusal? {
        let retryAfter = users.withLock { users in
            var buckets =
                users[user]
                ?? Buckets(
                    sends: TokenBucket(burst: limits.sendBurst, now: now),
                    others: TokenBucket(burst: limits.frameBurst, now: now),
                    signedOut: TokenBucket(burst: limits.frameBurst, now: now))
            defer { users[user] = buckets }
            return bucket(&buckets)
        }
        return retryAfter.map { ClientSession.rateLimited(retryAfter: $0, perSecond: perSecond) }
    }
}
