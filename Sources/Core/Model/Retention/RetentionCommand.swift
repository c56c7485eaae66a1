import Codec
import Vocabulary

/// Removes messages that are older than the retention period, the oldest of each conversation first.
package struct RetentionCommand: Hashable, Sendable {
    /// Messages with an earlier date are removed.
    package var before: Timestamp
    package var conversations: [ConversationID]
    /// How many messages of each conversation are removed at most.
    package var step: Int
    /// Keeps the MLS commits that members need to read later messages. Only entries from before feature
    /// level 9 lack it. It is encoded in the command's tag.
    package var keepsCommits = false

    package init(before: Timestamp, conversations: [ConversationID], step: Int) {
        self.before = before
        self.conversations = conversations
        self.step = step
    }
}

extension RetentionCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(before, conversations, step) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(before: reader.read(), conversations: reader.read(), step: reader.read())
    }
}
