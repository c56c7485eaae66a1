import Model
import Vocabulary

/// A session's progress in one conversation: the written, acknowledged and latest known positions.
struct ConversationFeed: Hashable, Sendable {
    /// The device has everything up to here: it was written to the device, or sent by it.
    private(set) var written: ConversationPosition
    /// The device has acknowledged everything up to here.
    private(set) var acked: ConversationPosition
    /// The last known position of the conversation. Everything between `written` and this must still be read.
    private(set) var target: ConversationPosition
    /// False until the first push supplies the device's position, if the feed was created by the device's
    /// send.
    private(set) var isPositioned: Bool
    /// Whether a catch-up page has been requested, or is about to be.
    var isCatchingUp = false
    /// Consecutive pages that made no progress although the feed is behind.
    var emptyPages: UInt8 = 0
    /// The lowest version that the conversation's inbox row has or will get; zero if that is unknown.
    var rowVersion = InboxVersion.zero
    /// The highest receipts submitted so far. Lower or equal ones are not submitted again.
    var delivered = Seq.zero
    var read = Seq.zero
    /// The last range of messages that was reported to the device as gone.
    private var lastGone: ClosedRange<Seq>?
    /// The last receipt of each member that was written. An older one may still arrive, and must be ignored.
    private var receipts: [ReceiptKey: Seq] = [:]
    /// The rev of the last change that was written for each message.
    private var updates: [UpdateKey: Rev] = [:]
    /// The receipt counts that were written last.
    private var counts: ReceiptCounts?
    /// The device's rev when this session first saw the conversation. The device has all earlier receipts.
    private var initialRev: Rev
    /// The rev as of the last written message. Acknowledging the message acknowledges this rev too.
    private var messageRev: Rev
    /// The rev of the last change that the device did not already know.
    private var newsRev: Rev
    /// The last message that this session wrote.
    private var lastWritten = Seq.zero
    /// How far the device itself has reported `read` in this session.
    private var readHere = Seq.zero
    /// The seq in the last cursor that the device has confirmed.
    private var confirmed = Seq.zero
    /// The device's own messages after `written`, ascending. It has them already, so they leave no gap.
    private var ahead: [Seq] = []
    /// The device's own messages after `acked`, ascending and merged. They count as acknowledged.
    private var own: [ClosedRange<UInt64>] = []

    /// The current catch-up wrote the messages after this seq with all changes up to `freshRev` included, so
    /// those changes need no frames of their own.
    private var freshAfter = Seq(.max)
    private var freshRev: Rev?

    private let bounds: Bounds

    /// The most entries in `ahead`, `own` and `updates`.
    struct Bounds: Hashable, Sendable {
        let ahead: UInt8
        let own: UInt8
        let updates: UInt8

        init(_ sizes: Sizes) {
            ahead = UInt8(sizes.size(64, name: "feedAhead"))
            own = UInt8(sizes.size(16, name: "feedOwn"))
            updates = UInt8(sizes.size(128, name: "feedUpdates"))
        }
    }

    init(position: ConversationPosition, acked: ConversationPosition, bounds: Bounds) {
        self.bounds = bounds
        written = position
        self.acked = acked
        target = position
        messageRev = position.rev
        newsRev = position.rev
        initialRev = position.rev
        isPositioned = true
    }

    /// Creates a feed without a position, when only a message from this device is known.
    init(bounds: Bounds) {
        self.init(position: .start, acked: .start, bounds: bounds)
        isPositioned = false
    }

    var isBehind: Bool { target.seq > written.seq || target.rev > written.rev }
    var hasGapBeforeOwn: Bool { isPositioned && !ahead.isEmpty }
    /// Whether the device has more than it has acknowledged. A cursor must then contain its position.
    var needsMark: Bool {
        isPositioned && (written.seq > max(acked.seq, confirmed) || written.rev > acked.rev)
    }
    /// Whether this session wrote a message that the device has not acknowledged.
    var awaitsDelivered: Bool { lastWritten > acked.seq }

    mutating func setInitialPosition(_ position: ConversationPosition) {
        guard !isPositioned else { return }
        isPositioned = true
        written = position
        acked = position
        messageRev = position.rev
        initialRev = position.rev
        raise(to: position)
        absorbOwn()
    }

    private struct ReceiptKey: Hashable, Sendable {
        var user: UserID
        var status: ReceiptStatus
    }

    /// Whether a change may be written now, because no earlier change is missing.
    func isInOrder(_ seq: Seq, _ rev: Rev, isComplete: Bool) -> Bool {
        rev <= written.rev || isComplete && seq <= written.seq && !isCatchingUp && !isBehind
    }

    /// Records a change and returns true, if it is newer than the last one with the same key.
    mutating func takes(_ event: UpdateEvent) -> Bool {
        let key = UpdateKey(event).onOneDevice
        guard event.rev > initialRev, event.rev > updates[key] ?? .zero else { return false }
        updates[key] = event.rev
        newsRev = max(newsRev, event.rev)
        if updates.count > bounds.updates, let oldest = updates.min(by: { $0.value < $1.value }) {
            updates[oldest.key] = nil
        }
        return true
    }

    /// Records a receipt and returns true, if it goes further than that member's last one (guarantee G7).
    mutating func takes(_ event: StatusEvent, isOwn: Bool) -> Bool {
        let key = ReceiptKey(user: event.user, status: event.status)
        guard event.rev > initialRev, event.seq > receipts[key] ?? .zero else { return false }
        receipts[key] = event.seq
        if !isOwn || event.seq > readHere { newsRev = max(newsRev, event.rev) }
        return true
    }

    /// Records the receipt counts if they are newer. Returns true if they also differ and must be sent.
    mutating func takes(_ event: ReceiptCounts) -> Bool {
        guard event.rev > counts?.rev ?? initialRev else { return false }
        defer { counts = event }
        newsRev = max(newsRev, event.rev)
        return counts.map { !$0.hasSameCounts(as: event) } ?? true
    }

    mutating func raise(to position: ConversationPosition) {
        target.seq = max(target.seq, position.seq)
        target.rev = max(target.rev, position.rev)
    }

    mutating func begin() {
        freshAfter = written.seq
        freshRev = nil
    }

    /// Records the rev at which the first page of a catch-up was read. Later pages are ignored.
    mutating func began(as rev: Rev) { freshRev = freshRev ?? rev }

    /// Records that this catch-up did not write the messages up to `seq`, so their changes must be written.
    mutating func markNotFresh(through seq: Seq) { freshAfter = max(freshAfter, seq) }

    /// Whether the catch-up sent the message with this change already applied.
    func isWritten(_ update: UpdateEvent) -> Bool {
        guard let freshRev else { return false }
        return update.seq > freshAfter && update.rev <= freshRev
    }

    /// Stops catching up, because the remaining messages are not visible to the member or do not exist.
    mutating func abandonCatchUp() {
        target = written
        emptyPages = 0
    }

    /// Extends the catch-up to the last message that the device itself has sent.
    mutating func raiseToOwn() {
        if let last = ahead.last { raise(to: ConversationPosition(seq: last, rev: .zero)) }
    }

    /// Advances past the next message, which was written or was sent by this device. `isComplete` means that
    /// no earlier change is missing.
    mutating func advance(to seq: Seq, rev: Rev, isOwn: Bool, isComplete: Bool = true) {
        invariant(seq > written.seq, "message \(seq) is written after \(written.seq)")
        if isOwn { noteOwn(seq) } else { lastWritten = seq }
        written.seq = seq
        // If receipts are still missing, a live message must not advance the rev past them.
        reach(rev, isComplete: isComplete && !isCatchingUp && target.rev <= written.rev)
        target.seq = max(target.seq, seq)
        messageRev = written.rev
        absorbOwn()
    }

    /// Advances past messages that were reported to the device as gone.
    mutating func skip(_ gone: ClosedRange<Seq>) {
        lastGone = gone
        written.seq = max(written.seq, gone.upperBound)
        absorbOwn()
    }

    /// The last message up to `seq` that the device can have received, skipping those that are gone.
    func lastHad(upTo seq: Seq) -> Seq {
        guard let gone = lastGone, gone.contains(seq) else { return seq }
        return gone.lowerBound.previous
    }

    /// Raises the conversation's known rev. If `isComplete`, also raises the device's rev.
    mutating func reach(_ rev: Rev, isComplete: Bool) {
        if isComplete { passRev(rev) } else { target.rev = max(target.rev, rev) }
    }

    /// Records that everything up to `rev` has been written.
    mutating func passRev(_ rev: Rev) {
        written.rev = max(written.rev, rev)
        target.rev = max(target.rev, rev)
    }

    mutating func advance(toEndOfPage position: ConversationPosition) {
        written.seq = max(written.seq, position.seq)
        written.rev = max(written.rev, position.rev)
        raise(to: written)
        messageRev = written.rev
        absorbOwn()
    }

    /// Records that this device sent the message `seq`. Returns true if that advances its position.
    mutating func sent(_ seq: Seq) -> Bool {
        if !isPositioned, seq == Seq(1) { setInitialPosition(.start) }
        guard isPositioned, seq == written.seq.next else {
            if seq > written.seq || !isPositioned { keepAhead(seq) }
            return false
        }
        noteOwn(seq)
        written.seq = seq
        target.seq = max(target.seq, seq)
        absorbOwn()
        return true
    }

    private mutating func keepAhead(_ seq: Seq) {
        guard !ahead.contains(seq) else { return }
        ahead.append(seq)
        ahead.sort()
        if ahead.count > bounds.ahead { ahead.removeFirst() }
    }

    private mutating func absorbOwn() {
        while let first = ahead.first, first <= written.seq.next {
            ahead.removeFirst()
            if first > written.seq {
                noteOwn(first)
                written.seq = first
            }
        }
        target.seq = max(target.seq, written.seq)
    }

    private mutating func noteOwn(_ seq: Seq) {
        // The device has only the original of its own message, so later changes need their own frames.
        markNotFresh(through: seq)
        if acked.seq.next == seq {
            acked.seq = seq
        } else if let last = own.last, Seq(last.upperBound).next == seq {
            own[own.count - 1] = last.lowerBound...seq.raw
        } else if seq > acked.seq {
            own.append(seq.raw...seq.raw)
            if own.count > bounds.own { own.removeFirst() }
        }
    }

    /// Acknowledges the written messages up to `seq`. Returns true if `acked` advanced.
    mutating func acknowledge(_ seq: Seq, isRead: Bool) -> Bool {
        let before = acked
        if isRead { readHere = max(readHere, min(seq, written.seq)) }
        acked.seq = max(acked.seq, min(seq, written.seq))
        while let first = own.first, first.lowerBound <= acked.seq.next.raw {
            acked.seq = max(acked.seq, Seq(first.upperBound))
            own.removeFirst()
        }
        if acked.seq >= written.seq { acked.rev = max(acked.rev, messageRev) }
        return acked != before
    }

    /// Acknowledges the written rev if the device has acknowledged all messages and all changes that were new
    /// to it. Returns true if `acked` advanced.
    mutating func acknowledgeKnownChanges() -> Bool {
        guard acked.seq >= written.seq, acked.rev >= newsRev, acked.rev < written.rev else { return false }
        acked.rev = written.rev
        return true
    }

    /// Records that the device has stored everything up to a cursor's mark. Returns true if that is new.
    mutating func confirm(_ mark: ConversationPosition) -> Bool {
        guard mark.seq <= written.seq, mark.rev <= written.rev, min(mark.seq, lastWritten) <= acked.seq,
            mark.seq > max(acked.seq, confirmed) || mark.rev > acked.rev
        else { return false }
        confirmed = max(confirmed, mark.seq)
        acked.rev = max(acked.rev, mark.rev)
        return true
    }
}
