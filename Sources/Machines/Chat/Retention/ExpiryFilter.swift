import Model
import Vocabulary

/// Decides which messages have expired, by their timer or by retention (rule B2). `UnexpiredView` applies it.
///
/// It goes by the clock, proven or not. Erasure follows later, and only by the proven time (rule Y7).
package struct ExpiryFilter: Hashable, Sendable {
    let now: Moment
    /// The default for conversations without their own period; zero keeps messages forever.
    package let retentionMilliseconds: UInt64

    package init(_ now: Moment, retentionMilliseconds: UInt64) {
        self.now = now
        self.retentionMilliseconds = retentionMilliseconds
    }

    /// Messages that count as sent before this time have expired; `nil` if the conversation keeps them all.
    func cutoff(of id: ConversationID, isGroup: Bool, in view: some StateView) -> Timestamp? {
        let own: UInt64? = isGroup ? view.record(Tables.groupRetention(id)) : nil
        let period = Int64(clamping: own ?? retentionMilliseconds)
        return period > 0 ? Timestamp(now.wall.milliseconds - period) : nil
    }

    /// Dates from this time on came from a slow clock and await correction, so they may only look expired.
    func firstDoubtfulDate(in view: some StateView) -> Timestamp {
        (now.standing.isBehind ? nil : view.datesInDoubt(.early)) ?? Timestamp(.max)
    }
}

/// An inbox row does not know its last message's timer, or a group's own period. So REST responses ask the
/// conversation's partition too, through `ConversationDetails`.
extension ExpiryFilter {
    /// Removes the preview of a direct chat if it is beyond the retention period.
    func hidePreview(of row: inout InboxRow) {
        if retentionMilliseconds > 0, row.kind == .direct, now.wall.since(row.lastAt) > retentionMilliseconds
        {
            row.preview = ""
        }
    }

    /// For a `conversation` frame, which cannot ask the conversation's partition. It relies on erasure to
    /// clear the row, so it has no preview while erasure waits for the proven time.
    func hidePreview(ofPushed row: inout InboxRow) {
        if now.canDetectFutureDates { hidePreview(of: &row) } else { row.preview = "" }
    }
}
