import Codec
import Model
import Testing
import Vocabulary

@testable import Chat

/// The MLS part of a chat message is stored only once. Readers of the encryption log see no difference.
struct KeyMessageTests {
    private let cluster = TestCluster.withGroup(of: [bob], partitions: 4)

    private func start() {
        let commit = NewCommit(
            conversation: club, actor: ann, peer: nil, generation: 1, epoch: 0, message: [1], welcome: nil,
            groupInfo: nil, proofs: "")
        _ = cluster.call(.encryption(.write(.commit(commit))))
    }

    private func envelope(_ message: [UInt8], bodyBytes: Int = 1) -> String {
        let body = [UInt8](repeating: 9, count: bodyBytes)
        return Envelope(generation: 1, epoch: 1, memberEpoch: 1, message: message, body: body).text()
    }

    private func request(_ id: String, _ content: String) -> SendRequest {
        SendRequest(
            sender: ann, device: nil, clientMessageID: ClientMessageID(unchecked: id),
            recipient: .group(club),
            type: .encrypted, content: content, clientTimestamp: nil)
    }

    private func send(_ byte: UInt8, bodyBytes: Int = 1) {
        _ = cluster.call(.send(request("\(byte)", envelope([byte], bodyBytes: bodyBytes))))
    }

    /// The group's first two messages are system messages.
    private func change(_ number: UInt64, _ change: MessageChangeRequest.Change) throws {
        let message = try #require(cluster.store(of: club).conversation(club)).messageID(Seq(number + 2))
        _ = cluster.call(.changeMessage(MessageChangeRequest(message: message, actor: ann, change: change)))
    }

    private func page(after position: UInt64 = 1) -> EncryptionPage {
        let result = cluster.call(
            .encryption(.read(.log(club, by: bob, after: position, withMembers: false))))
        if case .encryption(.page(let page))? = result { return page } else { return .empty }
    }

    private var read: [[UInt8]] { page().entries.map(\.message) }

    private func stored() throws -> [[UInt8]] {
        try cluster.store(of: club).pairs(in: Tables.encryption(.encryptionLog, club, after: 1)).map {
            try EncryptionEntry(decoding: $0.value).message
        }
    }

    @Test func shortMLSMessagesAreStoredOnlyOnce() throws {
        start()
        send(5)
        send(6, bodyBytes: 3_000)
        #expect(try stored() == [[], [6]])
        #expect(read == [[5], [6]])
    }

    @Test func encryptionLogKeepsKeysOfEditedAndDeletedMessages() throws {
        start()
        for byte: UInt8 in 5...7 { send(byte) }
        try change(1, .encrypted(envelope([20]), isEdit: true))
        try change(1, .deleteForEveryone)
        try change(2, .deleteForEveryone)
        try change(3, .encrypted(envelope([21]), isEdit: false))
        try change(3, .deleteForMe)
        #expect(try stored() == [[5], [6], [], [20], [21]])
        #expect(read == [[5], [6], [7], [20], [21]])
    }

    @Test func logPageSizeIncludesReferencedMessages() {
        start()
        let message = [UInt8](repeating: 7, count: 2_000)
        for number in 0..<250 {
            _ = cluster.call(.send(request("\(number)", envelope(message))))
            cluster.advance(100)
        }
        let first = page()
        let rest = page(after: first.entries.last?.position ?? 0)
        #expect(first.hasMore && first.entries.count * message.count <= EncryptionLimits.pageBytes)
        #expect(!rest.hasMore && (first.entries + rest.entries).map(\.position) == Array(2...251))
    }

    @Test func compactSendCommandRoundTripsWithAllFields() throws {
        var send = SendCommand(conversation: club, request: request("a", "b"), digest: 3, at: Timestamp(4))
        let fields: [UInt8] = send.encoded()
        let expected: [UInt8] = [181] + fields + [0, 0, 0]
        send.storesCompactly = true
        #expect(Command.sendMessage(send).encoded() == expected)
        send.checkedThrough = Seq(5)
        send.request.claim = 6
        send.request.media = [MediaID(hash60: 7, salt: 8)]
        #expect(try Command.decode(Command.encode([.sendMessage(send)])) == [.sendMessage(send)])
    }
}
