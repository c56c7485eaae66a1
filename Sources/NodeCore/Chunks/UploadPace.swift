/// Holds all uploads of a node together to a number of bytes per second, in the order in which their parts come, while
/// there are texts to send. The same for what a node fetches from others.
///
/// Files share processors and disks with texts. Without a limit, two clients who uploaded at full speed doubled or
/// tripled the 99th percentile of everybody's texts.
struct UploadPace {
    /// With fewer log entries per second, uploads take what they can.
    private static let busyEntriesPerSecond: UInt64 = 50
    /// After a pause, this much time's worth of an upload need not wait: many pictures are shorter. More of it would be
    /// felt.
    static let uploadAdvanceMicroseconds: UInt64 = 250_000

    private let bytesPerSecond: UInt64
    private let advanceMicroseconds: UInt64
    /// When everything that was let through so far would have been taken at the right speed.
    private var settledAt: UInt64 = 0
    private var isBusy = false
    private var countedAt: UInt64 = 0
    private var counted: UInt64 = 0

    init(bytesPerSecond: UInt64, advanceMicroseconds: UInt64 = uploadAdvanceMicroseconds) {
        self.bytesPerSecond = max(1, bytesPerSecond)
        self.advanceMicroseconds = advanceMicroseconds
    }

    /// Call this about once a second, also while nothing is uploaded: the first picture after an hour must know whether
    /// others are writing.
    ///
    /// - Parameter entries: how many log entries this node has committed so far.
    mutating func look(now: UInt64, entries: UInt64) {
        let elapsed = now - min(now, countedAt)
        isBusy = entries - min(entries, counted) > Self.busyEntriesPerSecond * elapsed / 1_000_000
        (countedAt, counted) = (now, entries)
    }

    /// How long to wait before the next bytes, in microseconds.
    mutating func pause(before bytes: Int, now: UInt64) -> UInt64 {
        guard isBusy else { return 0 }
        let start = max(settledAt, now - min(now, advanceMicroseconds))
        settledAt = start + UInt64(max(0, bytes)) * 1_000_000 / bytesPerSecond
        return start > now ? start - now : 0
    }
}
