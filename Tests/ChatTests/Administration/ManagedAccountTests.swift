import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// Audited renames, operators' edits of groups, and import records.
@Suite struct ManagedAccountTests {
    private let cluster = TestCluster()
    private let sales = ImportListing.Group(label: "sales", id: .group(high: 1, low: 1))
    private let support = ImportListing.Group(label: "support", id: .group(high: 2, low: 2))

    init() {
        for user in [ann, bob, cat] { _ = cluster.call(.user(user, .write(.ensure))) }
        cluster.change(.create(name: "Club", members: [bob, cat]))
        cluster.advance(500)
    }

    private func entries(_ text: String = "") -> [AuditEntry] {
        cluster.list(.audit, text).compactMap { if case .audit(let entry) = $0 { entry } else { nil } }
    }

    @discardableResult
    private func rename(_ user: UserID, to name: String, by actor: UserID? = nil) -> AuditEntry {
        var entry = cluster.audit()
        (entry.action, entry.target, entry.detail, entry.actor) = ("user.rename", user.text, name, actor)
        #expect(cluster.administer(.personal(user, .setProfile(ProfileChange(name: name))), entry) == nil)
        return entry
    }

    private func listing(of user: UserID) -> OperationResponse? { cluster.call(.provision(.listing(user))) }

    private var announcing: GroupEdit {
        var edit = GroupEdit(name: "News")
        edit.settings.send = .admins
        return edit
    }

    @Test func aLateRetryDoesNotUndoALaterRename() {
        let first = rename(ann, to: "One")
        rename(ann, to: "Two")
        cluster.administer(.personal(ann, .setProfile(ProfileChange(name: "One"))), first)
        #expect(cluster.store(of: ann).reader.profile(of: ann)?.name == "Two")
        #expect(entries().map(\.detail) == ["Two", "One"])
    }

    @Test func erasureRemovesNamesFromTheAuditLog() {
        rename(ann, to: "Ann Secret")
        rename(bob, to: "Bob")
        cluster.administer(.provision(.setListing(ann, ImportListing().adding([sales]))))
        cluster.administer(.provision(.setImportRecord(ann, ImportRecord(name: [1]))))
        _ = cluster.call(.account(ann, .erase))
        #expect(entries("user.rename").map { [$0.target, $0.detail] } == [["bob", "Bob"], ["ann", ""]])
        #expect(listing(of: ann) == .admin(.provision(.listing(nil))))
        #expect(cluster.call(.provision(.importRecord(ann))) == .admin(.provision(.importRecord(nil))))
        #expect(cluster.store(of: ann).pairs(in: Tables.personalAudit(of: ann)).isEmpty)
        #expect(cluster.administer(.provision(.setListing(ann, ImportListing()))) == .noSuchUser)
    }

    @Test func anAuditEntryAboutAUserBelongsToThatUsersPartition() {
        let key = Tables.audit(at: Tables.audit(cluster.audit()).dropFirst(), of: ann)
        #expect(Tables.owner(of: key) == .hash(ann.placementHash))
    }

    @Test func theLogIsSearchedByActionTargetAndActor() {
        let (own, other) = (rename(ann, to: "A", by: ann), rename(bob, to: "B", by: cat))
        cluster.administer(.audit)
        #expect(entries("user.") == [other, own])
        #expect(entries("bob") == [other] && entries("cat") == [other] && entries("ann") == [own])
    }

    @Test func anOperatorEditsAGroupWithoutBeingAMember() throws {
        let before = try #require(cluster.store(of: club).conversation(club))
        for _ in 0..<2 { #expect(cluster.administer(.editGroup(club, announcing)) == nil) }
        let store = cluster.store(of: club)
        let record = try #require(store.conversation(club))
        #expect(record.name == "News" && record.settings.send == .admins && record.head == before.head.next)
        let text = try #require(store.message(club, record.head, hash60: record.hash60)).content
        #expect(text.contains(#""changed":["send"],"by_operator":true"#))
        cluster.rest()
        #expect(cluster.rows(of: bob).map(\.title) == ["News"])
        cluster.administer(.closeGroup(club))
        #expect(cluster.administer(.editGroup(club, GroupEdit(name: "Late"))) == .groupClosed)
    }

    @Test func anImportListingRecordsTheGroupsThatASyncDropped() {
        let both = ImportListing().adding([sales]).adding([support, sales])
        #expect(both.groups == [sales, support] && both.adding([]) == both)
        let moved = both.replaced(by: [support])
        #expect(moved.groups == [support] && moved.dropped == [sales.id])
        #expect(moved.replaced(by: [support]) == moved)
        #expect(moved.replaced(by: [sales]).dropped == [support.id])
    }

    @Test func encodingsMatchTheGoldenFile() throws {
        let stored = ImportListing().adding([sales]).replaced(by: [support])
        let changes: [AdminChange] = [
            .personal(ann, .setProfile(ProfileChange(name: "Ann"))), .editGroup(club, announcing),
            .provision(.setListing(ann, stored)),
        ]
        var samples: [(name: String, bytes: [UInt8])] = []
        var entry = cluster.audit()
        entry.microseconds = 1
        for change in changes {
            entry.nonce += 1
            #expect(try AdminChange(decoding: change.encoded()) == change)
            #expect(cluster.administer(change, entry) == nil)
            samples.append(("change", change.encoded()))
        }
        let result = try #require(listing(of: ann))
        #expect(try OperationResponse(decoding: result.encoded()) == .admin(.provision(.listing(stored))))
        samples += [("query", ProvisionQuery.listing(ann).encoded()), ("result", result.encoded())]
        let rows = cluster.partitions.flatMap(\.store.content).map { $0.key + $0.value }
        for table in [Tables.Table.audit, .personalAudit, .importListings] {
            let own = rows.filter { $0[0] == table.rawValue }.sorted { $0.lexicographicallyPrecedes($1) }
            samples += own.map { ("row", $0) }
        }
        #expect(
            GoldenFile("managed-accounts", of: "data format", DataFormat.current).differences(samples) == [])
    }

    @Test func importRecordsMatchTheGoldenFile() throws {
        var record = ImportRecord(name: [1])
        (record.email, record.directoryID, record.directoryIDKind) = ([2], [3], "sid")
        record.droppedGroups = [sales]
        let change = AdminChange.provision(.setImportRecord(ann, record))
        #expect(try AdminChange(decoding: change.encoded()) == change)
        #expect(cluster.administer(change) == nil)
        let query = ProvisionQuery.importRecord(ann)
        let result = try #require(cluster.call(.provision(query)))
        #expect(
            try OperationResponse(decoding: result.encoded()) == .admin(.provision(.importRecord(record))))
        let file = GoldenFile("import-records", of: "feature level", 8)
        #expect(
            file.differences([
                ("change", change.encoded()), ("query", query.encoded()), ("result", result.encoded()),
            ]) == [])
    }
}
