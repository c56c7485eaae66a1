import Vocabulary

/// Divides a node's bytes for clients among claims, and decides who waits and who is closed (rule B5).
///
/// A claim covers one buffer or one page that is being read. It is known here only while it has bytes or waits for
/// some. The shell calls `relieve` regularly while `isShort`.
package struct ByteBudget: Sendable {
    package struct Holder: Hashable, Sendable {
        package let id: UInt64
        /// `nil` for a backend, which has no share of its own.
        package let user: UserID?

        package init(id: UInt64, user: UserID?) {
            self.id = id
            self.user = user
        }
    }

    /// The purpose of a claim's bytes, which determines what happens if it stalls during a shortage.
    package enum Use: Sendable {
        /// A body or frame that the client is still sending. Its connection is closed.
        case input
        /// Bytes that the client has not read. Its connection is closed.
        case output
        /// Room for a page that is being read. The room is taken back, so that a partition without a leader does not
        /// block the others.
        case page
        /// Bytes that the node itself is working on. They stay.
        case work
    }

    package enum Shortage: Sendable { case user, node }

    package enum Admission: Sendable {
        case granted
        /// A `grant` follows.
        case waiting
        /// The user is sending more than their share at once.
        case refused
    }

    package enum Directive: Hashable, Sendable {
        /// Tell a waiting claim that it has its bytes.
        case grant(UInt64)
        /// Close the claim's connection. Its bytes already count as free.
        case evict(UInt64, user: UserID?, bytes: Int)
    }

    private struct Entry {
        let holder: Holder
        var use: Use
        var progressedAt: Tick
        var bytes = 0
        /// The size that the claim waits for.
        var wanted: Int?
    }

    private struct Share: Equatable {
        var bytes = 0
        var inputBytes = 0
        var waiters = 0
    }

    /// A claim has stalled after this long without progress.
    package static let stallMilliseconds: UInt64 = 2_000

    package private(set) var bytes = 0
    private let bytesMax: Int
    private let userBytesMax: Int
    private var entries: [UInt64: Entry] = [:]
    private var shares: [UserID: Share] = [:]
    /// The waiting claims, oldest first.
    private var queue: [UInt64] = []
    private var takesNewest = false

    package init(limits: Limits) {
        bytesMax = limits.clientBytesInFlightMax
        userBytesMax = limits.userBytesInFlightMax
    }

    package var isShort: Bool { !queue.isEmpty || bytes > bytesMax }

    package func contains(_ id: UInt64) -> Bool { entries[id] != nil }
    package func bytes(of id: UInt64) -> Int { entries[id]?.bytes ?? 0 }

    // MARK: - Claims

    /// Sets a claim's size if there is room, and otherwise changes nothing.
    package mutating func resize(
        _ holder: Holder, to size: Int, for use: Use, now: Tick, out: inout [Directive]
    ) -> Shortage? {
        if let shortage = shortage(of: holder, at: size) { return shortage }
        set(holder, to: size, for: use, now: now, out: &out)
        return nil
    }

    /// Sets a claim's size now, or once there is room. A claim that fits does not queue behind larger ones.
    package mutating func request(
        _ holder: Holder, _ size: Int, for use: Use, now: Tick, out: inout [Directive]
    ) -> Admission {
        var entry = entries[holder.id] ?? Entry(holder: holder, use: use, progressedAt: now)
        if use == .input, let user = holder.user {
            let others = (shares[user]?.inputBytes ?? 0) - Self.share(of: entry).inputBytes
            if others > 0, others + size > userBytesMax { return .refused }
        }
        if resize(holder, to: size, for: use, now: now, out: &out) == nil { return .granted }
        if entry.wanted == nil { queue.append(holder.id) }
        (entry.use, entry.wanted) = (use, size)
        store(entry, as: holder.id)
        return .waiting
    }

    /// Records bytes that are in memory already, even beyond a limit. A size of zero ends the claim.
    package mutating func set(_ holder: Holder, to size: Int, for use: Use, now: Tick, out: inout [Directive])
    {
        let old = entries[holder.id]
        if old?.wanted != nil { queue.removeAll { $0 == holder.id } }
        let progressedAt = old?.use == use ? old?.progressedAt : nil
        let entry = Entry(holder: holder, use: use, progressedAt: progressedAt ?? now, bytes: size)
        store(size > 0 ? entry : nil, as: holder.id)
        if let old, size < old.bytes || old.wanted != nil { admit(now: now, out: &out) }
    }

    /// Turns the room of finished pages into unread output, in one step, so that nobody else is given it meanwhile.
    ///
    /// - Returns: false if a limit is exceeded now. The connection must then produce no more output.
    package mutating func holdOutput(
        _ holder: Holder, _ size: Int, replacing pages: [UInt64] = [], now: Tick, out: inout [Directive]
    ) -> Bool {
        for page in pages { store(nil, as: page) }
        set(holder, to: size, for: .output, now: now, out: &out)
        if !pages.isEmpty { admit(now: now, out: &out) }
        return size == 0 || bytes <= bytesMax && share(of: holder).bytes <= userBytesMax
    }

    package mutating func progressed(_ id: UInt64, now: Tick) { entries[id]?.progressedAt = now }

    /// Ends stalled claims, the longest stalled first, until nobody waits for their bytes.
    package mutating func relieve(now: Tick, out: inout [Directive]) {
        var isNodeShort = admit(now: now, out: &out)
        let candidates = entries.values.filter { Self.hasStalled($0, now: now) }
            .sorted { ($0.progressedAt, $0.holder.id) < ($1.progressedAt, $1.holder.id) }
        for holder in candidates.map(\.holder) {
            // The claim may have been granted more bytes in this loop.
            guard let entry = entries[holder.id], Self.hasStalled(entry, now: now),
                isNodeShort || bytes > bytesMax || share(of: holder).waiters > (entry.wanted == nil ? 0 : 1)
            else { continue }
            if entry.wanted != nil { queue.removeAll { $0 == holder.id } }
            store(nil, as: holder.id)
            if entry.use != .page { out.append(.evict(holder.id, user: holder.user, bytes: entry.bytes)) }
            isNodeShort = admit(now: now, out: &out)
        }
    }

    // MARK: - Rules

    private static func hasStalled(_ entry: Entry, now: Tick) -> Bool {
        entry.bytes > 0 && entry.use != .work && now.since(entry.progressedAt) >= stallMilliseconds
    }

    /// A claim that is alone always fits, so a small limit does not make a large page unreadable.
    private func shortage(of holder: Holder, at size: Int) -> Shortage? {
        let own = bytes(of: holder.id)
        guard size > own else { return nil }
        let userBytes = holder.user == nil ? 0 : share(of: holder).bytes - own + size
        if userBytes > size, userBytes > userBytesMax { return .user }
        // A user may not hold more than remains free, so some is always left for small claims of others.
        return bytes > own && bytes - own + size + userBytes > bytesMax ? .node : nil
    }

    /// Grants waiting claims from both ends of the queue in turn. So the oldest never starves, and a client that
    /// arrives after a crowd of stalled ones need not wait until all of those are closed.
    ///
    /// - Returns: whether a claim waits for the node's limit, and not only for its user's.
    @discardableResult private mutating func admit(now: Tick, out: inout [Directive]) -> Bool {
        var (skippedOld, skippedNew, isNodeShort) = (0, 0, false)
        while skippedOld + skippedNew < queue.count {
            let place = takesNewest ? queue.count - 1 - skippedNew : skippedOld
            guard var entry = entries[queue[place]], let wanted = entry.wanted else {
                preconditionFailure("claim \(queue[place]) is queued, but waits for nothing")
            }
            if let shortage = shortage(of: entry.holder, at: wanted) {
                isNodeShort = isNodeShort || shortage == .node
                // Only users who hold bytes already are passed over.
                if share(of: entry.holder).bytes == 0 { break }
                if takesNewest { skippedNew += 1 } else { skippedOld += 1 }
                continue
            }
            (entry.bytes, entry.wanted, entry.progressedAt) = (wanted, nil, now)
            store(entry, as: queue.remove(at: place))
            out.append(.grant(entry.holder.id))
            takesNewest.toggle()
        }
        return isNodeShort
    }

    // MARK: - Sums

    private func share(of holder: Holder) -> Share { holder.user.flatMap { shares[$0] } ?? Share() }

    private static func share(of entry: Entry?) -> Share {
        guard let entry else { return Share() }
        return Share(
            bytes: entry.bytes, inputBytes: entry.use == .input ? entry.bytes : 0,
            waiters: entry.wanted == nil ? 0 : 1)
    }

    private mutating func store(_ entry: Entry?, as id: UInt64) {
        let replaced = entries[id]
        entries[id] = entry
        let (old, new) = (Self.share(of: replaced), Self.share(of: entry))
        bytes += new.bytes - old.bytes
        guard let user = (entry ?? replaced)?.holder.user else { return }
        var share = shares[user] ?? Share()
        share.bytes += new.bytes - old.bytes
        share.inputBytes += new.inputBytes - old.inputBytes
        share.waiters += new.waiters - old.waiters
        shares[user] = share == Share() ? nil : share
    }
}
