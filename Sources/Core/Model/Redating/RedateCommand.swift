import Codec
import Vocabulary

/// Corrects dates in the future, which were written while a clock was wrong.
package struct RedateCommand: Hashable, Sendable {
    /// The time that a majority of the voters agreed on when this was proposed.
    package var at: Timestamp
    /// Conversations whose last message has a date in the future. Their next messages get correct dates again.
    package var conversations: [ConversationID]
    /// Disappearing messages whose remaining time starts again at `at`.
    package var expiries: [ExpiryCommand.Place]

    package init(at: Timestamp, conversations: [ConversationID] = [], expiries: [ExpiryCommand.Place] = []) {
        self.at = at
        self.conversations = conversations
        self.expiries = expiries
    }
}

extension RedateCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(at, conversations, expiries) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(at: reader.read(), conversations: reader.read(), expiries: reader.read())
    }
}
