import Codec
import Vocabulary

/// Corrects dates that were written while a clock was wrong.
package struct RedateCommand: Hashable, Sendable {
    /// Why the dates of a partition may be wrong.
    package enum Doubt: UInt8, Hashable, Sendable, CaseIterable {
        /// The clock was ahead of the time that had provably been reached (see `TimeProof`).
        case late
        /// The clock was behind, so dates came from the proven time, which does not include downtime.
        case early
    }

    package enum Step: Hashable, Sendable {
        /// Marks the dates from `at` on as possibly wrong.
        case open(Doubt)
        /// Messages with dates from `since` on count as sent at `at`.
        case postdate(since: Timestamp)
        /// Clears the mark from `open`, after all of the affected dates were checked.
        case close(Doubt)
    }

    package var at: Timestamp
    package var conversations: [ConversationID]
    /// Disappearing messages whose remaining time starts again at `at`.
    package var expiries: [ExpiryCommand.Place]
    /// `nil` replaces dates in the future with `at`, so that later messages get correct dates again.
    package var step: Step?

    package init(
        at: Timestamp, conversations: [ConversationID] = [], expiries: [ExpiryCommand.Place] = [],
        step: Step? = nil
    ) {
        self.at = at
        self.conversations = conversations
        self.expiries = expiries
        self.step = step
    }
}

/// Omits `step`, which `Command` encodes under a separate tag.
extension RedateCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(at, conversations, expiries) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(at: reader.read(), conversations: reader.read(), expiries: reader.read())
    }
}

extension RedateCommand.Step: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .open(let doubt): writer.write(tag: 0, doubt == .early)
        case .postdate(let since): writer.write(tag: 1, since)
        case .close(let doubt): writer.write(tag: 2, doubt == .early)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .open(reader.read(Bool.self) ? .early : .late)
        case 1: self = try .postdate(since: reader.read())
        case 2: self = try .close(reader.read(Bool.self) ? .early : .late)
        case let tag: throw .unknown(field: "redate step", value: UInt64(tag))
        }
    }
}
