import Foundation
import Model
import SearchIndex
import Testing
import Vocabulary

@testable import Chat

/// Chat state with a real index in a temporary folder.
final class SearchRig: IndexSource {
    var store = TestStore()
    var isHosted = true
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

    func reader(of conversation: ConversationID) -> ChatReader<TestStore>? { isHosted ? store.reader : nil }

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

    func index() throws {
        let writer = try #require(writer)
        var pending = Array(Set(try conversations + writer.conversations()))
        while !pending.isEmpty { pending = try writer.update(pending, from: self, messagesMax: 50) }
    }

    func removeStaleText() throws {
        let writer = try #require(writer)
        for volume in try writer.staleVolumes() { try writer.rebuild(volume: volume, from: self) }
        try writer.truncateLog()
    }

    /// Whether any file of the index contains the text.
    func filesContain(_ text: String) throws -> Bool {
        try FileManager.default.contentsOfDirectory(atPath: path).contains { name in
            FileManager.default.contents(atPath: path + "/" + name)?.range(of: Data(text.utf8)) != nil
        }
    }

    func page(_ search: MessageSearch, isIndexed: Bool = true, readsMax: Int = 10_000) -> SearchHits {
        folder.read { index in
            var finder = MessageFinder(search, index: isIndexed ? index : nil, now: now)
            finder.readsMax = readsMax
            return finder.find(in: conversations.map { ($0, store.reader) })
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
