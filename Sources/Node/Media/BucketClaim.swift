/// Decides whether this node may delete objects from the bucket, or might belong to a clone of the cluster.
/// See `docs/adr/0028-bucket-owner.md`.
///
/// The owner regularly commits a random claim to group 0 and then writes it to the bucket, so a clone's
/// claims are soon out of date. A fresh clone still has the current claim. It must wait, and the original
/// renews the claim meanwhile.
struct BucketClaim {
    enum Ownership: String, Sendable {
        case owner
        /// Ownership is not confirmed yet.
        case waiting
        /// The bucket has a claim that this cluster never made.
        case displaced
        /// The bucket is missing files of this cluster, according to `BucketIdentity`.
        case wrong
    }

    enum Directive: Hashable {
        /// Commit a claim to group 0.
        case propose(UInt64, after: UInt64?)
        /// Write a committed claim to the bucket.
        case publish(UInt64)
    }

    /// Where this node last ran as the bucket's owner, according to its data directory.
    enum Origin {
        case unrecorded
        /// The directory is the same and the machine has not rebooted, so this node is not a clone.
        case samePlace
        case elsewhere
    }

    struct View {
        var published: UInt64?
        /// The claims in group 0, oldest first.
        var committed: [UInt64]
        var leadsMetadata = true
    }

    static let renewalPeriod = Duration.seconds(60)
    /// An owner that has not renewed its claim for this long has stopped.
    static let renewalTimeout = Duration.seconds(300)
    /// How long other nodes wait for group 0's leader to publish, or for a new claim to replicate.
    static let lag = Duration.seconds(3)
    /// The limit on unpublished claims. It is far below the number that group 0 keeps, so the published one
    /// is never dropped.
    private static let unpublishedMax = 16

    private(set) var ownership = Ownership.waiting
    private var origin: Origin
    /// A random claim of this process. Only its own cluster can publish it, which proves ownership.
    private var challenge: UInt64?
    private var isChallengeMet = false
    private var observedClaim: (claim: UInt64?, since: Duration)?
    private var unknownSince: Duration?
    private var unpublishedSince: Duration?

    /// Whether the process that writes the bucket's claim has stopped.
    ///
    /// - Parameters:
    ///   - unchanged: how long this node has been reading the same claim.
    ///   - hasSeenRenewal: whether it read a different claim before that.
    ///   - isOldByDate: whether the claim's date, whose clock may be wrong, is older than `renewalTimeout`.
    static func hasOwnerStopped(unchanged: Duration, hasSeenRenewal: Bool, isOldByDate: Bool) -> Bool {
        unchanged >= renewalTimeout || isOldByDate && !hasSeenRenewal
    }

    init(origin: Origin) { self.origin = origin }

    /// Whether the next poll should follow soon.
    var isBusy: Bool { ownership == .waiting || unpublishedSince != nil }

    /// Restarts the renewal timeout, because the outage may also have kept the owner from renewing.
    mutating func bucketFailed() {
        if ownership != .owner { observedClaim = nil }
    }

    mutating func poll(_ view: View, now: Duration, random: UInt64) -> Directive? {
        let position = view.published.flatMap { view.committed.firstIndex(of: $0) }
        if view.published != nil, position == nil {
            handleUnknownClaim(now: now)
            return nil
        }
        unknownSince = nil
        if observedClaim == nil || observedClaim?.claim != view.published {
            observedClaim = (view.published, now)
        }
        let unchanged = now - (observedClaim?.since ?? now)
        let challengePosition = challenge.flatMap { view.committed.firstIndex(of: $0) }
        if let position, let challengePosition, challengePosition <= position { isChallengeMet = true }
        let isFirst = origin == .unrecorded && view.committed.isEmpty
        if isFirst || isChallengeMet { origin = .samePlace }
        ownership = origin == .samePlace ? .owner : .waiting

        let newest = view.committed.last
        let delay = view.leadsMetadata ? .zero : Self.lag
        unpublishedSince = newest == view.published ? nil : unpublishedSince ?? now
        // Before taking over, try a write: if it fails, the owner's renewals may be failing too.
        if ownership == .owner || unchanged >= Self.renewalTimeout, let newest, let unpublishedSince {
            // A missing owner object blocks all deletions. If that lasts, report `waiting` to the operator.
            if view.published == nil, now - unpublishedSince >= Self.renewalPeriod { ownership = .waiting }
            return now - unpublishedSince >= delay ? .publish(newest) : nil
        }
        if !isChallengeMet, challengePosition == nil {
            if let position, view.committed.count - position > Self.unpublishedMax { return nil }
            challenge = challenge ?? random
            return challenge.map { .propose($0, after: newest) }
        }
        return ownership == .owner && unchanged >= Self.renewalPeriod + delay
            ? .propose(random, after: newest) : nil
    }

    private mutating func handleUnknownClaim(now: Duration) {
        let since = unknownSince ?? now
        let isLasting = now - since >= Self.lag
        if isLasting { self = BucketClaim(origin: .elsewhere) }
        ownership = isLasting ? .displaced : .waiting
        unknownSince = since
        observedClaim = nil
    }
}
