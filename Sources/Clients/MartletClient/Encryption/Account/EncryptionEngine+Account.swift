import EncryptionRules
import Foundation
import MartletMLS
import NIOHTTP1

/// Maintains the account's secret, and this device's published keys.
extension EncryptionEngine {
    var unlocked: Keyring? { device.isUnlocked ? keyring : nil }

    func ownProof() throws -> DeviceProof? {
        try unlocked?.secret.certify(deviceID: device.deviceID, signatureKey: signatureKey)
    }

    func currentStatus() async throws -> Encryption.Status {
        try await load()
        if keyring == nil { try await checkAccount() }
        return device.isUnlocked ? .ready : .locked
    }

    func recoveryCode() async throws -> String {
        guard try await currentStatus() == .ready, let unlocked else { throw ClientError.locked }
        return unlocked.secret.recoveryCode.text
    }

    /// Compares the local keys with the server's and publishes what is due, unless nothing has changed.
    func checkAccount() async throws {
        try await load()
        guard checkedChanges != changes, !isPushReader else { return }
        await accountLock.acquire()
        defer { accountLock.release() }
        let target = changes
        guard checkedChanges != target else { return }
        var listing = try await ownListing()
        try await settleReplacement(listing: listing)
        if keyring == nil, case .recoveryCode(let code, _)? = options.authentication?.method {
            device.hasAccountKey = true
            try await take(code, listing: listing)
        } else if keyring == nil, !device.hasAccountKey {
            keyring = Keyring(secret: try AccountSecret(userID: me, using: &random))
        } else if keyring == nil, options.store != nil, options.replacesLostKeys,
            let lost = BotAccount.lostKey(in: listing, userID: me, deviceID: status.identity?.deviceID ?? "")
        {
            (keyring, device.lostKey) = (Keyring(secret: try AccountSecret(userID: me, using: &random)), lost)
        }
        try await save()
        if let secret = keyring?.secret {
            let parcels = try await api.archived(secret.parcelIDs)
            keyring?.learn(backup: backup, records: parcels)
            let listed = listing["account_key"].text
            if let keyring,
                keyring.mayPublish(over: listed) || listed == device.lostKey && !keyring.isReplaced
            {
                if !keyring.overwritten.isEmpty {
                    // A restored server has also lost the keys that were archived under the new secret, so
                    // they are uploaded again.
                    device.rekeying = Rekeying(farewells: device.rekeying?.farewells ?? [])
                    try await save()
                }
                try await publishKey(of: secret, earlier: keyring.sealable, over: listed)
                listing = try await ownListing()
            }
        }
        try updateLock(listedKey: listing["account_key"].text)
        try noteOwnDevices(listing: listing)
        try await save()
        try await publishDevice(listing: listing)
        try await save()
        checkedChanges = target
    }

    func unlock(_ code: String) async throws {
        try await load()
        await accountLock.acquire()
        do {
            defer { accountLock.release() }
            guard try await take(code, listing: ownListing()) else { throw ClientError.wrongRecoveryCode }
        }
        changes += 1
        try await checkAccount()
        // A replaced code unlocks nothing unless the server has taken the current key again.
        guard device.isUnlocked else { throw ClientError.wrongRecoveryCode }
        scheduleUpkeep(seeksKeys: true)
    }

    /// Fetches these records from the account's backup and archive.
    func parcels(_ ids: [String]) async throws -> [ArchiveRecord] {
        try await backup.parcels.filter { ids.contains($0.id) } + api.archived(ids)
    }

    func ownListing() async throws -> JSON {
        guard let listing = try await api.listing(of: me), (try? DirectoryEntry(json: listing)) != nil else {
            throw ClientError.unexpectedResponse
        }
        backup = AccountBackup(text: listing["backup"].text)
        if !listing["account_key"].isNull { device.hasAccountKey = true }
        return listing
    }

    @discardableResult
    private func take(_ text: String, listing: JSON) async throws -> Bool {
        guard let code = RecoveryCode(typed: text) else { return false }
        let secret = try AccountSecret(userID: me, bytes: code.secret)
        let (records, listed) = (try await api.archived(secret.parcelIDs), listing["account_key"].text)
        try await settleReplacement(listing: listing)
        keyring?.learn(fromMarkerOf: secret, records: records)
        if keyring?.isUnlocked(listedKey: listed) == true {
            return keyring?.addForReading(secret, records: records) == true
        }
        if keyring?.noteRestored(secret, listedKey: listed) == true { return true }
        try updateLock(listedKey: listed)
        try await save()
        guard
            let next = try? Keyring.unlocking(
                with: secret, previous: keyring, listedKey: listed, backup: backup, records: records)
        else { return false }
        // Announces all devices to the user again, because a revoked one may have the new secret.
        if keyring?.secret != secret { device.knownDevices?.removeAll() }
        if let old = keyring?.secret, old != secret {
            device.rekeying = Rekeying(farewells: device.rekeying?.farewells ?? [])
        }
        keyring = next
        return true
    }

    func publish(_ backup: AccountBackup, under secret: AccountSecret, replacing old: String? = nil)
        async throws
    {
        var body: JSON = ["account_key": JSON(secret.accountKey), "backup": JSON(backup.text)]
        if let old { body["replaces"] = JSON(old) }
        try await api.send(.PUT, "/v1/users/me/account-key", body)
        self.backup = backup
    }

    func updateLock(listedKey: String?) throws {
        let wasUnlocked = device.isUnlocked
        device.isUnlocked = keyring?.isUnlocked(listedKey: listedKey) == true
        let deviceID = status.identity?.deviceID ?? ""
        if let unlocked {
            if !wasUnlocked { upkeep.searchedChats = [] }
            if device.pins[me]?.key != unlocked.secret.accountKey {
                device.pins.setOwn(
                    unlocked.secret.accountKey, replaced: unlocked.overwritten + unlocked.formerAccountKeys,
                    of: me)
            }
            device.notices.removeAll { $0.kind == .locked }
        } else {
            if wasUnlocked { raise(EncryptionNotice(kind: .locked)) }
            if deviceID != device.deviceID {
                // Use a new signature key: the earlier session may have been revoked because the old key was
                // stolen.
                device.seed = Data(random.bytes(32))
                signatureKey = Base64URL.encode(try Suite.signatureKey(seed: Array(device.seed)))
            }
        }
        // Warns the user, because this may be the only sign that the store was copied rather than restored.
        if status.restoration?.formerDeviceID == device.deviceID {
            raise(EncryptionNotice(kind: .newDevice, userIDs: [me]))
        }
        device.deviceID = deviceID
    }

    private func publishDevice(listing: JSON) async throws {
        let path: APIPath = "/v1/users/me/devices/\(device.deviceID)/key-packages"
        let isLasting = options.store != nil
        var body: JSON = [
            "signature_key": JSON(signatureKey), "lasting": JSON(isLasting), "temporary": JSON(!isLasting),
        ]
        let entry = listing["devices"].array?.first { $0["device_id"] == JSON(device.deviceID) } ?? .null
        guard let secret = unlocked?.secret, let proof = try ownProof() else {
            if entry["signature_key"] != JSON(signatureKey) { try await api.send(.PUT, path, body) }
            return
        }
        let listed = try DirectoryEntry(json: listing).devices(certificates: &certificates)
        if let due = KeyUpkeep.packagesDue(
            isListed: listed.contains { $0.deviceID == proof.deviceID && $0.isSameDevice(as: proof) },
            remaining: entry["key_packages"].count ?? 0, lastResortAt: device.lastResortAt, now: serverTime)
        {
            device.packages = device.packages.filter {
                !KeyUpkeep.mayDeletePackage(expiresAt: $0.value.expiresAt, now: serverTime)
            }
            body["certificate"] = JSON(proof.certificate)
            body["key_packages"] = .array(
                try (0..<due.oneTime).map { _ in try newPackage(isLastResort: false) })
            if due.lastResort { body["last_resort"] = try newPackage(isLastResort: true) }
            try await save()
            try await api.send(.PUT, path, body)
            if due.lastResort { device.lastResortAt = serverTime }
        }
        let standby = try secret.certifyStandby()
        if KeyUpkeep.isStandbyDue(
            isLasting: isLasting, isListed: listed.contains(where: standby.isSameDevice),
            publishedAt: device.standbyAt, now: serverTime)
        {
            try await publishStandby(standby, of: secret)
        }
        do {
            try await api.send(
                .PUT, "/v1/users/me/recovery-lookup",
                ["lookup": JSON(secret.recoveryCode.lookup), "account_key": JSON(secret.accountKey)])
        } catch let error as ClientError where error.isRejection {
            // Ignore the rejection: bots and a backend's users cannot sign in with a recovery code.
        }
    }

    private func newPackage(isLastResort: Bool) throws -> JSON {
        let bundle = try MLSKeyBundle(
            seed: Array(device.seed), lastResort: isLastResort, now: Int64(serverTime / 1_000), using: &random
        )
        device.packages[Base64URL.encode(bundle.keyPackage.reference)] = DeviceState.Package(
            message: Data(bundle.keyPackage.message), initKey: Data(bundle.initPrivateKey),
            leafKey: Data(bundle.leafPrivateKey),
            expiresAt: Int(bundle.keyPackage.notAfter) * 1_000)
        return JSON(bytes: bundle.keyPackage.message)
    }

    private func publishStandby(_ standby: DeviceProof, of secret: AccountSecret) async throws {
        let bundle = try MLSKeyBundle(
            seed: secret.archiveKey.standbySeed, lastResort: true, now: Int64(serverTime / 1_000),
            using: &random)
        let parcel = try StandbyParcel(
            message: bundle.keyPackage.message, initPrivateKey: bundle.initPrivateKey,
            leafPrivateKey: bundle.leafPrivateKey
        ).sealed(reference: bundle.keyPackage.reference, key: secret.archiveKey, using: &random)
        if try await !api.archive(parcel) { try await publish(backup.adding(parcel), under: secret) }
        try await api.send(
            .PUT, "/v1/users/me/standby",
            [
                "signature_key": JSON(standby.signatureKey), "certificate": JSON(standby.certificate),
                "last_resort": JSON(bytes: bundle.keyPackage.message),
            ])
        device.standbyAt = serverTime
    }
}
