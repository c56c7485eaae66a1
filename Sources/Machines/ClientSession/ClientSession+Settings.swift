import Model
import Vocabulary

extension ClientSession {
    /// The user's settings of a conversation have changed, on another device or because of a message. While the
    /// client does not read, only the latest settings of each conversation are kept.
    mutating func settings(_ row: InboxRow, frame: [UInt8], out: inout [SessionDirective]) {
        // A push can overtake the leader's answer to a registration, which then has older settings.
        guard row.settings.version >= settingsVersions[row.conversation] ?? .zero else { return }
        settingsVersions[row.conversation] = row.settings.version
        guard unwritableSince != nil else { return out.append(.write(frame)) }
        heldSettings[row.conversation] = frame
    }

    /// Call this when the client reads again.
    mutating func releaseSettings(out: inout [SessionDirective]) {
        guard !heldSettings.isEmpty else { return }
        for (_, frame) in heldSettings.sorted(by: { $0.key < $1.key }) { out.append(.write(frame)) }
        heldSettings = [:]
    }
}
