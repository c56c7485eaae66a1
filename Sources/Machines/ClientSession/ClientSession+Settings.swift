import Model
import Vocabulary

extension ClientSession {
    /// Writes a conversation's changed settings. While the socket is unwritable, only the latest settings of
    /// each conversation are kept.
    mutating func settings(_ row: InboxRow, frame: [UInt8], out: inout [SessionDirective]) {
        // A registration's response can arrive after a push with newer settings, and must not undo it.
        guard row.settings.version >= settingsVersions[row.conversation] ?? .zero else { return }
        settingsVersions[row.conversation] = row.settings.version
        guard unwritableSince != nil else { return out.append(.write(frame)) }
        heldSettings[row.conversation] = frame
    }

    /// Writes the held settings. Call this when the socket becomes writable.
    mutating func releaseSettings(out: inout [SessionDirective]) {
        guard !heldSettings.isEmpty else { return }
        for (_, frame) in heldSettings.sorted(by: { $0.key < $1.key }) { out.append(.write(frame)) }
        heldSettings = [:]
        isCursorDirty = true
    }
}
