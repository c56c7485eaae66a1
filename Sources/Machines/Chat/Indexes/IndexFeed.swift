import Model
import Vocabulary

/// Runs on a partition's leader, and delivers its queued index changes to the partitions that store them.
///
/// Each target has one delivery in flight, which begins with its oldest undelivered change. The response to a
/// request that has queued changes waits for their delivery, so that a search finds what was just written. A
/// push registration succeeds only once its claim is delivered, so that the later of two successful
/// registrations keeps the token.
struct IndexFeed: Sendable {
    private struct HeldResponse: Sendable {
        var reply: ChatDirective
        var position: IndexPosition
        var until: Tick
    }

    /// The most changes in memory.
    private let windowMax: Int
    /// The longest that a response waits for a delivery, for example to a target without a leader.
    private static let holdMilliseconds: UInt64 = 500
    /// A push registration fails after this time, which is shorter than the router's retry timeout.
    private static let claimMilliseconds: UInt64 = 1_500
    /// The most undelivered push token claims of one device, whose retries would otherwise fill `window`.
    private static let claimsMax = 8
    private static let retryMilliseconds: UInt64 = 1_000
    private static let timeoutMilliseconds: UInt64 = 15_000

    private let partition: PartitionID
    private let partitionCount: Int
    /// Read from the queue and not yet delivered, in order.
    private var window: [(target: PartitionID, change: IndexChange)] = []
    /// The last change that was read, and the last one that was queued.
    private var read = IndexPosition.zero
    private var queued = IndexPosition.zero
    private var queuedAt: Tick?
    /// When each target may get its next delivery.
    private var busy: [PartitionID: Tick] = [:]
    /// Whether the stored queue may still contain delivered changes, which must be removed.
    private var needsTrim = false
    private var held: [HeldResponse] = []
    private var claims: [(token: UInt64, position: IndexPosition, until: Tick)] = []

    init(partition: PartitionID, partitionCount: Int, sizes: Sizes) {
        windowMax = sizes.indexWindow
        self.partition = partition
        self.partitionCount = partitionCount
    }

    var isQuiet: Bool { window.isEmpty && read >= queued && !needsTrim && held.isEmpty && claims.isEmpty }

    private var firstUndelivered: IndexPosition { window.first?.change.position ?? read.next }

    mutating func started<View: StateView>(_ reader: ChatReader<View>) {
        queued = reader.view.indexFeed?.last ?? .zero
        fill(reader)
    }

    func handle<View: StateView>(_ token: UInt64, _ command: IndexCommand, reader: ChatReader<View>)
        -> [ChatDirective]
    {
        if case .build(let generation) = command, let feed = reader.view.indexFeed,
            feed.last.generation >= generation
        {
            if feed.cursor == nil {
                return [.respond(token, feed.built < firstUndelivered ? .ok : .incomplete)]
            }
            // The index build pauses while deliveries lag behind the queue.
            if read < queued { return [.respond(token, .incomplete)] }
        }
        if command == .buildPushTokens {
            if reader.view.hasQueuedPushTokens { return [.respond(token, .ok)] }
            if read < queued { return [.respond(token, .incomplete)] }
        }
        return [.propose(.index(command), for: [token])]
    }

    /// Whether this device has too many undelivered claims of the push token to accept another.
    func hasTooManyClaims(for registration: PushRegistration, of device: DeviceID, user: UserID) -> Bool {
        guard window.count >= Self.claimsMax, let token = PushToken(registration) else { return false }
        let key = PushTokenRow.holder(token, user, device).key
        return window.count { $0.change.key == key } >= Self.claimsMax
    }

    /// Returns the other machines' directives that may run now, and holds back responses that must wait.
    mutating func applied<View: StateView>(
        _ outcome: CommandOutcome, for tokens: [UInt64], after directives: [ChatDirective], now: Tick,
        reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch outcome {
        case .message, .receipts, .fanoutProgressed, .inbox, .deviceAcks, .lastSeen, .pushed, .unreadCounted,
            .index(.delivered):
            // These outcomes are frequent, and never queue an index change.
            return directives
        case .index(.store(let changes, _)):
            let replies = tokens.map { ChatDirective.respond($0, .ok) }
            guard changes.contains(where: { $0.key.first == Tables.Table.pushTokens.rawValue }) else {
                return replies
            }
            // Storing a push token claim may have queued evictions of the token's former holders.
            readQueue(now, reader)
            return replies + takeDue(now)
        case .index(.build), .index(.buildPushTokens):
            return holdResponses(in: tokens.map { .respond($0, .incomplete) }, now: now, reader: reader)
        case .account(let outcome):
            guard let position = outcome.pushClaim else {
                return holdResponses(in: directives, now: now, reader: reader)
            }
            readQueue(now, reader)
            claims += tokens.map { ($0, position, now + Self.claimMilliseconds) }
            return directives.filter { if case .respond = $0 { false } else { true } } + takeDue(now)
        case .usersEnsured, .admin, .messageChanged:
            return holdResponses(in: directives, now: now, reader: reader)
        default:
            readQueue(now, reader)
            return directives
        }
    }

    private mutating func readQueue<View: StateView>(_ now: Tick, _ reader: ChatReader<View>) {
        guard let last = reader.view.indexFeed?.last, last > queued else { return }
        (queued, queuedAt) = (last, now)
        fill(reader)
    }

    private mutating func holdResponses<View: StateView>(
        in directives: [ChatDirective], now: Tick, reader: ChatReader<View>
    ) -> [ChatDirective] {
        readQueue(now, reader)
        // Hold every response if this tick queued changes: commands are applied in batches, so any may have
        // caused them.
        guard queuedAt == now, queued >= firstUndelivered else { return directives }
        var others: [ChatDirective] = []
        for directive in directives {
            if case .respond = directive {
                held.append(
                    HeldResponse(reply: directive, position: queued, until: now + Self.holdMilliseconds))
            } else {
                others.append(directive)
            }
        }
        return others + takeDue(now)
    }

    mutating func handleResponse(to delivery: IndexDelivery, result: OperationResponse, now: Tick)
        -> [ChatDirective]
    {
        guard result == .ok || Mutant.plants(.refusedIndexRowsDropped), let last = delivery.changes.last
        else {
            busy[delivery.target] = now + Self.retryMilliseconds
            return []
        }
        busy[delivery.target] = nil
        window.removeAll { $0.target == delivery.target && $0.change.position <= last.position }
        needsTrim = true
        return takeDue(now)
    }

    mutating func refused(_ command: Command) {
        if case .index(.delivered) = command { needsTrim = true }
    }

    mutating func tick<View: StateView>(now: Tick, reader: ChatReader<View>) -> [ChatDirective] {
        if isQuiet { return [] }
        fill(reader)
        defer { needsTrim = false }
        return takeDue(now) + (needsTrim ? [.propose(.index(.delivered(before: firstUndelivered)))] : [])
    }

    private mutating func fill<View: StateView>(_ reader: ChatReader<View>) {
        let room = windowMax - window.count
        guard read < queued, room > 0 else { return }
        var range = Tables.allIndexChanges
        if read > .zero { range.lower = Tables.indexChange(read.next) }
        let changes: [IndexChange] = reader.view.pairs(in: range, limit: room).map { reader.view.decoded($0) }
        window += changes.map { ($0.target(count: partitionCount), $0) }
        read = max(changes.last?.position ?? read, changes.count < room ? queued : read)
    }

    private mutating func takeDue(_ now: Tick) -> [ChatDirective] {
        let free = window.filter { busy[$0.target].map { $0 <= now } ?? true }
        var directives: [ChatDirective] = []
        for (target, entries) in Dictionary(grouping: free, by: \.target).sorted(by: { $0.key < $1.key }) {
            busy[target] = now + Self.timeoutMilliseconds
            directives.append(
                .feedIndex(IndexDelivery(source: partition, target: target, changes: entries.map(\.change))))
        }
        let due = held.prefix { $0.position < firstUndelivered || $0.until <= now }
        held.removeFirst(due.count)
        return directives + due.map(\.reply) + respondToClaims(now: now)
    }

    /// Responds to push registrations whose claim was delivered or has timed out. A claim does not wait for
    /// earlier changes to other partitions.
    private mutating func respondToClaims(now: Tick) -> [ChatDirective] {
        var replies: [ChatDirective] = []
        claims.removeAll { [read, window] claim in
            if claim.position <= read, !window.contains(where: { $0.change.position == claim.position }) {
                replies.append(.respond(claim.token, .account(.done)))
                return true
            }
            if claim.until <= now { replies.append(.respond(claim.token, .refused(.pushTokenUnconfirmed))) }
            return claim.until <= now
        }
        return replies
    }
}

/// A batch of index changes from one partition to another.
package struct IndexDelivery: Hashable, Sendable {
    var source: PartitionID
    var target: PartitionID
    var changes: [IndexChange]

    var operation: Operation { .index(target, .store(changes, from: source)) }
}

extension Sizes {
    fileprivate var indexWindow: Int { size(512, tiny: 1...16) }
}
