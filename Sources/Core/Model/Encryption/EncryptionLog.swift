import Codec
import Vocabulary

/// The MLS group of an encrypted conversation, as far as the server knows it.
package struct EncryptionState: Hashable, Sendable {
    /// Counts the conversation's MLS groups. A member starts a new one if the old one cannot continue.
    package var generation: UInt64
    /// The group's epoch. Zero after a restore: nothing can be sent until a new generation starts.
    package var epoch: UInt64
    /// The position of the last entry in the encryption log.
    package var position: UInt64
    /// The position of the last commit in the encryption log.
    package var commitPosition: UInt64
    /// Retention has removed the entries up to this position.
    package var gone: UInt64
    /// The system message that turned encryption on.
    package var since: Seq

    package init(
        generation: UInt64, epoch: UInt64, position: UInt64, commitPosition: UInt64, gone: UInt64, since: Seq
    ) {
        self.generation = generation
        self.epoch = epoch
        self.position = position
        self.commitPosition = commitPosition
        self.gone = gone
        self.since = since
    }
}

extension EncryptionState: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(generation, epoch, position, commitPosition, gone, since)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            generation: reader.read(), epoch: reader.read(), position: reader.read(),
            commitPosition: reader.read(), gone: reader.read(), since: reader.read())
    }
}

/// An MLS message in a conversation's encryption log, which all members process in the same order.
package struct EncryptionEntry: Hashable, Sendable {
    package var position: UInt64
    package var generation: UInt64
    /// The epoch in which the message was made.
    package var epoch: UInt64
    /// The conversation's last seq before this entry.
    package var head: Seq
    package var at: Timestamp
    package var message: [UInt8]
    /// Set for commits only: the certificates of the devices that it adds. The server does not read them.
    package var proofs: String?
    package var hasWelcome: Bool

    package init(
        position: UInt64, generation: UInt64, epoch: UInt64, head: Seq, at: Timestamp, message: [UInt8],
        proofs: String?, hasWelcome: Bool
    ) {
        self.position = position
        self.generation = generation
        self.epoch = epoch
        self.head = head
        self.at = at
        self.message = message
        self.proofs = proofs
        self.hasWelcome = hasWelcome
    }
}

extension EncryptionEntry: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(position, generation, epoch, head, at, message)
        writer.write(proofs, hasWelcome)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            position: reader.read(), generation: reader.read(), epoch: reader.read(), head: reader.read(),
            at: reader.read(), message: reader.read(), proofs: reader.read(), hasWelcome: reader.read())
    }
}

/// An MLS commit with everything that must be stored in the same step.
package struct NewCommit: Hashable, Sendable {
    package var conversation: ConversationID
    package var actor: UserID
    /// The other user of a direct conversation that may not exist yet.
    package var peer: UserID?
    package var generation: UInt64
    /// The epoch that the commit ends. Zero starts a generation.
    package var epoch: UInt64
    package var message: [UInt8]
    package var welcome: [UInt8]?
    package var groupInfo: [UInt8]?
    package var proofs: String
    /// Whether `encryption.default` is on for a commit that starts a generation. Any member may then encrypt
    /// a new group. Encoded in the tag of `EncryptionChange`.
    package var isByDefault = false

    package init(
        conversation: ConversationID, actor: UserID, peer: UserID?, generation: UInt64, epoch: UInt64,
        message: [UInt8], welcome: [UInt8]?, groupInfo: [UInt8]?, proofs: String
    ) {
        self.conversation = conversation
        self.actor = actor
        self.peer = peer
        self.generation = generation
        self.epoch = epoch
        self.message = message
        self.welcome = welcome
        self.groupInfo = groupInfo
        self.proofs = proofs
    }
}

extension NewCommit: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation, actor, peer, generation, epoch, message)
        writer.write(welcome, groupInfo, proofs)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), actor: reader.read(), peer: reader.read(), generation: reader.read(),
            epoch: reader.read(), message: reader.read(), welcome: reader.read(), groupInfo: reader.read(),
            proofs: reader.read())
    }
}

/// A conversation's encryption state, and the requested part of its log or member list.
package struct EncryptionPage: Hashable, Sendable {
    /// `since` is zero if the conversation is not encrypted.
    package var state: EncryptionState
    package var head: Seq
    package var memberEpoch: UInt64
    package var disappearingMilliseconds: UInt64
    package var isMember: Bool
    /// No user has sent a message yet, and the creator has not declined encryption.
    package var isNew: Bool
    package var hasHooks: Bool
    package var members: [UserID]
    package var entries: [EncryptionEntry]
    package var hasMore: Bool
    /// Retention has removed the key messages up to this position. It is encoded by
    /// `EncryptionResponse`.
    package var keysGone: UInt64?

    package init(
        state: EncryptionState, head: Seq, memberEpoch: UInt64, disappearingMilliseconds: UInt64,
        isMember: Bool, isNew: Bool, hasHooks: Bool, members: [UserID], entries: [EncryptionEntry],
        hasMore: Bool
    ) {
        self.state = state
        self.head = head
        self.memberEpoch = memberEpoch
        self.disappearingMilliseconds = disappearingMilliseconds
        self.isMember = isMember
        self.isNew = isNew
        self.hasHooks = hasHooks
        self.members = members
        self.entries = entries
        self.hasMore = hasMore
    }
}

extension EncryptionPage: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(state, head, memberEpoch, disappearingMilliseconds, isMember, isNew)
        writer.write(hasHooks, members, entries, hasMore)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            state: reader.read(), head: reader.read(), memberEpoch: reader.read(),
            disappearingMilliseconds: reader.read(), isMember: reader.read(), isNew: reader.read(),
            hasHooks: reader.read(), members: reader.read(), entries: reader.read(), hasMore: reader.read())
    }
}

extension EncryptionPage {
    /// The page of a conversation that does not exist.
    package static let empty = EncryptionPage(
        state: EncryptionState(
            generation: 0, epoch: 0, position: 0, commitPosition: 0, gone: 0, since: .zero),
        head: .zero, memberEpoch: 0, disappearingMilliseconds: 0, isMember: true, isNew: true,
        hasHooks: false,
        members: [], entries: [], hasMore: false)
}
