import Codec
import Vocabulary

/// The details that clients show for a conversation besides its inbox row.
package struct ConversationDetails: Hashable, Sendable {
    package var conversation: ConversationID
    package var picture: MediaID?
    /// One user of a direct conversation has blocked the other.
    package var isBlocked: Bool
    package var isEncrypted: Bool
    /// Not part of this type's encoding; see `SurveyFinding`.
    package var expired = Expired()

    /// What has expired in a conversation, although its inbox rows may still show it (rule B2).
    package struct Expired: Hashable, Sendable {
        /// A row with this head, or an earlier one, has no preview.
        package var previewsThrough = Seq.zero
        /// Messages up to here do not count as unread.
        package var ordinal = Ordinal.zero

        package init() {}
    }

    package init(conversation: ConversationID, picture: MediaID?, isBlocked: Bool, isEncrypted: Bool = false)
    {
        self.conversation = conversation
        self.picture = picture
        self.isBlocked = isBlocked
        self.isEncrypted = isEncrypted
    }
}

extension ConversationDetails: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation, picture, isBlocked, isEncrypted)
    }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), picture: reader.read(), isBlocked: reader.read(),
            isEncrypted: reader.read())
    }
}

extension ConversationDetails.Expired: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(previewsThrough, ordinal) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        previewsThrough = try reader.read()
        ordinal = try reader.read()
    }
}

extension InboxRow {
    /// The row without the preview and the unread count of expired messages.
    package func withoutExpired(_ details: ConversationDetails?) -> InboxRow {
        guard let expired = details?.expired else { return self }
        var row = self
        if head <= expired.previewsThrough { row.preview = "" }
        row.markOrdinal = max(markOrdinal, min(expired.ordinal, headOrdinal))
        return row
    }
}
