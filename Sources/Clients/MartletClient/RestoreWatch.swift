/// Notices that the cluster was restored from a backup, after which sequence numbers belong to other messages.
///
/// The server reports what was lost in `restored` frames, if the connection has a cursor or names a restore number.
struct RestoreWatch {
    /// The highest restore count in this device's message IDs. It is sent if there is no cursor.
    private(set) var number: UInt16?
    /// True from a restore until the catch-up has said which messages are left.
    private(set) var holdsReceipts = false
    private var clusterID: String?
    private var mayBeRestored: Bool
    /// `number` at the time of the latest restore.
    private var numberBefore: UInt16?
    /// The last seq that survived the latest restore, by conversation.
    private var kept: [String: UInt64] = [:]

    /// - Parameter storedNumber: `number` of an earlier launch.
    init(storedNumber: UInt16?) {
        number = storedNumber
        mayBeRestored = storedNumber != nil
    }

    /// The lowest 14 bits of a message ID count the restores before the message.
    static func number(of messageID: String) -> UInt16? {
        guard messageID.utf8.count == 36 else { return nil }
        return UInt16(messageID.suffix(4), radix: 16).map { $0 & 0x3FFF }
    }

    mutating func received(messageID: String) {
        if let new = Self.number(of: messageID) { number = max(number ?? 0, new) }
    }

    /// Only initializes `number`. Raising it before the `restored` frames arrive could hide a restore.
    mutating func sent(messageID: String) { number = number ?? Self.number(of: messageID) }

    /// Returns true if the cluster was restored since the previous connection.
    mutating func welcomed(clusterID new: String?) -> Bool {
        guard let new, new != clusterID else { return false }
        defer { clusterID = new }
        mayBeRestored = mayBeRestored || clusterID != nil || number != nil
        guard clusterID != nil else { return false }
        (holdsReceipts, numberBefore, kept) = (true, number, [:])
        return true
    }

    /// Records a `restored` frame. Returns false for a restore from before this client first connected, which
    /// has lost nothing that the client has seen.
    mutating func restored(_ conversationID: String, upTo seq: UInt64, hasCursor: Bool) -> Bool {
        guard hasCursor || mayBeRestored || number == nil else { return false }
        kept[conversationID] = seq
        return true
    }

    mutating func caughtUp() { holdsReceipts = false }

    /// The seq to send in a receipt. For a message from before a restore, it is capped at the last surviving
    /// seq.
    func receiptSeq(_ seq: UInt64, in conversationID: String, messageID: String?) -> UInt64 {
        guard let numberBefore, let last = kept[conversationID],
            let number = messageID.flatMap(Self.number(of:)),
            number <= numberBefore
        else { return seq }
        return min(seq, last)
    }
}
