import Codec
import Model
import Vocabulary

extension Tables {
    static func receiptTime(
        _ conversation: ConversationID, _ user: UserID, _ status: ReceiptStatus, _ watermark: Seq
    ) -> [UInt8] {
        var writer = start(.receiptTimes, user.text.utf8.count + 26)
        writer.identity(conversation)
        writer.raw(user.text.utf8)
        writer.u8(0)
        writer.u8(status == .read ? 1 : 0)
        writer.u64BigEndian(watermark.raw)
        return writer.bytes
    }

    static func receiptTimes(_ conversation: ConversationID) -> KeyRange {
        KeyRange(prefix: key(.receiptTimes, conversation))
    }

    /// Receipts at or after `seq`. The first one tells when the user had received or read the message.
    static func receiptTimes(
        _ conversation: ConversationID, _ user: UserID, _ status: ReceiptStatus, from seq: Seq
    ) -> KeyRange {
        KeyRange(
            lower: receiptTime(conversation, user, status, seq),
            upper: receiptTime(conversation, user, status, Seq(.max)))
    }
}
