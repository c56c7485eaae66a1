import Codec
import Vocabulary

/// Work that grows with the data, split into steps (rule B3). Since `FeatureLevel.boundedWork`.
package enum SweepCommand: Hashable, Sendable {
    /// Makes all later entries of the partition work in steps of this many rows. `level` is the cluster's feature
    /// level.
    case begin(rows: Int, level: UInt64)
    /// Removes some more rows of an erased account.
    case account(UserID)
    /// Indexes some more of the existing reactions and annotations by their users.
    case indexMarks
    /// Records that the names before the key `next` have the search keys of a feature level; all if it is `nil`.
    case namesChecked(next: [UInt8]?, level: UInt64)
}

// This is stored in the log. Never reuse a tag.
extension SweepCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .begin(let rows, let level): writer.write(tag: 1, rows, level)
        case .account(let user): writer.write(tag: 2, user)
        case .indexMarks: writer.write(tag: 3)
        case .namesChecked(let next, let level): writer.write(tag: 4, next, level)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .begin(rows: reader.read(), level: reader.read())
        case 2: self = try .account(reader.read())
        case 3: self = .indexMarks
        case 4: self = try .namesChecked(next: reader.read(), level: reader.read())
        case let tag: throw .unknown(field: "sweep", value: UInt64(tag))
        }
    }
}
