import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// People search and lists of annotations through the cluster-wide indexes.
struct IndexTests {
    private static let count = 64
    private static let levels = [FeatureLevel.floor, FeatureLevel.boundedWork]
    private let cluster = TestCluster(partitions: count)
    private let all = (0..<UInt32(count)).map { PartitionID($0) }
    private let star = AnnotationKind(unchecked: "private.star")

    private func build(_ generation: UInt64 = 1) {
        for partition in all {
            let results = (0..<5).map { _ in cluster.call(.index(partition, .build(generation: generation))) }
            #expect(results.last == .ok)
        }
    }

    private func name(_ id: String, _ name: String) {
        let user = UserID(unchecked: id)
        _ = cluster.call(.user(user, .write(.ensure)))
        _ = cluster.call(.account(user, .setProfile(ProfileChange(name: name).indexed)))
    }

    private func respond(to survey: SurveyQuery, in partition: PartitionID) -> SurveyFinding {
        respond(to: survey, in: partition, cluster.partitions[Int(partition.raw)].store.reader)
    }

    private func respond<View: ClientView>(
        to survey: SurveyQuery, in partition: PartitionID, _ reader: ChatReader<View>
    )
        -> SurveyFinding
    {
        switch survey.narrowed(to: [partition], count: Self.count) {
        case .matching(let query, let users): return .people(reader.people(matching: query, among: users))
        case .candidates(let query):
            return .candidates(reader.candidates(for: query, in: partition, count: Self.count))
        case .positions(let query): return reader.positions(for: query)
        case .people(let query): return .result(partition, reader.respond(to: .find(query)))
        case .annotated(let query): return .messages(AnnotationFinder(query).find(in: [reader]))
        default: return .people([])
        }
    }

    private func survey(
        _ query: SurveyQuery, down: Set<PartitionID> = [], level: UInt32 = FeatureLevel.supported
    ) throws -> (
        result: Survey, asked: Int, rows: Int
    ) {
        let counters = cluster.partitions.map { RowCounter($0.store) }
        var survey = try #require(IndexedSurvey(query, partitionCount: Self.count, featureLevel: level))
        var asked = 0
        while let next = survey.next {
            asked += next.partitions.count
            let findings = next.partitions.filter { !down.contains($0) }.map {
                respond(to: next.query, in: $0, ChatReader(counters[Int($0.raw)]))
            }
            survey.handleResponse(Survey(findings: findings, missing: next.partitions.filter(down.contains)))
        }
        return (survey.result, asked, counters.reduce(0) { $0 + $1.rows })
    }

    private func query(_ text: String, limit: Int = 20) -> PeopleQuery {
        PeopleQuery(
            viewer: dan, text: NameKeys.query(text), id: UserID(text)?.lowercased.text ?? "", limit: limit)
    }

    private func found(_ text: String, limit: Int = 20, level: UInt32 = FeatureLevel.supported) throws
        -> [String]
    {
        try survey(.people(query(text, limit: limit)), level: level).result.people.map(\.name).sorted()
    }

    private func rows(containing text: String) -> Int {
        cluster.partitions.flatMap(\.store.content).count {
            ($0.key + $0.value).firstRange(of: Array(text.utf8)) != nil
        }
    }

    @Test(arguments: [true, false], levels)
    func theIndexFindsTheSamePeopleAsAFullScan(isBuiltFirst: Bool, level: UInt32) throws {
        if isBuiltFirst { build() }
        let names = [
            "Ann Marie Lee", "Lee", "Annabella O'Neil", "Åsa Öberg", "李小龙", "Иван Петров", "X", "Al B",
            "Jörg Müller", "Desk AB20931",
        ]
        for (number, text) in names.enumerated() { name("User\(number)", text) }
        if !isBuiltFirst { build() }
        let texts = [
            "a", "an", "ann", "lee ann", "a lee", "oneil", "oneil annabella", "asa", "ö", "李", "小龙", "пет",
            "x", "al b", "us", "USER3", "zz", "mueller", "mueller joerg", "20931", "20931 desk",
        ]
        for text in texts {
            let everywhere = Survey(findings: all.map { respond(to: .people(query(text)), in: $0) })
            #expect(try found(text, level: level) == everywhere.people.map(\.name).sorted(), "\(text)")
            #expect(everywhere.people.isEmpty == (text == "zz"), "\(text)")
        }
        #expect(try survey(.people(query("oberg")), level: level).asked <= 3)
        let directory = PeopleQuery(viewer: dan, text: "", id: PeopleQuery.everybody, limit: 50)
        #expect(try survey(.people(directory), level: level).result.people.count == names.count)
    }

    @Test(arguments: levels) func exactNameMatchIsFoundAmongManyPrefixMatches(level: UInt32) throws {
        build()
        for number in 0..<40 { name("a\(number)", "Ann\(number) Lee") }
        name("z", "Lee")
        #expect(try found("lee", limit: 1, level: level).contains("Lee"))
        #expect(try survey(.people(query("lee", limit: 1)), level: level).asked <= 4)
    }

    @Test(arguments: levels) func filteredOutUsersDoNotShortenThePage(level: UInt32) throws {
        build()
        for number in 10..<40 {
            name("a\(number)", "Ann \(number)")
            if number < 38 {
                _ = cluster.call(.privacy(UserID(unchecked: "a\(number)"), .block(dan, isBlocked: true)))
            }
        }
        #expect(try found("ann", limit: 2, level: level) == ["Ann 38", "Ann 39"])
    }

    @Test(.slow) func aPageReadsOnlyItsCandidates() throws {
        let (people, limit) = (300, 20)
        for number in 0..<people { name("u\(number)", "Ann \(1_000 + number)") }
        build()
        let directory = PeopleQuery(viewer: dan, text: "", id: PeopleQuery.everybody, limit: limit)
        for query in [directory, query("ann", limit: limit)] {
            let (result, _, rows) = try survey(.people(query))
            #expect(result.people.map(\.name).sorted() == (0..<2 * limit).map { "Ann \(1_000 + $0)" })
            // One scan of the index, and four rows for each person.
            #expect(rows <= people + 4 * 2 * limit)
        }
    }

    @Test func allNamesakesAreChecked() throws {
        for number in 0..<12 { name("a\(number)", "Ann") }
        build()
        #expect(try found("ann", limit: 1).count == 12)
    }

    @Test func anOutdatedCandidateIsNotReturned() {
        for id in ["renamed", "suspended", "erased", "ann1"] { name(id, "Ann") }
        name("renamed", "Bea")
        name("ann1", "Bea")
        _ = cluster.call(.admin(.write(.suspend(UserID(unchecked: "suspended"), reason: ""), nil)))
        _ = cluster.call(.account(UserID(unchecked: "erased"), .erase))
        let users = ["renamed", "suspended", "erased", "ann1", "ann2"].map { UserID(unchecked: $0) }
        let findings = all.map { respond(to: .matching(query("ann"), among: users), in: $0) }
        #expect(Survey(findings: findings).people.map(\.user.text) == ["ann1"])
    }

    @Test func aCandidateOnAMissingPartitionMakesTheResultPartial() throws {
        for number in 0..<8 { name("u\(number)", "Ann \(number)") }
        build()
        let index = SurveyQuery.candidates(query("ann")).partitions(count: Self.count)
        let (result, _, _) = try survey(.people(query("ann", limit: 1)), down: Set(all).subtracting(index))
        #expect(result.isPartial && result.missing.count == Set(result.missing).count)
    }

    @Test func theLookupsOfLevel10KeepTheirBytes() throws {
        let matching = SurveyQuery.matching(query("a"), among: [ann, bob])
        #expect(try SurveyQuery(decoding: matching.encoded()) == matching)
        let lists = [ListKind.usersByProviderName, .personalAudit].map {
            (
                name: "list query",
                bytes: ListQuery(kind: $0, text: "a", after: [], limit: 1, at: .zero).encoded()
            )
        }
        let samples = [(name: "survey question", bytes: matching.encoded())] + lists
        #expect(GoldenFile("lookups", of: "feature level", 10).differences(samples) == [])
    }

    @Test func queryFallsBackToAllPartitionsIfTheIndexIsDown() throws {
        build()
        name("u", "Ann")
        let down = SurveyQuery.candidates(query("ann")).partitions(count: Self.count)
        let (result, _, _) = try survey(.people(query("ann")), down: down)
        #expect(result.people.map(\.name) == ["Ann"] && result.isPartial)
    }

    @Test func oldNamesAndErasedUsersAreRemovedFromEveryPartition() throws {
        build()
        name("u", "Quill")
        name("u", "Wren")
        cluster.advance(200)
        #expect(rows(containing: "quill") == 0 && rows(containing: "wren") > 3)
        _ = cluster.call(.account(UserID(unchecked: "u"), .erase))
        cluster.advance(200)
        #expect(rows(containing: "wren") == 0)
    }

    @Test func responseWaitsForIndexDeliveryUntilATimeout() {
        build()
        name("u", "Ann")
        cluster.lossPercent = 100
        let token = cluster.submit(
            .account(UserID(unchecked: "u"), .setProfile(ProfileChange(name: "Bea").indexed)))
        cluster.advance(400)
        #expect(cluster.results[token] == nil)
        cluster.advance(200)
        #expect(cluster.results[token] != nil)
    }

    @Test(.slow, arguments: 1...5) func lostRepeatedAndReorderedDeliveriesConverge(seed: UInt64) throws {
        build()
        cluster.chance = SeededGenerator(seed: seed)
        cluster.lossPercent = 30
        for round in 0..<8 {
            name("u", round.isMultiple(of: 2) ? "Quill" : "Wren")
            if round % 3 == 0 { cluster.failover(cluster.index(of: UserID(unchecked: "u"))) }
        }
        cluster.lossPercent = 0
        cluster.advance(16_000)
        #expect(try found("w") == ["Wren"] && rows(containing: "quill") == 0)
    }

    @Test func aLateIndexUpdateDoesNotUndoANewerOne() throws {
        build()
        name("u", "Quill")
        let old = cluster.partitions.enumerated().flatMap { place, partition in
            partition.log.map { (place, $0) }
        }
        name("u", "Wren")
        for case (let place, .index(.store(let changes, let source))) in old {
            _ = cluster.call(.index(all[place], .store(changes, from: source)))
        }
        cluster.advance(200)
        #expect(rows(containing: "quill") == 0)
    }

    @Test func pagingStarredMessagesQueriesOnlyAFewPartitions() throws {
        let chats = (0..<9).map { ConversationID.direct(between: ann, and: UserID(unchecked: "p\($0)")) }
        for (number, chat) in chats.enumerated() {
            if number == 4 { build() }
            cluster.advance(50)
            _ = cluster.send(ann, to: .user(UserID(unchecked: "p\(number)")), "1")
            let request = MessageChangeRequest(
                message: MessageID(conversation: chat, seq: Seq(1)), actor: ann,
                change: .annotating(star.text, "1"))
            _ = cluster.call(.changeMessage(request))
        }
        var query = AnnotationQuery(user: ann, kind: star, limit: 2)
        var listed: [ConversationID] = []
        repeat {
            let (result, asked, _) = try survey(.annotated(query))
            #expect(asked <= 5)
            var page = SearchHits(
                merging: result.findings.compactMap { if case .messages(let hits) = $0 { hits } else { nil } }
            )
            page.truncate(to: query.limit)
            listed += page.hits.map(\.message.conversation)
            query.before = page.resumeAt
        } while query.before != nil
        #expect(listed == chats.reversed())
    }

    @Test func aRestoredClusterBeginsWithoutIndexes() {
        build()
        name("u", "Ann")
        let new = TestCluster(restoring: cluster.partitions.map(\.store.content), into: 4)
        #expect(new.partitions.allSatisfy { $0.store.pairs(in: Tables.allIndexes).isEmpty })
        var transaction = StateTransaction(base: cluster.store(of: UserID(unchecked: "u")))
        _ = Restoration(RestoreSettings(number: RestoreNumber(1), begun: .zero)).step(
            .indexes, from: nil, in: &transaction)
        #expect(transaction.pairs(in: Tables.allIndexes).isEmpty)
    }
}
