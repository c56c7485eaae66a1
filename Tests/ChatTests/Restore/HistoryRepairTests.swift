import Model
import Testing
import Vocabulary

@testable import Chat

/// A conversation works after any of its history rows were lost.
struct HistoryRepairTests {
    private let store = TestStore()

    private func page() throws -> HistoryPage {
        let query = HistoryQuery(
            conversation: annBob, user: ann, bound: nil, order: .ascending, limit: 100, proof: true)
        return try store.reader.history(query).get()
    }

    private func change<Result>(_ body: (inout StateTransaction<TestStore>) -> Result) -> Result {
        var transaction = StateTransaction(base: store)
        let result = body(&transaction)
        store.write(transaction.changes)
        return result
    }

    private func forget(before: Int64) throws {
        try store.apply(
            .retention(RetentionCommand(before: Timestamp(before), conversations: [annBob], step: 100)))
    }

    @Test(arguments: 1...40) func lostMessagesBecomeTombstones(seed: UInt64) throws {
        for number in 1...8 {
            let (sender, peer) = number % 2 == 1 ? (ann, bob) : (bob, ann)
            try store.apply(send(sender, to: .user(peer), "\(number)", at: Int64(number) * 1_000))
        }
        try store.apply(changing(3, by: ann, .edit("new")), changing(4, by: ann, .react("👍")))
        try forget(before: 2_001)
        let before = try page().messages
        var random = SeededGenerator(seed: seed)
        let lost = store.pairs(in: KeyRange(lower: [0], upper: [0xFF])).map(\.key).filter {
            ChatMachine.historyTables.contains($0[0]) && Bool.random(using: &random)
        }
        change { for key in lost { $0.remove(key) } }

        #expect(HistoryRepair.conversations(in: store) == [annBob])
        let count = change { HistoryRepair.repair(annBob, in: &$0) }
        change { HistoryRepair.repairQueues(in: &$0) }
        let after = try page().messages
        let kept = before.filter { !lost.contains(Tables.message(annBob, $0.seq)) }
        #expect(after.map(\.messageID) == before.map(\.messageID))
        #expect(after.filter { $0.amendments.deletedAt == nil } == kept)
        #expect(count == before.count - kept.count)
        #expect(kept.allSatisfy { store.dedup(annBob, $0.sender, $0.clientMessageID)?.seq == $0.seq })

        try store.apply(send(ann, to: .user(bob), "9", at: 9_000))
        #expect(try page().messages.last?.seq == Seq(9))
        try forget(before: 10_000)
        for table in [Tables.Table.messages, .dedup, .changes, .messageMarks, .oldestMessages] {
            #expect(store.pairs(in: KeyRange(prefix: [table.rawValue])).isEmpty, "\(table)")
        }
    }
}
