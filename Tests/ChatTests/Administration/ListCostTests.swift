import Model
import Testing
import Vocabulary

@testable import Chat

/// A page of one of the operator's lists reads what it returns, and one turn reads a bounded number of rows.
@Suite struct ListCostTests {
    private let store = TestStore()

    private func fill(_ change: (inout StateTransaction<TestStore>) -> Void) {
        var transaction = StateTransaction(base: store)
        change(&transaction)
        store.write(transaction.changes)
    }

    private func page(_ kind: ListKind, _ text: String = "", after: [UInt8] = []) -> (
        page: ListPage, rows: Int
    ) {
        let counter = RowCounter(store)
        let page = ChatReader(counter).list(
            ListQuery(kind: kind, text: text, after: after, limit: 10, at: .zero)
        ) {
            UserSummary(
                profile: ProfileRecord().shown(of: $0), createdAt: .zero, isAccount: true, suspension: nil,
                isOnline: false, lastSeen: nil, mediaBytes: 0)
        }
        return (page, counter.rows)
    }

    private func entry(_ number: Int, _ action: String = "user.import") -> AuditEntry {
        AuditEntry(
            microseconds: UInt64(number), nonce: 0, action: action, target: "t", detail: "", source: "",
            node: "")
    }

    @Test func aPageReadsOneRowMoreThanItReturns() {
        fill { for number in 0..<100 { $0.record(entry(number), of: .audit) } }
        let (found, rows) = page(.audit)
        #expect(found.rows.count == 10 && rows == 11)
    }

    @Test func aFilterWithoutAnIndexTakesSeveralTurns() {
        fill {
            for number in 0..<1_100 { $0.record(entry(number, number == 0 ? "wanted" : "other"), of: .audit) }
        }
        var items: [ListItem] = []
        var cursor: [UInt8]? = []
        while let after = cursor {
            let (found, rows) = page(.audit, "wanted", after: after)
            #expect(rows <= 513)
            items += found.rows.map(\.item)
            cursor = found.frontier
        }
        #expect(items == [.audit(entry(0, "wanted"))])
    }

    @Test func anAddressIsLookedUpExactly() {
        let addresses = ["Ann@example.org", "ann@example.org"] + (0..<100).map { "ann@example.org\($0)" }
        fill { transaction in
            for (number, address) in addresses.enumerated() {
                for key in ProviderNames(login: address, email: address).keys {
                    transaction.set(Tables.providerName(key, UserID(unchecked: "u\(number)")), [])
                }
            }
        }
        let (found, rows) = page(.usersByProviderName, "ann@example.org")
        let users = found.rows.compactMap {
            if case .user(let user) = $0.item { user.profile.user.text } else { nil }
        }
        #expect(users == ["u0", "u1"] && rows == 2)
    }

    @Test func renamesAreReadWithoutTheRestOfTheAuditLog() {
        fill { transaction in
            for number in 0..<100 {
                let user = number % 40 == 0 ? ann : UserID(unchecked: "ann\(number)")
                transaction.record(entry(number), of: .personal(user, .setProfile(ProfileChange())))
            }
        }
        let (found, rows) = page(.personalAudit, "ann")
        #expect(found.rows.map(\.item) == [80, 40, 0].map { .audit(entry($0)) } && rows == 6)
    }

    @Test func aPageOfMembersSkipsFormerMembers() throws {
        let former = (100..<140).map { UserID(unchecked: "b\($0)") }
        try store.apply(change(ann, .create(name: "Club", members: former + [cat, dan])))
        try store.apply(all: former.map { change(ann, .remove($0)) })
        let (members, hasMore) = store.reader.members(club, after: nil, limit: 2)
        #expect(members.map(\.user) == [ann, cat] && hasMore)
    }
}
