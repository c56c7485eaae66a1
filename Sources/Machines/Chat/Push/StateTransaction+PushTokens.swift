import Codec
import Model
import Vocabulary

/// Gives each push token to one device, in three steps:
///
/// 1. The user's partition stores a registration, and queues its claim for the token's partition.
/// 2. That partition makes the device the holder, and queues an eviction of each former holder's claim.
/// 3. The former holder's partition removes the registration, unless the device has made a newer claim meanwhile.
///
/// Each step queues the next in the same transaction, and `IndexFeed` delivers it. So a move always completes, and the
/// log of the token's partition alone orders competing claims.
extension StateTransaction {
    private enum Origin: UInt8 { case registered, found }

    // MARK: The user's partition

    /// From now on, every push registration in this partition claims its token, so that only one device holds
    /// it.
    mutating func beginPushTokens() {
        guard pushTokenBuild == nil else { return }
        set(PushTokenRow.build, PushTokenBuild(generation: 0, cursor: Tables.allDevices.lower).encoded())
    }

    /// Queues a claim of the token. An unchanged registration claims again, because an eviction of its last
    /// claim may be in flight.
    ///
    /// - Returns: the claim's position in the queue; `nil` if there is nothing to claim.
    mutating func claim(_ token: PushToken?, for device: DeviceID, of user: UserID) -> IndexPosition? {
        guard pushTokenBuild != nil else { return nil }
        if pushClaim(user, device)?.token != token { releasePushToken(of: device, user) }
        return token.map { claim($0, for: device, of: user, .registered) }
    }

    mutating func releasePushToken(of device: DeviceID, _ user: UserID) {
        guard let claim = pushClaim(user, device) else { return }
        remove(PushTokenRow.claim(user, device).key)
        queue(PushTokenRow.holder(claim.token, user, device).key, nil)
    }

    /// Claims the next page of tokens that were registered before an upgrade, restore or recovery.
    mutating func buildPushTokens() {
        let generation = indexGeneration
        var build = PushTokenBuild(generation: generation, cursor: Tables.allDevices.lower)
        if let begun = pushTokenBuild, begun.generation == generation { build = begun }
        guard let cursor = build.cursor else { return }
        let rows = pairs(
            in: KeyRange(lower: cursor, upper: Tables.allDevices.upper), limit: buildRowsMax)
        for row in rows {
            let details: DeviceDetails = decoded(row)
            guard let token = details.push.flatMap(PushToken.init), let device = Tables.device(in: row.key),
                pushClaim(device.user, device.id)?.position.generation != generation
            else { continue }
            _ = claim(token, for: device.id, of: device.user, .found)
        }
        build.cursor = rows.count < buildRowsMax ? nil : rows.last.map { $0.key + [0] }
        set(PushTokenRow.build, build.encoded())
    }

    private mutating func claim(
        _ token: PushToken, for device: DeviceID, of user: UserID, _ origin: Origin
    ) -> IndexPosition {
        let position = queue(PushTokenRow.holder(token, user, device).key, [origin.rawValue])
        set(PushTokenRow.claim(user, device).key, PushClaim(token: token, position: position).encoded())
        return position
    }

    // MARK: Changes from other partitions

    mutating func store(_ change: IndexChange, of row: PushTokenRow) {
        switch row {
        case .holder(let token, let user, let device):
            guard let origin = change.value else { return remove(change.key) }
            let holder = PushHolder(position: change.position, isFound: origin == [Origin.found.rawValue])
            if !holder.isFound {
                evictHolders(of: token, except: change.key)
            } else if isRegistered(token, since: holder.position.generation, except: change.key) {
                return evict(PushClaim(token: token, position: holder.position), of: device, user)
            }
            set(change.key, holder.encoded())
        case .claim(let user, let device):
            // A change that targets a claim's row is an eviction of that claim.
            guard let evicted = change.value, value(of: change.key) == evicted else { return }
            remove(change.key)
            guard var details = deviceDetails(user, device) else { return }
            details.push = nil
            set(Tables.device(user, device), details.encoded())
        }
    }

    /// Whether another device holds the token by registering it since `generation`. Holders from earlier
    /// index generations do not count, because a recovery may have revived them.
    private func isRegistered(_ token: PushToken, since generation: UInt64, except key: [UInt8]) -> Bool {
        guard let row = pairs(in: PushTokenRow.holders(of: token), limit: 1).first, row.key != key else {
            return false
        }
        let holder: PushHolder = decoded(row)
        return !holder.isFound && holder.position.generation >= generation
    }

    private mutating func evictHolders(of token: PushToken, except key: [UInt8]) {
        for row in pairs(in: PushTokenRow.holders(of: token)) where row.key != key {
            guard case .holder(_, let user, let device)? = PushTokenRow(key: row.key) else { continue }
            let holder: PushHolder = decoded(row)
            remove(row.key)
            evict(PushClaim(token: token, position: holder.position), of: device, user)
        }
    }

    private mutating func evict(_ claim: PushClaim, of device: DeviceID, _ user: UserID) {
        queue(PushTokenRow.claim(user, device).key, claim.encoded())
    }
}

extension StateView {
    fileprivate var indexGeneration: UInt64 { indexFeed?.last.generation ?? 1 }
    fileprivate var pushTokenBuild: PushTokenBuild? { record(PushTokenRow.build) }

    fileprivate func pushClaim(_ user: UserID, _ device: DeviceID) -> PushClaim? {
        record(PushTokenRow.claim(user, device).key)
    }

    /// Whether `buildPushTokens` has nothing left to do. Always true for a partition without devices.
    var hasQueuedPushTokens: Bool {
        pushTokenBuild == PushTokenBuild(generation: indexGeneration, cursor: nil)
            || pairs(in: Tables.allDevices, limit: 1).isEmpty
    }
}
