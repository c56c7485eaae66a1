import PeerProtocol
import Vocabulary

/// The snapshots that one shard receives, at most one for each group (rule R5). It does no I/O: its shell
/// stores the rows and reports back.
///
/// Senders wait for acknowledgements, so the inbox bounds its memory by withholding them: from all transfers
/// while the disk lags, and otherwise from all except a few active ones.
package struct SnapshotInbox {
    /// Identifies the new generation of a group's state that an incoming snapshot is written to.
    package struct Copy: Hashable, Sendable {
        package var group: RaftGroupID
        package var generation: UInt32

        package init(group: RaftGroupID, generation: UInt32) {
            self.group = group
            self.generation = generation
        }
    }

    /// Whether this node needs an offered snapshot.
    package enum Need: Sendable {
        /// `inUse` lists the generations that the replica already has in the store.
        case needed(inUse: [UInt32])
        case alreadyHere
        case refused
    }

    package enum Directive: Hashable, Sendable {
        case send(SnapshotFrame, to: NodeID)
        case open(Copy, from: NodeID)
        /// Add the chunk, then call `stored`.
        case store(SnapshotContent, bytes: Int, Copy)
        /// All rows have arrived. Make them durable with this applied index, then call `takeDurable`.
        case seal(Copy, applied: LogIndex)
        case discard(Copy)
    }

    private struct Entry {
        var receiver: SnapshotReceiver
        var acknowledged: UInt32 = 0
    }

    private struct Source: Hashable {
        var node: NodeID
        var transfer: UInt64
    }

    package static let activeMax = 4
    package static let unstoredBytesMax = 4 << 20
    /// An active transfer that is silent for this long yields to a waiting one.
    private static let silenceMilliseconds: UInt64 = 3_000

    private var entries: [RaftGroupID: Entry] = [:]
    private var groups: [Source: RaftGroupID] = [:]
    /// The incomplete transfers that get acknowledgements. `waiting` has the others, in order of arrival.
    private var active: [RaftGroupID] = []
    private var waiting: [RaftGroupID] = []
    private var unstoredBytes = 0
    private var isDiskFull = false
    private var isClosed = false
    private let unpack: @Sendable (PackedRows) -> [StatePair]?
    private var directives: [Directive] = []

    /// - Parameter unpack: decompresses rows; `nil` if they are damaged.
    package init(unpack: @escaping @Sendable (PackedRows) -> [StatePair]?) { self.unpack = unpack }

    package mutating func takeDirectives() -> [Directive] { exchange(&directives, with: []) }

    /// Handles a frame from a sender. Ignores the kinds that receivers send.
    package mutating func receive(
        _ frame: SnapshotFrame, from node: NodeID, now: Tick, need: (SnapshotOffer) -> Need
    ) {
        guard !isClosed else { return }
        switch frame {
        case .offer(let offer, let logStart):
            if case .needed = need(offer), let copy = copy(of: offer.group, notBefore: logStart, now: now) {
                let response = SnapshotFrame.inProgress(
                    transfer: offer.transfer, index: copy.point.lastIncludedIndex,
                    bytes: UInt64(copy.receivedBytes))
                return directives.append(.send(response, to: node))
            }
            begin(offer, from: node, need: need(offer), now: now)
        case .table(let transfer, _, let number, let piece):
            take(
                .table(piece), number: number, of: Source(node: node, transfer: transfer),
                now: now)
        case .packed(let transfer, _, let number, let rows):
            let source = Source(node: node, transfer: transfer)
            take(unpack(rows).map { .rows($0) }, number: number, of: source, now: now)
        case .end(let transfer, let chunks, let digest):
            end(Source(node: node, transfer: transfer), chunks: chunks, digest: digest)
        case .query(let offer, let attempt, let chunks, let hasEnded):
            guard groups[Source(node: node, transfer: offer.transfer)] == offer.group else {
                if !isDiskFull { decline(offer, from: node, need: need(offer)) }
                return
            }
            respondToQuery(offer.group, attempt: attempt, chunks: chunks, hasEnded: hasEnded, now: now)
        case .progress, .rewind, .finished, .inProgress: return
        }
        acknowledge(now: now)
    }

    /// Call this when a `store` directive has finished, even if its copy was discarded meanwhile.
    package mutating func stored(bytes: Int, now: Tick) {
        unstoredBytes -= bytes
        acknowledge(now: now)
    }

    /// Call this if the rows could not be written. The sender then starts over.
    package mutating func failed(_ copy: Copy) {
        if entries[copy.group]?.receiver.generation == copy.generation { fail(copy.group) }
    }

    /// Ends a transfer whose generation is durable, and responds to its sender.
    ///
    /// - Parameter isNeeded: false if the replica has caught up from the log meanwhile.
    /// - Returns: the transfer, if the caller must install its generation.
    package mutating func takeDurable(_ copy: Copy, isNeeded: (SnapshotPoint) -> Bool) -> SnapshotReceiver? {
        guard let receiver = entries[copy.group]?.receiver, receiver.generation == copy.generation else {
            return nil
        }
        send(.finished(transfer: receiver.transfer, installed: true), to: receiver)
        if isNeeded(receiver.point) { return remove(copy.group) }
        drop(copy.group)
        return nil
    }

    /// Discards the group's incoming snapshot, if there is one.
    package mutating func drop(_ group: RaftGroupID) {
        guard let receiver = remove(group) else { return }
        directives.append(.discard(Copy(group: group, generation: receiver.generation)))
    }

    /// While the disk is full, unfinished snapshots are deleted and offers are ignored, so senders retry.
    package mutating func setDiskFull(_ isFull: Bool) {
        isDiskFull = isFull
        if isFull { for group in active + waiting { drop(group) } }
    }

    /// Discards all snapshots, and accepts no more.
    package mutating func close() {
        isClosed = true
        for group in entries.keys.sorted() { drop(group) }
    }

    /// Call this once a second.
    package mutating func tick(now: Tick) {
        for (group, entry) in entries.sorted(by: { $0.key < $1.key }) {
            if entry.receiver.hasExpired(now: now) {
                drop(group)
            } else if entry.receiver.isComplete {
                // The sync may take a while, so keep the sender from timing out.
                let receiver = entry.receiver
                send(.progress(transfer: receiver.transfer, received: receiver.received), to: receiver)
            }
        }
        if waiting.contains(where: { !isSilent($0, now: now) }) {
            let silent = active.filter { isSilent($0, now: now) }
            active.removeAll(where: silent.contains)
            waiting += silent
        }
        acknowledge(now: now)
    }

    /// The group's incoming snapshot, if it is still usable and a log that starts at `logStart` can continue
    /// it.
    private func copy(of group: RaftGroupID, notBefore logStart: LogIndex, now: Tick) -> SnapshotReceiver? {
        guard let receiver = entries[group]?.receiver, receiver.point.lastIncludedIndex >= logStart,
            receiver.isComplete || !isSilent(group, now: now)
        else { return nil }
        return receiver
    }

    private mutating func begin(_ offer: SnapshotOffer, from node: NodeID, need: Need, now: Tick) {
        guard !isDiskFull else { return }
        guard case .needed(let inUse) = need, !inUse.contains(offer.generation),
            entries[offer.group]?.receiver.isComplete != true
        else {
            return decline(offer, from: node, need: need)
        }
        drop(offer.group)
        let source = Source(node: node, transfer: offer.transfer)
        // An earlier process of the sender may have used the same transfer ID.
        if let other = groups[source] { drop(other) }
        // This generation is new to the store, even after an abandoned copy. So the store can ingest whole
        // files without ordering them against earlier rows and deletions.
        let generation = offer.generation
        entries[offer.group] = Entry(
            receiver: SnapshotReceiver(
                transfer: offer.transfer, from: node, generation: generation, point: offer.point, now: now))
        groups[source] = offer.group
        waiting.append(offer.group)
        directives.append(.open(Copy(group: offer.group, generation: generation), from: node))
    }

    private mutating func decline(_ offer: SnapshotOffer, from node: NodeID, need: Need) {
        let isHere = if case .alreadyHere = need { true } else { false }
        directives.append(.send(.finished(transfer: offer.transfer, installed: isHere), to: node))
    }

    private mutating func take(
        _ content: SnapshotContent?, number: UInt32, of source: Source, now: Tick
    ) {
        guard let group = groups[source], var receiver = entries[group]?.receiver, !receiver.isComplete else {
            return
        }
        let before = receiver.receivedBytes
        let verdict = receiver.take(content, number: number, now: now)
        entries[group]?.receiver = receiver
        if verdict == .fail { fail(group) }
        guard verdict == .accept, let content else { return }
        let bytes = receiver.receivedBytes - before
        unstoredBytes += bytes
        directives.append(.store(content, bytes: bytes, Copy(group: group, generation: receiver.generation)))
    }

    private mutating func end(_ source: Source, chunks: UInt32, digest: StateDigest) {
        guard let group = groups[source], let receiver = entries[group]?.receiver, !receiver.isComplete else {
            return
        }
        switch receiver.verifyEnd(chunks: chunks, digest: digest) {
        case .ignore: break
        case .fail: fail(group)
        case .accept:
            entries[group]?.receiver.isComplete = true
            dequeue(group)
            directives.append(
                .seal(
                    Copy(group: group, generation: receiver.generation),
                    applied: receiver.point.lastIncludedIndex))
        }
    }

    private mutating func respondToQuery(
        _ group: RaftGroupID, attempt: UInt32, chunks: UInt32, hasEnded: Bool, now: Tick
    ) {
        guard var entry = entries[group] else { return }
        var response = entry.receiver.respondToQuery(
            attempt: attempt, chunks: chunks, hasEnded: hasEnded, now: now)
        if entry.receiver.isComplete || active.contains(group) && unstoredBytes < Self.unstoredBytesMax {
            entry.acknowledged = entry.receiver.received
        } else {
            response = .progress(transfer: entry.receiver.transfer, received: entry.acknowledged)
        }
        entries[group] = entry
        send(response, to: entry.receiver)
    }

    private mutating func acknowledge(now: Tick) {
        while active.count < Self.activeMax, !waiting.isEmpty {
            active.append(waiting.remove(at: waiting.firstIndex { !isSilent($0, now: now) } ?? 0))
        }
        guard unstoredBytes < Self.unstoredBytesMax else { return }
        for group in active {
            guard let entry = entries[group], entry.acknowledged < entry.receiver.received else { continue }
            let receiver = entry.receiver
            entries[group]?.acknowledged = receiver.received
            send(.progress(transfer: receiver.transfer, received: receiver.received), to: receiver)
        }
    }

    private func isSilent(_ group: RaftGroupID, now: Tick) -> Bool {
        entries[group].map { now.since($0.receiver.lastContact) >= Self.silenceMilliseconds } ?? true
    }

    private mutating func fail(_ group: RaftGroupID) {
        guard let receiver = entries[group]?.receiver else { return }
        send(.finished(transfer: receiver.transfer, installed: false), to: receiver)
        drop(group)
    }

    private mutating func remove(_ group: RaftGroupID) -> SnapshotReceiver? {
        guard let receiver = entries.removeValue(forKey: group)?.receiver else { return nil }
        groups[Source(node: receiver.from, transfer: receiver.transfer)] = nil
        dequeue(group)
        return receiver
    }

    private mutating func dequeue(_ group: RaftGroupID) {
        active.removeAll { $0 == group }
        waiting.removeAll { $0 == group }
    }

    private mutating func send(_ frame: SnapshotFrame, to receiver: SnapshotReceiver) {
        directives.append(.send(frame, to: receiver.from))
    }
}
