import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// Rule B1: what the leader of a user's partition lists for a device that catches up.
struct OrderedCatchUpTests {
    private var cluster = TestCluster(partitions: 1)

    private func chat(_ number: Int) -> ConversationID { .direct(between: ann, and: peer(number)) }
    private func peer(_ number: Int) -> UserID { UserID(unchecked: "peer\(number)") }

    private func request(_ cursor: SyncCursor?) -> Operation {
        .openSession(
            OpenSession(
                user: ann, device: phone, session: SessionKey(node: cluster.node, number: cluster.number()),
                cursor: cursor, isRenewal: false, foreground: true))
    }

    @discardableResult
    private func open(_ cursor: SyncCursor? = nil) throws -> SessionOpened {
        let token = cluster.submit(request(cursor))
        cluster.advance(100)
        let opened: SessionOpened? =
            if case .opened(let opened)? = cluster.results[token] { opened } else { nil }
        return try #require(opened)
    }

    private func receive(_ id: String, in chats: [Int]) {
        for number in chats { _ = cluster.send(peer(number), to: .user(ann), id) }
    }

    @Test func rowsComeInPartsAndInTheOrderOfTheirVersions() throws {
        receive("a", in: Array(0..<300))
        cluster.rest()
        let first = try open()
        #expect(first.isOrdered && first.hasMore)
        #expect(first.missed.map(\.since) == (UInt64(0)..<256).map { InboxVersion($0) })
        // A mark before the cursor's version is an unfinished conversation.
        let mark = SyncCursor.Mark(conversation: first.missed[7].conversation, position: .start)
        let second = try open(SyncCursor(version: first.version, marks: [mark]))
        #expect(!second.hasMore && second.missed.count == 45 && second.missed[0] == first.missed[7])
    }

    @Test func thePreviousLevelGetsNoVersions() throws {
        cluster.now.featureLevel = FeatureLevel.floor
        receive("a", in: [1, 2])
        let opened = try open()
        #expect(!opened.isOrdered && opened.missed.map(\.since) == [.zero, .zero])
    }

    @Test(arguments: [80, 81]) func moreUncommittedRowsThanACursorMarksAreCommittedFirst(count: Int) throws {
        receive("a", in: Array(0..<count))
        cluster.rest()
        let version = try open().version
        receive("b", in: Array(0..<count))
        let opened = try open(SyncCursor(version: version, marks: []))
        #expect(opened.missed.count == count)
        #expect(opened.missed.allSatisfy { ($0.since < opened.version) == (count > 80) })
    }

    @Test mutating func messagesThatAnOldCursorDiscardsAreListedAgain() throws {
        receive("kept", in: [1, 2])
        cluster.rest()
        let old = SyncCursor(version: try open().version, marks: [])
        cluster = TestCluster(restoring: cluster.partitions.map(\.store.content), into: 1, number: 1)
        receive("new", in: [1])
        cluster.rest()
        let head = try #require(cluster.store(of: ann).reader.inboxRow(ann, chat(1))).position
        let ack = DeviceAck(user: ann, device: phone, conversation: chat(1), position: head)
        cluster.submit(.user(ann, .write(.deviceAcks([ack]))))

        let start = SyncCursor.Start(version: old.version, isResumed: true, restore: RestoreNumber(1))
        for cursor in [old, SyncCursor(version: old.version, marks: [], start: start)] {
            let opened = try open(cursor)
            #expect(opened.kept.isEmpty == (cursor.start != nil))
            #expect(opened.missed.first { $0.conversation == chat(1) }?.position.seq == Seq(1))
        }
        #expect(try open().missed.allSatisfy { $0.conversation != chat(1) })
    }

    @Test mutating func aCatchUpThatARestoreInterruptedListsTheRowsThatItsCursorHasPassed() throws {
        receive("kept", in: [1, 2])
        cluster.rest()
        // Both chats changed again after the backup, so the cursor passed their old versions without them.
        let passed = try open().version
        let start = SyncCursor.Start(version: .zero, isResumed: false, restore: RestoreNumber(0))
        cluster = TestCluster(restoring: cluster.partitions.map(\.store.content), into: 1, number: 1)
        let opened = try open(SyncCursor(version: passed, marks: [], start: start))
        #expect(Set(opened.missed.map(\.conversation)) == [chat(1), chat(2)])
    }

    @Test func onlyAMemberLearnsTheConversationOfAMessage() throws {
        receive("a", in: [1])
        let message = try #require(cluster.store(of: ann).reader.conversation(chat(1))).messageID(Seq(1))
        #expect(cluster.call(.message(message, .read(.conversation(by: ann)))) == .conversationID(chat(1)))
        #expect(cluster.call(.message(message, .read(.conversation(by: bob)))) == .refused(.noSuchMessage))
    }

    @Test func theEncodingsMatchTheGoldenFile() throws {
        let start = SyncCursor.Start(version: InboxVersion(2), isResumed: true, restore: RestoreNumber(1))
        var opened = SessionOpened(
            version: InboxVersion(9),
            missed: [.init(conversation: chat(1), position: .start, head: .start, since: InboxVersion(7))],
            hasMore: true)
        opened.restore = RestoreNumber(1)
        opened.kept = [.init(conversation: chat(1), through: Seq(3))]
        var samples: [(name: String, bytes: [UInt8])] = []
        for operation in [
            request(SyncCursor(version: InboxVersion(5), marks: [], start: start)),
            .message(MessageID(high: 1, low: 2), .read(.conversation(by: ann))),
        ] {
            var writer = ByteWriter()
            operation.write(into: &writer)
            var reader = ByteReader(writer.bytes)
            #expect(try Operation(for: PartitionID(0), from: &reader) == operation)
            samples.append(("operation", writer.bytes))
        }
        for response in [OperationResponse.opened(opened), .conversationID(chat(1))] {
            #expect(try OperationResponse(decoding: response.encoded()) == response)
            samples.append(("response", response.encoded()))
        }
        #expect(GoldenFile("ordered-catch-up", of: "feature level", 10).differences(samples) == [])
    }
}
