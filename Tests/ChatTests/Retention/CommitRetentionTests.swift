import Codec
import Model
import Testing
import Vocabulary

@testable import Chat

/// Rule Y8: retention keeps the MLS commits that are needed to decrypt a retained or future message.
struct CommitRetentionTests {
    private let store = TestStore()

    private var state: EncryptionState? { store.conversation(annBob)?.encryption }

    private func positions(_ table: Tables.Table = .encryptionLog) -> [UInt64] {
        store.pairs(in: Tables.encryption(table, annBob, after: 0)).map {
            $0.key.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
        }
    }

    private func commit(startsGeneration: Bool = false) throws {
        let generation = (state?.generation ?? 0) + (startsGeneration ? 1 : 0)
        let commit = NewCommit(
            conversation: annBob, actor: ann, peer: bob, generation: generation,
            epoch: startsGeneration ? 0 : state?.epoch ?? 0, message: [1], welcome: [2], groupInfo: [3],
            proofs: "{}")
        try store.apply(.encryption(.commit(commit), at: Timestamp(1_000)))
    }

    private func write(at: Int64) throws {
        let record = try #require(store.conversation(annBob))
        let state = try #require(record.encryption)
        let envelope = Envelope(
            generation: state.generation, epoch: state.epoch, memberEpoch: record.memberEpoch, message: [7],
            body: [9])
        let request = SendRequest(
            sender: ann, device: nil, clientMessageID: ClientMessageID(unchecked: "\(at)"),
            recipient: .user(bob), type: .encrypted, content: envelope.text(), clientTimestamp: nil)
        try store.apply(
            .sendMessage(
                SendCommand(
                    conversation: annBob, request: request, digest: request.payloadDigest, at: Timestamp(at)))
        )
    }

    private func forget(before: Int64, keepsCommits: Bool = true) throws {
        var command = RetentionCommand(before: Timestamp(before), conversations: [annBob], step: 100)
        command.keepsCommits = keepsCommits
        try store.apply(all: Command.decode(Command.encode([.retention(command)])))
    }

    private func eraseBob() throws {
        let request = EraseMemberRequest(user: bob, conversation: annBob, from: Seq(1))
        try store.apply(.eraseMember(EraseMemberCommand(request: request, at: Timestamp(9_000))))
    }

    /// Writes commits at positions 1, 3 and 5, each followed by a message. The messages are dated 2,000,
    /// 3,000 and 4,000.
    private func fill() throws {
        for number in 0..<3 {
            try commit(startsGeneration: number == 0)
            try write(at: 2_000 + Int64(number) * 1_000)
        }
        try #require(positions() == [1, 2, 3, 4, 5, 6])
    }

    @Test func retentionRemovesKeyEntriesWithTheirMessagesButKeepsMLSCommits() throws {
        try fill()
        try forget(before: 3_500)
        #expect(positions() == [1, 3, 5, 6])
        try forget(before: 4_500)
        #expect(positions() == [1, 3, 5] && positions(.welcomes) == [1, 3, 5] && state?.gone == 0)
        #expect(store.conversation(annBob)?.encoded().suffix(2) == [181, 6])
    }

    @Test func theLogPageReportsWhichKeysAreGone() throws {
        func view() throws -> EncryptionResponse {
            try ChatReader(store).respond(to: .log(annBob, by: bob, after: nil, withMembers: false)).get()
        }
        try fill()
        #expect(try view().encoded().first == 0)
        try forget(before: 3_500)
        guard case .page(let page) = try EncryptionResponse(decoding: view().encoded()) else {
            Issue.record("the result is not a page")
            return
        }
        // Keys are gone through position 4: position 5 is a commit, and the oldest remaining key is at 6.
        #expect(page.keysGone == 4 && page.state.gone == 0)
    }

    @Test func aRetentionCommandFromAnOlderReleaseStillRemovesMLSCommits() throws {
        try fill()
        try forget(before: 3_500, keepsCommits: false)
        #expect(positions() == [5, 6] && positions(.welcomes) == [5] && state?.gone == 4)
        #expect(store.conversation(annBob)?.keysGone == nil)
        try forget(before: 4_500)
        #expect(positions() == [5] && state?.gone == 4)
    }

    @Test func aStoredCommandWithoutKeepsCommitsRemovesNoKeptCommit() throws {
        try fill()
        try forget(before: 2_500)
        try forget(before: 4_500, keepsCommits: false)
        #expect(positions() == [1, 3, 5])
    }

    @Test func aReplacedMLSGroupsCommitsAreRemovedWithItsLastMessage() throws {
        try fill()
        try commit(startsGeneration: true)
        try write(at: 5_000)
        try forget(before: 3_500)
        #expect(positions() == [1, 3, 5, 6, 7, 8])
        try forget(before: 5_500)
        #expect(positions() == [7] && positions(.welcomes) == [7] && positions(.proofs) == [7])
        #expect(state?.gone == 5)
    }

    @Test func theNumberOfKeptCommitsIsLimited() throws {
        let limit = StateTransaction<TestStore>.keptEpochs
        for number in 0..<limit + 3 { try commit(startsGeneration: number == 0) }
        try write(at: 2_000)
        try forget(before: 2_500)
        #expect(positions() == Array(4...limit + 3) && positions(.welcomes) == positions())
        #expect(state?.gone == 3)
    }

    @Test(arguments: [true, false])
    func mlsCommitsAreRemovedOnceThePeerIsErasedAndAllMessagesHaveExpired(isErasedFirst: Bool) throws {
        try fill()
        if isErasedFirst { try eraseBob() }
        try forget(before: 10_000)
        if !isErasedFirst { try eraseBob() }
        #expect(positions().isEmpty && positions(.welcomes).isEmpty && state?.gone == 6)
    }
}
