import Model
import Testing
import Vocabulary

@testable import ClientSession

/// Guarantee G5: pipelined sends keep their order through temporary refusals.
struct SendOrderTests {
    private static let overloaded = Refusal(.overloaded, "busy", retryAfterMilliseconds: 500)
    private static let limited = Refusal(.rateLimited, "slow down", retryAfterMilliseconds: 20)
    private static let temporary = [
        overloaded, limited, .unknownUnderOverload,
        Refusal(.unavailable, "no leader", retryAfterMilliseconds: 1_000),
        Refusal(.unknown, "timed out", retryAfterMilliseconds: 1_000),
        Refusal(.storageFull, "full", retryAfterMilliseconds: 2_000),
    ]

    private var rig = SessionRig.synced()

    /// Returns the sends that start.
    @discardableResult
    private mutating func send(_ ids: String...) -> [String] { started(ids.flatMap { rig.send($0) }) }

    private func started(_ directives: [String]) -> [String] {
        directives.filter { $0.hasPrefix("? send ") }.map { String($0.dropFirst(7)) }
    }

    /// The cluster refuses `a` and `b`.
    private mutating func refuseTwo(with refusal: Refusal) {
        send("a", "b")
        rig.respond(.refused(refusal))
        rig.respond(.refused(refusal.forLaterSend))
    }

    @Test(arguments: temporary)
    mutating func aSendThatFollowsNeverOvertakes(refusal: Refusal) {
        refuseTwo(with: refusal)
        rig.pass(15_000)
        #expect(rig.send("c", follows: true) == ["error \(refusal.forLaterSend.code.word) c"])
        #expect(send("a") == ["a"])
        #expect(started(rig.send("c", follows: true)) == [])
        #expect(started(["b", "c", "d"].flatMap { rig.send($0, follows: true) }) == ["b", "c", "d"])
        #expect(rig.machine.retryQueues.isEmpty)
    }

    @Test(arguments: temporary)
    mutating func aSendThatFollowsADroppedOneIsNotHeldForever(refusal: Refusal) {
        refuseTwo(with: refusal)
        let refused = ["error \(refusal.forLaterSend.code.word) b"]
        #expect(rig.send("b", follows: true) == refused)
        rig.pass(12_000)
        #expect(rig.send("b", follows: true) == [])
        #expect(rig.pass(RetryQueue.parkingMilliseconds) == refused)
        #expect(rig.send("b", follows: true) == [])
        #expect(started(rig.pass(RetryQueue.parkingMilliseconds)) == ["b"])
        #expect(rig.machine.retryQueues.isEmpty)
    }

    /// The client does not use `follows`, and repeats the refused sends only when it has all responses.
    @Test(arguments: [0, 10, 45, 200] as [UInt64])
    mutating func batchesOnASlowLineKeepTheirOrder(gap: UInt64) {
        let all = (0..<150).map { "m\($0)" }
        var (stored, refusals) = ([String](), 0)
        var shared = TokenBucket(burst: 5, now: rig.now)
        func respond(_ rig: inout SessionRig) {
            while case .conversation(_, .write(.send(let request)))? = rig.asked.first?.operation {
                if let delay = shared.takeOrRetryDelay(burst: 5, perSecond: 3, now: rig.now) {
                    refusals += 1
                    rig.respond(.refused(ClientSession.rateLimited(retryAfter: delay, perSecond: 3)))
                } else {
                    stored.append(request.clientMessageID.text)
                    rig.respond(.refused(Refusal(.blocked, "any final response")))
                }
            }
        }
        for _ in 0..<150 where stored.count < all.count {
            // A batch takes less than the ten seconds within which the client must repeat a send.
            for id in all.filter({ !stored.contains($0) }).prefix(gap < 100 ? 60 : 40) {
                rig.send(id)
                respond(&rig)
                rig.pass(gap)
                respond(&rig)
            }
            for _ in 0..<12 {
                rig.pass(100)
                respond(&rig)
            }
        }
        #expect(stored == all && refusals > 0)
    }

    @Test(arguments: temporary.filter { !$0.isOverload })
    mutating func aSenderThatDropsItsRefusedSendsWaitsAtMostHalfASecond(refusal: Refusal) {
        refuseTwo(with: refusal)
        let wait = refusal.retryAfterMilliseconds ?? 0
        rig.pass(wait)
        let first = send("c")
        #expect(first + started(rig.pass(500 - min(wait, 500))) == ["c"])
        #expect(send("d") == ["d"])
    }

    @Test mutating func aSenderThatDropsThemWithoutWaitingIsNotHeldForLong() {
        refuseTwo(with: Self.limited)
        #expect(rig.send("c") == [])
        #expect(rig.machine.deadline == rig.now + 250)
        #expect(rig.pass(250) == ["error rate_limited c"])
        send("d")
        #expect(started(rig.pass(250)) == ["d"])
    }

    @Test mutating func theConnectionsOwnLimitHoldsLaterSendsBack() {
        for number in 1...60 { send("m\(number)") }
        #expect(rig.send("a") == ["error rate_limited a"])
        rig.pass(100)
        #expect(send("b", "a") == ["a", "b"])
    }

    @Test mutating func aRepeatWaitsUntilTheClusterHasRespondedToTheSendsBehindIt() {
        send("a", "b")
        rig.respond(.refused(Self.limited))
        #expect(rig.machine.refusalOfOvertaking(rig.asked[0].token)?.code == .rateLimited)
        #expect(send("a") == [])
        #expect(started(rig.respond(.refused(Self.limited.forLaterSend))) == ["a"])
        #expect(send("b") == ["b"])
        let follow = rig.asked.map {
            if case .conversation(_, .write(.send(let send))) = $0.operation {
                send.followsAnother
            } else {
                false
            }
        }
        #expect(follow == [false, true])
    }

    @Test mutating func afterAnOverloadSendsAreAcceptedOnlyInTheirOrder() {
        refuseTwo(with: Self.overloaded)
        send("c", "b")
        #expect(rig.pass(RetryQueue.parkingMilliseconds) == ["error overloaded b", "error overloaded c"])
        #expect(send("c", "d", "a") == ["a"])
        #expect(send("b", "e") == ["b", "c", "d", "e"])
    }

    @Test mutating func aRetryThatIsRefusedAgainKeepsItsPlace() {
        refuseTwo(with: Self.overloaded)
        send("a")
        rig.respond(.refused(Self.overloaded))
        #expect(send("b", "a") == ["a", "b"])
    }

    @Test mutating func anAbandonedRetryDoesNotBlockLaterSendsForever() {
        refuseTwo(with: Self.overloaded)
        rig.pass(RetryQueue.retryTimeoutMilliseconds - 100)
        #expect(send("c") == [])
        #expect(started(rig.pass(100)) == ["c"])
        #expect(send("d") == ["d"])
    }

    @Test mutating func aClosingSessionRespondsToItsParkedSends() {
        refuseTwo(with: Self.overloaded)
        send("c")
        #expect(rig.finish() == ["stop reading"])
        let last = rig.pass(RetryQueue.parkingMilliseconds)
        #expect(last.first == "error overloaded c" && last.last == "close 4000")
    }

    @Test mutating func manyAbandonedQueuesAreForgotten() {
        for number in 0..<200 { rig.send("m\(number)", to: "user\(number)") }
        #expect(rig.machine.retryQueues.count == 140)
        for _ in 0..<11 { rig.pass(1_000) }
        #expect(rig.machine.retryQueues.isEmpty)
    }
}
