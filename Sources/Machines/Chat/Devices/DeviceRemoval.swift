/// Why a device is no longer signed in. The raw value is the reason that goes with close code 4003.
enum DeviceRemoval: String, Hashable, Sendable {
    /// The user or an operator removed the device or the account. The client deletes its keys.
    case revoked
    /// Single sign-on expired or lapsed, the device limit was reached, or a refresh token was reused. The client keeps
    /// its keys.
    case sessionEnded = "session_ended"
}
