/// Applies the signed membership and setting changes in commits that this device has missed. See "Catching
/// up" in docs/encryption-protocol/decisions.md.
struct CatchUp {
    private static let firstKeysLimit = 32

    /// This device's pending changes, except those that the missed commits have superseded.
    private(set) var intents: Intents
    private let scope: GroupScope
    private let entries: [CommitLog.Entry]
    /// Nil if the device is starting a new MLS group instead of joining one.
    private let joining: (roster: Roster, holders: InviteHolders)?
    private let initial: GroupState?
    /// The first account keys seen for each user, even if replaced since. Only used without earlier state.
    private var firstKeys: [String: [String]] = [:]
    private lazy var founders = entries.first?.commit.proofs?.users ?? []
    private lazy var proofsByKey = Dictionary(
        grouping: entries.flatMap { $0.commit.proofs?.devices ?? [] }, by: \.signatureKey)

    private var isFresh: Bool { initial == nil }

    init(
        from state: GroupState?, intents: Intents, entries: [CommitLog.Entry],
        joining: (Roster, InviteHolders)?,
        scope: GroupScope
    ) {
        initial = state
        self.intents = intents
        self.entries = entries
        self.joining = joining
        self.scope = scope
    }

    /// Nil if the device has no earlier state, and no commit has a complete member list to start from.
    mutating func run(trust: inout Trust) throws -> GroupState? {
        guard let start = initial.map({ (index: 0, state: $0) }) ?? found() else { return nil }
        var state = start.state
        do {
            for entry in entries[start.index...] where entry.commit.epoch > state.epoch {
                try apply(entry, to: &state, trust: &trust)
            }
        } catch LookupNeeded.directory(let users) {
            // Each `LookupNeeded` restarts the catch-up, so request all users who may need a lookup at once.
            let signers = entries.filter { $0.commit.epoch > state.epoch }.compactMap { $0.signed?.signer }
            let doubtful = (signers + (joining?.holders.devices ?? [])).filter {
                !hasFirstKey($0) && trust.needsDirectory($0.accountKey, of: $0.userID)
            }
            throw LookupNeeded.directory(trust.needingLookup(users + doubtful.map(\.userID)))
        }
        return state
    }

    private mutating func found() -> (index: Int, state: GroupState)? {
        let present = joining?.roster.users ?? OrderedMap()
        let eligible = Set(founders + present.keys)
        for (index, entry) in entries.enumerated() {
            guard let (signer, decisions) = entry.signed, decisions.all == true,
                eligible.contains(signer.userID)
            else { continue }
            firstKeys[signer.userID] = [signer.accountKey]
            let others = index == 0 ? [] : founders.filter(present.contains)
            return (index, .founded([signer.userID] + others, seq: entry.commit.seq))
        }
        return nil
    }

    private mutating func apply(_ entry: CommitLog.Entry, to state: inout GroupState, trust: inout Trust)
        throws
    {
        guard let proofs = entry.commit.proofs else { return }
        let (epoch, seq) = (entry.commit.epoch, entry.commit.seq)
        if isFresh, entry.signed == nil, !proofs.isExternal {
            state.apply(.readded(users: proofs.users, seq: nil), me: scope.me)
        }
        if let joiner = proofs.devices.first,
            let invited = try joining?.holders.invited(
                joiner, by: proofs.invite, state: state, intents: intents, scope: scope, trust: &trust)
        {
            let isNew = isFresh && !state.isReader(joiner.userID) && firstKeys[joiner.userID] == nil
            let event = CommitEvent(epoch: epoch, seq: seq, invited: invited, isEpochClaimed: true)
            state.apply(.commit(event), me: scope.me)
            if isNew, state.isReader(joiner.userID) { firstKeys[joiner.userID] = [joiner.accountKey] }
        }
        guard let (signer, decisions) = entry.signed,
            (state.awaited?.state ?? state).mayDecide(signer.userID, me: scope.me)
                || scope.isPeer(signer.userID)
        else { return }
        guard let author = try author(signer, of: decisions, trust: &trust) else {
            let users = (decisions.admit + decisions.rejoined).filter {
                isFresh || state.former[$0]?.isRemoved != true
            }
            return state.apply(.readded(users: users, seq: seq), me: scope.me)
        }
        let event = CommitEvent(epoch: epoch, seq: seq, author: author, decisions: decisions, isMissed: true)
        intents.update(for: event, state: state, me: scope.me)
        state.apply(event, scope: scope, pins: &trust.pins)
        for (user, key) in proofs.accounts where isFresh && firstKeys[user] == nil { firstKeys[user] = [key] }
    }

    private func hasFirstKey(_ device: DeviceProof) -> Bool {
        firstKeys[device.userID]?.contains(device.accountKey) == true
    }

    private mutating func author(_ signer: DeviceProof, of decisions: Decisions, trust: inout Trust) throws
        -> CommitEvent.Author?
    {
        let (user, key) = (signer.userID, signer.accountKey)
        if hasFirstKey(signer) { return .init(user: user, account: key) }
        guard !signer.isStandby else { return nil }
        if let author = try trust.author(signer) { return author }
        guard let known = firstKeys[user], decisions.keys.contains(.init(user: user, key: key)) else {
            return nil
        }
        let hasOutlastedFirstKey = proofsByKey[signer.signatureKey, default: []].contains {
            $0.userID == user && !$0.isStandby && known.contains($0.accountKey)
                && trust.certificates.isCertified($0)
        }
        guard hasOutlastedFirstKey else { return nil }
        firstKeys[user] = (known + [key]).suffix(Self.firstKeysLimit)
        return .init(user: user, account: key)
    }
}
