import Vocabulary

/// The sizes of a device's catch-up (rule B1).
extension Sizes {
    /// The most conversations in a cursor. Two cursors and the token must fit into `Limits.headerBytesMax`.
    package var cursorMarks: Int { size(160, tiny: 2...8) }
    /// The marks that a cursor reserves for conversations whose catch-up has begun but not finished.
    package var unfinishedMarks: Int { cursorMarks / 2 }
    /// The marks that a cursor reserves for the latest changes, whose inbox rows may not be committed yet.
    package var recentMarks: Int { cursorMarks / 2 }
    /// The conversations that one session catches up with at the same time.
    package var concurrentCatchUps: Int { min(size(4), unfinishedMarks) }
    /// The inbox rows that one registration of a session reads.
    package var listedRows: Int { size(256) }
    /// The messages in one page of catch-up.
    package var catchUpMessages: Int { size(64) }
    /// The bytes in one page of catch-up. A long poll can exceed its own limit by such a page.
    package var catchUpBytes: Int { size(480_000, tiny: 1...4_096) }
}
