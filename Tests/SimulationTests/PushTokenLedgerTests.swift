import Model
import Testing
import Vocabulary

@testable import SimulationKit

/// Tests which holders of a push token the ledger accepts.
struct PushTokenLedgerTests {
    private let ann = PushTokenLedger.Device(user: UserID(unchecked: "ann"), device: DeviceID(unchecked: "a"))
    private let bob = PushTokenLedger.Device(user: UserID(unchecked: "bob"), device: DeviceID(unchecked: "b"))

    /// Ann registers a token at time 1. Bob registers the same token at time 10, and succeeds at 12.
    private func ledger(annSucceedsAt success: UInt64?, herClaimArrivesAt arrival: UInt64) -> PushTokenLedger
    {
        var ledger = PushTokenLedger()
        ledger.registered("t", for: ann, at: 1)
        ledger.claimed(by: ann, IndexPosition(generation: 1, number: 1), at: arrival)
        if let success { ledger.confirmed("t", for: ann, since: 0, at: success) }
        ledger.registered("t", for: bob, at: 11)
        ledger.confirmed("t", for: bob, since: 10, at: 12)
        return ledger
    }

    private func accepted(by ledger: PushTokenLedger) -> [String] {
        let states = [
            ("nobody", [:]), ("ann", [ann: "t"]), ("bob", [bob: "t"]), ("both", [ann: "t", bob: "t"]),
        ]
        return states.filter { ledger.violation(in: $0.1) == nil }.map(\.0)
    }

    @Test func theLaterOfTwoSuccessfulRegistrationsMustWin() {
        #expect(accepted(by: ledger(annSucceedsAt: 3, herClaimArrivesAt: 2)) == ["bob"])
        // Bob must win even if Ann's claim arrives late, after her response.
        #expect(accepted(by: ledger(annSucceedsAt: 3, herClaimArrivesAt: 20)) == ["bob"])
    }

    @Test func eitherOfTwoConcurrentRegistrationsMayWin() {
        #expect(accepted(by: ledger(annSucceedsAt: 13, herClaimArrivesAt: 12)) == ["ann", "bob"])
    }

    @Test func aFailedRegistrationMayWinOnlyIfItsClaimArrivesAfterTheRivalBegan() {
        var early = ledger(annSucceedsAt: nil, herClaimArrivesAt: 2)
        // A duplicate delivery does not count as a new claim.
        early.claimed(by: ann, IndexPosition(generation: 1, number: 1), at: 20)
        #expect(accepted(by: early) == ["bob"])
        #expect(accepted(by: ledger(annSucceedsAt: nil, herClaimArrivesAt: 20)) == ["ann", "bob"])
    }

    @Test func aTokenMayHaveNoHolderOnlyIfItsLastRegistrationWasRemoved() {
        var ledger = ledger(annSucceedsAt: 3, herClaimArrivesAt: 2)
        ledger.removed(ann)
        #expect(accepted(by: ledger) == ["bob"])
        ledger.removed(bob)
        #expect(accepted(by: ledger).contains("nobody") && !accepted(by: ledger).contains("both"))
    }

    /// The final check reads the partitions' stored state, so it detects a registration that only the ledger
    /// has.
    @Test(.slow) func aSimulationChecksTokenHoldersAndDetectsALostRegistration() {
        let seed = FaultPlan.seedsWithSharedPhones.lowerBound
        var plan = FaultPlan()
        plan.clients = 0
        plan.chat.hasIndexes = true
        plan.chat.sharedPhones = SeededGenerator(seed: seed)
        let simulation = Simulation(
            plan: plan, random: SeededGenerator(seed: seed), seed: seed, milliseconds: 15_000, isTraced: false
        )
        simulation.run()
        #expect(simulation.result(seed: seed).violations == [])
        #expect(simulation.chat.checker.pushTokens.decidedTokens > 0)
        let now = simulation.now
        simulation.chat.checker.pushTokens.registered("phone1", for: ann, at: now + 2)
        simulation.chat.checker.pushTokens.confirmed("phone1", for: ann, since: now + 1, at: now + 3)
        #expect(
            simulation.pendingConvergence() == "ann/a registered the push token phone1 last, and lacks it")
    }
}
