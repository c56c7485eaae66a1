import Codec
import Model
import Vocabulary

extension StateTransaction {
    mutating func changeDetails(
        _ command: AccountCommand, _ device: DeviceID, _ change: (inout DeviceDetails) -> Void
    ) -> Result<AccountResponse, Refusal> {
        guard user(command.user)?.device(device) != nil else { return .failure(.noSuchDevice) }
        var details = deviceDetails(command.user, device) ?? DeviceDetails(createdAt: command.at)
        change(&details)
        set(Tables.device(command.user, device), details.encoded())
        return .success(.done)
    }

    /// Revokes a device. Idempotent. A device that never connected yields "not found", but with `isLasting`
    /// the tokens issued for it are still invalidated.
    mutating func revoke(
        _ device: DeviceID, _ command: AccountCommand, _ outcome: inout AccountOutcome,
        isLasting: Bool = false, isRemoval: Bool = false
    ) {
        guard var record = user(command.user) else { return }
        guard record.device(device) != nil else {
            let wasRevoked = record.revoked.contains { $0.device == device }
            let wasSignedOut = removeSignedOutDevices(of: command.user) { $0 == device }
            outcome.result = wasRevoked || wasSignedOut ? .success(.done) : .failure(.noSuchDevice)
            guard isLasting else { return }
            record.revoke(device, at: command.at, isLasting: true, isRemoval: isRemoval)
            return put(command.user, record)
        }
        record.revoke(device, at: command.at, isLasting: isLasting, isRemoval: isRemoval)
        put(command.user, record)
        removeEverything(of: device, command.user)
        outcome.revoked = [device]
    }

    /// Signs a device out without removing it. Its tokens are revoked, but its keys may stay.
    mutating func endSession(
        of device: DeviceID, _ command: AccountCommand, _ outcome: inout AccountOutcome,
        isLasting: Bool = false
    ) {
        guard var record = user(command.user) else { return }
        record.revoke(device, at: command.at, isLasting: isLasting)
        put(command.user, record)
        sessionEnded(of: device, command.user)
        outcome.revoked.append(device)
        outcome.removal = .sessionEnded
    }

    /// Removes the data of a device that has left its user's row. A reused ID counts as a new device.
    mutating func removeEverything(of device: DeviceID, _ user: UserID, keepsMLSKeys: Bool = false) {
        remove(Tables.device(user, device))
        releasePushToken(of: device, user)
        remove(Tables.deviceKeys(user, device))
        if !keepsMLSKeys { removeMLSKeys(of: device, user) }
        // A backend's users have no sign-in record, and removing even a missing key changes the state's
        // digest.
        if signIn(user, device) != nil { remove(Tables.signIn(user, device)) }
        for pair in pairs(in: Tables.oneTimePrekeys(user, device)) { remove(pair.key) }
        // Positions stay once devices have epochs, which tell them from those of a later device with this ID.
        guard stepRows == nil else { return }
        for pair in pairs(in: Tables.positions(user)) {
            guard let id = Tables.conversation(atEndOf: pair.key), var positions = positions(user, id),
                positions.forget(device)
            else { continue }
            set(pair.key, positions.encoded())
        }
    }

    /// Adds a device. At the device limit, `deviceToEvict` chooses the one that it replaces.
    ///
    /// - Returns: the evicted devices.
    mutating func apply(_ registration: RegisterDevice) -> [DeviceID] {
        ensureUser(registration.user, at: registration.at)
        var record = user(registration.user) ?? newUser
        guard record.erased == nil, record.device(registration.device) == nil else { return [] }
        var evicted: [DeviceID] = []
        func evict(_ id: DeviceID) {
            if let index = record.devices.firstIndex(where: { $0.id == id }) {
                evicted.append(record.evict(at: index))
            }
        }
        let isTemporary = registration.devicesMax == TemporaryDevices.marker
        if isTemporary { TemporaryDevices.toEvict(from: record.devices, at: registration.at).forEach(evict) }
        while !isTemporary, case let others = record.devices.filter({ !$0.isTemporary }),
            others.count >= max(1, registration.devicesMax)
        {
            evict(others[deviceToEvict(among: others, of: registration.user)].id)
        }
        if stepRows != nil { record.deviceEpoch += 1 }
        record.add(registration.device, at: registration.at, isTemporary: isTemporary)
        put(registration.user, record)
        sessionResumed(of: registration.device, registration.user)
        for device in evicted { sessionEnded(of: device, registration.user) }
        set(
            Tables.device(registration.user, registration.device),
            DeviceDetails(createdAt: registration.at).encoded())
        return evicted
    }
}
