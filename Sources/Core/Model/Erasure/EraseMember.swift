import Codec
import Vocabulary

/// Removes some of an erased user's messages from a conversation. The leader of that user's partition repeats
/// the request until none are left. Each step is idempotent.
package struct EraseMemberRequest: Hashable, Sendable {
    package var user: UserID
    package var conversation: ConversationID
    /// The first seq to process. The user's earlier messages have been removed already. A partition that
    /// has applied `SweepCommand.begin` stores the progress itself, and then this only numbers the steps.
    package var from: Seq
    /// Whether imported history stays. Encoded in the tag of the operation and of the command.
    package var keepsImports: Bool

    package init(user: UserID, conversation: ConversationID, from: Seq, keepsImports: Bool = false) {
        self.user = user
        self.conversation = conversation
        self.from = from
        self.keepsImports = keepsImports
    }
}

/// One step as the conversation's leader proposes it.
package struct EraseMemberCommand: Hashable, Sendable {
    package var request: EraseMemberRequest
    package var at: Timestamp
    /// Always zero. Earlier releases matched a response to its request by this number.
    package var token: UInt64

    /// Whether the member's row records the erasure. Set since version 0.4.0.
    package var marksMember = false

    package init(request: EraseMemberRequest, at: Timestamp, token: UInt64 = 0) {
        self.request = request
        self.at = at
        self.token = token
    }
}

extension EraseMemberRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, conversation, from) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), conversation: reader.read(), from: reader.read())
    }
}

extension EraseMemberCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(request, at, token) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(request: reader.read(), at: reader.read(), token: reader.read())
    }
}
