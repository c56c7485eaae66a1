/// A received proposal, to which a commit in the same epoch may refer.
struct PendingProposal: Equatable, Sendable {
    var reference: [UInt8]
    var sender: Sender
    var proposal: Proposal
}

extension PendingProposal: WireCodable {
    init(from reader: inout Reader) throws {
        reference = try reader.opaque()
        sender = try reader.value()
        proposal = try reader.value()
    }

    func write(to writer: inout Writer) {
        writer.opaque(reference)
        writer.value(sender)
        writer.value(proposal)
    }
}

extension Proposal {
    /// The rules for one proposal (RFC 9420, section 12.1).
    func validate(from sender: Sender, in state: PublicState, _ policy: Policy) throws {
        switch self {
        case .add(let keyPackage):
            try keyPackage.validate(policy)
        case .update(let leaf):
            guard let index = sender.leafIndex else {
                throw MLSError.invalid("content not allowed from this sender")
            }
            try require(leaf.source == .update, .invalid("wrong leaf source"))
            try leaf.validate(at: LeafPosition(groupID: state.context.groupID, index: index), policy)
            try leaf.validate(replacing: state.tree.requireLeaf(index))
        case .remove(let index):
            _ = try state.tree.requireLeaf(index)
        case .preSharedKey(let id):
            try require(id.nonce.count == Suite.secretSize, .invalid("wrong size of nonce"))
            if case .resumption(let usage, _, _) = id.source {
                try require(usage == .application, .invalid("wrong usage of resumption key"))
            }
        case .reInit(let reInit):
            try require(reInit.version >= protocolVersion, .invalid("ReInit to an earlier version"))
            try reInit.extensions.requireDistinctTypes()
        case .externalInit:
            try require(sender == .newMemberCommit, .invalid("content not allowed from this sender"))
        case .groupExtensions(let extensions):
            try extensions.requireDistinctTypes()
            _ = try (extensions.requiredCapabilities(), extensions.externalSenders())
        }
    }
}

/// A commit's proposals by type, checked against each other (section 12.2).
struct ProposalList {
    let committer: Sender
    private(set) var updates: [(index: Int, leaf: LeafNode)] = []
    private(set) var removals: [Int] = []
    private(set) var additions: [KeyPackage] = []
    private(set) var preSharedKeys: [PreSharedKeyID] = []
    private(set) var groupExtensions: [MLSExtension]?
    private(set) var externalInit: [UInt8]?
    private(set) var hasReInit = false
    private let count: Int

    init(_ proposals: [(proposal: Proposal, sender: Sender)], committer: Sender) throws {
        self.committer = committer
        count = proposals.count
        try require(count <= Limits.proposals, .limitExceeded("proposals in a commit"))
        for (proposal, sender) in proposals { try insert(proposal, from: sender) }

        let changed = Set(updates.map(\.index) + removals)
        try require(changed.count == updates.count + removals.count, .invalid("two proposals for one leaf"))
        try require(preSharedKeys.count <= Limits.preSharedKeys, .limitExceeded("pre-shared keys"))
        try require(Set(preSharedKeys).count == preSharedKeys.count, .invalid("duplicate pre-shared key"))
        try require(!hasReInit || count == 1, .invalid("ReInit with other proposals"))
        if let index = committer.leafIndex {
            try require(!changed.contains(index), .invalid("proposal for the committer's leaf"))
        } else {
            try require(
                externalInit != nil && removals.count <= 1
                    && count == 1 + removals.count + preSharedKeys.count,
                .invalid("wrong proposals in external commit"))
        }
    }

    init(byValue proposals: [Proposal], committer: Sender) throws {
        try self.init(proposals.map { ($0, committer) }, committer: committer)
    }

    var requiresPath: Bool {
        count == 0 || !updates.isEmpty || !removals.isEmpty || groupExtensions != nil || externalInit != nil
    }

    private mutating func insert(_ proposal: Proposal, from sender: Sender) throws {
        switch proposal {
        case .add(let keyPackage): additions.append(keyPackage)
        case .remove(let index): removals.append(index)
        case .preSharedKey(let id): preSharedKeys.append(id)
        case .reInit: hasReInit = true
        case .externalInit(let kem): externalInit = kem
        case .update(let leaf):
            guard let index = sender.leafIndex else {
                throw MLSError.invalid("content not allowed from this sender")
            }
            updates.append((index, leaf))
        case .groupExtensions(let extensions):
            try require(groupExtensions == nil, .invalid("two proposals for the group's extensions"))
            groupExtensions = extensions
        }
    }

    /// Section 12.3. Returns the indexes of the added leaves.
    func apply(to tree: inout RatchetTree) throws -> [Int] {
        for index in updates.map(\.index) + removals { _ = try tree.requireLeaf(index) }
        for (index, leaf) in updates { tree.replaceLeaf(index, with: leaf) }
        tree.remove(removals)
        return try tree.add(additions.map(\.leaf))
    }
}
