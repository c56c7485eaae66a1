/// The frames that wait for decryption. Each conversation has a lane, so that one unavailable partition holds up no
/// other. A cursor waits for all frames before it.
struct FrameLanes {
    private static let batchMax = 500

    private var lanes: [String: [(number: Int, item: UpdateQueue.Item)]] = [:]
    private var cursors: [(number: Int, event: Event)] = []
    private var lastNumber = 0
    private(set) var count = 0

    /// Returns whether the lane was idle.
    mutating func append(_ item: UpdateQueue.Item, to lane: String) -> Bool {
        (lastNumber, count) = (lastNumber + 1, count + 1)
        lanes[lane, default: []].append((lastNumber, item))
        return lanes[lane]?.count == 1
    }

    mutating func append(cursor: Event) {
        cursors.append((lastNumber, cursor))
        count += 1
    }

    func batch(of lane: String) -> [UpdateQueue.Item] { lanes[lane]?.prefix(Self.batchMax).map(\.item) ?? [] }

    mutating func finish(_ finished: Int, of lane: String) {
        count -= finished
        lanes[lane]?.removeFirst(finished)
        if lanes[lane]?.isEmpty == true { lanes[lane] = nil }
    }

    mutating func takeCursors() -> [Event] {
        let oldest = lanes.values.compactMap { $0.first?.number }.min() ?? .max
        let due = cursors.prefix { $0.number < oldest }.map(\.event)
        cursors.removeFirst(due.count)
        count -= due.count
        return due
    }
}
