import Codec
import Model
import Vocabulary

/// Finds when members received and read one message, with few scans.
///
/// Starting a scan costs as much as reading a dozen rows. So each scan reads ahead into the next members' rows, and
/// reads further ahead for as long as that saves scans.
struct ReceiptTimes<View: StateView> {
    private static var readAheadRange: ClosedRange<Int> { 4...512 }
    private static var rowsPerScan: Int { 12 }

    private let view: View
    private let conversation: ConversationID
    private let seq: Seq
    private var ahead: ArraySlice<StatePair> = []
    private var readAhead = 32
    /// The lookups that the last scan has served, or zero before the first.
    private var served = 0
    private var hasReachedEnd = false

    init(of message: MessageRecord, in view: View) {
        self.view = view
        conversation = message.conversation
        seq = message.seq
    }

    /// Call this in the order of the table: by user ID, and `delivered` before `read`.
    mutating func next(_ status: ReceiptStatus, of member: ConversationMember) -> Timestamp? {
        let (watermark, movedAt, isPrivate) =
            status == .read
            ? (member.read, member.readAt, member.isReadPrivate)
            : (member.delivered, member.deliveredAt, member.isDeliveredPrivate)
        guard watermark >= seq else { return nil }
        // The member's row has the time of its latest receipt. A watermark before `joinedSeq` is not from a receipt.
        if watermark == seq, seq >= member.joinedSeq, !isPrivate { return movedAt }
        return first(in: Tables.receiptTimes(conversation, member.user, status, from: seq))
            .map { view.decoded($0) }
    }

    private mutating func first(in range: KeyRange) -> StatePair? {
        ahead = ahead.drop { $0.key.lexicographicallyPrecedes(range.lower) }
        if ahead.isEmpty, !hasReachedEnd { scan(from: range.lower) }
        served += 1
        return ahead.first.flatMap { range.contains($0.key) ? $0 : nil }
    }

    private mutating func scan(from key: [UInt8]) {
        if served > 0 {
            let wanted = (served - 1) * Self.rowsPerScan >= readAhead ? readAhead * 2 : readAhead / 2
            readAhead = min(max(wanted, Self.readAheadRange.lowerBound), Self.readAheadRange.upperBound)
        }
        let rest = KeyRange(lower: key, upper: Tables.receiptTimes(conversation).upper)
        ahead = view.pairs(in: rest, limit: readAhead)[...]
        hasReachedEnd = ahead.count < readAhead
        served = 0
    }
}
