import Model
import Vocabulary

/// Runs a cluster-wide query by reading an index first, and then querying only the partitions that it names.
/// Falls back on all partitions if the index does not respond.
package struct IndexedSurvey: Sendable {
    /// The most candidates of each list in one request, so that the response fits into a frame (rule H4).
    private static let stepMax = 256

    private let query: SurveyQuery
    private let count: Int
    private let featureLevel: UInt32
    private var hasLookedUp = false
    private var queried: Set<PartitionID> = []
    private var candidates: [[UserID]] = []
    /// How many candidates of each list have been checked.
    private var checked = 0

    /// The request to send now; `nil` when `result` is complete.
    package private(set) var next: SurveyRequest?
    package private(set) var result = Survey()

    /// `nil` if no index serves the query.
    package init?(_ survey: SurveyQuery, partitionCount: Int, featureLevel: UInt32) {
        let lookup: SurveyQuery
        switch survey {
        case .people(let query): lookup = .candidates(query)
        case .annotated(let query) where query.conversation == nil: lookup = .positions(query)
        default: return nil
        }
        self.query = survey
        count = partitionCount
        self.featureLevel = featureLevel
        next = SurveyRequest(lookup, partitions: lookup.partitions(count: count).sorted())
    }

    package mutating func handleResponse(_ survey: Survey) {
        next = nil
        if hasLookedUp {
            result.findings += survey.findings
            result.missing += survey.missing
        } else {
            hasLookedUp = true
            if survey.isPartial { return prepareRequest(to: query.partitions(count: count)) }
            for finding in survey.findings { take(finding) }
        }
        checkMorePeople()
    }

    private mutating func take(_ finding: SurveyFinding) {
        if case .candidates(let lists) = finding { candidates += lists }
        guard case .positions(let positions, let hasMore) = finding else { return }
        // Older messages may be in partitions that are not queried, so the page must end here.
        if hasMore { result.findings.append(.messages(SearchHits(resumeAt: positions.last))) }
        prepareRequest(to: Set(positions.map { .of($0.conversation, count: count) }))
    }

    /// Verifies more candidates. Users who are suspended or block the viewer drop out, so this may take
    /// several rounds. It aims for twice the limit, because users whom the viewer blocks are removed later.
    private mutating func checkMorePeople() {
        guard case .people(let query) = self.query else { return }
        let wanted = 2 * max(1, query.limit)
        while next == nil, result.people.count < wanted || hasManyNamesakes(of: query),
            candidates.contains(where: { $0.count > checked })
        {
            let earlier = Set(candidates.flatMap { $0.prefix(checked) })
            checked += min(max(wanted, checked), Self.stepMax)
            check(Set(candidates.flatMap { $0.prefix(checked) }).subtracting(earlier), for: query)
        }
    }

    /// The index does not rank people with exactly the wanted name, so the best of them may come last.
    private func hasManyNamesakes(of query: PeopleQuery) -> Bool {
        checksOnlyCandidates(query) && !query.text.isEmpty
            && 2 * result.people.count { NameKeys.query($0.name) == query.text } > checked
    }

    /// The server's own searches keep names unique, so they also look for those that are not indexed yet.
    private func checksOnlyCandidates(_ query: PeopleQuery) -> Bool {
        featureLevel >= FeatureLevel.boundedWork && !query.findsSuspended
    }

    private mutating func check(_ users: Set<UserID>, for query: PeopleQuery) {
        guard checksOnlyCandidates(query) else {
            return prepareRequest(to: Set(users.map { .of($0, count: count) }))
        }
        // A partition that has not responded would only delay the result again.
        let reachable = users.filter { !result.missing.contains(.of($0, count: count)) }
        if reachable.isEmpty { return }
        let request = SurveyQuery.matching(query, among: reachable.sorted())
        next = SurveyRequest(request, partitions: request.partitions(count: count).sorted())
    }

    private mutating func prepareRequest(to partitions: Set<PartitionID>) {
        let new = partitions.subtracting(queried)
        queried.formUnion(new)
        if !new.isEmpty { next = SurveyRequest(query, partitions: new.sorted()) }
    }
}
