import Model
import Testing
import Vocabulary

@testable import Chat

/// An inbox without indexes gives the same results as one with them, and gets them back when it grows.
struct SmallInboxTests {
    private let indexed = TestStore()
    private let small = TestStore()

    init() throws {
        for store in [indexed, small] { try store.apply(.ensureUsers([ann], at: Timestamp(0))) }
    }

    private func update(_ number: UInt64, head: UInt64, of user: UserID = ann) -> InboxUpdate {
        let row = InboxRow(
            conversation: ConversationID(high: number, low: 1), kind: .group, peer: nil, title: "",
            head: Seq(head),
            rev: Rev(head), lastAt: Timestamp(Int64(head)), preview: "", headOrdinal: Ordinal(head),
            markOrdinal: .zero, read: .zero, memberEpoch: 1, isMember: true, version: .zero)
        return InboxUpdate(user: user, row: row)
    }

    private func apply(_ updates: [InboxUpdate], dropsIndexes: Bool = true) throws {
        try indexed.apply(.inboxBatch(updates))
        try small.apply(.inboxBatch(updates, dropsIndexes: dropsIndexes))
    }

    private func pin(_ number: UInt64) throws {
        let change = AccountChange.settings(
            ConversationID(high: number, low: 1), RowSettingsChange(pinned: true), pending: nil)
        for store in [indexed, small] {
            try store.apply(.account(AccountCommand(user: ann, change: change, at: Timestamp(1))))
        }
    }

    private func indexRows(_ store: TestStore) -> [[UInt8]: [UInt8]] {
        let tables = [Tables.Table.inboxVersions.rawValue, Tables.Table.activity.rawValue]
        return store.content.filter { tables.contains($0.key[0]) }
    }

    private func expectTheSameResponses() {
        for limit in [3, 1_000] {
            let before = indexed.reader.conversations(
                ConversationsQuery(user: ann, before: nil, limit: 2), pending: [])
            for cursor in [nil, before.rows.last?.place] {
                let query = ConversationsQuery(user: ann, before: cursor, limit: limit)
                #expect(
                    small.reader.conversations(query, pending: [])
                        == indexed.reader.conversations(query, pending: []))
            }
            for version in [InboxVersion.zero, InboxVersion(20)] {
                let expected = indexed.reader.versions(of: ann, after: version, limit: limit)
                #expect(small.reader.versions(of: ann, after: version, limit: limit) == expected)
            }
        }
    }

    @Test func anUpgradedInboxLosesItsIndexesAndRegainsThemWhenItGrows() throws {
        var random = SeededGenerator(seed: 3)
        try apply((1...10).map { update($0, head: 1) }, dropsIndexes: false)
        try pin(4)
        #expect(indexRows(small).count == 20)
        let most = UInt64(ChatRules.unindexedRowsMax)
        for number in 11...most + 3 {
            var old = update(.random(in: 1..<number, using: &random), head: number)
            if number % 7 == 0 { old.row.cleared = old.row.head }
            try apply([old, update(number, head: number)])
            #expect(indexRows(small) == (number <= most + 1 ? [:] : indexRows(indexed)))
            if number % 8 == 0 || number > most { expectTheSameResponses() }
        }
    }

    @Test func largeInboxKeepsItsIndexes() throws {
        try apply((0...UInt64(ChatRules.unindexedRowsMax)).map { update($0, head: 1) }, dropsIndexes: false)
        try apply([update(1, head: 2)])
        #expect(indexRows(small) == indexRows(indexed) && small.user(ann)?.inboxIndexes == .needed)
    }

    @Test func pinLimitIsEnforcedInAnUnindexedInbox() throws {
        let numbers = 0...UInt64(ChatRules.pinsMax)
        try apply(numbers.map { update($0, head: 1) })
        for number in numbers { try pin(number) }
        let rows = small.inboxRows(of: ann, after: nil, limit: 99)
        #expect(indexRows(small).isEmpty && rows.count { $0.settings.isPinned } == ChatRules.pinsMax)
        expectTheSameResponses()
    }

    @Test func anErasedUserHasNoList() throws {
        try apply((1...3).map { update($0, head: 1) })
        try small.apply(.account(AccountCommand(user: ann, change: .erase, at: Timestamp(1_000))))
        #expect(small.reader.conversationIDs(of: ann, limit: 10).isEmpty)
    }

    @Test func oneCommandDropsTheIndexesOfOnlyAFewInboxes() throws {
        let users = (0..<2 * ChatRules.indexReviewsMax).map { UserID(unchecked: "user\($0)") }
        for (head, dropped) in [(1, 0), (2, ChatRules.indexReviewsMax), (3, users.count)] as [(UInt64, Int)] {
            try apply(users.map { update(1, head: head, of: $0) })
            #expect(users.count { small.user($0)?.inboxIndexes.areAbsent == true } == dropped)
        }
    }

    @Test func aLeaderDropsTheIndexesOfASmallInbox() {
        let cluster = TestCluster(partitions: 1)
        for text in ["1", "2"] {
            _ = cluster.send(ann, to: .user(bob), text)
            cluster.advance(6_000)
        }
        #expect(indexRows(cluster.store(of: bob)).isEmpty)
    }
}
