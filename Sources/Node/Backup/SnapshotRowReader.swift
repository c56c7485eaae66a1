import Backup
import Chat
import RocksStorage
import Storage
import Vocabulary

/// Turns one snapshot into the blocks of a backup. It works in short steps, because it shares its thread.
final class SnapshotRowReader: @unchecked Sendable {
    struct Step: Sendable {
        var blocks: [BackupBlock] = []
        var bytes = 0
        /// The state that the rows belong to; set after the last row.
        var state: StateMark?
    }

    private static let bytesPerStep = 128 << 10
    /// This many bytes of changed keys are sorted at a time.
    private static let sortedBytes = 1 << 20

    // Only one step runs at a time, because `sendRows` waits for each.
    private let source: RocksSnapshot
    private let known: Set<String>
    private var step = Step()
    private var mark = StateMark(index: .zero, digest: .zero)
    private var cutter = RowChunker()
    /// The tables of message history, whose rows are not mixed with others in a backup's pieces.
    private let historyTables = ChatMachine.historyTables
    private var historyCutter = RowChunker()
    private var historyBounds: (first: [UInt8], last: [UInt8])?
    private var changedKeys: ArraySlice<(key: [UInt8], isNew: Bool)> = []

    private var census: RowCensus

    init(_ source: RocksSnapshot, checkpoint: [UInt8], known: Set<String>) {
        census = RowCensus(hasHistory: !source.isIncremental)
        self.source = source
        self.known = known
        step.blocks = [.checkpoint(checkpoint, isIncremental: source.isIncremental)]
    }

    func next() -> Step {
        if !readRows(), !readChangedRows() {
            if let content = cutter.finish() { addPiece(content) }
            if let content = historyCutter.finish() { addHistoryPiece(content) }
            addProof()
            step.state = mark
        }
        return exchange(&step, with: Step())
    }

    /// Returns false at the end.
    private func readRows() -> Bool {
        let pairs = source.next(maxBytes: Self.bytesPerStep)
        for pair in pairs {
            census.take(pair)
            if pair.key == AppliedIndex.key { mark = AppliedIndex.decode(pair.value) } else { add(pair) }
        }
        return !pairs.isEmpty
    }

    /// Returns false at the end.
    private func readChangedRows() -> Bool {
        if changedKeys.isEmpty {
            changedKeys = source.nextChangedKeys(maxBytes: Self.sortedBytes)[...]
            let replaced = changedKeys.filter { !$0.isNew }.map(\.key)
            if !replaced.isEmpty { step.blocks.append(.replaced(replaced)) }
            return !changedKeys.isEmpty
        }
        while step.bytes < Self.bytesPerStep, let (key, isNew) = changedKeys.popFirst() {
            step.bytes += key.count
            let value = source.value(of: key)
            if isNew { census.countAdded(key, isPresent: value != nil) }
            if let value { add(StatePair(key: key, value: value)) }
        }
        return true
    }

    private func addProof() {
        let proof = RowsProof(
            gap: census.gapReport, writtenMessages: census.writtenMessages,
            addedMessages: census.addedMessages)
        step.blocks.append(.proof(proof))
    }

    private func add(_ pair: StatePair) {
        step.bytes += pair.key.count + pair.value.count
        guard historyTables.contains(pair.key[0]) else {
            if let content = cutter.add(pair) { addPiece(content) }
            return
        }
        var (first, last) = historyBounds ?? (pair.key, pair.key)
        if pair.key.lexicographicallyPrecedes(first) { first = pair.key }
        if last.lexicographicallyPrecedes(pair.key) { last = pair.key }
        historyBounds = (first, last)
        if let content = historyCutter.add(pair) { addHistoryPiece(content) }
    }

    private func addPiece(_ content: [UInt8]) {
        let bytes = BackupPiece.pack(.rows, content)
        let name = BackupPiece.name(of: bytes)
        step.blocks.append(known.contains(name) ? .known(name) : .piece(bytes))
    }

    private func addHistoryPiece(_ content: [UInt8]) {
        addPiece(content)
        if let (first, last) = historyBounds.take() { step.blocks.append(.history(first: first, last: last)) }
    }
}
