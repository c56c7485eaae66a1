/// Why a device cannot commit or send.
package enum GroupRefusal: Error, Equatable {
    /// The user is not a member, or the conversation is closed.
    case inactive
    /// The device does not have the secret of the account key that the directory lists.
    case locked
    /// The server is behind this device.
    case rollback
    /// The user must first accept or verify the keys of these users.
    case keysChanged([String])
    /// No member has admitted this user yet.
    case notAdmitted
    /// No known user gives the ID of this direct conversation.
    case unknownPeer
    case tooManyDevices
    /// The timer is not one of `Decisions.timers`.
    case unsupportedTimer
}

/// All that the rules remember about a conversation. Store it in one write with the MLS state.
///
/// To read the log, ask `handling` about each commit, and call `settle` at the end. To send, repeat `nextStep`.
/// Every throwing function that takes a `Trust` can throw `LookupNeeded`. Times are the device's, in milliseconds.
package struct GroupRecord: Sendable, Equatable, Codable {
    package let scope: GroupScope
    package internal(set) var state: GroupState?
    /// The roster of `epoch`.
    package internal(set) var roster: Roster?
    /// The latest epoch that the device has been in.
    package internal(set) var epoch: Epoch?
    package internal(set) var firstEpoch: Epoch?
    /// Whether the device still has the MLS group of `epoch`.
    package internal(set) var isInGroup = false
    package internal(set) var brokenGeneration: Int?
    package internal(set) var intents = Intents()
    /// Set it before posting a commit, and clear it after a refusal. When it becomes nil, drop the MLS commit too.
    package var pending: OwnCommit?
    /// The users with whom this user creates an encrypted group. Store them before that request.
    package var namedReaders: [String]?
    var holders = InviteHolders()
    var renewal = Renewal()
    var rollback: Rollback?

    package init(conversationID: String, me: String) {
        scope = GroupScope(conversationID: conversationID, me: me)
    }

    /// Whether a user's messages count. Those of anybody else have the doubt `not_admitted`.
    package func admits(_ user: String) -> Bool {
        user == scope.me || (scope.isDirect ? scope.isPeer(user) : state?.isReader(user) == true)
    }

    /// Call it after reading the log to its end, and after the user has decided on a key. The conversation takes
    /// the pins' keys, announces offers, and resolves held decisions.
    package mutating func settle(trust: inout Trust) {
        guard let before = state else { return }
        let held = before.awaited?.keys ?? []
        let users = [roster?.users.keys ?? [], before.members.keys, before.links.map(\.by), held.map(\.user)]
        for user in users.joined().unique() { trust.usePin(of: user) }
        let pins = trust.pins
        guard before.awaited != nil, held.allSatisfy({ pins[$0.user]?.offered == nil }) else { return }
        let isAccepted = held.allSatisfy {
            pins[$0.user]?.everPinned.contains($0.key) == true || pins.isDisowned($0.key, of: $0.user)
        }
        state?.apply(.resolved(isAccepted: isAccepted), me: scope.me)
        stateChanged(from: before, trust: &trust)
    }

    /// The server reports `left` or `removed`. Read the log first, and apply these in the order of their seqs.
    package mutating func departed(_ users: [String], isRemoved: Bool, seq: Int) {
        guard !scope.isDirect else { return }
        state?.apply(.departed(users: users.filter(IDs.isUser), isRemoved: isRemoved, seq: seq), me: scope.me)
    }

    /// The server has sent `restored`, and `lastSeq` is the last seq that remains.
    package mutating func restored(lastSeq: Int) { state?.apply(.restored(seq: lastSeq), me: scope.me) }

    /// Read the log first, and store the record before asking the server. The next commit carries the timer.
    /// Returns the earlier intents for `withdrawTimer`.
    @discardableResult
    package mutating func chooseTimer(_ timer: Int, now: Int) throws -> Intents {
        guard Decisions.timers.contains(timer) else { throw GroupRefusal.unsupportedTimer }
        let earlier = intents
        intents.timer = timer
        intents.timerAt = max(state?.time(after: now) ?? now, (earlier.timerAt ?? 0) + 1)
        return earlier
    }

    /// Call it only if the server has openly refused the timer.
    package mutating func withdrawTimer(restoring earlier: Intents) {
        (intents.timer, intents.timerAt) = (earlier.timer, earlier.timerAt)
    }

    /// The history setting that a group has when this user creates or encrypts it.
    package mutating func setFirstHistory(_ count: Int) {
        intents.history = min(max(count, 0), JSON.largestCount)
    }

    /// The state from which the device catches up. It is nil for a fresh device.
    var knownState: GroupState? { state ?? namedReaders.map { .founded([scope.me] + $0, seq: 0) } }

    /// Runs `body` so that a `LookupNeeded` leaves everything unchanged.
    mutating func change<Value>(
        _ trust: inout Trust, _ body: (inout GroupRecord, inout Trust) throws -> Value
    ) throws -> Value {
        let before = self
        defer { stateChanged(from: before.knownState, trust: &trust) }
        do {
            return try trust.retryable { try body(&self, &$0) }
        } catch let question as LookupNeeded {
            self = before
            throw question
        }
    }

    /// Ends the intents that are overtaken, and gives notice of new readers.
    private mutating func stateChanged(from before: GroupState?, trust: inout Trust) {
        guard let state else { return }
        if let chosenAt = intents.timerAt, state.timerAt >= chosenAt { intents.timer = nil }
        if state.history != nil { intents.history = nil }
        guard !scope.isDirect else { return }
        let known = before?.awaited == nil ? before?.members : nil
        let added = state.members.keys(notIn: known ?? OrderedMap()).filter {
            $0 != scope.me && state.isReader($0) && before?.isReader($0) != true
        }
        if !added.isEmpty { trust.notices.append(.readersAdded(added, isFirstList: before == nil)) }
    }
}
