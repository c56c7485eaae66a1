import Model
import PeerFrames
import Testing
import Vocabulary

@testable import Chat

struct OverloadTests {
    private struct View: RouteView {
        func leader(of group: RaftGroupID) -> NodeID? { NodeID(high: 0, low: 1) }
        func isReachable(_ node: NodeID) -> Bool { true }
    }

    private var router = OperationRouter(limits: Limits(), bootEpoch: 1)
    private var now = Tick(1_000)
    private var names: [UInt64: String] = [:]
    /// The attempts without a response.
    private var attempts: [(request: UInt64, name: String)] = []
    private var refused: [String] = []
    /// The refusals other than `overloaded`.
    private var failed: [String] = []

    private mutating func step(_ body: (inout OperationRouter, inout [NodeDirective]) -> Void) {
        var out: [NodeDirective] = []
        body(&router, &out)
        for directive in out {
            switch directive {
            case .send(let request, _, _, _, _): attempts.append((request, names[request & 0xFF] ?? ""))
            case .complete(let id, .refused(let refusal)) where refusal.code == .overloaded:
                refused.append(names[id] ?? "")
            case .complete(let id, .refused(let refusal)): failed.append("\(names[id] ?? "") \(refusal.code)")
            default: break
            }
        }
    }

    private mutating func send(_ name: String, session: UInt64? = 1, follows: Bool = false) {
        var send = request(ann, to: .user(bob), name)
        (send.pipeline, send.followsAnother) = (session, follows)
        router.brokenPipelines.started(.send(send))
        let (id, now) = (UInt64(names.count + 1), now)
        names[id] = name
        step { $0.perform(id, .send(send), group: RaftGroupID(1), now: now, view: View(), out: &$1) }
    }

    private mutating func advance(_ milliseconds: UInt64) {
        now = now + milliseconds
        step { [now] in $0.tick(now: now, view: View(), out: &$1) }
    }

    private mutating func respond(_ response: PeerResponse) {
        for attempt in exchange(&attempts, with: []) {
            step { [now] in
                $0.handleResponse(
                    to: attempt.request, response, from: NodeID(high: 0, low: 1), now: now, out: &$1)
            }
        }
    }

    /// Makes the leader report overload, so that one session's sends `a` and `b` are refused. The send
    /// `other`, from a second session, succeeds.
    private mutating func refuseFirst() {
        send("a")
        advance(OperationRouter.overloadMilliseconds)
        send("b", follows: true)
        send("other", session: 2)
        respond(.overloaded)
        #expect(exchange(&refused, with: []) == ["a", "b"])
        advance(200)
        #expect(attempts.map(\.name) == ["other"])
        respond(.result(.ok))
    }

    @Test mutating func shortOverloadIsRetriedInOrderWithBackoff() {
        send("a")
        send("b")
        for pause: UInt64 in [200, 400, 800] {
            respond(.overloaded)
            advance(pause - 1)
            #expect(attempts.isEmpty)
            advance(1)
            #expect(attempts.map(\.name) == ["a", "b"])
        }
        #expect(refused == [])
    }

    @Test mutating func retriesToSilentLeaderBackOff() {
        send("a")
        var times: [UInt64] = []
        for _ in 0..<190 {
            attempts = []
            advance(50)
            if !attempts.isEmpty { times.append(now.raw - 1_000) }
        }
        #expect(times == [2_050, 6_100])
    }

    @Test mutating func ruleG5_sendsThatFollowARefusedOneAreRefusedUntilTheSessionStartsAgain() {
        refuseFirst()
        send("c", follows: true)
        #expect(exchange(&refused, with: []) == ["c"])
        send("over REST", session: nil)
        send("a")
        send("b", follows: true)
        #expect(attempts.map(\.name) == ["over REST", "a", "b"])
        #expect(attempts.map { OperationRouter.followsAnother($0.request) } == [false, false, true])
        #expect(refused == [])
    }

    @Test mutating func ruleG5_aSendBehindARefusedOneIsNotSentAgain() {
        send("a")
        send("b", follows: true)
        send("other", session: 2)
        attempts.removeLast(2)
        respond(.result(.refused(Refusal(.rateLimited, "slow down"))))
        advance(2_050)
        #expect(failed == ["a rateLimited", "b unknown"])
        #expect(attempts.map(\.name) == ["other"])
    }

    @Test mutating func ruleG5_aSendThatWaitsForALeaderDoesNotOvertakeOneThatTimedOut() {
        send("a")
        respond(.notLeader(hint: nil))
        now = now + (Limits().sendHoldMilliseconds - 50)
        send("b", follows: true)
        respond(.notLeader(hint: nil))
        advance(50)
        #expect(failed == ["a unavailable", "b unavailable"] && attempts.isEmpty)
    }

    @Test func ruleG5_theLeaderRefusesOnlyTheSendsThatFollowARefusedOne() {
        let cluster = TestCluster(partitions: 1)
        var position: UInt64 = 0
        func isProposed(_ id: String, from sender: UserID = ann, follows: Bool) -> Bool {
            let before = cluster.logs.last
            cluster.host.admit(
                .send(request(sender, to: .user(bob), id)), group: cluster.group(0),
                from: Caller(node: cluster.node, request: position | (follows ? 1 << 47 : 0)),
                at: StreamPosition(stream: 1, position: position), logs: &cluster.logs
            ) { [now = cluster.now, store = cluster.partitions[0].store] _ in
                PartitionState(now: now, reader: store.reader)
            }
            position += 1
            return cluster.logs.last > before
        }
        cluster.host.isDiskLow = true
        #expect(!isProposed("a", follows: false))
        cluster.host.isDiskLow = false
        #expect(!isProposed("b", follows: true))
        #expect(isProposed("other", from: cat, follows: true))
        #expect(isProposed("a", follows: false))
        #expect(isProposed("b", follows: true))
    }

    @Test func afterOneOverdueRequestTheLeaderRefusesLaterOnesInItsStream() {
        let cluster = TestCluster(partitions: 1)
        for (position, isOverdue) in [(0, true), (1, false)] as [(UInt64, Bool)] {
            cluster.host.admit(
                .send(request(ann, to: .user(bob), "\(position)")), group: cluster.group(0),
                from: Caller(node: cluster.node, request: position),
                at: StreamPosition(stream: 1, position: position),
                isOverdue: isOverdue, logs: &cluster.logs
            ) { [now = cluster.now, store = cluster.partitions[0].store] _ in
                PartitionState(now: now, reader: store.reader)
            }
        }
        cluster.collect()
        #expect(cluster.declined == [0: .overloaded, 1: .overloaded])
        #expect(cluster.logs.proposals.isEmpty)
    }

    @Test mutating func ruleG5_aSendThatExpiresUnderOverloadIsNotOvertaken() {
        send("a")
        respond(.overloaded)
        advance(1_000)
        send("b", follows: true)
        advance(Limits().sendHoldMilliseconds - 1_000)
        attempts = []
        send("c", follows: true)
        advance(4_000)
        #expect(attempts.isEmpty && refused.contains("c"))
    }
}
