import Codec
import Model
import Testing
import Vocabulary

@testable import Chat

struct EventTests {
    private let rig = EventRig()

    private func users(_ count: Int) -> [UserID] { (0..<count).map { UserID(unchecked: "user\($0)") } }

    @Test func everyMessageArrivesOnceAndTheBacklogEmpties() {
        rig.send(70)
        rig.run(seconds: 2)
        #expect(rig.seqs(of: annBob) == Array(1...70))
        #expect(rig.backlogRows == 0 && rig.cluster.host.eventBacklog == EventBacklog())
    }

    @Test func noEventsAreRecordedUnlessAWebhookIsConfigured() {
        let rig = EventRig(types: [])
        rig.send(2)
        rig.run(seconds: 1)
        #expect(rig.store.content.keys.allSatisfy { !(0xA0...0xA3).contains($0[0]) })
        #expect(
            rig.cluster.host.ledPartitions.values.allSatisfy {
                $0.value.machines.conversations.events.isEmpty
            })
        rig.failover()
        rig.send(1)
        rig.run(seconds: 1)
        #expect(rig.seqs(of: annBob) == [3])
    }

    @Test func oneHourOutageLosesNoEventsAndCausesFewDeliveryAttempts() {
        rig.accepts = { _ in false }
        let began = rig.cluster.now.wall
        for user in users(10) { rig.send(3, to: user) }
        rig.run(seconds: 3_600, step: 2_000)
        #expect((100...150).contains(rig.attempts))
        #expect(rig.cluster.host.eventBacklog.events == 30 && rig.cluster.host.eventBacklog.oldest == began)
        rig.accepts = { _ in true }
        rig.run(seconds: 35)
        for user in users(10) { #expect(rig.seqs(of: .direct(between: ann, and: user)) == [1, 2, 3]) }
    }

    @Test func newLeaderResumesWebhookDeliveryAfterTheLastCommittedEvent() {
        rig.accepts = { $0.seq <= Seq(2) }
        rig.send(5)
        rig.run(seconds: 2)
        rig.failover()
        rig.accepts = { _ in true }
        rig.run(seconds: 2)
        #expect(rig.seqs(of: annBob) == [1, 2, 3, 4, 5])
    }

    @Test func aRejectedEventHoldsUpOnlyItsConversation() {
        rig.accepts = { $0.conversation != annBob }
        rig.send(2)
        rig.run(seconds: 120, step: 1_000)
        rig.send(2, to: cat)
        rig.respond()
        #expect(rig.received.map(\.seq.raw) == [1, 2] && rig.seqs(of: annBob) == [])
    }

    @Test func retryAfterPausesAllConversations() {
        (rig.accepts, rig.pauseMilliseconds) = ({ _ in false }, 10_000)
        rig.send(1)
        rig.respond()
        (rig.accepts, rig.pauseMilliseconds) = ({ _ in true }, 0)
        rig.send(1, to: cat)
        rig.run(seconds: 9)
        #expect(rig.received.isEmpty)
        rig.run(seconds: 2)
        #expect(rig.received.count == 2)
    }

    @Test(.slow, arguments: [false, true]) func aBacklogLargerThanTheWindowIsDrained(afterFailover: Bool) {
        let count = Sizes.usual.eventWindow + 70
        for user in users(count) { rig.send(1, to: user) }
        #expect(rig.cluster.host.eventBacklog.events == Sizes.usual.eventWindow)
        if afterFailover { rig.failover() }
        rig.run(seconds: 3)
        #expect(rig.received.count == count && Set(rig.received.map(\.conversation)).count == count)
        #expect(rig.backlogRows == 0)
    }

    @Test func leaderWithNoWebhookConfiguredKeepsTheEventBacklogForADay() {
        rig.send(1)
        rig.failover(types: [])
        rig.send(1)
        rig.run(seconds: 23 * 3_600, step: 3_600_000)
        #expect(rig.attempts == 0 && rig.cluster.host.eventBacklog.events == 2)
        rig.run(seconds: 3 * 3_600, step: 3_600_000)
        rig.send(1)
        #expect(rig.backlogRows == 0 && rig.store.eventRecording == nil)
        #expect(rig.cluster.host.eventBacklog == EventBacklog())
    }

    @Test func webhookGetsDeletedMessagesWithoutTextAndSkipsExpiredOnes() throws {
        rig.send(3)
        rig.failover()
        let retention = RetentionCommand(before: Timestamp(.max), conversations: [annBob], step: 1)
        try rig.store.apply(.retention(retention), changing(2, by: ann, .deleteForEveryone))
        rig.run(seconds: 2)
        #expect(rig.seqs(of: annBob) == [2, 3] && rig.received.map(\.content) == ["", "hello"])
        #expect(rig.backlogRows == 0)
    }

    @Test func aLargeMembershipEventListsAllUserIDs() throws {
        let members = users(ChatRules.eventUsersMax + 1)
        rig.cluster.change(.create(name: "large", members: members))
        rig.respond()
        let content = try JSONReader.parse(Array(try #require(rig.received.first).content.utf8))
        guard case .object(let event) = content else { return #expect(Bool(false), "\(content)") }
        #expect(event["user_ids"] == .array(members.sorted().map { .string($0.text) }))
    }
}
