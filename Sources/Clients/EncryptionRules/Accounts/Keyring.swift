/// The account's secret, and what this device knows about earlier ones. Keep it even while the device is
/// locked, because it records which secrets were replaced.
package struct Keyring: Sendable, Equatable {
    static let earlierLimit = 200

    package enum Failure: Error, Equatable {
        /// The server lists another account key.
        case notListed
        case replaced
    }

    package private(set) var secret: AccountSecret
    /// Other archive keys, oldest first. They are only for decrypting, and must never be uploaded.
    package private(set) var earlier: [ArchiveKey] = []
    /// The account keys of this device's last 32 earlier secrets.
    package private(set) var formerAccountKeys: [String] = []
    /// The archive keys of earlier account secrets whose replacement has been verified.
    private var replaced: [ArchiveKey] = []
    /// The earlier archive keys that may be uploaded. Unless this device created the secret, they are those
    /// that its backup had.
    package private(set) var sealable: [ArchiveKey] = []
    /// The account keys that this secret replaced. If a restored server lists one, this device
    /// publishes the current key again.
    package private(set) var overwritten: [String] = []

    /// For a secret that this device has just made. Use `unlocking` for any other.
    package init(secret: AccountSecret) { self.secret = secret }

    package init?(json: JSON) {
        guard let secret = AccountSecret(json: json[0]),
            let earlier = json[1].storedList(of: ArchiveKey.init(json:)),
            let replaced = json[2].storedList(of: ArchiveKey.init(json:)),
            let former = json[3].storedList(of: \.text),
            let sealable = json[4].storedList(of: ArchiveKey.init(json:)),
            let overwritten = json[5].storedList(of: \.text)
        else { return nil }
        self.secret = secret
        self.earlier = earlier
        self.replaced = replaced
        formerAccountKeys = former
        self.sealable = sealable
        self.overwritten = overwritten
    }

    package var json: JSON {
        JSON(row: [
            secret.json, JSON(ifAny: earlier.map(\.json)), JSON(ifAny: replaced.map(\.json)),
            JSON(ifAny: formerAccountKeys.map(JSON.string)), JSON(ifAny: sealable.map(\.json)),
            JSON(ifAny: overwritten.map(JSON.string)),
        ])
    }

    /// The current archive key, and then the earlier ones, newest first.
    package var archiveKeys: [ArchiveKey] { [secret.archiveKey] + earlier.reversed() }

    /// Whether `secret` is known to have been replaced. If so, it is never used or published again.
    package var isReplaced: Bool { replaced.contains(secret.archiveKey) }

    /// Call this after `learn`, with the account key that the server lists.
    package func isUnlocked(listedKey: String?) -> Bool {
        JSON(listedKey) == JSON(secret.accountKey) && !isReplaced
    }

    /// Whether to publish this secret's key over the server's. Another device's new key is left alone.
    package func mayPublish(over listedKey: String?) -> Bool {
        !isReplaced && listedKey != secret.accountKey && listedKey.map(overwritten.contains) != false
    }

    /// Call this for a secret that the user enters. If it is a replaced one that the server lists again, as after a
    /// restore, the current key may be published over it. Returns whether that is the case.
    package mutating func noteRestored(_ other: AccountSecret, listedKey: String?) -> Bool {
        guard !isReplaced, replaced.contains(other.archiveKey), listedKey == other.accountKey else {
            return false
        }
        overwritten = (overwritten + [other.accountKey]).unique().suffix(Self.earlierLimit)
        return true
    }

    /// Switches to a secret that this device has created. Call it once the server lists that secret's key.
    package static func adopting(_ replacement: Replacement, previous: Keyring?) -> Keyring {
        var next = previous ?? Keyring(secret: replacement.secret)
        next.move(to: replacement.secret)
        next.sealable = replacement.earlier
        let others =
            (previous?.overwritten ?? []) + next.formerAccountKeys
            + [replacement.replacing].compactMap(\.self)
        next.overwritten = others.unique().suffix(Self.earlierLimit)
        return next
    }

    /// Call this if another device has published its new key first. The replacement's secret is then never
    /// used, because a device that has since been signed out may know it.
    package mutating func abandon(_ replacement: Replacement) {
        replaced.append(replacement.secret.archiveKey)
    }

    /// Call this at every connection and when the account's devices change, and store the keyring if it changed.
    /// `records` is the archive's response for `secret.parcelIDs`.
    package mutating func learn(backup: AccountBackup, records: [ArchiveRecord]) {
        let parcels = backup.parcels + records
        let (farewell, key) = (secret.farewell, secret.archiveKey)
        let marked = Self.marked(by: secret, in: parcels)
        let inherited = backup.earlierKeys(under: key) ?? []
        let older = (inherited + (marked ?? [])).filter { $0 != key }
        if sealable.isEmpty { sealable = inherited.suffix(Self.earlierLimit) }
        let hasFarewell = parcels.contains { $0.id == farewell.id && $0.data == farewell.data }
        // When full, ignores new keys instead of evicting: anybody with the secret could flood the server's
        // list.
        for key in older {
            if !earlier.contains(key), earlier.count < 2 * Self.earlierLimit { earlier.append(key) }
            if !replaced.contains(key), replaced.count < 2 * Self.earlierLimit { replaced.append(key) }
        }
        if hasFarewell { retireSecret() }
    }

    /// Learns which secrets `other` has replaced. Call it for every secret that the user enters, even if the
    /// server does not list its key.
    package mutating func learn(fromMarkerOf other: AccountSecret, records: [ArchiveRecord]) {
        for key in Self.marked(by: other, in: records) ?? [] where key != other.archiveKey {
            if key == secret.archiveKey { retireSecret() }
            if !replaced.contains(key), replaced.count < 2 * Self.earlierLimit { replaced.append(key) }
        }
    }

    /// Call this with the secret of a recovery code, and store the result. `records` is the archive's response for
    /// that secret's `parcelIDs`, and `previous` is the stored keyring.
    package static func unlocking(
        with secret: AccountSecret, previous: Keyring?, listedKey: String?, backup: AccountBackup,
        records: [ArchiveRecord]
    ) throws(Failure) -> Keyring {
        var next = previous ?? Keyring(secret: secret)
        next.move(to: secret)
        next.learn(backup: backup, records: records)
        guard !next.isReplaced else { throw .replaced }
        guard next.isUnlocked(listedKey: listedKey) else { throw .notListed }
        return next
    }

    /// Adds an earlier secret for decryption only. Use it instead of `unlocking` if the device is unlocked
    /// already. Returns false if nothing shows that the secret was this account's.
    package mutating func addForReading(_ other: AccountSecret, records: [ArchiveRecord]) -> Bool {
        guard other != secret else { return true }
        let marked = Self.marked(by: other, in: records)
        guard marked != nil || replaced.contains(other.archiveKey) || records.contains(other.farewell) else {
            return false
        }
        for key in (marked ?? []) + [other.archiveKey] where !archiveKeys.contains(key) {
            earlier.append(key)
        }
        earlier = earlier.suffix(2 * Self.earlierLimit)
        return true
    }

    private mutating func move(to new: AccountSecret) {
        guard new != secret else { return }
        formerAccountKeys = (formerAccountKeys.filter { $0 != new.accountKey } + [secret.accountKey]).suffix(
            32)
        earlier = (earlier.filter { $0 != new.archiveKey } + [secret.archiveKey]).suffix(Self.earlierLimit)
        retireSecret()
        (secret, sealable, overwritten) = (new, [], [])
    }

    private mutating func retireSecret() {
        if !isReplaced { replaced.append(secret.archiveKey) }
    }

    private static func marked(by secret: AccountSecret, in records: [ArchiveRecord]) -> [ArchiveKey]? {
        let id = secret.markerID
        return records.lazy.filter { $0.id == id }.compactMap {
            secret.archiveKey.openKeys($0.data, name: "marker")
        }.first
    }
}
