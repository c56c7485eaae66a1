import Codec
import Model
import Vocabulary

/// A partition works in steps once it has applied `SweepCommand.begin`. Earlier entries are applied as by earlier
/// releases, which do all their work at once.
extension StateTransaction {
    mutating func apply(_ command: SweepCommand) {
        switch command {
        case .begin(let rows, let level):
            set(Tables.stepRows, max(1, rows).encoded())
            if !hasMarks { put(IndexProgress(), of: .marks) }
            if pairs(in: Tables.allProfiles, limit: 1).isEmpty {
                put(IndexProgress(level: level), of: .names)
            }
        case .account(let user):
            if let cursor = value(of: Tables.accountSweep(user)) { sweepAccount(user, from: cursor) }
        case .indexMarks: indexMarks()
        case .namesChecked(let next, let level): put(IndexProgress(next: next, level: level), of: .names)
        }
    }

    mutating func put(_ progress: IndexProgress, of index: LocalIndex) {
        set(Tables.indexProgress(index), progress.encoded())
    }

    /// Passes at most `limit` rows of the ascending `ranges` to `visit`, beginning at the key `cursor`.
    ///
    /// - Parameter visit: returns how much of the limit the row has used, at least one.
    /// - Returns: the cursor of the next step; `nil` if no row is left.
    mutating func sweep(
        _ ranges: [KeyRange], from cursor: [UInt8], limit: Int, _ visit: (inout Self, StatePair) -> Int
    ) -> [UInt8]? {
        var left = limit
        for range in ranges where cursor.lexicographicallyPrecedes(range.upper) {
            for pair in pairs(in: range.from(cursor), limit: left) {
                left -= visit(&self, pair)
                if left <= 0 { return pair.key + [0] }
            }
        }
        return nil
    }
}

/// An index that a partition builds for its existing rows in the background.
enum LocalIndex: UInt8 {
    case marks = 1
    case names = 2
}

struct IndexProgress: Hashable, Sendable {
    /// The key at which the build continues; `nil` once it is complete.
    var next: [UInt8]?
    /// For names: the feature level whose search keys they have.
    var level: UInt64 = 0
}

extension IndexProgress: BinaryCodable {
    func write(into writer: inout ByteWriter) { writer.write(next, level) }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(next: reader.read(), level: reader.read())
    }
}

extension Tables {
    static let stepRows = [Table.stepRows.rawValue]

    static func indexProgress(_ index: LocalIndex) -> [UInt8] {
        [Table.indexProgress.rawValue, index.rawValue]
    }
}

extension StateView {
    /// The most rows of one step; `nil` until the partition works in steps.
    package var stepRows: Int? { record(Tables.stepRows) }

    func progress(of index: LocalIndex) -> IndexProgress? { record(Tables.indexProgress(index)) }
}
