extension GroupState {
    private static let heldKeysLimit = 32

    /// Applies an event on a device of the user `me`. `GroupRecord` derives the events from the log.
    package mutating func apply(_ event: StateEvent, me: String) {
        var second = awaited?.state
        var keys = awaited?.keys ?? []
        awaited = nil
        if case .resolved(let isAccepted) = event {
            if isAccepted, let second { self = second }
            return
        }
        if case .commit(let commit) = event, let author = commit.author, author.isHeld,
            (second ?? self).mayDecide(author.user, me: me)
        {
            second = second ?? self
            let held = Decisions.UserKey(user: author.user, key: author.account ?? "")
            if !keys.contains(held), keys.count <= Self.heldKeysLimit {
                // At the limit, add an empty key instead. It can never be accepted, so the changes stay void.
                keys.append(keys.count < Self.heldKeysLimit ? held : .init(user: author.user, key: ""))
            }
        }
        step(event, in: .dropped, me: me)
        second?.step(event, in: .accepted, me: me)
        awaited = second.map { Awaited(keys: keys, state: $0) }
    }

    /// Also admits the peer of a direct conversation, and records the author's former keys in `pins`.
    mutating func apply(_ commit: CommitEvent, scope: GroupScope, pins: inout Pins) {
        if let author = commit.author, let account = author.account {
            if scope.isPeer(author.user) { include(peer: author.user) }
            pins.stated(formerKeys: commit.decisions?.formerKeys ?? [], signer: account, of: author.user)
        }
        apply(.commit(commit), me: scope.me)
    }

    private mutating func include(peer: String) {
        if !members.contains(peer) { members[peer] = 0 }
        guard let awaited else { return }
        var second = awaited.state
        second.include(peer: peer)
        self.awaited = Awaited(keys: awaited.keys, state: second)
    }

    private mutating func step(_ event: StateEvent, in branch: CommitEvent.Branch, me: String) {
        switch event {
        case .commit(let event): commit(event.seen(in: branch), me: me)
        case .entered(let event): enter(event)
        case .departed(let users, let isRemoved, let seq):
            guard users.contains(where: { isAdmitted($0, before: seq) || (isEvicted && $0 == me) }) else {
                return
            }
            if users.contains(me) { isEvicted = false }
            depart(users, isRemoved: isRemoved, seq: seq)
        case .restored(let seq): rewind(to: seq)
        case .readded(let users, let seq): readd(users, seq: seq ?? 0)
        case .abandoned(let seq):
            former[me] = nil
            members = OrderedMap(isEvicted ? [] : [(me, seq)])
            // Any of the members may have been removed.
            end(links)
        case .resolved: return
        }
        // A member who removes all others and then leaves must not make the group unusable.
        if isEvicted, members.isEmpty {
            former[me] = nil
            members[me] = 0
            returned = [me]
            isEvicted = false
        }
        applyLimits()
    }

    private mutating func applyLimits() {
        for user in admittedIn.keys(notIn: members) { admittedIn[user] = nil }
        former.keepLast(Self.membersLimit)
        unsigned = unsigned.unique().filter(members.contains)
        returned = returned.unique().filter(members.contains)
        rejoined = rejoined.unique().filter(members.contains)
        deadInvites = deadInvites.unique().suffix(1024)
        endedTags = endedTags.unique().suffix(128)
        revokedTags = revokedTags.unique().suffix(128)
    }

    private func isAdmitted(_ user: String, before seq: Int) -> Bool {
        members[user].map { $0 < seq } ?? false
    }

    private mutating func enter(_ event: EnteredEvent) {
        epoch = event.epoch
        for user in members.keys(notIn: admittedIn) { admittedIn[user] = Admission(epoch: epoch) }
        let known = Set(links.map(\.key))
        open(event.leafLinks.filter { members.contains($0.by) })
        // A joiner cannot tell whether an invite link found only in a leaf was revoked, so it assumes that it
        // was.
        if event.isJoining, removedAt != 0 || !revokedTags.isEmpty {
            end(links.filter { !known.contains($0.key) })
        }
        if event.hasNewKeys || (event.isBack && knowsOfEndings) { listedIn = 0 }
    }

    private var knowsOfEndings: Bool {
        !deadInvites.isEmpty || !revokedTags.isEmpty || former.values.contains(where: \.isRemoved)
    }

    private mutating func depart(_ users: [String], isRemoved: Bool, seq: Int) {
        for user in users where isAdmitted(user, before: seq) {
            members[user] = nil
            former[user] = Departure(isRemoved: isRemoved, at: at, reportedAt: seq)
            if isRemoved { end(links) }
        }
    }

    /// Records that these users were added again, so that a later commit's `keep` list can admit them.
    private mutating func readd(_ users: [String], seq: Int) {
        var oldestFirst = leftAt.keys[...]
        for user in users {
            if let departure = former[user], departure.at != 0, departure.reportedAt == 0 {
                if !leftAt.contains(user) { oldestFirst.append(user) }
                leftAt[user] = departure.at
                while oldestFirst.count > Self.membersLimit { leftAt[oldestFirst.removeFirst()] = nil }
            }
            former[user] = nil
            if isAdmitted(user, before: seq) { members[user] = seq }
        }
    }

    private mutating func rewind(to seq: Int) {
        for member in members.entries where member.value > seq { members[member.key] = seq }
        for user in former.entries where user.value.reportedAt > seq {
            former[user.key]?.reportedAt = max(seq, 1)
        }
    }
}
