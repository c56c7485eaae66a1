import Vocabulary

/// Visits the users of a partition in turn, some in every tick. Visiting all of them at once would hold up
/// every other request (rule H12).
struct UserRounds: Sendable {
    /// How many ticks one round takes, about a second in all. It takes longer if there would be more than `usersMax`
    /// users in a tick.
    private static let ticks = 16
    private let usersMax: Int

    /// An array, because the simulation needs a deterministic order.
    private(set) var all: [UserID] = []
    private var nextIndex = 0

    init(sizes: Sizes = .usual) { usersMax = sizes.roundUsers }

    mutating func add(_ user: UserID) { all.append(user) }

    /// The users to visit in this tick.
    mutating func next() -> [UserID] {
        if nextIndex >= all.count { nextIndex = 0 }
        let end = min(all.count, nextIndex + min(usersMax, all.count / Self.ticks + 1))
        defer { nextIndex = end }
        return Array(all[nextIndex..<end])
    }

    /// Milliseconds until the next users are due, so that a round takes a second even with few users.
    /// Subtracts 30 ms, the average lateness of a tick.
    var millisecondsUntilDue: UInt64 { all.isEmpty ? .max : 1_000 / UInt64(min(Self.ticks, all.count)) - 30 }

    /// Forgets one of the users that `next` returned last.
    mutating func remove(_ user: UserID) {
        guard let index = all[..<nextIndex].lastIndex(of: user) else { return }
        all.swapAt(index, all.count - 1)
        all.removeLast()
        nextIndex = min(nextIndex, all.count)
    }
}

extension Sizes {
    fileprivate var roundUsers: Int { size(1_000) }
}
