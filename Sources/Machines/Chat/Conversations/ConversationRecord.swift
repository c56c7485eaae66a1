import Codec
import Model
import Vocabulary

/// The row of a conversation. Every send reads and writes it once.
package struct ConversationRecord: Hashable, Sendable {
    package var kind: ConversationKind
    /// A group's name; empty for a direct conversation.
    package var name: String
    /// The top 60 bits of the placement hash, stored so that it need not be computed again.
    package var hash60: UInt64
    package var head: Seq = .zero
    package var ordinal: Ordinal = .zero
    /// Never decreases, even in a restore, because devices ask only for changes after the rev that they have.
    package var rev: Rev = .zero {
        didSet { precondition(rev >= oldValue, "rev goes back from \(oldValue) to \(rev)") }
    }
    package var lastTimestamp: Timestamp = .zero
    /// Rises by one with every change of the name or the members.
    package var memberEpoch: UInt64 = 0
    package var memberCount: Int = 0
    /// The last rev that changed an inbox row, and the last one that all members' partitions have acknowledged.
    package var undeliveredRev: Rev = .zero
    package var fannedOutRev: Rev = .zero
    /// The value of the hash chain at `head`; empty before the first message.
    package var chain: [UInt8] = []
    /// The last rev that changed the preview of the last message.
    package var previewRev: Rev = .zero
    /// The default lifetime of new messages; zero means forever.
    package var disappearingMilliseconds: UInt64 = 0
    /// The members of a direct conversation, sorted. A conversation with oneself has one. Empty for a group.
    package var sides: [ConversationMember] = []

    /// The settings of a group. A direct conversation has the defaults.
    package var settings = GroupSettings()
    /// The group was closed: members can read it, but it no longer changes.
    package var isClosed = false
    /// The last message that the operator's retention has removed, and the number of user messages up to it.
    package var gone: Seq = .zero
    package var goneOrdinal: Ordinal = .zero
    /// Set if a date in the future was corrected.
    package var redated: Redated?
    /// Periods in which dates may be too early, because the clock was behind.
    package var postdating = Postdating()
    /// The restores since the conversation was created, and the last restore before that.
    package var restores: [RestoreMark] = []
    /// Pinned messages in the order in which they were pinned.
    package var pins: [Seq] = []
    /// Set permanently once the conversation is end-to-end encrypted.
    package var encryption: EncryptionState?
    /// Retention has removed the key messages of the encryption log up to this position, but kept the
    /// commits.
    var keysGone: UInt64?
    /// The bot accounts among a group's members.
    var bots: [UserID] = []

    /// Messages up to `through` with a later date than `at` count as sent at `at`.
    package struct Redated: Hashable, Sendable {
        var through: Seq
        var at: Timestamp
    }

    package init(kind: ConversationKind, name: String, hash60: UInt64) {
        self.kind = kind
        self.name = name
        self.hash60 = hash60
    }

    /// The two users of a direct conversation, sorted; empty for a group.
    package var pair: [UserID] {
        guard let first = sides.first, let last = sides.last else { return [] }
        return [first.user, last.user]
    }

    package func messageID(_ seq: Seq) -> MessageID {
        MessageID(hash60: hash60, seq: seq, restore: restores.number(of: seq))
    }
    package var isDirty: Bool { undeliveredRev > fannedOutRev }
    /// Whether even the last message was removed by retention.
    package var isHeadGone: Bool { gone > .zero && gone == head }

    /// Records that retention has removed the messages up to `last`.
    mutating func forget(upTo last: MessageRecord) {
        gone = last.seq
        goneOrdinal = last.ordinal
        pins.removeAll { $0 <= last.seq }
    }

    /// Whether the last message has a date in the future.
    func isAhead(of now: Timestamp) -> Bool {
        lastTimestamp > now.advanced(by: ChatRules.clockToleranceMilliseconds)
    }

    /// The message's date for retention and expiry, after corrections for a wrong clock.
    func countedTime(of message: MessageRecord) -> Timestamp {
        let time = postdating.countedTime(of: message.timestamp)
        guard let redated, message.seq <= redated.through else { return time }
        return min(time, redated.at)
    }
}

extension ConversationRecord: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(kind, name)
        writer.u64(hash60)
        writer.write(head, ordinal, rev, lastTimestamp, memberEpoch, memberCount)
        writer.write(undeliveredRev, fannedOutRev, chain, previewRev, disappearingMilliseconds)
        writer.write(sides, settings, isClosed, gone, goneOrdinal)
        // Optional tagged fields: a record without them keeps the older encoding.
        if let redated { writer.write(tag: 1, redated.through, redated.at) }
        if !restores.isEmpty { writer.write(tag: 2, restores) }
        if !pins.isEmpty { writer.write(tag: 3, pins) }
        if !postdating.isEmpty { writer.write(tag: 4, postdating) }
        if !bots.isEmpty { writer.write(tag: 40, bots) }
        if let encryption { writer.write(tag: 180, encryption) }
        if let keysGone { writer.write(tag: 181, keysGone) }
    }

    static func kind(in bytes: [UInt8]) throws(DecodingFailure) -> ConversationKind {
        var reader = ByteReader(bytes)
        return try reader.read()
    }

    /// Decodes only as far as `head`.
    static func head(in bytes: [UInt8]) throws(DecodingFailure) -> Seq {
        var reader = ByteReader(bytes)
        _ = try (reader.read(ConversationKind.self), reader.slice(), reader.u64())
        return try reader.read()
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        kind = try reader.read()
        name = try reader.read()
        hash60 = try reader.u64()
        head = try reader.read()
        ordinal = try reader.read()
        rev = try reader.read()
        lastTimestamp = try reader.read()
        memberEpoch = try reader.read()
        memberCount = try reader.read()
        undeliveredRev = try reader.read()
        fannedOutRev = try reader.read()
        chain = try reader.read()
        previewRev = try reader.read()
        disappearingMilliseconds = try reader.read()
        sides = try reader.read()
        settings = try reader.read()
        isClosed = try reader.read()
        gone = try reader.read()
        goneOrdinal = try reader.read()
        while !reader.isAtEnd {
            switch try reader.u8() {
            case 1: redated = try Redated(through: reader.read(), at: reader.read())
            case 2: restores = try reader.read()
            case 3: pins = try reader.read()
            case 4: postdating = try reader.read()
            case 40: bots = try reader.read()
            case 180: encryption = try reader.read(EncryptionState.self)
            case 181: keysGone = try reader.read(UInt64.self)
            case let tag: throw .unknown(field: "conversation mark", value: UInt64(tag))
            }
        }
    }
}
