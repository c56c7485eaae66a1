/// Divides the clients of one event loop into groups that are told to reconnect elsewhere one after the other.
///
/// A hundred clients per second, or more if that is needed to tell everybody within half of the available time.
struct DrainWaves: Hashable, Sendable {
    static let spacingMilliseconds: Int64 = 20
    private static let gentleSize = 2

    /// The number of clients in one group. The next group follows after `spacingMilliseconds`.
    let size: Int

    init(connections: Int, deadlineMilliseconds: UInt64) {
        let waves = max(1, Int(clamping: deadlineMilliseconds / 2) / Int(Self.spacingMilliseconds))
        size = max(Self.gentleSize, (connections + waves - 1) / waves)
    }
}
