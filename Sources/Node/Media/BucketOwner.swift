import Admin
import Codec
import Consensus
import Foundation
import Logging
import Model
import NIOConcurrencyHelpers
import NodeCore
import Observability
import Operations
import PeerTransport
import Vocabulary

/// Runs `BucketClaim` against the bucket and group 0, and guards every deletion from the bucket.
final class BucketOwner: Sendable {
    private static let tick = Duration.milliseconds(200)
    private static let busyPause = Duration.seconds(1)
    private static let idlePause = Duration.seconds(15)
    private static let takeOverTimeout = Duration.seconds(10)

    private struct ClaimObservation {
        var claim: UInt64?
        var since = ContinuousClock.now
        var isRenewal = false
    }

    private let bucket: MediaBucket
    private let identity: BucketIdentity
    private let chunkService: ChunkService
    private let ports: NodePorts
    private let place: OwnerMarker
    private let metrics: NodeMetrics
    private let machine: NIOLockedValueBox<BucketClaim>
    private let observation = NIOLockedValueBox<ClaimObservation?>(nil)

    init(
        bucket: MediaBucket, identity: BucketIdentity, chunkService: ChunkService, ports: NodePorts,
        place: OwnerMarker, metrics: NodeMetrics
    ) {
        self.bucket = bucket
        self.identity = identity
        self.chunkService = chunkService
        self.ports = ports
        self.place = place
        self.metrics = metrics
        machine = NIOLockedValueBox(BucketClaim(origin: place.origin))
        metrics.bucketDeletionsStopped.set(1)
    }

    var ownership: BucketClaim.Ownership {
        identity.isWrong ? .wrong : machine.withLockedValue { $0.ownership }
    }

    private var state: NodeState { chunkService.state }
    private var claims: [UInt64] { state.metadata.bucketClaims }

    /// Reads the owner object again, because a clone may have taken over since the last poll.
    func mayDelete() async throws(Refusal) -> Bool {
        guard ownership == .owner else { return false }
        guard let object = try await bucket.owner() else { return claims.isEmpty }
        return claims.contains(object.number)
    }

    func refuseIfDisplaced() throws(AdminRefusal) {
        guard ownership == .displaced else { return }
        throw .refused(
            "another copy of this cluster owns the bucket. If this one is production, stop the other one and run "
                + "'martlet media take-over'")
    }

    // MARK: Renewing

    func run() async throws {
        let start = ContinuousClock.now
        var due = start
        var seen: [UInt64] = []
        var reported: BucketClaim.Ownership?
        while true {
            try await Task.sleep(for: Self.tick)
            guard state.knowsItsCluster, ports.leaders.leader(of: .metadata) != nil,
                .now >= due || claims != seen
            else { continue }
            seen = claims
            let isBusy = await poll(since: start)
            due = .now + (isBusy ? Self.busyPause : Self.idlePause)
            let standing = ownership
            if standing != reported { await report(standing) }
            reported = standing
        }
    }

    /// Returns whether the next poll should follow soon.
    private func poll(since start: ContinuousClock.Instant) async -> Bool {
        do {
            let object = try await readOwner()
            guard try await identity.check(object) else {
                machine.withLockedValue { $0.bucketFailed() }
                return false
            }
            let view = BucketClaim.View(
                published: object?.number, committed: claims,
                leadsMetadata: ports.leaders.leader(of: .metadata) == ports.node)
            let directive = machine.withLockedValue {
                $0.poll(view, now: .now - start, random: .random(in: 1 ... .max))
            }
            switch directive {
            case .propose(let claim, let newest)?: propose(claim, after: newest)
            case .publish(let claim)?: try await publish(claim)
            case nil: return machine.withLockedValue { $0.isBusy }
            }
        } catch {
            machine.withLockedValue { $0.bucketFailed() }
            // Restart the timeout, because the same outage may have kept the owner from renewing its claim.
            observation.withLockedValue { $0?.since = .now }
        }
        return true
    }

    private func readOwner() async throws(Refusal) -> OwnerObject? {
        let object = try await bucket.owner()
        observation.withLockedValue { last in
            if last == nil || last?.claim != object?.number {
                last = ClaimObservation(claim: object?.number, isRenewal: last != nil)
            }
        }
        return object
    }

    private func propose(_ claim: UInt64, after newest: UInt64?) {
        ports.proposeMetadata(MetadataCommand.claimBucket(claim, after: newest).encoded())
    }

    private func publish(_ claim: UInt64) async throws(Refusal) {
        let name = state.metadata.members[ports.node]?.name ?? ""
        try await bucket.setOwner(
            OwnerObject(
                claim: claim, node: name, renewed: Date(), isRehearsal: state.isRehearsal,
                bucket: bucket.address))
    }

    private func report(_ standing: BucketClaim.Ownership) async {
        if standing == .owner || standing == .displaced {
            _ = try? await chunkService.onDisk { [place] in try place.record(isOwner: standing == .owner) }
        }
        switch standing {
        case .owner: chunkService.logger.notice("this cluster owns its files in the bucket")
        case .waiting:
            chunkService.logger.notice(
                "deletions from the bucket wait until this node is known not to be a clone")
        case .wrong:
            chunkService.logger.error(
                "the bucket lacks files of this cluster, so it is not claimed, and new files stay on the disks",
                metadata: ["error": "\(identity.problem?.advice ?? "")"])
        case .displaced:
            chunkService.logger.error(
                """
                deletions from the bucket are stopped, and new files stay on the disks: another copy of this cluster owns \
                the bucket. If this one is production, stop the other one and run 'martlet media take-over'
                """)
        }
        metrics.bucketDeletionsStopped.set(standing == .owner ? 0 : 1)
    }

    // MARK: Taking over

    /// Makes this cluster the bucket's owner.
    ///
    /// - Parameters:
    ///   - isForced: proceeds even if the owner may still be running.
    ///   - acceptsMissing: proceeds even if the bucket is missing files of this cluster.
    func takeOver(isForced: Bool, acceptsMissing: Bool) async throws {
        if !acceptsMissing { try await identity.refuseIfWrong() }
        if try await mayDelete() { return }
        if !isForced, let object = try await readOwner(), !hasStopped(object) {
            throw AdminRefusal.refused(
                "the bucket's owner may have been running in the last five minutes, and taking over would delete the "
                    + "files that only it knows. Stop it and wait five minutes, or pass --force if it has stopped for good"
            )
        }
        let claim = UInt64.random(in: 1 ... .max)
        try await retry {
            if claims.contains(claim) { return true }
            propose(claim, after: claims.last)
            return false
        }
        try await publish(claim)
        _ = try await identity.check(readOwner())
        machine.withLockedValue { $0 = BucketClaim(origin: .samePlace) }
        // A new claim makes all nodes poll the bucket now.
        propose(.random(in: 1 ... .max), after: claims.last)
        try await retry { try await mayDelete() }
    }

    private func hasStopped(_ owner: OwnerObject) -> Bool {
        let seen = observation.withLockedValue { $0 } ?? ClaimObservation()
        let renewed = Timestamp(Int64(owner.renewed.timeIntervalSince1970) * 1_000)
        let end = renewed.advanced(by: UInt64(BucketClaim.renewalTimeout.components.seconds) * 1_000)
        return BucketClaim.hasOwnerStopped(
            unchanged: .now - seen.since, hasSeenRenewal: seen.isRenewal,
            isOldByDate: ports.erasureHorizon.hasPassed(end))
    }

    private func retry(until isDone: () async throws -> Bool) async throws {
        let deadline = ContinuousClock.now + Self.takeOverTimeout
        while try await !isDone() {
            guard .now < deadline else {
                throw AdminRefusal.unavailable(
                    "the take-over was not confirmed; check 'martlet status', and try again")
            }
            try await Task.sleep(for: Self.tick)
        }
    }
}
