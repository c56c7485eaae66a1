import Vocabulary

/// Paging over the seqs that a member can read, which have gaps between its periods of membership.
extension RangeSet<Seq> {
    var seqCount: Int { ranges.reduce(0) { $0 + $1.upperBound.distance(after: $1.lowerBound) } }
    var firstSeq: Seq? { ranges.first?.lowerBound }
    var lastSeq: Seq? { ranges.last?.upperBound.previous }

    func before(_ seq: Seq) -> Self { intersection(RangeSet(Seq.zero..<seq)) }
    func after(_ seq: Seq) -> Self { intersection(RangeSet(seq.next..<Seq(.max))) }

    /// At most `limit` seqs, half of them before `middle` if there are enough on both sides.
    func page(around middle: Seq, limit: Int) -> Self {
        var skipped = Swift.max(0, Swift.min(before(middle).seqCount - limit / 2, seqCount - limit))
        var wanted = limit
        var page = RangeSet()
        for range in ranges {
            let count = range.upperBound.distance(after: range.lowerBound)
            let taken = Swift.min(count - skipped, wanted)
            if taken > 0 {
                let first = range.lowerBound.advanced(by: skipped)
                page.insert(contentsOf: first..<first.advanced(by: taken))
                wanted -= taken
            }
            skipped = Swift.max(0, skipped - count)
        }
        return page
    }
}
