import Codec
import Model
import Vocabulary

/// How far a conversation has got with erasing a member. It is stored only between two steps.
struct MemberSweep: Hashable, Sendable {
    /// The key of the user's next deduplication row. These rows name all messages that the user has sent.
    var nextSent: [UInt8]?
    /// Every message from here on is checked, because the user may have sent it during the erasure.
    var nextSeq: Seq
}

extension MemberSweep: BinaryCodable {
    func write(into writer: inout ByteWriter) { writer.write(nextSent, nextSeq) }

    init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(nextSent: reader.read(), nextSeq: reader.read())
    }
}

extension StateTransaction {
    /// Removes the user's reports, and passes the messages that the user has sent or marked to `visit`, at most
    /// `limit` in all. Returns whether nothing is left.
    mutating func sweepMember(
        _ request: EraseMemberRequest, _ conversation: ConversationRecord, limit: Int,
        _ visit: (inout Self, Seq) -> Void
    ) -> Bool {
        let (id, user) = (request.conversation, request.user)
        let key = Tables.memberSweep(id, user)
        let stored: MemberSweep? = record(key)
        // While the index of marks is being built, any message may have one of the user's.
        var progress =
            stored
            ?? (areMarksIndexed
                ? MemberSweep(nextSent: [], nextSeq: conversation.head.next)
                : MemberSweep(nextSent: nil, nextSeq: Seq(1)))
        var left = limit - removeReports(of: user, in: id, limit: limit)
        if let cursor = progress.nextSent, left > 0 {
            progress.nextSent = sweep([Tables.dedup(id, of: user)], from: cursor, limit: left) {
                state, pair in
                let sent: DedupRecord = state.decoded(pair)
                visit(&state, sent.seq)
                left -= 1
                return 1
            }
        }
        progress.nextSeq = max(progress.nextSeq, conversation.gone.next)
        while left > 0, progress.nextSeq <= conversation.head {
            visit(&self, progress.nextSeq)
            progress.nextSeq = progress.nextSeq.next
            left -= 1
        }
        let marks = Tables.marks(in: id, by: user)
        for pair in left > 0 ? pairs(in: marks, limit: left) : [] {
            if let seq = Tables.seq(atEndOf: Array(pair.key.prefix(marks.lower.count + 8))) {
                visit(&self, seq)
            }
            remove(pair.key)
            left -= 1
        }
        if left <= 0 { set(key, progress.encoded()) } else if stored != nil { remove(key) }
        return left > 0
    }
}
