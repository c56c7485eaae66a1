import Vocabulary

extension Tables {
    static func device(_ user: UserID, _ device: DeviceID) -> [UInt8] { key(.devices, user, device) }
}
