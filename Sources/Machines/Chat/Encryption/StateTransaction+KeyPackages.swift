import Codec
import Model
import Vocabulary

/// A user's account key and key packages. The server checks no signature: clients do not trust it anyway.
extension StateTransaction {
    mutating func setAccountKey(_ key: AccountKey, of user: UserID, replacing replaced: [UInt8]?)
        -> Result<EncryptionResponse, Refusal>
    {
        if let refusal = refusalIfAbsent(user) { return .failure(refusal) }
        let present = accountKey(of: user)?.key
        guard present == nil || present == replaced || present == key.key else {
            return .failure(.otherAccountKey)
        }
        set(Tables.encryption(.accountKeys, user), key.encoded())
        return keyListing(of: user)
    }

    mutating func publish(_ upload: KeyPackageUpload, _ device: DeviceID, of user: UserID)
        -> Result<EncryptionResponse, Refusal>
    {
        let isStandby = device == .standby && upload.isLasting && accountKey(of: user) != nil
        guard isStandby || self.user(user)?.device(device) != nil else { return .failure(.noSuchDevice) }
        guard self.user(user)?.device(device)?.isTemporary != true else {
            return .failure(Refusal(.forbidden, "a script's temporary device cannot have encryption keys"))
        }
        let earlier = mlsDevice(device, of: user).flatMap {
            $0.certificate.key == upload.certificate.key ? $0 : nil
        }
        let record = MLSDeviceRecord(
            certificate: upload.certificate, lastResort: upload.lastResort ?? earlier?.lastResort,
            isLasting: upload.isLasting)
        var packages =
            earlier != nil && earlier?.lastResort == record.lastResort ? keyPackages(device, of: user) : []
        for package in upload.packages where !packages.contains(package) { packages.append(package) }
        set(Tables.encryption(.mlsDevices, user, device), record.encoded())
        set(
            Tables.encryption(.keyPackages, user, device),
            Array(packages.suffix(EncryptionLimits.keyPackagesMax)).encoded())
        removeSignedOutDevices(withKey: upload.certificate.key, of: user)
        return keyListing(of: user)
    }

    /// Hands out a one-time package and removes it in the same entry. Falls back on the last-resort package.
    mutating func claim(_ device: DeviceID, of user: UserID) -> ClaimedPackage? {
        let packages = keyPackages(device, of: user)
        guard let first = packages.first else { return lastResort(device, of: user) }
        set(Tables.encryption(.keyPackages, user, device), Array(packages.dropFirst()).encoded())
        return ClaimedPackage(device: device, message: first)
    }

    /// Removes only rows that exist. Removing a missing key would change the state's digest, unlike on older
    /// releases.
    mutating func removeMLSKeys(of device: DeviceID, _ user: UserID) {
        for table in [Tables.Table.mlsDevices, .keyPackages] {
            let key = Tables.encryption(table, user, device)
            if value(of: key) != nil { remove(key) }
        }
    }
}

extension StateView {
    func keyListing(of user: UserID) -> Result<EncryptionResponse, Refusal> {
        if let refusal = refusalIfAbsent(user) { return .failure(refusal) }
        var devices = (self.user(user)?.devices ?? []).map { listed($0.id, of: user, isSignedOut: false) }
        // Contacts would mistake a pending device for a client without MLS, and start unencrypted chats.
        devices.removeAll { $0.certificate == nil && deviceDetails(user, $0.id)?.isPending == true }
        devices += signedOutDevices(of: user).map { listed($0.id, of: user, isSignedOut: true) }
        if mlsDevice(.standby, of: user) != nil, !devices.contains(where: { $0.id == .standby }) {
            devices.append(listed(.standby, of: user, isSignedOut: true))
        }
        // A bot always lists a device. Otherwise clients would take it for a person who has yet to sign in,
        // and encrypt the chat irreversibly.
        if devices.isEmpty, bot(user) != nil {
            devices = [ListedDevice(id: DeviceID(unchecked: "bot"), certificate: nil, packageCount: 0)]
        }
        return .success(.keys(KeyListing(user: user, account: accountKey(of: user), devices: devices)))
    }

    private func listed(_ id: DeviceID, of user: UserID, isSignedOut: Bool) -> ListedDevice {
        let keys = mlsDevice(id, of: user)
        var device = ListedDevice(
            id: id, certificate: keys?.certificate, packageCount: keyPackages(id, of: user).count)
        device.isLasting = keys?.isLasting == true
        device.isSignedOut = isSignedOut
        return device
    }

    func lastResort(_ device: DeviceID, of user: UserID) -> ClaimedPackage? {
        mlsDevice(device, of: user)?.lastResort.map { ClaimedPackage(device: device, message: $0) }
    }

    func refusalIfAbsent(_ user: UserID) -> Refusal? {
        guard let record = self.user(user), record.isTaken else { return .noSuchUser }
        return record.erased == nil ? nil : .accountErased
    }

    func accountKey(of user: UserID) -> AccountKey? {
        record(Tables.encryption(.accountKeys, user))
    }

    func mlsDevice(_ device: DeviceID, of user: UserID) -> MLSDeviceRecord? {
        record(Tables.encryption(.mlsDevices, user, device))
    }

    fileprivate func keyPackages(_ device: DeviceID, of user: UserID) -> [[UInt8]] {
        record(Tables.encryption(.keyPackages, user, device)) ?? []
    }
}
