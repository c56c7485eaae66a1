import Codec
import Vocabulary

/// The stages of a restore, in their order. All partitions complete one before any begins the next.
package enum RestoreStage: UInt8, Hashable, Comparable, Sendable, CaseIterable, BinaryCodable {
    case rows = 0
    case users = 1
    case keys = 2
    case keyPackages = 3
    case privacy = 4
    case files = 5
    case indexes = 6
    /// Reads the conversations, and brings their members' inbox rows in line with them.
    case members = 7
    case conversations = 8
    case inboxes = 9
    case finished = 10

    package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

/// The settings that all steps of one restore share.
package struct RestoreSettings: Hashable, Sendable {
    package var number: RestoreNumber
    /// When the backup began.
    package var begun: Timestamp
    /// Where the new cluster keeps the files.
    package var files: FileLocation

    package init(number: RestoreNumber, begun: Timestamp, files: FileLocation = .disks) {
        self.number = number
        self.begun = begun
        self.files = files
    }
}

/// Where a stage continues in one partition.
package struct RestoreCursor: Hashable, Sendable {
    package var key: [UInt8]
    /// How many members of the conversation at `key` are done.
    package var members: Int

    package init(key: [UInt8], members: Int = 0) {
        self.key = key
        self.members = members
    }
}

/// One step of a restore in one partition. Each is idempotent, and is ignored once the partition has reached a later
/// stage.
package enum RestoreStep: Hashable, Sendable {
    case rows([StatePair])
    /// Converts the next batch of rows for a stage.
    case convert(RestoreStage, from: RestoreCursor?, RestoreSettings)
    /// The inbox updates that `RestoreStage.members` has produced for this partition.
    case inbox([InboxUpdate])
    /// The partition begins its ordinary work.
    case finish
    /// After the loss of a quorum, the partition goes through the stages again, with the rows that it has. This happens
    /// once for each recovery.
    case beginRecovery(id: UInt64)

    package var stage: RestoreStage {
        switch self {
        case .rows: .rows
        case .convert(let stage, _, _): stage
        case .inbox: .members
        case .finish: .finished
        case .beginRecovery: .users
        }
    }

    package var isWrite: Bool { if case .convert(.members, _, _) = self { false } else { true } }
}

/// The response to `RestoreStep.convert`.
package struct RestoreProgress: Hashable, Sendable {
    /// `nil` when the stage is complete in this partition.
    package var next: RestoreCursor?
    package var updates: [InboxUpdate]
    /// Set only in the response to `RestoreStep.beginRecovery`, which has no other fields.
    package var number: RestoreNumber?

    package init(next: RestoreCursor? = nil, updates: [InboxUpdate] = []) {
        self.next = next
        self.updates = updates
    }

    package init(number: RestoreNumber) {
        self.init()
        self.number = number
    }
}

extension RestoreStep: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .rows(let rows): writer.write(tag: 1, rows)
        case .convert(let stage, let cursor, let settings): writer.write(tag: 2, stage, cursor, settings)
        case .inbox(let updates): writer.write(tag: 3, updates.map(RestoredUpdate.init))
        case .finish: writer.write(tag: 4)
        case .beginRecovery(let id): writer.write(tag: 5, id)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .rows(reader.read())
        case 2: self = try .convert(reader.read(), from: reader.read(), reader.read())
        case 3: self = try .inbox(reader.read([RestoredUpdate].self).map(\.update))
        case 4: self = .finish
        case 5: self = try .beginRecovery(id: reader.read())
        case let tag: throw .unknown(field: "restore step", value: UInt64(tag))
        }
    }
}

extension RestoreSettings: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(number, begun, files) }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(number: reader.read(), begun: reader.read(), files: reader.read())
    }
}

extension RestoreCursor: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(key, members) }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(key: reader.read(), members: reader.read())
    }
}

extension RestoreProgress: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(next, updates.map(RestoredUpdate.init)) }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(next: reader.read(), updates: reader.read([RestoredUpdate].self).map(\.update))
    }
}

/// An update with its row's `restores`, which other commands leave out.
private struct RestoredUpdate: BinaryCodable {
    var update: InboxUpdate

    init(_ update: InboxUpdate) { self.update = update }

    func write(into writer: inout ByteWriter) { writer.write(update, update.row.restores) }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        update = try reader.read()
        update.row.restores = try reader.read()
    }
}
