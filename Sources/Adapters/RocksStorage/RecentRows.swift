import Synchronization
import Vocabulary

/// What was written to one generation since its rows last went to the database.
///
/// The record of a busy conversation changes with every message. Here it is replaced in place; the database gets the last
/// of many versions, in key order and together with the applied index, so a crash still leaves a state and its index
/// (rule R1). What came and went since never gets there.
final class RecentRows: Sendable {
    struct Content {
        private(set) var rows = StateWrites()
        /// Of the last write; `nil` when there was none since.
        private(set) var mark: StateMark?
        /// Roughly what the rows take in memory.
        var bytes: Int { rows.byteCount }
        /// The first bytes of the keys: the tables that are not complete in the database.
        private var tables = ByteSet()
        /// Of the whole generation. It is kept here because it must change together with the rows.
        var floors = TableFloors()
        var journal: KeyJournal?

        /// Returns the number of changed rows.
        mutating func add(_ changes: StateChanges, mark: StateMark) -> Int {
            var count = 0
            rows.lay(changes.writes) { key in
                precondition(!key.isEmpty, "the empty key is the store's own")
                tables.insert(key[0])
                floors.written(key)
                count += 1
            }
            self.mark = mark
            return count
        }

        mutating func removeAll(keepingRoom: Bool) {
            rows.removeAll(keepingRoom: keepingRoom)
            mark = nil
            tables = ByteSet()
        }

        /// Whether a key from `lower` to `upper` may be among the rows.
        func mayHold(from lower: [UInt8], to upper: [UInt8]) -> Bool {
            mark != nil && tables.intersects((lower.first ?? 0)...(upper.first ?? 0))
        }
    }

    let content: Mutex<Content>

    init(floors: TableFloors, journal: KeyJournal?) {
        var empty = Content()
        empty.floors = floors
        empty.journal = journal
        content = Mutex(empty)
    }
}
