import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

struct ConnectionCostTests {
    private let cluster: TestCluster
    private let device: TestDevice

    /// Ann's phone has ten chats, which the leader returns in pages of four.
    init() {
        var limits = Limits()
        limits.missedRowsMax = 4
        cluster = TestCluster(partitions: 1, limits: limits)
        device = TestDevice(cluster, ann, phone)
        device.acknowledges = false
        device.connect()
        cluster.advance(100)
    }

    private func receive(skipping skipped: Int? = nil) {
        for number in 0..<10 {
            let peer = UserID(unchecked: "peer\(number)")
            _ = cluster.send(peer, to: .user(ann), "m")
            let ack = DeviceAck(
                user: ann, device: phone, conversation: .direct(between: ann, and: peer),
                position: ConversationPosition(seq: Seq(1), rev: Rev(1)))
            if number != skipped { cluster.submit(.user(ann, .write(.deviceAcks([ack])))) }
            cluster.advance(1_000)
        }
        device.disconnect()
        cluster.rest()
    }

    /// Syncs a session and closes it. Returns the number of inbox pages and of missed conversations.
    @discardableResult
    private func load(from first: SyncCursor? = nil) -> (parts: Int, missed: Int) {
        let session = SessionKey(node: cluster.node, number: cluster.number())
        var (parts, missed, cursor) = (0, 0, first)
        repeat {
            let open = OpenSession(
                user: ann, device: phone, session: session, cursor: cursor, isRenewal: parts > 0,
                foreground: true,
                boundSince: nil)
            guard case .opened(let opened)? = cluster.call(.openSession(open)) else { break }
            (parts, missed) = (parts + 1, missed + opened.missed.count)
            cursor = opened.hasMore ? SyncCursor(version: opened.version, marks: []) : nil
        } while cursor != nil
        cluster.submit(.user(ann, .write(.closeSession(session))))
        cluster.advance(500)
        return (parts, missed)
    }

    @Test(arguments: [nil, SyncCursor(version: .zero, marks: [])])
    func reconnectingDoesNotRereadInboxPagesThatWereAlreadySynced(cursor: SyncCursor?) {
        receive()
        #expect(load(from: cursor) == (3, 0))
        #expect(load(from: cursor) == (1, 0))
    }

    @Test(arguments: [1, 5, 9]) func syncingALaterInboxPageDoesNotSkipAnUnacknowledgedMessage(chat: Int) {
        receive(skipping: chat)
        for _ in 0..<3 { #expect(load().missed == 1) }
    }

    @Test func manyReconnectsWithoutChangesWriteOnlyAFewLogEntries() {
        receive()
        load()
        let before = cluster.logs.last.raw
        for _ in 0..<60 { load() }
        #expect(cluster.logs.last.raw - before <= 3)
    }

    @Test func confirmVersionIgnoresEndedSessionsAndUnknownVersions() throws {
        receive(skipping: 0)
        device.connect()
        let session = try #require(device.session)
        for version in [InboxVersion(3), RestoreNumber(1).floor()] {
            cluster.submit(.user(ann, .write(.confirmVersion(session, version))))
        }
        device.disconnect()
        cluster.submit(.user(ann, .write(.confirmVersion(session, InboxVersion(9)))))
        cluster.advance(500)
        #expect(cluster.store(of: ann).user(ann)?.device(phone)?.version == InboxVersion(3))
    }

    @Test func interruptedCatchUpDoesNotAdvanceTheDeviceVersion() {
        receive()
        device.connect()
        cluster.rest()
        #expect(cluster.store(of: ann).user(ann)?.device(phone)?.version == .zero)
    }

    @Test func manyFanoutAcknowledgementsAreCommittedWithoutWaitingForAnotherWrite() {
        for number in 0..<20 { _ = cluster.send(UserID(unchecked: "peer\(number)"), to: .user(ann), "m") }
        cluster.advance(3_000)
        #expect(cluster.store(of: ann).reader.dirtyConversations(after: nil, limit: 20).isEmpty)
    }

    @Test func theEncodingOfConfirmVersionMatchesTheGoldenFile() throws {
        let operation = Operation.user(
            ann, .write(.confirmVersion(SessionKey(node: cluster.node, number: 7), InboxVersion(3))))
        var writer = ByteWriter()
        operation.write(into: &writer)
        var reader = ByteReader(writer.bytes)
        #expect(try Operation(for: PartitionID(0), from: &reader) == operation)
        let file = GoldenFile("confirmed-versions", of: "feature level", 8)
        #expect(file.differences([("operation", writer.bytes)]) == [])
    }
}
