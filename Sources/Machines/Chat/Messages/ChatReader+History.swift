import Codec
import Model
import Vocabulary

extension Sizes {
    var historyPageBytes: Int { size(PageBudget.historyBytes, tiny: 1_000...5_000) }
    /// How many messages history reads at a time to get past withheld ones.
    fileprivate var withheldPerRead: Int { size(256) }
}

extension ChatReader where View: ClientView {
    /// One page of the messages that the user may see.
    package func history(_ query: HistoryQuery, sizes: Sizes = .usual) -> Result<HistoryPage, Refusal> {
        var withheld = RangeSet<Seq>()
        var result = history(query, without: withheld, sizes)
        var ahead = query
        (ahead.limit, ahead.proof) = (sizes.withheldPerRead, false)
        // After this many rounds, withheld messages stay in the page without content, so that paging can go on.
        for _ in 0..<4 {
            guard case .success(let page) = result, page.messages.contains(where: \.isWithheld) else { break }
            let further = (try? history(ahead, without: withheld, sizes).get().messages) ?? []
            for message in page.messages + further where message.isWithheld {
                withheld.insert(contentsOf: message.seq..<message.seq.next)
            }
            result = history(query, without: withheld, sizes)
        }
        return result
    }

    private func history(_ query: HistoryQuery, without withheld: RangeSet<Seq>, _ sizes: Sizes) -> Result<
        HistoryPage, Refusal
    > {
        guard let record = view.conversation(query.conversation) else { return .failure(.noSuchConversation) }
        guard let member = view.member(query.user, of: query.conversation, record) else {
            return .failure(.notMember)
        }
        let newest = member.lastVisible(head: record.head)
        let readable = member.readable(head: record.head)
        var visible = readable.after(record.gone)
        if !withheld.isEmpty { visible.subtract(withheld) }
        var seqs = visible
        if let around = query.around {
            guard let middle = around.seq(in: record) else { return .failure(.noSuchMessage) }
            seqs = visible.page(around: middle, limit: query.limit)
        } else if let bound = query.bound {
            seqs = query.order == .descending ? visible.before(bound) : visible.after(bound)
        }
        var budget = PageBudget(sizes.historyPageBytes)
        let messages: [MessageRecord]
        if let middle = query.around?.seq(in: record), seqs.contains(middle) {
            messages = self.messages(around: middle, query, record, member, in: seqs, &budget)
        } else {
            messages = self.messages(
                query.conversation, record, in: seqs, limit: query.limit,
                reverse: query.order == .descending, to: member, &budget)
        }
        var page = HistoryPage(
            messages: messages, hasMore: seqs.seqCount > messages.count, newest: newest,
            links: query.proof ? view.chainLinks(of: messages, in: query.conversation) : [])
        // Clients delete their keys of these messages, so this counts only erased ones.
        let erased = record.gone > .zero ? view.stored.conversation(query.conversation)?.gone ?? .zero : .zero
        page.gone = readable.before(erased.next).lastSeq ?? .zero
        if query.around != nil, let range = messages.range {
            let isOlder = !visible.before(range.lowerBound).isEmpty
            let isNewer = !visible.after(range.upperBound.previous).isEmpty
            page.hasMore = query.order == .descending ? isOlder : isNewer
            page.hasPrevious = query.order == .descending ? isNewer : isOlder
        } else if query.around != nil {
            page.hasPrevious = false
        }
        return .success(page)
    }

    /// Reads a page from this replica, which may be a follower. Returns `nil` if the replica is behind the
    /// query or does not know the member; the leader must serve it then.
    package func staleHistory(_ query: HistoryQuery) -> HistoryPage? {
        guard let record = view.conversation(query.conversation),
            record.head >= max(query.minSeq, query.bound ?? .zero, query.around?.seq(in: record) ?? .zero)
        else { return nil }
        return try? history(query).get()
    }

    /// The messages after the device's position that lie within its user's periods of membership. The last
    /// page also has the receipts after the device's rev.
    ///
    /// - Parameter roster: a large group's members. Called only if the page needs receipt counts.
    package func catchUp(
        _ query: CatchUpQuery, sizes: Sizes = .usual, roster: () -> GroupRoster? = { nil }
    ) -> Result<CatchUpPage, Refusal> {
        guard let record = view.conversation(query.conversation) else { return .failure(.noSuchConversation) }
        guard let member = view.member(query.user, of: query.conversation, record) else {
            return .failure(.notMember)
        }
        let newest = member.lastVisible(head: record.head)
        let wanted = member.deliverable(head: record.head).after(query.after.seq)
        var budget = PageBudget(sizes.catchUpBytes)
        let messages = messages(
            query.conversation, record, in: wanted.after(record.gone), limit: query.limit,
            reverse: false, to: member, &budget)
        let reached = messages.last?.seq ?? max(query.after.seq, newest)
        var page = CatchUpPage(
            messages: messages.filter { !$0.isWithheld }, statuses: [],
            position: ConversationPosition(seq: reached, rev: query.after.rev), hasMore: true)
        page.form = record.rev
        if let first = wanted.firstSeq, first <= record.gone {
            page.gone = wanted.before(record.gone.next).lastSeq.map { first...$0 }
        }
        if reached < newest { return .success(page) }
        let (updates, end) = updates(query.conversation, record, for: member, query, &budget)
        page.updates = updates
        page.position.rev = max(query.after.rev, end)
        page.hasMore = end < record.rev
        // A truncated page has only the receipts up to its last rev. The next page has the rest.
        page.statuses = statuses(query.conversation, record, for: member, after: query.after.rev)
            .filter { $0.rev <= end }
        let isCounted = record.kind == .group && record.memberCount > ChatRules.statusMembersMax
        if isCounted, !page.hasMore, record.rev > query.after.rev, member.isMember, member.lastSent > .zero {
            page.counts = roster().flatMap {
                ReceiptTally($0.members.values).counts(
                    for: member, in: query.conversation, rev: record.rev, restores: record.restores)
            }
        }
        return .success(page)
    }

    /// The receipts after `rev` that `member` needs: its own `read`, and the other members' receipts if it
    /// has sent a message.
    private func statuses(
        _ id: ConversationID, _ record: ConversationRecord, for member: ConversationMember, after rev: Rev
    ) -> [StatusEvent] {
        guard record.rev > rev else { return [] }
        var events = member.statuses(id, record, after: rev).filter { $0.status == .read }
        let getsEachReceipt = record.memberCount <= ChatRules.statusMembersMax
        if getsEachReceipt && member.isMember && member.lastSent > .zero {
            for other in view.members(of: id, record) where other.user != member.user && other.isMember {
                events += other.statuses(id, record, after: rev).filter { !$0.isPrivate }
            }
        }
        return events.sorted { $0.rev < $1.rev }
    }

    /// The messages on both sides of `middle`. If they exceed the budget, both ends are cut.
    private func messages(
        around middle: Seq, _ query: HistoryQuery, _ record: ConversationRecord, _ member: ConversationMember,
        in seqs: RangeSet<Seq>, _ budget: inout PageBudget
    ) -> [MessageRecord] {
        let id = query.conversation
        var newerBudget = PageBudget(budget.left / 2)
        let newer = messages(
            id, record, in: seqs.after(middle.previous), limit: query.limit, reverse: false, to: member,
            &newerBudget)
        _ = budget.reserve(budget.left / 2 - newerBudget.left)
        let older = messages(
            id, record, in: seqs.before(middle), limit: query.limit - newer.count, reverse: true,
            to: member, &budget)
        let ascending = older.reversed() + newer
        return query.order == .ascending ? ascending : ascending.reversed()
    }

    /// Messages as `member` sees them, as many as fit the budget.
    private func messages(
        _ id: ConversationID, _ record: ConversationRecord, in seqs: RangeSet<Seq>, limit: Int, reverse: Bool,
        to member: ConversationMember, _ budget: inout PageBudget
    ) -> [MessageRecord] {
        var shown: [MessageRecord] = []
        for range in reverse ? Array(seqs.ranges.reversed()) : Array(seqs.ranges) {
            let stored = messages(
                id, record, in: range, limit: limit - shown.count, bytesMax: max(0, budget.left),
                reverse: reverse)
            for message in stored {
                let message = self.shown(message, to: member, record)
                guard budget.reserve(message.responseBytes) else { return shown }
                shown.append(message)
            }
            // A limit truncated this range. Continuing with the next one would leave a gap.
            if stored.count < range.upperBound.distance(after: range.lowerBound) { break }
        }
        return shown
    }
}

extension ChatReader {
    func messages(
        _ id: ConversationID, _ record: ConversationRecord, in range: Range<Seq>, limit: Int, bytesMax: Int,
        reverse: Bool
    ) -> [MessageRecord] {
        if range.isEmpty || limit <= 0 { return [] }
        // Most catch-ups and notifications need only the latest few messages. Point lookups find them in
        // memory, while a scan would first write the partition's recent rows to the store.
        if range.upperBound.distance(after: range.lowerBound) <= min(limit, 4) {
            let found = (range.lowerBound.raw..<range.upperBound.raw).compactMap {
                view.message(id, Seq($0), hash60: record.hash60)
            }
            return reverse ? found.reversed() : found
        }
        let pairs = view.pairs(
            from: Tables.message(id, range.lowerBound), to: Tables.message(id, range.upperBound),
            limit: limit, bytesMax: bytesMax, reverse: reverse)
        return pairs.map { view.message($0, of: id, hash60: record.hash60) }
    }
}

extension [MessageRecord] {
    /// The range from the lowest to the highest seq; `nil` if there are none.
    fileprivate var range: Range<Seq>? {
        guard let first, let last else { return nil }
        return Swift.min(first.seq, last.seq)..<Swift.max(first.seq, last.seq).next
    }
}

extension HistoryQuery.Around {
    /// `nil` for a message of another conversation.
    fileprivate func seq(in record: ConversationRecord) -> Seq? {
        switch self {
        case .seq(let seq): return seq
        case .message(let message):
            return message.isWellFormed && message == record.messageID(message.seq) ? message.seq : nil
        }
    }
}
