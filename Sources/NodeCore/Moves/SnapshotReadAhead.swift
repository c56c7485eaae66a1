import Dispatch
import NIOConcurrencyHelpers
import Snapshots
import Storage

/// Reads and compresses a snapshot on a background queue, a little ahead of the event loop that sends it.
final class SnapshotReadAhead: SnapshotSupply {
    /// It reads as far ahead as the sender has come, within these bounds. Thousands of transfers may wait for their turn.
    private static let partsAhead = 2...32

    private struct State {
        var parts: [SnapshotPart] = []
        var taken = 0
        var isReading = false
        /// The end was read.
        var isOver = false
        /// `next` had nothing to return.
        var isAwaited = false

        var wanted: Int { min(max(taken, partsAhead.lowerBound), partsAhead.upperBound) }
    }

    private let cutter: SnapshotCutter
    private let queue: DispatchQueue
    private let onReady: @Sendable () -> Void
    private let state = NIOLockedValueBox(State())

    /// - Parameter onReady: called on `queue` when there is a part after `next` has returned `nil`.
    init(_ cutter: SnapshotCutter, queue: DispatchQueue, onReady: @escaping @Sendable () -> Void) {
        self.cutter = cutter
        self.queue = queue
        self.onReady = onReady
    }

    func next() -> SnapshotPart? {
        let (part, isDue) = state.withLockedValue { state in
            let part = state.parts.isEmpty ? nil : state.parts.removeFirst()
            state.isAwaited = part == nil
            if part != nil { state.taken += 1 }
            let isDue = !state.isReading && !state.isOver && state.parts.count <= state.wanted / 2
            if isDue { state.isReading = true }
            return (part, isDue)
        }
        if isDue { readLater() }
        return part
    }

    /// One part at a time, so that transfers take turns. The reading ends when the sender lets go of this.
    private func readLater() { queue.async { [weak self] in self?.read() } }

    private func read() {
        guard let part = cutter.next() else { return }
        let (isAwaited, isReading) = state.withLockedValue { state in
            state.parts.append(part)
            switch part {
            case .chunk: break
            case .end, .failure: state.isOver = true
            }
            state.isReading = !state.isOver && state.parts.count < state.wanted
            return (exchange(&state.isAwaited, with: false), state.isReading)
        }
        if isReading { readLater() }
        if isAwaited { onReady() }
    }
}
