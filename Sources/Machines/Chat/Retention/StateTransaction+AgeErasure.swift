import Codec
import Model
import Vocabulary

package struct AgeErasureOutcome: Hashable, Sendable {
    package var work: AgeErasure.Work
    package var changes: [ConversationChange] = []
    /// The last message that retention has removed, in each conversation that lost some.
    package var gone: [ExpiryCommand.Place] = []
    /// How many messages were removed or deleted.
    package var messages = 0
    /// The conversations whose sweep has finished, with their numbers of members.
    var swept: [ConversationID: Int] = [:]
    var madeProgress = false
    /// The step used up its budget.
    var isFull = false
}

/// The rows and bytes that a step may still touch (rule B3). The last item may exceed them, so every step
/// makes progress.
struct AgingBudget {
    var rows: Int
    var bytes: Int

    static let unlimited = AgingBudget(rows: .max, bytes: .max)

    var isSpent: Bool { rows <= 0 || bytes <= 0 }

    /// How many more items fit, and at least one.
    func room(rowsEach: Int = 1) -> Int { max(1, rows / rowsEach) }

    mutating func spend(rows: Int, bytes: Int = 0) {
        self.rows -= rows
        self.bytes -= bytes
    }
}

/// Erases by age in bounded steps, whose cost does not depend on the number of members.
extension StateTransaction {
    /// Rows can be long, so they are read a few at a time.
    private static var rowsPerScan: Int { 16 }

    mutating func apply(_ step: AgeErasure) -> AgeErasureOutcome {
        var outcome = AgeErasureOutcome(work: step.work)
        var budget = AgingBudget(rows: step.rowsMax, bytes: step.bytesMax)
        switch step.work {
        case .retention(let cuts):
            for cut in cuts where !budget.isSpent { forget(cut, step, &budget, &outcome) }
        case .timers(let command): expire(command, &budget, &outcome)
        case .sweep(let ids): for id in ids where !budget.isSpent { sweep(id, &budget, &outcome) }
        }
        outcome.madeProgress = budget.rows < step.rowsMax
        outcome.isFull = budget.isSpent
        return outcome
    }

    // MARK: Retention

    private mutating func forget(
        _ cut: AgeErasure.Cut, _ step: AgeErasure, _ budget: inout AgingBudget,
        _ outcome: inout AgeErasureOutcome
    ) {
        let id = cut.conversation
        guard var record = conversation(id) else { return }
        var old: [MessageRecord] = []
        var next: MessageRecord?
        scanning: while case let reached = old.last?.seq ?? record.gone, reached < record.head {
            let limit = min(Self.rowsPerScan, budget.room(rowsEach: 3) + 1)
            let range = KeyRange(
                lower: Tables.message(id, reached.next), upper: Tables.message(id, record.head.next))
            let page = pairs(in: range, limit: limit).map { message($0, of: id, hash60: record.hash60) }
            guard let last = page.last else { break }
            let marks = KeyRange(
                lower: Tables.messageMarks(id, reached.next).lower,
                upper: Tables.messageMarks(id, last.seq).upper)
            let hasMarks = !pairs(in: marks, limit: 1).isEmpty
            for message in page {
                guard record.countedTime(of: message) < cut.before, !budget.isSpent,
                    strip(message, mayHaveMarks: hasMarks, &budget)
                else {
                    next = message
                    break scanning
                }
                budget.spend(rows: 3 + message.media.count, bytes: message.textBytes)
                old.append(message)
            }
        }
        guard let last = old.last else { return }
        for message in old { forget(message, marks: []) }
        advanceGone(of: id, &record, over: old, next: next.map(record.countedTime))
        // The encryption log has a budget of its own, so that it keeps up with its messages.
        var log = AgingBudget(rows: step.rowsMax / 2, bytes: step.bytesMax)
        forgetEncryptionEntries(of: id, &record, keepsCommits: true, &log)
        budget.spend(rows: step.rowsMax / 2 - log.rows, bytes: step.bytesMax - log.bytes)
        // The members hear of it after the sweep, unless their previews show a removed message.
        if record.isHeadGone { outcome.changes.append(announceGone(of: id, &record, &budget)) }
        set(Tables.sweep(id), [])
        put(id, record)
        budget.spend(rows: 5)
        outcome.messages += old.count
        outcome.gone.append(ExpiryCommand.Place(conversation: id, seq: last.seq))
    }

    /// Removes a message's annotations, earlier versions and marks, of which there can be thousands. Returns
    /// false if the budget ran out first. The filter hides the message meanwhile.
    private mutating func strip(_ message: MessageRecord, mayHaveMarks: Bool, _ budget: inout AgingBudget)
        -> Bool
    {
        let (id, seq) = (message.conversation, message.seq)
        if message.amendments.isAnnotated {
            let isDone = drain(Tables.annotations(id, seq), rowsEach: 6, &budget) { state, pair in
                let annotation: AnnotationRecord = state.decoded(pair)
                state.forget(annotation, of: message)
            }
            guard isDone else { return false }
        }
        if message.amendments.editedRev > .zero {
            guard drain(Tables.earlierMessages(id, seq), rowsEach: 1, &budget, { $0.remove($1.key) }) else {
                return false
            }
        }
        guard mayHaveMarks else { return true }
        return drain(Tables.messageMarks(id, seq), rowsEach: 4, &budget) { state, pair in
            let mark: MessageMark = state.decoded(pair)
            state.forgetChanges(of: mark, in: id)
            state.remove(pair.key)
            if let user = Tables.markUser(atEndOf: pair.key) { state.unindexMark(of: user, on: message, nil) }
        }
    }

    /// Passes the rows of a range to `forget`, which removes them. Returns false if the budget ran out first.
    mutating func drain(
        _ range: KeyRange, rowsEach: Int, _ budget: inout AgingBudget,
        _ forget: (inout Self, StatePair) -> Void
    ) -> Bool {
        var range = range
        while true {
            let limit = min(Self.rowsPerScan, budget.room(rowsEach: rowsEach))
            let page = pairs(in: range, limit: limit)
            for pair in page {
                if budget.isSpent { return false }
                forget(&self, pair)
                budget.spend(rows: rowsEach, bytes: pair.value.count)
            }
            guard page.count == limit, let last = page.last else { return true }
            range.lower = last.key + [0]
        }
    }

    // MARK: Sweeps

    /// Removes the receipt times and encryption entries of removed messages, and then tells the members.
    private mutating func sweep(
        _ id: ConversationID, _ budget: inout AgingBudget, _ outcome: inout AgeErasureOutcome
    ) {
        guard let progress = value(of: Tables.sweep(id)) else { return }
        guard var record = conversation(id) else { return remove(Tables.sweep(id)) }
        var range = KeyRange(prefix: Tables.key(.receiptTimes, id))
        if !progress.isEmpty { range.lower = progress }
        forgetEncryptionEntries(of: id, &record, keepsCommits: true, &budget)
        if forgetReceiptTimes(in: &range, through: record.gone, &budget) {
            remove(Tables.sweep(id))
            outcome.swept[id] = record.memberCount
            let mayBeUnread =
                record.kind == .group || record.sides.contains { $0.markOrdinal < record.goneOrdinal }
            if mayBeUnread, !record.isHeadGone {
                outcome.changes.append(announceGone(of: id, &record, &budget))
            }
        } else {
            set(Tables.sweep(id), range.lower)
        }
        put(id, record)
        budget.spend(rows: 3)
    }

    /// Moves the range's start past the rows that are done. Returns false if the budget ran out first.
    private mutating func forgetReceiptTimes(
        in range: inout KeyRange, through gone: Seq, _ budget: inout AgingBudget
    ) -> Bool {
        while !budget.isSpent {
            let page = pairs(in: range, limit: min(Self.rowsPerScan, budget.room()))
            guard let last = page.last else { return true }
            let old = page.filter { Tables.seq(atEndOf: $0.key) ?? .zero <= gone }
            for pair in old { remove(pair.key) }
            budget.spend(rows: page.count)
            // After a row that is kept, skip the later ones of the same member and status.
            range.lower = old.last == last ? last.key + [0] : KeyRange(prefix: last.key.dropLast(8)).upper
        }
        return false
    }

    /// Removed messages no longer count as unread, and a removed last message has no preview. No member's row
    /// is written, because the fan-out raises every unread mark to `goneOrdinal`.
    private mutating func announceGone(
        of id: ConversationID, _ record: inout ConversationRecord, _ budget: inout AgingBudget
    ) -> ConversationChange {
        // The leader lists the members for the fan-out.
        budget.spend(rows: record.memberCount)
        record.rev = record.rev.next
        if record.isHeadGone { record.previewRev = record.rev }
        markDirty(id, &record)
        var change = ConversationChange(id, record, members: record.sides, audience: .affectedByRetention)
        if record.isHeadGone { change.clearPreview(of: record) }
        return change
    }

    // MARK: Disappearing messages

    private mutating func expire(
        _ command: ExpiryCommand, _ budget: inout AgingBudget, _ outcome: inout AgeErasureOutcome
    ) {
        var indexes: [ConversationID: Int] = [:]
        for place in command.places where !budget.isSpent {
            guard var target = target(expired: place, at: command.at) else { continue }
            guard strip(target.message, mayHaveMarks: true, &budget) else { return }
            budget.spend(rows: 5 + target.message.media.count, bytes: target.message.textBytes)
            guard let change = delete(&target, .expired, at: command.at).change else { continue }
            outcome.messages += 1
            if let index = indexes[change.conversation] {
                outcome.changes[index].merge(later: change)
            } else {
                // Each further conversation makes the leader's fan-out go through its members.
                if !indexes.isEmpty { budget.spend(rows: change.memberCount) }
                indexes[change.conversation] = outcome.changes.count
                outcome.changes.append(change)
            }
        }
    }
}

extension ConversationChange {
    /// Combines two deletions of expired messages, so that they share one fan-out. No other change of the
    /// conversation may lie between them.
    mutating func merge(later: ConversationChange) {
        (rev, members) = (later.rev, later.members)
        updates += later.updates
        if later.previewRev > .zero {
            (preview, previewRev, lastAt) = (later.preview, later.previewRev, later.lastAt)
        }
    }
}
