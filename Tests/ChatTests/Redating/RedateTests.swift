import Model
import Testing
import Vocabulary

@testable import Chat

/// Rule H11: dates from a wrong clock are corrected, and nothing is deleted while nodes disagree on the time.
@Suite struct RedateTests {
    private static let day: Int64 = 86_400_000

    private func cluster(keeping milliseconds: UInt64 = 0) -> TestCluster {
        var limits = Limits()
        limits.retentionMilliseconds = milliseconds
        let cluster = TestCluster(limits: limits)
        for user in [ann, bob] { _ = cluster.call(.user(user, .write(.ensure))) }
        return cluster
    }

    /// The leader's clock is 30 days ahead for one message, as before leaders compared clocks.
    private func sendFromTheFuture(_ cluster: TestCluster, _ id: String, expiresIn: UInt64? = nil) {
        cluster.now.wall = Timestamp(cluster.now.wall.milliseconds + 30 * Self.day)
        var request = request(ann, to: .user(bob), id)
        request.expiresInMilliseconds = expiresIn
        _ = cluster.call(.send(request))
        cluster.now.wall = Timestamp(cluster.now.wall.milliseconds - 30 * Self.day)
        cluster.failover(cluster.index(of: annBob))
    }

    private func messages(_ cluster: TestCluster) -> [MessageRecord] {
        let query = HistoryQuery(conversation: annBob, user: ann, bound: nil, order: .ascending, limit: 100)
        guard case .history(let page)? = cluster.call(.history(query)) else { return [] }
        return page.messages
    }

    @Test func theNextMessageCarriesTheRightDate() {
        let cluster = cluster()
        sendFromTheFuture(cluster, "1")
        cluster.now.trust = .agreed
        _ = cluster.send(bob, to: .user(ann), "2")
        let corrected = cluster.now.wall.milliseconds
        #expect(
            messages(cluster).last?.timestamp == Timestamp(corrected + 1), "the one before counts as sent now"
        )
        cluster.advance(1_000)
        for user in [ann, bob] {
            let row = cluster.rows(of: user).first
            #expect(row?.lastAt == messages(cluster).last?.timestamp, "the list shows the right date")
        }
    }

    @Test func futureDatesAreNotCorrectedWhileTheClockIsUnproven() {
        let cluster = cluster()
        sendFromTheFuture(cluster, "1")
        cluster.now.standing = .unknown
        _ = cluster.send(bob, to: .user(ann), "2")
        #expect(messages(cluster).last?.timestamp != cluster.now.wall)
    }

    @Test func aFutureDatedDisappearingMessageExpiresOnTime() {
        let cluster = cluster()
        sendFromTheFuture(cluster, "1", expiresIn: 5_000)
        cluster.now.trust = .agreed
        cluster.advance(4_000)
        #expect(messages(cluster).first?.content == "hello", "never early")
        cluster.advance(6_000)
        #expect(messages(cluster).first?.content == "")
    }

    @Test func retentionRemovesFutureDatedMessagesOnTime() {
        let cluster = cluster(keeping: 20_000)
        sendFromTheFuture(cluster, "1")
        cluster.now.trust = .agreed
        cluster.advance(15_000)
        #expect(messages(cluster).count == 1, "never early")
        cluster.advance(50_000)
        #expect(messages(cluster).isEmpty)
    }

    @Test func nothingIsDeletedWhileTheTimeIsDisputed() {
        let cluster = cluster(keeping: 20_000)
        var brief = request(ann, to: .user(bob), "1")
        brief.expiresInMilliseconds = 5_000
        _ = cluster.call(.send(brief))
        cluster.now.trust = .disputed
        cluster.advance(60_000)
        #expect(messages(cluster).isEmpty, "it is only hidden")
        cluster.now.trust = .agreed
        let first = MessageID(conversation: annBob, seq: Seq(1))
        #expect(cluster.store(of: annBob).reader.message(first, for: ann)?.content == "hello")
        cluster.advance(2_000)
        #expect(cluster.store(of: annBob).reader.message(first, for: ann)?.content != "hello")
    }
}
