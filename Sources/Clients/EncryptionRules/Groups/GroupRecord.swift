/// Why a device cannot commit or send.
package enum GroupRefusal: Error, Equatable {
    /// The user is not a member, or the conversation is closed.
    case inactive
    /// The device does not have the account's current secret.
    case locked
    /// The server reports an earlier epoch than this device has seen.
    case rollback
    /// The user must first accept or verify the keys of these users.
    case keysChanged([String])
    /// No member has admitted this user yet.
    case notAdmitted
    /// No known user matches the ID of this direct conversation.
    case unknownPeer
    /// The group has no commit, and this user has neither created nor encrypted it on this device.
    case notFounded
    case tooManyDevices
    case unsupportedTimer
}

/// The encryption state of one conversation. Store it in one write with the MLS state.
///
/// To read the log, call `handling` for each commit, and `settle` at the end. To send, repeat `nextStep`.
/// Every throwing function that takes a `Trust` can throw `LookupNeeded`. Times are the device's, in
/// milliseconds.
package struct GroupRecord: Sendable, Equatable, Codable {
    package let scope: GroupScope
    package internal(set) var state: GroupState?
    package internal(set) var roster: Roster?
    /// The latest epoch that the device has been in.
    package internal(set) var epoch: Epoch?
    package internal(set) var firstEpoch: Epoch?
    /// Whether the device still has the MLS group of `epoch`.
    package internal(set) var isInGroup = false
    package internal(set) var brokenGeneration: Int?
    package internal(set) var intents = Intents()
    /// Set this before posting a commit. After a refusal, clear it and drop the MLS commit too.
    package var pending: OwnCommit?
    /// The secret of the link by which this user has joined.
    package var inviteSecret: [UInt8]?
    /// The users to whom this device has given earlier messages.
    package internal(set) var historyRecipients: [String]?
    /// The users whom this user named when creating the group as encrypted.
    var namedReaders: [String]?
    /// The group's members when this user turned encryption on.
    var firstReaders: [String]?
    var founding: Founding?
    var holders = InviteHolders()
    var renewal = Renewal()
    var rollback: Rollback?

    package init(conversationID: String, me: String) {
        scope = GroupScope(conversationID: conversationID, me: me)
    }

    /// Whether the user is admitted. Anybody else's messages are marked `not_admitted`.
    package func admits(_ user: String) -> Bool {
        user == scope.me || (scope.isDirect ? scope.isPeer(user) : state?.isReader(user) == true)
    }

    /// Brings the conversation up to date with the pinned keys, and applies or drops changes that waited for
    /// the user to accept a key. Call it at the end of the log, and after the user accepts or rejects a key.
    package mutating func settle(trust: inout Trust) {
        guard let before = state else { return }
        let held = before.awaited?.keys ?? []
        let users = [roster?.users.keys ?? [], before.members.keys, before.links.map(\.by), held.map(\.user)]
        for user in users.joined().unique() { trust.usePin(of: user) }
        let pins = trust.pins
        // Held changes wait until the user has accepted each signer's new key, or is removing that signer.
        guard before.awaited != nil,
            held.allSatisfy({ pins[$0.user]?.offered == nil || intents.removing.contains($0.user) })
        else { return }
        let isAccepted = held.allSatisfy {
            pins[$0.user]?.everPinned.contains($0.key) == true || pins.isDisowned($0.key, of: $0.user)
        }
        state?.apply(.resolved(isAccepted: isAccepted), me: scope.me)
        stateChanged(from: before, trust: &trust)
    }

    /// An evicted device cannot follow the log, and catches up when it tries to join. Call this if there is
    /// no group to join, as after a restore. Otherwise a departure would overtake the missed commits.
    package mutating func catchUpIfEvicted(view: GroupView, trust: inout Trust) throws {
        guard state?.isEvicted == true else { return }
        try change(&trust) { record, trust in
            record.state = try record.caughtUp(to: view.nextGeneration, joining: nil, trust: &trust)
        }
    }

    /// Call this when the server reports `left` or `removed`, in seq order and after reading the log.
    package mutating func departed(_ users: [String], isRemoved: Bool, seq: Int) {
        guard !scope.isDirect, let before = state else { return }
        intents.update(departed: users, isRemoved: isRemoved, seq: seq, state: before)
        state?.apply(.departed(users: users.filter(IDs.isUser), isRemoved: isRemoved, seq: seq), me: scope.me)
    }

    /// The server has sent `restored`, and `lastSeq` is the last seq that remains.
    package mutating func restored(lastSeq: Int) { state?.apply(.restored(seq: lastSeq), me: scope.me) }

    /// The state from which to apply missed commits; nil if the device knows nothing about the group.
    var knownState: GroupState? { state ?? namedReaders.map { .founded([scope.me] + $0, seq: 0) } }

    /// Runs `body`, and undoes its changes if it throws `LookupNeeded`.
    mutating func change<Value>(
        _ trust: inout Trust, _ body: (inout GroupRecord, inout Trust) throws -> Value
    ) throws -> Value {
        let before = self
        let chosen = pending?.decisions.admit.filter(Set(intents.admitting.map(\.user)).contains) ?? []
        defer { stateChanged(from: before.knownState, chosen: chosen, trust: &trust) }
        do {
            return try trust.retryable { try body(&self, &$0) }
        } catch let question as LookupNeeded {
            self = before
            throw question
        }
    }

    /// Drops superseded pending changes, and raises a notice for new readers other than those in `chosen`.
    private mutating func stateChanged(from before: GroupState?, chosen: [String] = [], trust: inout Trust) {
        guard let state else { return }
        intents.endSettings(overtakenIn: state)
        guard !scope.isDirect else { return }
        let known = before?.awaited == nil ? before?.members : nil
        let added = state.members.keys(notIn: known ?? OrderedMap()).without(chosen).filter {
            $0 != scope.me && state.isReader($0) && before?.isReader($0) != true
        }
        if !added.isEmpty { trust.notices.append(.readersAdded(added, isFirstList: before == nil)) }
    }
}
