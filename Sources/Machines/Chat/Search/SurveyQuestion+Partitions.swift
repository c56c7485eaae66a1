import Model
import Vocabulary

extension SurveyQuery {
    /// The partitions to query, unless `IndexedSurvey` narrows them down.
    package func partitions(count: Int) -> Set<PartitionID> {
        switch self {
        case .read, .people: Set((0..<count).map { PartitionID(UInt32($0)) })
        case .annotated(let query):
            query.conversation.map { [.of($0, count: count)] }
                ?? Set((0..<count).map { PartitionID(UInt32($0)) })
        case .conversations(let user): [.of(user, count: count)]
        case .candidates(let query): Set(PeopleLookup.all(for: query).map { $0.partition(count: count) })
        case .positions(let query): [.of(query.user, count: count)]
        case .matching(_, let users): Set(users.map { .of($0, count: count) })
        case .details(let conversations, _), .messages(_, let conversations):
            Set(conversations.map { .of($0, count: count) })
        }
    }

    /// The query without the conversations and users of other partitions.
    package func narrowed(to partitions: Set<PartitionID>, count: Int) -> SurveyQuery {
        func own(_ conversations: [ConversationID]) -> [ConversationID] {
            conversations.filter { partitions.contains(.of($0, count: count)) }
        }
        return switch self {
        case .read, .people, .conversations, .annotated, .candidates, .positions: self
        case .matching(let query, let users):
            .matching(query, among: users.filter { partitions.contains(.of($0, count: count)) })
        case .details(let conversations, let user): .details(own(conversations), for: user)
        case .messages(let search, let conversations): .messages(search, in: own(conversations))
        }
    }
}
