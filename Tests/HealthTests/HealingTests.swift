import Consensus
import Testing
import Vocabulary

@testable import Health

struct HealingTests {
    @Test func healthyClusterSendsNoHealthReports() {
        var rig = HealthRig(5)
        rig.run(seconds: 20)
        #expect(rig.framesSent == 0)
        rig.cuts = [[2, 3]]
        rig.run(seconds: 4)
        rig.cuts = []
        rig.run(seconds: 30)
        let sent = rig.framesSent
        rig.run(seconds: 10)
        #expect(sent > 0 && rig.framesSent == sent)
    }

    @Test func oneEndOfACutLinkIsSetAside() {
        var rig = HealthRig(3)
        rig.cuts = [[2, 3]]
        rig.run(seconds: 3)
        let summary =
            "node2 cannot reach node3 over TCP; node3 leads no partitions and sends its clients to other nodes"
        #expect((1...3).allSatisfy { rig.summaries(on: $0) == [summary] })
        #expect((1...3).map { rig[$0].servesClients } == [true, true, false])
        #expect(rig[2].alternatives(among: (1...3).map(node), in: rig.state) == [node(1)])
        #expect(!rig[1].isSplit && rig[1].disconnected == [node(3)])
    }

    @Test func nodeWithoutALinkToTheCoordinatorGetsTheVerdictFromPeers() {
        var rig = HealthRig(3)
        rig.cuts = [[1, 3]]
        rig.run(seconds: 3)
        #expect(rig[3].setAside[node(3)]?.cause == .brokenLink)
        #expect(rig.successors == [node(2)])
    }

    @Test func isolatedNodeDetectsThatItIsCutOff() {
        var rig = HealthRig(3)
        rig.cuts = [[1, 3], [2, 3]]
        rig.run(seconds: 3)
        #expect(rig[3].isCutOff && !rig[3].servesClients)
        #expect(rig[1].faults == [Fault(.unreachable, node(3))])
        #expect([1, 3].map { rig[$0].unavailablePartitions(in: rig.state) { _ in node(1) } } == [0, 1])
        rig.isLeading = false
        rig.run(seconds: 3)
        #expect(rig[2].unavailablePartitions(in: rig.state) { _ in node(1) } == 1)
    }

    @Test func nodeNeededForAPartitionsQuorumIsNotSetAside() {
        var rig = HealthRig(5, replicas: [[1, 4, 5], [1, 2, 3]])
        rig.cuts = [[1, 5], [2, 5], [3, 5], [4, 5], [3, 4]]
        rig.run(seconds: 3)
        #expect(rig.setAside == [3, 5])
    }

    @Test func probationDoublesWithEachRelapseAndEndsWhenTheNodeRestarts() {
        var rig = HealthRig(3)
        for probation: UInt64 in [20, 40, 80] {
            rig.cuts = [[2, 3]]
            rig.run(seconds: 3)
            rig.cuts = []
            rig.run(seconds: 3)
            #expect(rig[3].servesClients == (probation == 20))
            rig.run(seconds: probation - 5)
            #expect(rig.setAside == [3] && rig[3].servesClients)
            if probation == 80 { rig.restart(3) }
            rig.run(seconds: probation == 80 ? 1 : 4)
            #expect(rig.setAside == [])
        }
    }

    @Test(arguments: [Fault.Kind.slowDisk, .stalls, .slowLink], [[1], [2], [2, 3], [1, 2, 3]])
    func onlyAMinorityIsSetAsideAsSlow(kind: Fault.Kind, slow: [Int]) {
        var rig = HealthRig(3)
        for number in slow {
            if kind == .slowDisk { rig.syncs[number] = 200 }
            if kind == .stalls { rig.timers[number] = (90, 2) }
            if kind == .slowLink { rig.roundTrips[number] = [1, 210] }
        }
        rig.run(seconds: 6)
        #expect(rig.setAside == (slow.count == 1 ? slow : []))
        #expect(rig[1].faults.map(\.kind) == (slow.count == 1 ? [kind] : []))
        #expect(rig[slow[0]].servesClients == (slow.count > 1 || kind == .slowDisk))
    }

    @Test func loadDistanceAndSingleSpikesAreNotFaults() {
        var rig = HealthRig(5)
        (rig.timers[2], rig.roundTrips[2]) = ((150, 120), [1, 300])
        rig.roundTrips[3] = [250, 260]
        rig.syncs[4] = 1_500
        rig.run(seconds: 1)
        rig.syncs = [:]
        rig.run(seconds: 8)
        #expect(rig[1].faults == [])
    }

    @Test func slowNodeIsNotSetAsideWhileTooManyAreDown() {
        var rig = HealthRig(5)
        rig.cuts = Set((1...3).flatMap { [Set([$0, 4]), Set([$0, 5])] })
        rig.syncs[2] = 200
        rig.run(seconds: 6)
        #expect(rig.setAside == [4, 5])
        #expect(
            rig.summaries(on: 1).last
                == "node2 has a slow disk (writes wait 200 ms); no node can be set aside")
    }

    @Test func withoutHealingFaultsAreOnlyReported() {
        var rig = HealthRig(3)
        _ = rig.state.apply(.setHealing(false))
        rig.cuts = [[2, 3]]
        rig.run(seconds: 3)
        #expect(rig.summaries(on: 1) == ["node2 cannot reach node3 over TCP; automatic healing is off"])
        #expect(rig[1].isSplit && rig[3].servesClients)
    }

    @Test func unrelatedFaultDoesNotReviveAnExpiredProbation() {
        var rig = HealthRig(3)
        for pause: UInt64 in [5, 1] {
            rig.cuts = [[2, 3]]
            rig.run(seconds: 3)
            rig.cuts = []
            rig.run(seconds: pause)
        }
        rig.hasCoordinator = false
        rig.run(seconds: 15)
        rig.hasCoordinator = true
        rig.syncs = [1: 200, 2: 200, 3: 200]
        rig.run(seconds: 6)
        #expect(rig.setAside == [])
    }

    @Test(arguments: [(Tick(5_999), true), (Tick(6_000), false)])
    func aVerdictIsPublishedOnlyBeforeItExpires(now: Tick, isPublished: Bool) {
        let triage = Triage(
            state: HealthRig(3).state, verdict: Verdict(coordinator: node(1), term: Term(1), number: 1),
            reports: [:], reportingSince: [:], now: .zero)
        var coordinator = NodeHealth(node: node(1), bootEpoch: 1)
        let frames = coordinator.publish(triage.decide(), now: now)
        #expect(frames?.count == (isPublished ? 1 : nil))
    }

    @Test func mostRecentFaultGetsTheOnlyProbationSlot() {
        let latest = SetAside(node: node(2), bootEpoch: 0, cause: .brokenLink).healthy(forAnother: 1_000)
        let longest = SetAside(node: node(3), bootEpoch: 0, cause: .brokenLink, relapses: 3)
        let triage = Triage(
            state: HealthRig(3).state, verdict: Verdict(coordinator: node(1), term: Term(1), number: 1),
            reports: [:], reportingSince: [:],
            records: [node(2): latest, node(3): longest.healthy(forAnother: 5_000)], now: .zero)
        #expect(triage.decide().verdict.setAside == [latest])
    }

    @Test func newCoordinatorDoesNotMarkANodeOnProbationUnreachable() {
        let rig = HealthRig(5)
        var reports = Dictionary(
            uniqueKeysWithValues: (1...4).map { (node($0), HealthReport(node: node($0), bootEpoch: 1)) })
        reports[node(4)]?.links = [HealthReport.Link(kind: .tcp, peer: node(5), bootEpoch: 1)]
        let recovered = SetAside(node: node(4), bootEpoch: 1, cause: .unreachable).healthy(forAnother: 9_000)
        let triage = Triage(
            state: rig.state, verdict: Verdict(coordinator: node(1), term: Term(2), number: 1),
            reports: reports, reportingSince: [:], previous: [recovered], now: .zero)
        #expect(triage.decide().verdict.faults == [Fault(.unreachable, node(5))])
    }

    @Test func aProbationResumesAfterAnotherNodesRestart() {
        var rig = HealthRig(3)
        rig.cuts = [[2, 3]]
        rig.run(seconds: 3)
        rig.cuts = [[1, 2], [2, 3]]
        rig.run(seconds: 4)
        #expect(rig.setAside == [2])
        rig.cuts = []
        rig.restart(2)
        rig.run(seconds: 2)
        #expect(rig.setAside == [3])
    }

    @Test func gatewaysDoNotAffectTheDelayBaselineAndNeedNoMutualLinks() {
        var rig = HealthRig(7)
        for number in 4...7 { rig.describe(number, weight: 0) }
        for number in 1...3 { rig.timers[number] = (90, 2) }
        rig.cuts = [[4, 5]]
        rig.run(seconds: 6)
        #expect(rig[1].faults == [])
    }

    @Test func betweenZonesPacketLossIsAFaultButJitterIsNot() {
        var rig = HealthRig(3)
        rig.describe(2, zone: "z1")
        rig.roundTrips[3] = [40, 140]
        rig.run(seconds: 6)
        #expect(rig[1].faults == [])
        rig.roundTrips[3] = [40, 280]
        rig.run(seconds: 6)
        #expect(rig.setAside == [3])
    }

    @Test func nodeInThePreferredZoneStaysInServiceAndReceivesRedirectedClients() {
        var rig = HealthRig(3)
        _ = rig.state.apply(.preferZone("z3"))
        rig.cuts = [[2, 3]]
        rig.run(seconds: 3)
        #expect(rig.setAside == [2])
        #expect(rig[2].destinations(among: (1...3).map(node), in: rig.state) == [node(3)])
    }

    @Test func redirectsBackOffForADeviceThatKeepsReturning() {
        var redirects = ClientRedirects()
        let device = ClientRedirects.Device(UserID(unchecked: "ann"), DeviceID(unchecked: "phone"))
        let told = (0..<UInt64(200)).filter {
            !redirects.due(of: [device], now: Tick($0 * 1_000), device: { $0 }).isEmpty
        }
        #expect(told == [0, 1, 2, 3, 5, 13, 43, 103, 163])
    }

    @Test func faultDuringAProbationRedirectsClientsAtOnce() {
        var (rig, redirects, told) = (HealthRig(3), ClientRedirects(), [UInt64]())
        let device = ClientRedirects.Device(UserID(unchecked: "ann"), DeviceID(unchecked: "phone"))
        let cuts: [Range<UInt64>] = [0..<3, 8..<25, 30..<33]
        for second in 0..<UInt64(33) {
            rig.cuts = cuts.contains { $0.contains(second) } ? [[2, 3]] : []
            rig.run(seconds: 1)
            redirects.update(with: rig[3])
            if rig[3].servesClients { continue }
            told += redirects.due(of: [device], now: Tick(second * 1_000), device: { $0 }).map { _ in second }
        }
        #expect(!told.contains { (25..<30).contains($0) } && told.contains { $0 >= 30 }, "\(told)")
    }

    /// The first samples span only 2.1 s, although they fall into four different seconds.
    @Test func delayCountsAsLastingOnlyOnceEveryNodeCouldHaveReportedIt() {
        var gauge = DelayGauge()
        for time: UInt64 in [950, 1_500, 2_500, 3_050] { gauge.add(200, now: Tick(time)) }
        #expect(gauge.delay(now: Tick(3_050)) == Delay(lasting: 0, recent: 200))
        #expect(gauge.delay(now: Tick(4_000)) == Delay(lasting: 200, recent: 200))
    }

    @Test func aFaultIsLoggedOnceAndClearedOnce() {
        var journal = FaultJournal()
        let lines = (0..<UInt32(30)).flatMap { second in
            let faults = second < 20 && second != 9 ? [Fault(.slowDisk, node(1), milliseconds: second)] : []
            return journal.update(faults, now: Tick(UInt64(second) * 1_000)) { faults.map { ($0, "slow") } }
        }
        #expect(lines.map(\.isOver) == [false, true])
    }
}
