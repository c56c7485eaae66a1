/// A member's seqs in a conversation, as the server claims them.
package struct MemberRange: Sendable, Equatable {
    package var firstSeq: Int
    package var joinedSeq: Int
    package var deliveredSeq: Int

    package init(firstSeq: Int, joinedSeq: Int, deliveredSeq: Int) {
        self.firstSeq = firstSeq
        self.joinedSeq = joinedSeq
        self.deliveredSeq = deliveredSeq
    }

    /// Reads the three fields of a view or a note.
    package init?(json: JSON) {
        guard let first = json["first_seq"].count, let joined = json["joined_seq"].count,
            let delivered = json["delivered_seq"].count
        else { return nil }
        self.init(firstSeq: first, joinedSeq: joined, deliveredSeq: delivered)
    }

    package var json: JSON {
        ["first_seq": JSON(firstSeq), "joined_seq": JSON(joinedSeq), "delivered_seq": JSON(deliveredSeq)]
    }

    func isUndelivered(_ seq: Int) -> Bool { seq > joinedSeq && seq > deliveredSeq }
}

/// The messages of other users in one conversation whose keys this device does not have.
package struct MissingKeys: Sendable, Equatable {
    private static let limit = 50_000

    struct Entry: Sendable, Equatable {
        var sender: String
        /// The server's time when the key was first sought.
        var since: Int
    }

    private(set) var entries: [Int: Entry] = [:]

    package init() {}

    package init?(json: JSON) {
        guard let rows = json.array else { return nil }
        for row in rows {
            guard let seq = row[0].count, let sender = row[1].text, let since = row[2].count else {
                return nil
            }
            entries[seq] = Entry(sender: sender, since: since)
        }
    }

    package var json: JSON {
        .array(
            entries.sorted { $0.key < $1.key }.map { seq, entry in
                JSON(row: [JSON(seq), .string(entry.sender), JSON(entry.since)])
            })
    }

    /// The messages to open again when new keys have arrived.
    package var seqs: [Int] { entries.keys.sorted() }

    /// Call this for a message whose key was not found, also on a locked device. Do not call it for one that is
    /// invalid or gone. At 50,000 entries, only the lowest half of the undelivered ones stay, as they limit receipts.
    package mutating func insert(seq: Int, sender: String, me: String, range: MemberRange, serverTime: Int) {
        guard sender != me, IDs.isUser(sender), entries[seq] == nil else { return }
        if entries.count >= Self.limit {
            let kept = Set(seqs.filter(range.isUndelivered).prefix(Self.limit / 2))
            entries = entries.filter { kept.contains($0.key) }
        }
        entries[seq] = Entry(sender: sender, since: serverTime)
    }

    /// Call this when the message's key has arrived, or the message is gone.
    package mutating func remove(seq: Int) { entries[seq] = nil }

    /// Call this with the seq of the frame `restored`.
    package mutating func removeAll(after seq: Int) { entries = entries.filter { $0.key <= seq } }

    /// The highest seq that a `delivered` or `read` receipt may name, or nil if any. Call this before each receipt.
    /// `canAnswer` is false only for a user who is known to be no member, or not admitted.
    package func receiptLimit(range: MemberRange, serverTime: Int, canAnswer: (String) -> Bool) -> Int? {
        let holding = entries.filter { seq, entry in
            range.isUndelivered(seq)
                && abs(Milliseconds.between(entry.since, and: serverTime)) <= 30 * Milliseconds.day
                && canAnswer(entry.sender)
        }
        return holding.keys.min().map { $0 - 1 }
    }
}
