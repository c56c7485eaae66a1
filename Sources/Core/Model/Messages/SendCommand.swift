import Codec
import Vocabulary

/// A message to store, as the conversation's leader proposes it.
package struct SendCommand: Hashable, Sendable {
    package var conversation: ConversationID
    package var request: SendRequest
    /// The first eight bytes of the SHA-256 of the message. A retry must have the same digest.
    package var digest: UInt64
    /// The leader's wall clock when it proposed the command.
    package var at: Timestamp
    /// The leader has checked that no message up to this seq has the sender's client message ID. Only for
    /// sends without files. Set since version 0.3.0.
    package var checkedThrough: Seq?
    /// Stores the MLS message only in the envelope, without a copy in the encryption log. Set for encrypted
    /// messages since feature level 9.
    package var storesCompactly = false

    package init(conversation: ConversationID, request: SendRequest, digest: UInt64, at: Timestamp) {
        self.conversation = conversation
        self.request = request
        self.digest = digest
        self.at = at
    }
}

/// Omits the files, which `Command` encodes for the messages that have them.
extension SendCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation)
        writer.u64(digest)
        writer.write(at, request.sender, request.device, request.clientMessageID, request.recipient)
        let stored = StoredType(
            request.type, isForwarded: request.isForwarded, hasExtras: !request.extras.isEmpty)
        writer.write(stored, request.content)
        if stored.hasExtras { writer.write(request.extras) }
        writer.write(request.clientTimestamp, request.replyTo)
        writer.write(request.mentions, request.expiresInMilliseconds, request.recipientDevices)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        let conversation: ConversationID = try reader.read()
        let digest = try reader.u64()
        let at: Timestamp = try reader.read()
        let (sender, device): (UserID, DeviceID?) = try (reader.read(), reader.read())
        let (id, recipient, stored): (ClientMessageID, Recipient, StoredType) = try (
            reader.read(), reader.read(), reader.read()
        )
        let content: String = try reader.read()
        let extras: String = stored.hasExtras ? try reader.read() : ""
        var request = try SendRequest(
            sender: sender, device: device, clientMessageID: id, recipient: recipient, type: stored.type,
            content: content,
            clientTimestamp: reader.read(), replyTo: reader.read(), mentions: reader.read(),
            expiresInMilliseconds: reader.read())
        request.isForwarded = stored.isForwarded
        request.extras = extras
        request.recipientDevices = try reader.read()
        self.init(conversation: conversation, request: request, digest: digest, at: at)
    }
}
