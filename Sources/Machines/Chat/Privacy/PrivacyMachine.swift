import Model
import Vocabulary

/// Runs on a partition's leader. Proposes changes to its users' settings and blocks, and copies them to the
/// users' direct conversations. Copies are idempotent and may arrive in any order. Pending copies are stored,
/// so a new leader resumes them.
package struct PrivacyMachine: Sendable {
    /// The response to a block waits at most this long for the conversation to commit its copy. The block is
    /// durable either way.
    package static let blockResponseMilliseconds: UInt64 = 3_000
    /// The most copies of privacy settings in flight to conversations.
    private let copiesMax: Int
    /// How many rows a `Walk`, or the scan of a new leader, reads in one step.
    private let page: Int

    private let blocksMax: Int
    private var copies: [Target: Copy] = [:]
    private var walks: [UserID: Walk] = [:]
    /// The key of the next stored copy that the previous leader may have left; `nil` once all are read.
    private var resumeKey: [UInt8]?
    private var unrecordedDeliveries: [FlagsMark] = []
    private var blocks: [Target: [WaitingBlock]] = [:]

    private struct Target: Hashable, Comparable, Sendable {
        var user: UserID
        var conversation: ConversationID
        static func < (a: Self, b: Self) -> Bool { (a.user, a.conversation) < (b.user, b.conversation) }
    }

    private struct Copy: Sendable {
        var peer: UserID
        /// The conversation needs this version or a later one.
        var version: UInt64
        var dueAt: Tick = .zero
        var attempts: UInt64 = 0
    }

    /// A scan that queues a copy of a user's privacy flags for each of their direct conversations.
    private struct Walk: Sendable {
        var version: UInt64
        var after: ConversationID?
        var isRead = false
    }

    private struct WaitingBlock: Sendable {
        var token: UInt64
        var result: OperationResponse
        var until: Tick
    }

    package init(limits: Limits) {
        blocksMax = limits.blocksMax
        (copiesMax, page) = (limits.sizes.privacyCopies, limits.sizes.privacyPage)
    }

    package var isQuiet: Bool {
        !hasCopies && unrecordedDeliveries.isEmpty && blocks.isEmpty
    }

    /// Call on becoming the leader. Resumes the copies that the previous leader may not have delivered.
    package mutating func started<View: StateView>(_ reader: ChatReader<View>) {
        resumeKey = Tables.allFlagsDue.lower
        continueResuming(reader)
    }

    private mutating func continueResuming<View: StateView>(_ reader: ChatReader<View>) {
        guard let key = resumeKey, copies.count < copiesMax else { return }
        let due = reader.flagsDue(in: Tables.allFlagsDue.from(key), limit: page)
        resumeKey =
            due.count < page
            ? nil : due.last.map { Tables.flagsDue($0.mark.user, $0.mark.conversation) + [0] }
        // An erased user has no settings to copy, and the erasure removes these rows.
        enqueue(due.filter { !reader.isErased($0.mark.user) })
    }

    /// Call before `applied`. A repeated block must wait for its copy, even if the scan has not reached that yet.
    mutating func resumeIfNeeded<View: StateView>(for command: PrivacyCommand, reader: ChatReader<View>) {
        guard resumeKey != nil, case .block(let block) = command, !reader.isErased(block.user) else { return }
        let key = Tables.flagsDue(block.user, .direct(between: block.user, and: block.peer))
        enqueue(reader.flagsDue(in: KeyRange(prefix: key), limit: 1))
    }

    package mutating func propose(
        _ token: UInt64, _ change: PrivacyChange, of user: UserID, now: Moment
    ) -> [ChatDirective] {
        let command: PrivacyCommand
        switch change {
        case .settings(let change): command = .change(user, change)
        case .block(let peer, let isBlocked):
            command = .block(
                BlockCommand(
                    user: user, peer: peer, isBlocked: isBlocked, blocksMax: blocksMax, at: now.wall))
        }
        return [.propose(.privacy(command), for: [token])]
    }

    /// Queues the copies for an applied change, and responds unless it is a block that must wait for its
    /// copy.
    ///
    /// - Parameters:
    ///   - token: the waiting request.
    ///   - pending: the user's uncommitted inbox rows, whose conversations need a copy too.
    package mutating func applied(
        _ outcome: PrivacyOutcome, for token: UInt64?, pending: [InboxRow], now: Moment
    ) -> [ChatDirective] {
        if let due = outcome.due {
            enqueue(due)
            if due.peer == nil { enqueue(due.mark, pending: pending) }
        }
        guard let token else { return [] }
        let result: OperationResponse
        switch outcome.result {
        case .failure(let refusal): return [.respond(token, .refused(refusal))]
        case .success(let settings): result = .privacy(.settings(settings))
        }
        if case .block(let block) = outcome.command {
            let place = Target(
                user: block.user, conversation: .direct(between: block.user, and: block.peer))
            if copies[place] != nil {
                let until = now.tick + Self.blockResponseMilliseconds
                blocks[place, default: []].append(WaitingBlock(token: token, result: result, until: until))
                return []
            }
        }
        return [.respond(token, result)]
    }

    /// Call if a command could not be proposed.
    package mutating func refused(_ command: PrivacyCommand) {
        if case .flagsDelivered(let marks) = command { unrecordedDeliveries += marks }
    }

    package mutating func enqueue(_ due: [FlagsDue]) {
        for due in due { enqueue(due) }
    }

    private mutating func enqueue(_ mark: FlagsMark, pending: [InboxRow]) {
        for row in pending where row.kind == .direct {
            guard let peer = row.peer else { continue }
            let one = FlagsMark(user: mark.user, conversation: row.conversation, version: mark.version)
            enqueue(FlagsDue(mark: one, peer: peer))
        }
    }

    private mutating func enqueue(_ due: FlagsDue) {
        let mark = due.mark
        guard let conversation = mark.conversation, let peer = due.peer else {
            walks[mark.user] = Walk(version: mark.version)
            return
        }
        let place = Target(user: mark.user, conversation: conversation)
        copies[place] = Copy(peer: peer, version: max(copies[place]?.version ?? 0, mark.version))
    }

    /// Copies the users' privacy flags to a direct conversation at its first message, so that it has them
    /// before any receipt. It does so even if read receipts are on, because an earlier copy, for example from
    /// a block, may say that they are off.
    package mutating func noteFirstMessage<View: StateView>(in item: FanoutItem, reader: ChatReader<View>) {
        guard item.kind == .direct, item.messages.first?.seq == Seq(1) else { return }
        for target in item.targets {
            guard let peer = item.peer(of: target.user),
                let version = reader.view.privacy(target.user)?.version
            else { continue }
            let place = Target(user: target.user, conversation: item.conversation)
            if copies[place] == nil { copies[place] = Copy(peer: peer, version: version) }
        }
    }

    /// Stops copying a deleted account's privacy settings, and responds to its waiting block requests.
    package mutating func forget(_ user: UserID) -> [ChatDirective] {
        walks[user] = nil
        copies = copies.filter { $0.key.user != user }
        let waiting = blocks.filter { $0.key.user == user }.sorted { $0.key < $1.key }
        for (place, _) in waiting { blocks[place] = nil }
        return waiting.flatMap { $0.value.map { .respond($0.token, $0.result) } }
    }

    package var hasCopies: Bool { !copies.isEmpty || !walks.isEmpty || resumeKey != nil }

    /// The privacy flag updates that are due to be sent to conversations, built from the current settings.
    package mutating func takeCopies<View: StateView>(
        now: Tick, reader: ChatReader<View>
    ) -> [MemberFlagsUpdate] {
        guard hasCopies else { return [] }
        continueResuming(reader)
        walk(reader)
        var updates: [MemberFlagsUpdate] = []
        for place in copies.keys.sorted() {
            guard var copy = copies[place], copy.dueAt <= now else { continue }
            copy.dueAt = now + (1_000 << min(copy.attempts, 3))
            copy.attempts += 1
            copies[place] = copy
            updates.append(
                MemberFlagsUpdate(
                    conversation: place.conversation, user: place.user,
                    flags: reader.flags(of: place.user, toward: copy.peer)))
        }
        return updates
    }

    private mutating func walk<View: StateView>(_ reader: ChatReader<View>) {
        // A walk may find no direct conversation, so the number of copies does not limit the rows.
        let unread = walks.filter { !$0.value.isRead }.keys.sorted().prefix(max(1, copiesMax / page))
        for user in unread where copies.count < copiesMax {
            guard var walk = walks[user] else { continue }
            let step = reader.directConversations(of: user, after: walk.after, limit: page)
            for (id, peer) in step.found {
                let place = Target(user: user, conversation: id)
                let version = max(copies[place]?.version ?? 0, walk.version)
                copies[place] = Copy(peer: peer, version: version)
            }
            walk.after = step.last
            walk.isRead = step.last == nil
            walks[user] = walk
        }
        endWalks()
    }

    /// Call when the conversations have committed these copies.
    package mutating func delivered(_ updates: [MemberFlagsUpdate]) -> [ChatDirective] {
        var directives: [ChatDirective] = []
        for update in updates {
            let place = Target(user: update.user, conversation: update.conversation)
            guard let copy = copies[place], update.flags.version >= copy.version else { continue }
            copies[place] = nil
            unrecordedDeliveries.append(
                FlagsMark(
                    user: update.user, conversation: update.conversation, version: update.flags.version))
            directives += (blocks.removeValue(forKey: place) ?? []).map { .respond($0.token, $0.result) }
        }
        endWalks()
        return directives
    }

    private mutating func endWalks() {
        let busy = Set(copies.keys.map(\.user))
        for (user, walk) in walks where walk.isRead && !busy.contains(user) {
            walks[user] = nil
            unrecordedDeliveries.append(FlagsMark(user: user, conversation: nil, version: walk.version))
        }
    }

    /// Commits which privacy copies were delivered, and responds to overdue block requests. Call once a
    /// second.
    package mutating func tick(now: Tick) -> [ChatDirective] {
        var directives: [ChatDirective] = []
        for (place, waiting) in blocks.sorted(by: { $0.key < $1.key }) {
            let late = waiting.filter { $0.until <= now }
            guard !late.isEmpty else { continue }
            directives += late.map { .respond($0.token, $0.result) }
            let rest = waiting.filter { $0.until > now }
            blocks[place] = rest.isEmpty ? nil : rest
        }
        if !unrecordedDeliveries.isEmpty {
            let marks = unrecordedDeliveries.sorted {
                ($0.user, $0.conversation ?? .zero, $0.version) < (
                    $1.user, $1.conversation ?? .zero, $1.version
                )
            }
            unrecordedDeliveries = []
            directives.append(.propose(.privacy(.flagsDelivered(marks))))
        }
        return directives
    }
}

extension ConversationID {
    static let zero = ConversationID(high: 0, low: 0)
}

extension Sizes {
    fileprivate var privacyCopies: Int { size(256) }
    var privacyPage: Int { size(64) }
}
