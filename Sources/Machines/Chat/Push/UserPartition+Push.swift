import Model
import Vocabulary

/// Notifications for the users of this partition, from its outbox.
extension UserPartition {
    mutating func takePushes<View: StateView>(
        _ now: Moment, _ reader: ChatReader<View>, _ isQuiet: (QuietHours, Timestamp) -> Bool
    ) -> [ChatDirective] {
        if push.isIdle { return [] }
        let (inbox, acks) = (inbox, acks)
        return push.take(
            now: now, reader: reader, pending: { inbox.rows(of: $0) },
            positions: { Self.positions(of: $0, acks, reader) },
            isQuiet: { user in
                reader.settings(of: user).quietHours.map { isQuiet($0, now.wall) } ?? false
            })
    }

    /// The result of a job that was ordered during this leadership.
    package mutating func pushed(_ result: PushJobResult, now: Moment) -> [ChatDirective] {
        push.finished(result, now: now)
    }
}
