import ClientProtocol
import GatewayCore
import Model
import Requests
import Vocabulary

/// Produces the pages of an export. A page needs little memory, however much data the account has.
struct AccountExport {
    let user: UserID
    let cluster: RestCluster
    /// Set by the caller, because only an operator can list a suspended user's devices.
    var devicesIfSuspended: [DeviceState]?

    private static let bytesEnough = 256 << 10
    private static let messagesStep = 25
    private static let blocksStep = 1_000

    /// `next` is `nil` after the last page.
    func page(after cursor: ExportCursor?) async throws(Refusal) -> (lines: ExportLines, next: ExportCursor?)
    {
        var lines = ExportLines()
        var place = cursor
        if cursor == nil {
            lines.profile(user, try await cluster.request(.profiles(of: [user])).first, at: GatewayClock.wall)
            let (devices, signedOut) = try await allDevices()
            for device in devices { lines.device(device) }
            for device in signedOut { lines.signedOutDevice(device) }
            try await privacy(into: &lines)
        }
        while lines.bytes.count < Self.bytesEnough {
            if let current = place, current.after > .zero {
                place = try await messages(current, into: &lines)
            } else {
                guard let row = try await cluster.request(.row(after: place?.conversation, of: user)) else {
                    lines.end()
                    return (lines, nil)
                }
                let details = try await cluster.completeSurvey(.details(of: [row.conversation], for: user))
                lines.conversation(row.withoutExpired(details[row.conversation]))
                place = try await messages(
                    ExportCursor(conversation: row.conversation, after: .zero), into: &lines)
            }
        }
        return (lines, place)
    }

    private func allDevices() async throws(Refusal) -> ([DeviceState], [SignedOutDevice]) {
        do throws(Refusal) {
            return try await cluster.request(.devices(of: user))
        } catch {
            guard error.code == .suspended, let known = devicesIfSuspended else { throw error }
            return (known, [])
        }
    }

    /// Exports the settings and all blocks. The number of blocks is bounded, so they fit on one page.
    private func privacy(into lines: inout ExportLines) async throws(Refusal) {
        lines.settings(try await cluster.request(.settings(of: user)))
        var after: UserID?
        while true {
            let page = try await cluster.request(.blocks(of: user, after: after, limit: Self.blocksStep))
            for block in page.blocks { lines.block(block) }
            after = page.blocks.last?.user
            if !page.hasMore || after == nil { return }
        }
    }

    /// Exports the next batch of a conversation's messages, and returns where to continue.
    private func messages(
        _ place: ExportCursor, into lines: inout ExportLines
    ) async throws(Refusal) -> ExportCursor {
        let query = HistoryQuery(
            conversation: place.conversation, user: user, bound: place.after > .zero ? place.after : nil,
            order: .ascending, limit: Self.messagesStep)
        let page = try await cluster.request(.history(query))
        for message in page.messages { lines.message(message) }
        guard page.hasMore, let last = page.messages.last else {
            return ExportCursor(conversation: place.conversation, after: .zero)
        }
        return ExportCursor(conversation: place.conversation, after: last.seq)
    }
}
