import Model
import PeerFrames
import Testing
import Vocabulary

@testable import Chat

/// Rule H12: an event loop with many sessions refreshes and repeats only some of them in one turn.
struct SessionBacklogTests {
    private final class View: HostView {
        var users = UserCache()
        var leases = LeaseHolder()
        let partitionCount = 2
        func leader(of group: RaftGroupID) -> NodeID? { NodeID(high: 0, low: UInt64(group.raw)) }
        func isReachable(_ node: NodeID) -> Bool { true }
        func withUsers<Result>(_ body: (inout UserCache) -> Result) -> Result { body(&users) }
        func withLeases<Result>(_ body: (inout LeaseHolder) -> Result) -> Result { body(&leases) }
    }

    private struct Sent {
        var renewed: [UInt64] = []
        var refreshed: [UInt64] = []
        var watches: [PresenceWatch] = []
        var count: Int { renewed.count + refreshed.count + watches.count }
    }

    private let view = View()
    private let group = RaftGroupID(1)
    private var host = NodeHost(limits: Limits(), index: 0, bootEpoch: 1)
    private var now = Tick(10_000)
    private let users = (0..<600).map { UserID(unchecked: "user\($0)") }

    /// Every session watches the next three users.
    init() {
        for (number, user) in users.enumerated() {
            let key = SessionKey(node: NodeID(high: 0, low: 9), number: UInt64(number))
            host.attach(AttachedSession(user: user, device: phone, key: key), view: view)
            let watched = (1...3).map { users[(number + $0) % users.count] }
            let subscription = PresenceSubscription(session: key, viewer: user, users: watched, isEnd: false)
            let sight = PresenceVisibility(lastSeen: .everyone, online: .everyone, isBlocking: false)
            let query = host.watches.beginLookup(for: subscription)
            _ = host.watches.finishLookup(
                query, subscription: subscription, sights: [sight, sight, sight], partitions: 2)
        }
        host.tick(now: now, view: view)
    }

    private var sessionsOfGroup: [UInt64] {
        users.indices.filter { view.group(of: users[$0]) == group }.map { UInt64($0) }
    }

    /// Ticks, works off the backlog, and checks the length of each turn.
    private mutating func pass(_ milliseconds: UInt64) -> Sent {
        var sent = Sent()
        now = now + milliseconds
        host.tick(now: now, view: view)
        while true {
            let before = sent.count
            for directive in host.takeDirectives() { take(directive, into: &sent) }
            #expect(sent.count - before <= 3 * 128)
            guard host.hasBacklog else { return sent }
            host.drainBacklog(now: now, view: view)
        }
    }

    private mutating func take(_ directive: NodeDirective, into sent: inout Sent) {
        if case .renew(let session) = directive { sent.renewed.append(session) }
        guard case .send(let id, _, _, .batch(_, .write(let request)), let node) = directive else { return }
        if case .refreshSessions(let some) = request { sent.refreshed += some.map(\.session.number) }
        if case .watchPresence(let some) = request { sent.watches += some }
        host.handleResponse(to: id, .result(.ok), from: node, now: now, view: view)
    }

    @Test mutating func eachSessionAndWatchIsRefreshedOnceInBatches() {
        let groups = Set(users.map { view.group(of: $0) }).sorted()
        host.receive(.differs(sessions: groups, watches: groups), from: NodeID(high: 0, low: 1), view: view)
        let sent = pass(1)
        #expect(sent.refreshed.sorted() == Array(0..<600))
        #expect(sent.watches.count == 1_800 && Set(sent.watches).count == 1_800)
    }

    @Test mutating func aNewLeaderGetsItsSessionsAndWatchesInPortions() {
        host.leaderChanged(of: group, now: now, view: view)
        let sent = pass(1)
        #expect(sent.renewed == sessionsOfGroup && sent.watches.count == 3 * sessionsOfGroup.count)
    }

    @Test mutating func newLinkRefreshesOnlyGroupsThatItsNodeLeads() {
        host.linkOpened(to: NodeID(high: 0, low: 5), now: now, view: view)
        #expect(pass(1).count == 0)
        host.linkOpened(to: NodeID(high: 0, low: 1), now: now, view: view)
        let sent = pass(1)
        #expect(sent.refreshed == sessionsOfGroup && sent.watches.count == 3 * sessionsOfGroup.count)
    }

    @Test mutating func sessionThatEndsWhileQueuedIsSkipped() throws {
        let last = try #require(sessionsOfGroup.last)
        host.leaderChanged(of: group, now: now, view: view)
        host.drainBacklog(now: now, view: view)
        host.detach(last, now: now, view: view)
        let sent = pass(1)
        #expect(sent.renewed == sessionsOfGroup.dropLast())
        #expect(!sent.watches.contains { $0.session.number == last && $0.sight != nil })
    }

    @Test mutating func secondLeaderChangeRenewsEverySessionAgain() {
        host.leaderChanged(of: group, now: now, view: view)
        host.drainBacklog(now: now, view: view)
        #expect(!host.takeDirectives().isEmpty)
        host.leaderChanged(of: group, now: now, view: view)
        #expect(Set(pass(1).renewed) == Set(sessionsOfGroup))
    }
}
