import Model
import Vocabulary

extension Tables {
    static let restore: [UInt8] = [Table.restore.rawValue]
    static let restoreStage: [UInt8] = [Table.restoreStage.rawValue]
    /// The key that stores the ID of the latest recovery from the loss of a quorum.
    static let recovery = restoreStage + [1]
}

extension StateView {
    /// How often this cluster's data was restored.
    package var restoreNumber: RestoreNumber {
        record(Tables.restore) ?? .none
    }

    /// `nil` unless the partition is being, or was, restored through its log.
    var restoreStage: RestoreStage? { record(Tables.restoreStage) }

    /// The record of a new user. Devices may know a user with this ID that a restore has lost, so versions
    /// start above the lost ones.
    var newUser: UserRecord {
        var record = UserRecord()
        record.inboxVersion = restoreNumber.floor()
        return record
    }
}

extension ConversationRecord {
    /// Starts a new conversation's counters above those of any with the same ID that a restore has lost.
    mutating func begin(after number: RestoreNumber) {
        guard number > .none else { return }
        restores = [RestoreMark(number: number, through: .zero)]
        rev = number.floor()
    }
}

extension ChatReader {
    /// The restore number at which the device's catch-up began, if a later restore made it discard messages.
    func restoreBeforeDiscarding(_ request: OpenSession) -> RestoreNumber? {
        guard let cursor = request.cursor, let user = view.user(request.user) else { return nil }
        let latest = RestoreNumber(of: user.inboxVersion)
        let life = RestoreNumber(of: cursor.start?.version ?? cursor.version)
        let isResumed = cursor.start?.isResumed(after: latest) ?? cursor.hasPosition
        return isResumed && life < latest ? life : nil
    }

    /// For a device whose cursor predates the latest restore: the seq up to which each conversation survived.
    /// Covers the conversations in the user's inbox and those in the cursor.
    func kept(of request: OpenSession) -> [SessionOpened.Kept] {
        guard let cursor = request.cursor, let user = view.user(request.user) else { return [] }
        let life = cursor.restore
        guard life < RestoreNumber(of: user.inboxVersion) else { return [] }
        var kept: [ConversationID: Seq] = [:]
        for mark in cursor.marks { kept[mark.conversation] = .zero }
        for pair in view.pairs(in: Tables.inbox(request.user, after: nil)) {
            guard let id = Tables.conversation(atEndOf: pair.key) else { continue }
            kept[id] = view.inboxRow(request.user, id)?.restores.kept(since: life) ?? .zero
        }
        return kept.sorted { $0.key < $1.key }.map {
            SessionOpened.Kept(conversation: $0.key, through: $0.value)
        }
    }
}

extension ConversationPosition {
    /// A device's stored position, after it has discarded what the restores since `life` did not keep. The
    /// device may have acknowledged newer messages before, and must get those again.
    func discarding(since life: RestoreNumber?, in row: InboxRow?) -> ConversationPosition {
        guard let life else { return self }
        return ConversationPosition(seq: min(seq, row?.restores.kept(since: life) ?? .zero), rev: rev)
    }
}
