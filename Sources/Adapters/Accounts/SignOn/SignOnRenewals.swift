import GatewayCore
import Logging
import Model
import NIOCore
import NodeConfig
import Registration
import Requests
import Sealing
import Synchronization
import Vocabulary

/// Asks the identity provider regularly whether it still accepts each user, and signs out those whom it rejects.
///
/// This runs in the background because a socket outlives its token, and a closed app still gets notifications. Each node
/// serves the partitions that it leads. A lease in the log keeps two nodes from using one refresh token, which
/// providers that rotate tokens would treat as theft.
package struct SignOnRenewals: Sendable {
    private struct Attempt: Sendable {
        /// `nil` if the provider gave no clear response.
        var renewal: TokenRenewal?
        var renewAt: Timestamp
    }

    private static let retryMilliseconds: UInt64 = 60_000
    private static let storeAttemptsMax = 8

    private let provider: IdentityProvider
    private let cluster: any ClusterAccess
    private let loop: any EventLoop
    /// The longest session that any node allows (rule Y3).
    private let ageMax: UInt64

    package init(provider: IdentityProvider, cluster: any ClusterAccess, loop: any EventLoop, ageMax: UInt64)
    {
        self.ageMax = ageMax
        self.provider = provider
        self.cluster = cluster
        self.loop = loop
    }

    /// Renews the users who are due now, as far as `RenewalPacer` allows.
    package func renew(_ partitions: [PartitionID], of partitionCount: Int) async {
        guard let keys = cluster.accountKeys else { return }
        let (box, now) = (provider.tokenBox(keys: keys), GatewayClock.wall)
        let share = Double(partitions.count) / Double(max(partitionCount, partitions.count))
        let isAuthelia = provider.isAuthelia
        func renewPaced(_ partition: PartitionID, before time: Timestamp) async -> Bool {
            let allowance = provider.pacer.withLock {
                $0.allowance(share: share, isAuthelia: isAuthelia, now: GatewayClock.tick)
            }
            guard allowance > 0 else { return false }
            return await serve(partition, before: time, limit: allowance) { await renew($0, box) }
        }
        // Renews overdue users first, on their own, to detect quickly that their tokens have expired en
        // masse. Otherwise those failures would use up the rate limit while still valid tokens expired.
        if isAuthelia {
            let overdue = Timestamp(now.milliseconds - Int64(RenewalPacer.autheliaOverdueMilliseconds))
            await takeTurns(partitions) { partition in
                provider.pacer.withLock { $0.suggestsMassExpiry(share: share, now: GatewayClock.tick) }
                    ? await serve(partition, before: overdue, limit: 8) { await expire($0, box) }
                    : await renewPaced(partition, before: overdue)
            }
        }
        await takeTurns(partitions) { await renewPaced($0, before: now) }
    }

    /// Repeats `turn` for each partition until it makes no progress. The order is random, so that failures in one do
    /// not starve the others.
    private func takeTurns(_ partitions: [PartitionID], _ turn: (PartitionID) async -> Bool) async {
        var waiting = partitions.shuffled()
        while !Task.isCancelled, !waiting.isEmpty {
            let partition = waiting.removeFirst()
            if await turn(partition) { waiting.append(partition) }
        }
    }

    /// Runs `work` for the users who have been due longest, and returns whether it succeeded for any.
    private func serve(
        _ partition: PartitionID, before time: Timestamp, limit: Int,
        _ work: @escaping @Sendable (UserID) async -> Bool
    ) async -> Bool {
        let due = try? await cluster.request(.renewals(in: partition, before: time, limit: limit), on: loop)
        return await withTaskGroup(of: Bool.self) { tasks in
            for profile in due ?? [] { tasks.addTask { await work(profile.user) } }
            return await tasks.reduce(false) { $0 || $1 }
        }
    }

    /// Ends an overdue user's sessions without asking the provider; see `RenewalPacer.suggestsMassExpiry`. A
    /// user who has signed in recently still has a valid token, so is renewed normally a minute later.
    private func expire(_ user: UserID, _ box: SecretBox) async -> Bool {
        guard
            let (lease, tokens) = try? await cluster.request(
                .takeRenewals(of: user, ageMax: ageMax), on: loop)
        else { return false }
        let now = GatewayClock.wall
        let devices = try? await cluster.request(.devices(of: user), on: loop).0
        let isOld = devices?.allSatisfy {
            $0.createdAt.advanced(by: RenewalPacer.autheliaLifetimeMilliseconds) < now
        }
        let ended = isOld == true ? tokens.filter { box.open($0) != nil } : []
        if !ended.isEmpty {
            provider.logger.notice(
                """
                Authelia rejects every overdue token, so this user's count as expired without a request; signing out \
                all of the user's devices
                """, metadata: ["user.id": "\(user)"])
        }
        let renewals = ended.map { TokenRenewal(token: $0, verdict: .ended) }
        await store(.sessions(.settle(lease: lease, renewals, renewAt: nextRenewal)), of: user)
        return true
    }

    /// Returns false if this node did not get the lease.
    private func renew(_ user: UserID, _ box: SecretBox) async -> Bool {
        guard
            let (lease, tokens) = try? await cluster.request(
                .takeRenewals(of: user, ageMax: ageMax), on: loop)
        else { return false }
        // Renews the tokens concurrently, so that all finish within the lease.
        let results = await withTaskGroup(of: Attempt.self) { tasks in
            for token in tokens { tasks.addTask { await attempt(token, of: user, box) } }
            return await tasks.reduce(into: [Attempt]()) { $0.append($1) }
        }
        let renewAt = results.map(\.renewAt).min() ?? nextRenewal
        await store(
            .sessions(.settle(lease: lease, results.compactMap(\.renewal), renewAt: renewAt)), of: user)
        return true
    }

    private func attempt(_ token: [UInt8], of user: UserID, _ box: SecretBox) async -> Attempt {
        func result(_ verdict: TokenRenewal.Verdict, renewAt: Timestamp? = nil) -> Attempt {
            Attempt(renewal: TokenRenewal(token: token, verdict: verdict), renewAt: renewAt ?? nextRenewal)
        }
        // A restore rehearsal holds production's tokens. Rotating one would end the session in production.
        if cluster.isRehearsal { return Attempt(renewAt: nextRenewal) }
        guard let earlier = ProviderGrant(opening: token, with: box, now: GatewayClock.wall) else {
            provider.warnOnce(
                """
                some refresh tokens belong to an earlier accounts.oidc.issuer or client_id, or to an account key \
                that has ended, so leavers who have only those stay signed in until accounts.oidc.session_max_ms. \
                Suspend them, unless 'martlet rotate-account-key --sign-out' is ending all sessions anyway
                """)
            return result(.foreign)
        }
        var wasRejected = false
        defer {
            provider.pacer.withLock { $0.record(user, wasRejected: wasRejected, now: GatewayClock.tick) }
        }
        do throws(ProviderFailure) {
            switch try await provider.renew(earlier) {
            case .granted(let grant):
                // Even an unchanged token is encrypted again, so that it stays readable after an account key
                // rotation.
                let next = grant.token(sealedWith: box) ?? earlier.token(sealedWith: box) ?? token
                return result(.renewed(token: next), renewAt: grant.renewAt)
            case .rejected(let rejection, let reason):
                wasRejected = true
                let effect =
                    rejection == .ended
                    ? "signing out its devices, or all devices if it was the last session"
                    : "signing out all devices unless a later sign-in has replaced it"
                provider.logger.notice(
                    "the identity provider has ended a user's session; \(effect)",
                    metadata: ["user.id": "\(user)", "error": "\(reason)"])
                return result(rejection == .ended ? .ended : .replaced)
            case .leftGroup(let reason):
                provider.logger.notice(
                    "a user has left accounts.oidc.required_group; signing out all of the user's devices",
                    metadata: ["user.id": "\(user)", "oidc.groups": "\(reason)"])
                return result(.excluded)
            }
        } catch {
            let advice =
                RenewalError(error) == .misconfigured
                ? "; compare accounts.oidc with the client's settings at the provider" : ""
            provider.logger.warning(
                "cannot renew a single sign-on; the user stays signed in\(advice)",
                metadata: ["user.id": "\(user)", "error": "\(error)"])
            return Attempt(renewAt: min(nextRenewal, GatewayClock.wall.advanced(by: Self.retryMilliseconds)))
        }
    }

    private var nextRenewal: Timestamp { GatewayClock.wall.advanced(by: provider.settings.renewMilliseconds) }

    /// Retries through a change of leader: if a rotated token were lost, the next renewal would sign the user out.
    private func store(_ change: LoginChange, of user: UserID) async {
        for _ in 0..<Self.storeAttemptsMax {
            do throws(Refusal) {
                return try await cluster.request(.perform(.login(user, change)), on: loop)
            } catch {
                guard !error.meansNoAccount, (try? await Task.sleep(for: .seconds(1))) != nil else { return }
            }
        }
    }
}
