import Foundation
import Model
import SearchIndex
import Testing
import Vocabulary

@testable import Chat

/// Chat state with a real index in a temporary folder.
final class SearchRig: IndexSource {
    var store = TestStore()
    let partitionCount = 1
    /// `nil` if the partition has moved away.
    var version: ReplicaVersion? = ReplicaVersion(replica: ReplicaID(1), generation: 0)
    var retentionMilliseconds: UInt64 = 0
    var isIntact = true
    var now = Timestamp(3_000)
    let path = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-search-\(UUID())").path
    let folder: IndexFolder
    var writer: IndexWriter?
    private var sends = 0

    init() throws {
        folder = IndexFolder(path: path)
        writer = try folder.open(stamp: "node")
    }

    deinit {
        writer = nil
        folder.delete()
    }

    var replicas: [PartitionID: ReplicaVersion] { version.map { [PartitionID(0): $0] } ?? [:] }

    func reader(of partition: PartitionID) -> ChatReader<TestStore>? { version == nil ? nil : store.reader }

    var conversations: [ConversationID] { store.reader.conversationIDs(after: nil, limit: .max) }

    func say(
        _ content: String, by sender: UserID = ann, to recipient: Recipient = .user(bob),
        type: MessageType = .text,
        at: Int64 = 1_000, expiresIn: UInt64? = nil
    ) throws {
        sends += 1
        var request = request(sender, to: recipient, "m\(sends)", content)
        request.type = type
        request.expiresInMilliseconds = expiresIn
        let command = SendCommand(
            conversation: .conversation(of: sender, with: recipient), request: request, digest: 0,
            at: Timestamp(at))
        try store.apply(.sendMessage(command))
    }

    /// Brings the search index up to date for all conversations.
    func index(messagesMax: Int = 50) throws {
        writer?.request(Set(conversations))
        try drain(messagesMax: messagesMax)
    }

    /// Applies a command, and notifies the index as a node would.
    func apply(_ command: Command) throws { try writer?.noteRemovals(in: removals(by: command)) }

    /// Applies a command, and returns the conversations that it reports as having lost text.
    func removals(by command: Command) throws -> Set<ConversationID> {
        var transaction = StateTransaction(base: store)
        _ = try ChatMachine().apply(entry: Command.encode([command]), in: &transaction)
        var ids: Set<ConversationID> = []
        transaction.changes.forEachRemovalOfText { ids.insert($0) }
        store.write(transaction.changes)
        return ids
    }

    /// Indexes until the queue is empty.
    func drain(messagesMax: Int = 50) throws {
        let writer = try #require(writer)
        repeat { try writer.update(from: self, messagesMax: messagesMax) } while writer.queue.count > 0
        try writer.truncateLog()
    }

    func reopen(stamp: String = "node", meanwhile: () throws -> Void = {}) throws {
        folder.close()
        writer = nil
        try meanwhile()
        writer = try folder.open(stamp: stamp)
    }

    /// Whether any file of the index contains the text.
    func filesContain(_ text: String) throws -> Bool {
        try FileManager.default.contentsOfDirectory(atPath: path).contains { name in
            FileManager.default.contents(atPath: path + "/" + name)?.range(of: Data(text.utf8)) != nil
        }
    }

    func page(_ search: MessageSearch, isIndexed: Bool = true, readsMax: Int = 10_000) -> SearchHits {
        folder.read { index in
            let filter = ExpiryFilter(
                Moment(tick: .zero, wall: now), retentionMilliseconds: retentionMilliseconds)
            var finder = MessageFinder(search, index: isIndexed ? index : nil)
            finder.readsMax = readsMax
            return finder.find(in: conversations.map { ($0, store.reader.hiding(filter)) })
        }
    }

    /// The contents of all hits. Also checks that the index and a scan of all messages agree.
    func find(
        _ text: String, as viewer: UserID = bob, _ refine: (inout MessageSearch) -> Void = { _ in }
    ) throws -> [String] {
        var search = MessageSearch(viewer: viewer, limit: 1_000)
        search.text = text
        refine(&search)
        let found = page(search)
        #expect(found == page(search, isIndexed: false), "\(text)")
        try folder.checkReads()
        return found.hits.map(\.message.content)
    }
}
