import Codec
import GoldenKit
import Model
import PeerFrames
import Testing
import Vocabulary

@testable import Chat

private func adminTable(ofKey key: [UInt8]) -> Tables.Table? {
    [.suspensions, .audit, .reports, .reportTimes, .reportParties].first { $0.rawValue == key[0] }
}

extension TestCluster {
    func audit() -> AuditEntry {
        AuditEntry(
            microseconds: number(), nonce: 7, action: "test", target: "t", detail: "", source: "::1",
            node: "n")
    }

    /// Makes an operator's change, and returns its refusal.
    @discardableResult
    func administer(_ change: AdminChange, _ entry: AuditEntry? = nil) -> Refusal? {
        guard case .refused(let refusal)? = call(.admin(.write(change, entry ?? audit()))) else { return nil }
        return refusal
    }

    /// A whole list, read page by page as a node does.
    func list(_ kind: ListKind, _ text: String = "", limit: Int = 50) -> [ListItem] {
        var items: [ListItem] = []
        var cursor: [UInt8]? = []
        while let after = cursor {
            var merge = ListMerge(
                ListQuery(kind: kind, text: text, after: after, limit: limit, at: now.wall),
                partitionCount: partitions.count)
            while !merge.requests.isEmpty {
                merge.merge(
                    merge.requests.map { partition, query in
                        guard case .admin(.page(let page))? = call(.batch(partition, .read(.list(query))))
                        else {
                            preconditionFailure("no page")
                        }
                        return (partition, page)
                    })
            }
            #expect(merge.page.rows.count == limit || merge.page.frontier == nil)
            items += merge.page.rows.map(\.item)
            cursor = merge.page.frontier
        }
        return items
    }
}

@Suite struct AdministrationTests {
    private let cluster = TestCluster()

    init() {
        for user in [ann, bob, cat] { _ = cluster.call(.user(user, .write(.ensure))) }
        cluster.change(.create(name: "Café club", members: [bob, cat]))
        cluster.advance(500)
    }

    private func users(_ text: String, limit: Int = 50) -> [String] {
        cluster.list(.users, text, limit: limit).compactMap {
            if case .user(let user) = $0 { user.profile.user.text } else { nil }
        }
    }

    private var reports: [Report] {
        cluster.list(.reports).compactMap { if case .report(let report) = $0 { report } else { nil } }
    }

    private var roles: [UserID: GroupRole] {
        let members = cluster.store(of: club).reader.members(of: club).filter(\.isMember)
        return Dictionary(uniqueKeysWithValues: members.map { ($0.user, $0.role) })
    }

    @discardableResult
    private func report(_ seq: UInt64, by reporter: UserID) -> OperationResponse? {
        let report = NewReport(
            message: MessageID(conversation: club, seq: Seq(seq)), reporter: reporter, reason: "rude",
            disclosedText: nil)
        return cluster.call(.admin(.write(.report(report), nil)))
    }

    @Test func reportedTextAndPictureRoundTrip() {
        let texts: [String?] = [nil, "caf\u{e9}", "a\u{0}b"]
        let pictures: [String?] = [nil, "AAAA"]
        for text in texts {
            #expect(Disclosure(text: text, picture: nil).stored == text)
            for picture in pictures {
                let disclosure = Disclosure(text: text, picture: picture)
                #expect(Disclosure(stored: disclosure.stored) == disclosure)
            }
        }
    }

    @Test func userListMatchesIDsCaseInsensitively() {
        let ids = ["IDA.moss@example.org", "Ida.Moss@example.org", "ida.moss@Example.org"]
        for id in ids + ["Ida.Most@example.org"] {
            _ = cluster.call(.user(UserID(unchecked: id), .write(.ensure)))
        }
        for text in ["ida.moss@example.org", "IDA.MOSS", "iDa.mOss@"] {
            #expect(users(text).sorted() == ids && users(text, limit: 1).sorted() == ids, "\(text)")
        }
    }

    @Test func theListFindsEachPersonOnceUnderSeveralSpellings() {
        for (user, name) in [(ann, "Müller-Lüdenscheidt"), (bob, "Mueller")] {
            _ = cluster.call(.account(user, .setProfile(ProfileChange(name: name))))
        }
        for text in ["mü", "müller", "mueller"] {
            #expect(users(text, limit: 1).sorted() == [ann.text, bob.text])
        }
    }

    // MARK: Suspension

    @Test func suspensionClosesSessionsAndLosesNoMessages() {
        let device = cluster.connected(bob)
        #expect(cluster.administer(.suspend(bob, reason: "left")) == nil)
        #expect(device.closeCode == 4003)
        cluster.failover(cluster.index(of: bob))
        #expect(cluster.connected(bob).refusal == .suspended)
        for operation in [
            Operation.standing(of: bob), .account(bob, .deviceToken(phone, issued: .zero)),
            .user(bob, .write(.ensure)),
        ] {
            #expect(cluster.call(operation) == .refused(.suspended))
        }
        guard case .sent? = cluster.send(ann, to: .user(bob), "m") else {
            Issue.record("others can still write")
            return
        }
        cluster.advance(500)
        #expect(cluster.administer(.unsuspend(bob)) == nil)
        #expect(cluster.connected(bob).written[annBob] == [1])
    }

    @Test func aSessionThatRacesWithASuspensionIsRefused() {
        cluster.submit(.admin(.write(.suspend(bob, reason: ""), cluster.audit())))
        #expect(cluster.connected(bob).refusal == .suspended)
    }

    @Test func aSuspendedAccountNeitherSignsInNorRefreshes() {
        let device = NewDevice(id: phone, name: "", devicesMax: 5, address: 0)
        let signUp = SignUp(
            id: SignUpID(high: 1, low: 1), profile: ProfileChange(name: "Dan"), password: nil, device: device)
        _ = cluster.call(.account(dan, .signUp(signUp)))
        cluster.administer(.suspend(dan, reason: ""))
        for change in [AccountChange.signIn(device), .refresh(phone, number: 1)] {
            #expect(cluster.call(.account(dan, change)) == .refused(.suspended))
        }
        cluster.administer(.unsuspend(dan))
        #expect(
            cluster.call(.account(dan, .refresh(phone, number: 1)))
                == .account(.signedIn(SignInGrant(device: phone, used: 1))))
    }

    @Test func lateRetryOfASuspensionDoesNotUndoALaterUnsuspension() {
        let entry = cluster.audit()
        cluster.administer(.suspend(bob, reason: ""), entry)
        cluster.administer(.unsuspend(bob))
        #expect(cluster.administer(.suspend(bob, reason: ""), entry) == nil)
        #expect(cluster.call(.standing(of: bob)) == .account(.done))
        #expect(cluster.list(.audit).count == 2 && cluster.list(.audit).last == .audit(entry))
    }

    @Test func adminChangesToUnknownIDsAreRefusedAndChangeNothing() throws {
        cluster.rest()
        // This entry precedes a partition's first admin change, whatever its outcome.
        let begin = SweepCommand.begin(rows: Sizes.usual.sweepRows, level: UInt64(FeatureLevel.supported))
        for partition in cluster.partitions { try partition.store.apply(.sweep(begin)) }
        let before = cluster.partitions.map(\.store.content)
        let changes: [AdminChange] = [
            .suspend(dan, reason: ""), .unsuspend(dan), .account(dan, .erase),
            .account(ann, .revokeTokens(laptop)),
            .closeGroup(annBob), .setOwner(club, dan), .removeMember(club, dan),
            .revokeInvite(InviteCode(group: club, secret: secret(1))),
            .resolve(ReportID(high: 1, low: 1), deletesMessage: true),
        ]
        for change in changes { #expect(cluster.administer(change)?.code == .notFound, "\(change)") }
        #expect(cluster.partitions.map(\.store.content) == before)
    }

    // MARK: Groups

    @Test func aGroupKeepsExactlyOneOwner() {
        let device = cluster.connected(cat)
        cluster.administer(.setOwner(club, cat))
        #expect(roles == [ann: .admin, bob: .member, cat: .owner])
        cluster.administer(.removeMember(club, cat))
        #expect(roles == [ann: .owner, bob: .member])
        let last = device.shown[MessageID(conversation: club, seq: Seq(3))]?.content
        #expect(
            last
                == #"{"event":"removed","actor":"operator","user_ids":["cat"],"promoted":"ann","by_operator":true}"#
        )
    }

    @Test func closedGroupRefusesMessagesAndLosesItsInvites() {
        cluster.change(.invite(InviteOffer(secret: secret(1), lastsMilliseconds: nil, usesMax: nil)))
        #expect(cluster.list(.invites).count == 1)
        #expect(cluster.administer(.closeGroup(club)) == nil && cluster.administer(.closeGroup(club)) == nil)
        #expect(cluster.list(.invites).isEmpty)
        #expect(cluster.list(.audit).count == 1, "closing it again is no change")
        #expect(cluster.send(ann, to: .group(club), "m") == .refused(.groupClosed))
    }

    // MARK: Reports

    @Test func reportKeepsTheTextOfADeletedMessage() throws {
        _ = cluster.send(bob, to: .group(club), "m", "x" + String(repeating: "é", count: 9_000))
        #expect(report(2, by: cat) == report(2, by: cat))
        let deletion = MessageChangeRequest(
            message: MessageID(conversation: club, seq: Seq(2)), actor: bob, change: .deleteForEveryone)
        _ = cluster.call(.changeMessage(deletion))
        let kept = try #require(reports.first)
        #expect(reports.count == 1 && kept.sender == bob && kept.isTruncated)
        #expect(kept.content == "x" + String(repeating: "é", count: 8_191))
        #expect(report(2, by: ann) == .refused(.messageGone))
        #expect(report(2, by: dan) == .refused(.noSuchMessage), "only members can report")
    }

    @Test func deletingResolvesAllReportsOfTheMessage() throws {
        let device = cluster.connected(ann)
        for id in ["m", "n"] { _ = cluster.send(bob, to: .group(club), id) }
        for (seq, reporter) in [(2, ann), (2, cat), (3, cat)] { report(UInt64(seq), by: reporter) }
        let first = try #require(reports.first { $0.request.message.seq == Seq(2) })
        #expect(cluster.administer(.resolve(first.id, deletesMessage: true)) == nil)
        #expect(reports.map(\.request.message.seq) == [Seq(3)])
        #expect(device.updates.map(\.change) == [.deleted(.everyone)])
    }

    @Test(.slow) func openReportsAreLimited() {
        for number in 0...ChatRules.reportsMax {
            _ = cluster.send(bob, to: .group(club), "m\(number)")
            guard case .refused(let refusal)? = report(UInt64(number + 2), by: cat) else { continue }
            #expect(number == ChatRules.reportsMax && refusal.code == .invalidRequest)
        }
        #expect(reports.count == ChatRules.reportsMax)
    }

    @Test(arguments: [bob, cat]) func erasureRemovesReportsAndTheSuspension(user: UserID) {
        _ = cluster.send(bob, to: .group(club), "m")
        report(2, by: cat)
        cluster.administer(.suspend(user, reason: ""))
        #expect(cluster.administer(.account(user, .erase)) == nil)
        cluster.advance(3_000)
        let tables = cluster.partitions.flatMap {
            $0.store.content.keys.compactMap { adminTable(ofKey: $0) }
        }
        #expect(Set(tables) == [.audit])
        #expect(!users("").contains(user.text))
    }

    // MARK: Lists

    @Test(arguments: [1, 7, 50]) func userListPagesReturnEachMatchingUserOnce(limit: Int) {
        let ids = (10..<50).map { "user\($0)" }
        for id in ids {
            let user = UserID(unchecked: id)
            _ = cluster.call(.user(user, .write(.ensure)))
            // The query "use" matches both words of "Useful User", and the ID.
            let name = ProfileChange(name: id.hasSuffix("0") ? "Ben Müller" : "Useful User")
            _ = cluster.call(.account(user, .setProfile(name)))
        }
        #expect(users("", limit: limit) == ["ann", "bob", "cat"] + ids)
        #expect(users("USE", limit: limit) == ids)
        #expect(users("muller b", limit: limit) == ids.filter { $0.hasSuffix("0") })
        #expect(users("user useful", limit: limit).sorted() == ids.filter { !$0.hasSuffix("0") })
        #expect(users("?!", limit: limit).isEmpty)
    }

    @Test func aSearchContinuesPastTheScanLimit() throws {
        let small = TestCluster(partitions: 1)
        let groups = (0..<600).map { number in
            change(
                ann, .create(name: number == 599 ? "The Café" : "g", members: []),
                group: ConversationID(high: UInt64(number), low: 0))
        }
        try small.partitions[0].store.apply(all: groups)
        #expect(small.list(.groups, "cafe").count == 1)
    }

    @Test func groupSearchDoesNotIgnoreATrailingHashOrPercent() throws {
        let small = TestCluster(partitions: 1)
        let groups = ["Coffee", "C# learners", "Room 1507"].enumerated().map { number, name in
            change(ann, .create(name: name, members: []), group: ConversationID(high: UInt64(number), low: 0))
        }
        try small.partitions[0].store.apply(all: groups)
        #expect(small.list(.groups, "C#").count == 1)
        #expect(small.list(.groups, "15%").isEmpty)
    }

    @Test func mergedListPageEndsWhereAPartitionStoppedScanning() {
        var merge = ListMerge(
            ListQuery(kind: .audit, text: "", after: [], limit: 10, at: .zero), partitionCount: 2)
        let rows = [1, 5].map { ListRow(key: [$0], item: .audit(cluster.audit())) }
        merge.merge([
            (PartitionID(0), ListPage(rows: rows, frontier: nil)),
            (PartitionID(1), ListPage(rows: [], frontier: [3])),
        ])
        #expect(merge.page == ListPage(rows: [rows[0]], frontier: [3]))
    }

    // MARK: Encodings

    @Test func encodingsMatchTheGoldenFile() throws {
        _ = cluster.connected(bob)
        _ = cluster.send(bob, to: .group(club), "m")
        cluster.change(.invite(InviteOffer(secret: secret(1), lastsMilliseconds: nil, usesMax: 2)))
        let entry = AuditEntry(
            microseconds: 1, nonce: 2, action: "a", target: "t", detail: "d", source: "s", node: "n")
        cluster.administer(.suspend(cat, reason: "left"), entry)
        let reported = try #require(report(2, by: ann))
        let open = try #require(reports.first)
        let changes: [AdminChange] = [
            .suspend(ann, reason: "r"), .unsuspend(ann), .account(ann, .erase), .closeGroup(club),
            .setOwner(club, ann),
            .removeMember(club, ann), .revokeInvite(InviteCode(group: club, secret: secret(1))),
            .report(open.request),
            .resolve(open.id, deletesMessage: true), .audit, .revokeHook(club, HookID(high: 1, low: 2)),
        ]
        var samples: [(name: String, bytes: [UInt8])] = []
        for change in changes {
            let command = Command.admin(AdminCommand(change, audit: entry, at: Timestamp(5)))
            #expect(try Command.decode(Command.encode([command])) == [command])
            samples.append(("command", Command.encode([command])))
        }
        let queries: [AdminQuery] = [
            .standing(ann), .user(bob), .group(club, after: ann, limit: 1), .report(open.id),
        ]
        let lists =
            [(ListKind.users, cluster.index(of: cat)), (.audit, cluster.index(of: cat))]
            + [ListKind.groups, .invites, .reports].map { ($0, cluster.index(of: club)) }
        let operations: [Operation] =
            queries.map { .admin(.read($0)) } + [.admin(.write(.audit, entry))]
            + lists.map { kind, index in
                .batch(
                    PartitionID(UInt32(index)),
                    .read(.list(ListQuery(kind: kind, text: "", after: [], limit: 9, at: Timestamp(5)))))
            }
        for operation in operations {
            var writer = ByteWriter()
            operation.write(into: &writer)
            var reader = ByteReader(writer.bytes)
            #expect(
                try Operation(for: try #require(operation.partition(count: 4)), from: &reader) == operation)
            samples.append(("operation", writer.bytes))
        }
        for operation in [operations[1], operations[5]] {
            let result = try #require(cluster.call(operation))
            #expect(try OperationResponse(decoding: result.encoded()) == result)
            samples.append(("result with roles", result.encoded()))
        }
        // The older encoding, without roles, must stay readable.
        let results = operations.filter { !$0.changesState }.compactMap(cluster.call) + [reported]
        for result in results.map(\.withoutRoles) {
            #expect(try OperationResponse(decoding: result.encoded()) == result)
            samples.append(("result", result.encoded()))
        }
        samples.append(("control request", ControlRequest.drain(true).encoded()))
        let rows = cluster.partitions.flatMap(\.store.content).filter {
            adminTable(ofKey: $0.key) != nil
        }
        for row in rows.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            samples.append(("row", row.key + row.value))
        }
        #expect(
            GoldenFile("administration", of: "data format", DataFormat.current).differences(samples) == [])
    }
}

extension OperationResponse {
    fileprivate var withoutRoles: OperationResponse {
        switch self {
        case .admin(.user(var detail)):
            detail.summary.access = nil
            return .admin(.user(detail))
        case .admin(.page(var page)):
            for index in page.rows.indices {
                guard case .user(var summary) = page.rows[index].item else { continue }
                summary.access = nil
                page.rows[index].item = .user(summary)
            }
            return .admin(.page(page))
        default: return self
        }
    }
}
