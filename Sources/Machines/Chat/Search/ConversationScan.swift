import Model
import Vocabulary

/// Steps through the messages of one conversation that a member may read and that may match a search, newest first.
///
/// It uses the index where that is current, and reads every message elsewhere.
struct ConversationScan<View: ClientView> {
    private static var messagesPerReadMax: Int { 256 }

    /// All remaining messages are before this position.
    private(set) var position: SearchPosition

    private let id: ConversationID
    private let reader: ChatReader<View>
    private let record: ConversationRecord
    private let member: ConversationMember
    private var remaining: RangeSet<Seq>
    /// The next candidates and the next messages, newest last. At most one of the two has elements.
    private var candidates: [Seq] = []
    private var messages: [MessageRecord] = []
    private var messagesPerRead = 4
    private var coverage: IndexCoverage?
    /// Messages whose text may have changed since they were indexed.
    private var edited: [Seq] = []
    private var isStarted = false

    /// `nil` if the viewer may read nothing of the conversation.
    init?(_ id: ConversationID, _ reader: ChatReader<View>, _ search: MessageSearch) {
        guard let record = reader.conversation(id),
            let member = reader.view.member(search.viewer, of: id, record)
        else { return nil }
        self.id = id
        self.reader = reader
        self.record = record
        self.member = member
        remaining = member.readable(head: record.head).after(record.gone)
        // The server cannot read messages from after encryption was turned on.
        if let since = record.encryption?.since { remaining = remaining.before(since) }
        if remaining.isEmpty { return nil }
        let end = SearchPosition(time: record.lastTimestamp, conversation: id, seq: record.head.next)
        position = min(end, search.before ?? end)
    }

    /// The next candidate as the member sees it; `nil` at the end.
    mutating func next(termGroups: [[SearchTerm]], index: (any MessageIndex)?) -> MessageRecord? {
        if !isStarted { start(index: termGroups.isEmpty ? nil : index) }
        while true {
            if let message = messages.popLast() {
                position = min(position, self.position(of: message))
                return reader.shown(message, to: member, record)
            }
            if let seq = candidates.popLast() {
                messages = reader.storedMessages(of: id, record, in: seq...seq)
                continue
            }
            guard let range = remaining.ranges.last else { return nil }
            let seqs = range.lowerBound...range.upperBound.previous
            if lookUp(seqs, termGroups, index) { continue }
            if record.encryption == nil { index?.request(id) }
            read(seqs)
        }
    }

    private mutating func start(index: (any MessageIndex)?) {
        isStarted = true
        if position.seq != record.head.next || position.conversation != id { skipToPosition() }
        guard let found = index?.coverage(of: id), found.head <= record.head, found.rev <= record.rev else {
            return
        }
        edited = reader.rewrittenMessages(of: id, record, through: found.head, after: found.rev).edited
        if !member.isMember {
            // A former member sees messages as they were before later edits, and that text is not indexed.
            let range = KeyRange(
                lower: Tables.earlierMessage(id, .zero, head: .zero),
                upper: Tables.earlierMessage(id, member.leftSeq, head: .zero))
            edited += reader.view.pairs(in: range).compactMap {
                Tables.seq(atEndOf: $0.key.dropLast(8))
            }
        }
        coverage = found
    }

    /// A binary search, because times never decrease within a conversation.
    private mutating func skipToPosition() {
        var (low, high) = (record.gone.next.raw, record.head.next.raw)
        while low < high {
            let middle = low + (high - low) / 2
            let message = reader.view.message(id, Seq(middle), hash60: record.hash60)
            if let message, position(of: message) >= position { high = middle } else { low = middle + 1 }
        }
        remaining = remaining.before(Seq(low))
    }

    /// Takes the next candidates from the index; false if it does not cover the end of the range.
    private mutating func lookUp(
        _ seqs: ClosedRange<Seq>, _ termGroups: [[SearchTerm]], _ index: (any MessageIndex)?
    ) -> Bool {
        guard let coverage, seqs.upperBound <= coverage.head else { return false }
        guard let found = index?.candidates(in: coverage, seqs: seqs, termGroups: termGroups) else {
            self.coverage = nil
            return false
        }
        let searched = seqs.clamped(to: found.searchedFrom...Seq(.max))
        candidates = Set(found.seqs + edited).filter(searched.contains).sorted()
        remaining = remaining.before(searched.lowerBound)
        // Yields a dummy candidate if none matched, so that each lookup counts towards the search's read
        // limit.
        if candidates.isEmpty, !remaining.isEmpty { candidates = [searched.lowerBound] }
        return true
    }

    /// Reads the next messages, in batches that grow as the scan continues.
    private mutating func read(_ seqs: ClosedRange<Seq>) {
        let last = seqs.upperBound
        var first = max(seqs.lowerBound, Seq(last.raw - min(last.raw, UInt64(messagesPerRead - 1))))
        if let coverage { first = max(first, coverage.head.next) }
        messagesPerRead = min(messagesPerRead * 4, Self.messagesPerReadMax)
        messages = reader.storedMessages(of: id, record, in: first...last, reverse: true).reversed()
        remaining = remaining.before(messages.first?.seq ?? first)
    }

    private func position(of message: MessageRecord) -> SearchPosition {
        SearchPosition(time: record.countedTime(of: message), conversation: id, seq: message.seq)
    }
}
