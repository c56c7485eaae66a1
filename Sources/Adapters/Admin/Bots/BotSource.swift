import Model
import Vocabulary

package protocol BotSource: AdministrationSource {
    /// Throws `unavailable` until the cluster has an account key.
    func botRules() throws(Refusal) -> BotRules
    /// Whether events are delivered to bots. False in a restore rehearsal.
    var sendsEvents: Bool { get }
}

package struct BotRules: Sendable {
    var partitionCount: Int
    /// Whether bot URLs may use plain HTTP.
    var isInsecure: Bool
    /// Issues a token that is valid until the device is signed out.
    var token: @Sendable (UserID, DeviceID) -> String

    package init(
        partitionCount: Int, isInsecure: Bool, token: @escaping @Sendable (UserID, DeviceID) -> String
    ) {
        self.partitionCount = partitionCount
        self.isInsecure = isInsecure
        self.token = token
    }
}

extension AdminSource {
    package var bots: (any BotSource)? { nil }
}
