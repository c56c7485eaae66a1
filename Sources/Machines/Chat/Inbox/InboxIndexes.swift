import Model
import Vocabulary

/// Whether a user's inbox rows are indexed in the tables `inboxVersions` and `activity`.
///
/// A message moves each recipient's row in both, which costs four extra writes. It is cheaper to read a small
/// inbox whole when a device connects or requests the list.
enum InboxIndexes: Hashable, Sendable {
    /// Indexed, and not yet checked for being small. All inboxes were like this before
    /// feature level 9.
    case unreviewed
    /// Not indexed. The inbox has at most this many rows.
    case absent(rows: UInt64)
    /// Indexed permanently, because the inbox is large.
    case needed

    var areAbsent: Bool { if case .absent = self { true } else { false } }

    mutating func rowAdded() { if case .absent(let rows) = self { self = .absent(rows: rows &+ 1) } }

    func isReviewDue(mayDrop: Bool) -> Bool {
        switch self {
        case .unreviewed: mayDrop
        case .absent(let rows): rows > ChatRules.unindexedRowsMax
        case .needed: false
        }
    }
}

extension StateTransaction {
    /// Drops the indexes of a small inbox, or builds those of one that has grown.
    mutating func reviewIndexes(of user: UserID, _ record: inout UserRecord) {
        if record.inboxIndexes.areAbsent {
            for row in inboxRows(of: user, after: nil, limit: .max) {
                moveInIndexes(from: nil, to: row, of: user)
            }
            record.inboxIndexes = .needed
        } else if let rows = inboxRows(of: user, ifAtMost: ChatRules.unindexedRowsMax) {
            for row in rows { moveInIndexes(from: row, to: nil, of: user) }
            record.inboxIndexes = .absent(rows: UInt64(rows.count))
        } else {
            record.inboxIndexes = .needed
        }
        put(user, record)
    }

    mutating func moveInIndexes(from before: InboxRow?, to row: InboxRow?, of user: UserID) {
        if let before { remove(Tables.inboxVersion(user, before.version)) }
        if let row { add(Tables.inboxVersion(user, row.version), Tables.value(of: row.conversation)) }
        if row?.listedPlace != before?.listedPlace {
            if let place = before?.listedPlace { remove(Tables.activity(user, place)) }
            if let place = row?.listedPlace { add(Tables.activity(user, place), []) }
        }
    }

    func hasAllPins(_ id: UserID) -> Bool {
        let count =
            user(id)?.inboxIndexes.areAbsent == true
            ? inboxRows(of: id, after: nil, limit: .max).count { $0.listedPlace?.isPinned == true }
            : pairs(in: Tables.pinned(id), limit: ChatRules.pinsMax).count
        return count >= ChatRules.pinsMax
    }
}

extension InboxRow {
    /// The row's position in the list; `nil` if it was cleared and no message has arrived since.
    fileprivate var listedPlace: ConversationsCursor? { isListed ? place : nil }
}

extension ChatRules {
    static let unindexedRowsMax = 64
    /// The most inboxes whose indexes one command reviews (rule H12). The others wait for their next change.
    static let indexReviewsMax = 8
}
