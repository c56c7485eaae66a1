import Model
import Vocabulary

/// Devices that scripts use. They have their own limit, so they never evict a person's devices.
package enum TemporaryDevices {
    /// A registration with this `devicesMax` creates a temporary device.
    package static let marker = 0
    /// A connection requests a temporary device by using an ID with this prefix.
    static let prefix = "martlet-script-"
    static let limit = 32
    static let idleMilliseconds: Int64 = 600_000

    /// The devices to evict before adding one: all idle ones, and at the limit the least recently used.
    static func toEvict(from devices: [UserRecord.Device], at now: Timestamp) -> [DeviceID] {
        let byUse = devices.filter(\.isTemporary).sorted { ($0.usedAt, $0.id) < ($1.usedAt, $1.id) }
        let idle = byUse.count { now.since($0.usedAt) >= idleMilliseconds }
        return byUse.prefix(max(idle, byUse.count - limit + 1)).map(\.id)
    }
}

extension Command {
    var userOfTemporaryDevice: UserID? {
        switch self {
        case .registerDevice(let registration) where registration.devicesMax == TemporaryDevices.marker:
            return registration.user
        case .account(let account):
            guard case .signIn(let device) = account.change else { return nil }
            return device.devicesMax == TemporaryDevices.marker ? account.user : nil
        default: return nil
        }
    }
}

extension UserPartition {
    /// Records that the user's connected devices are in use. A script that only listens would otherwise look idle.
    mutating func useOfConnectedDevices(of user: UserID, at now: Timestamp) -> Command? {
        let devices = Set(users[user]?.registrations.map(\.device) ?? []).sorted()
        return devices.isEmpty ? nil : acks.takeUse(of: devices, of: user, now: now)
    }
}
