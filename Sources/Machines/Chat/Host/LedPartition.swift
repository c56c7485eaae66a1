import Model
import PeerFrames
import Vocabulary

/// Who asked a partition, and how the answer finds back.
package struct Caller: Hashable, Sendable {
    package var node: NodeID
    /// The number of the router's attempt.
    package var request: UInt64
    /// When the request arrived, by a clock of the shell's: handed back with the answer, for its figures.
    package var since: UInt64

    package init(node: NodeID, request: UInt64, since: UInt64 = 0) {
        self.node = node
        self.request = request
        self.since = since
    }
}

/// One partition that this node leads: its machines, and who waits for their answers.
struct LedPartition<Home: MachineHome>: Sendable {
    let term: Term
    var machines: PartitionMachines<Home>
    /// By the token that the machines answer with.
    private var callers: [UInt64: Caller] = [:]
    /// Requests that repeat one that is under way, by the token of that one.
    private var repeats: [UInt64: [UInt64]] = [:]
    /// Tokens of the requests that wait for an entry, by its place in the log.
    private var waiting: [LogIndex: [UInt64]] = [:]
    private var lastToken: UInt64 = 0
    /// When `PartitionHost.tick` is to look at it next.
    var nextLook = Tick(.max)

    init(term: Term, machines: PartitionMachines<Home>) {
        self.term = term
        self.machines = machines
    }

    var callerCount: Int { callers.count }

    /// Lends the machines without copying them.
    mutating func withMachines(_ body: (inout PartitionMachines<Home>) -> UInt64) -> UInt64 {
        body(&machines)
    }

    mutating func token(for caller: Caller) -> UInt64 {
        lastToken += 1
        callers[lastToken] = caller
        return lastToken
    }

    /// An entry with a command for which these requests wait stands in the log.
    mutating func proposed(at index: LogIndex, for tokens: [UInt64]) {
        if !tokens.isEmpty { waiting[index] = tokens }
    }

    /// The entry is applied.
    mutating func takeWaiting(at index: LogIndex) -> [UInt64] {
        waiting.isEmpty ? [] : waiting.removeValue(forKey: index) ?? []
    }

    mutating func share(_ token: UInt64, with earlier: UInt64) { repeats[earlier, default: []].append(token) }

    mutating func reply(
        _ token: UInt64, _ result: OperationResult, into answers: inout [PartitionOutput.Answer]
    ) {
        let token = Mutant.plants(.answerMisdirected) ? callers.keys.max() ?? token : token
        guard let caller = callers.removeValue(forKey: token) else { return }
        answers.append((caller, .result(result)))
        for caller in takeRepeats(of: token) { answers.append((caller, .result(result.repeated))) }
    }

    /// Whoever waits for the answer under this token, and is to ask another node.
    mutating func takeCallers(_ token: UInt64) -> [Caller] {
        callers.removeValue(forKey: token).map { [$0] + takeRepeats(of: token) } ?? []
    }

    private mutating func takeRepeats(of token: UInt64) -> [Caller] {
        guard !repeats.isEmpty, let tokens = repeats.removeValue(forKey: token) else { return [] }
        return tokens.compactMap { callers.removeValue(forKey: $0) }
    }

    /// Whether conversations are to be told of members' flags: hardly ever. Asked in place (`mutating`), because a copy of
    /// the machines costs more than the answer.
    var hasCopies: Bool { mutating get { machines.users.hasCopies } }
    var isRestoring: Bool { mutating get { machines.isRestoring } }

    /// Everybody who waits, in the order they came.
    var allCallers: [Caller] { callers.sorted { $0.key < $1.key }.map(\.value) }
}

extension OperationResult {
    /// The same answer for a request that repeats another one.
    fileprivate var repeated: OperationResult {
        guard case .sent(var sent) = self else { return self }
        sent.duplicate = true
        return .sent(sent)
    }
}
