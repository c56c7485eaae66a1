import Codec
import Vocabulary

/// The result for one row of the push outbox: messages up to `through` need no more notifications.
package struct PushedMark: Hashable, Sendable {
    package var user: UserID
    package var conversation: ConversationID
    package var through: Seq
    /// The last message for which a device shows a notification; zero if none was shown.
    package var shown: Seq
    /// The notifications that were shown have been cleared.
    package var isCleared: Bool

    package init(
        user: UserID, conversation: ConversationID, through: Seq, shown: Seq = .zero, isCleared: Bool = false
    ) {
        self.user = user
        self.conversation = conversation
        self.through = through
        self.shown = shown
        self.isCleared = isCleared
    }
}

extension PushedMark: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(user, conversation, through, shown, isCleared)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), conversation: reader.read(), through: reader.read(), shown: reader.read(),
            isCleared: reader.read())
    }
}
