import Codec
import Vocabulary

/// A scatter-gather read of many partitions. Each node gets one request for all the partitions that it leads.
package enum SurveyQuery: Hashable, Sendable {
    /// The same read on every partition.
    case read(BatchRequest.Read)
    case people(PeopleQuery)
    /// The IDs of a user's conversations, most recently active first.
    case conversations(of: UserID)
    case details([ConversationID], for: UserID)
    case messages(MessageSearch, in: [ConversationID])
    /// Finds annotated messages. The result is `SurveyFinding.messages`.
    case annotated(AnnotationQuery)
    /// The lookups in the cluster-wide indexes that find the partitions to query for `people` and
    /// `annotated`.
    case candidates(PeopleQuery)
    case positions(AnnotationQuery)
    /// Those of the candidates that `people` may return. Needs `FeatureLevel.boundedWork`.
    case matching(PeopleQuery, among: [UserID])
}

/// One node's results from some of its partitions.
package enum SurveyFinding: Hashable, Sendable {
    case result(PartitionID, OperationResponse)
    case people([UserProfile])
    case conversations([ConversationID], hasMore: Bool)
    case details([ConversationDetails])
    case messages(SearchHits)
    /// One list for each lookup, best matches first.
    case candidates([[UserID]])
    /// The positions of the matching messages, newest first.
    case positions([SearchPosition], hasMore: Bool)
}

package struct SurveyRequest: Hashable, Sendable {
    package var query: SurveyQuery
    package var partitions: [PartitionID]

    package init(_ query: SurveyQuery, partitions: [PartitionID]) {
        self.query = query
        self.partitions = partitions
    }
}

package struct SurveyResponse: Hashable, Sendable {
    /// The partitions that were read. The node may no longer lead the others.
    package var partitions: [PartitionID]
    package var findings: [SurveyFinding]

    package init(partitions: [PartitionID] = [], findings: [SurveyFinding] = []) {
        self.partitions = partitions
        self.findings = findings
    }
}

/// The combined responses of all nodes.
package struct Survey: Hashable, Sendable {
    package var findings: [SurveyFinding]
    /// The partitions that did not respond in time.
    package var missing: [PartitionID]
    /// Set if the survey could not be started at all.
    package var refusal: Refusal?

    package init(findings: [SurveyFinding] = [], missing: [PartitionID] = [], refusal: Refusal? = nil) {
        self.findings = findings
        self.missing = missing
        self.refusal = refusal
    }

    package var isPartial: Bool { !missing.isEmpty || refusal != nil }

    /// The results of `SurveyQuery.read`, in no particular order.
    package var results: [(partition: PartitionID, result: OperationResponse)] {
        findings.compactMap {
            if case .result(let partition, let result) = $0 { (partition, result) } else { nil }
        }
    }

    /// The results of `SurveyQuery.people`, in no particular order.
    package var people: [UserProfile] {
        findings.flatMap { finding -> [UserProfile] in
            switch finding {
            case .people(let people), .result(_, .people(let people)): people
            default: []
            }
        }
    }
}

extension SurveyQuery: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .read(let read):
            writer.write(tag: 0)
            Operation.batch(nil, .read(read)).write(into: &writer)
        case .people(let query): writer.write(tag: 1, query)
        case .conversations(let user): writer.write(tag: 2, user)
        case .details(let conversations, let user): writer.write(tag: 3, conversations, user)
        case .messages(let search, let conversations): writer.write(tag: 4, search, conversations)
        case .annotated(let query): writer.write(tag: 200, query)
        case .candidates(let query): writer.write(tag: 240, query)
        case .positions(let query): writer.write(tag: 241, query)
        case .matching(let query, let users): writer.write(tag: 250, query, users)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0:
            guard case .batch(_, .read(let read)) = try Operation(for: PartitionID(0), from: &reader) else {
                throw .unknown(field: "survey read", value: 0)
            }
            self = .read(read)
        case 1: self = try .people(reader.read())
        case 2: self = try .conversations(of: reader.read())
        case 3: self = try .details(reader.read(), for: reader.read())
        case 4: self = try .messages(reader.read(), in: reader.read())
        case 200: self = try .annotated(reader.read())
        case 240: self = try .candidates(reader.read())
        case 241: self = try .positions(reader.read())
        case 250: self = try .matching(reader.read(), among: reader.read())
        case let tag: throw .unknown(field: "survey question", value: UInt64(tag))
        }
    }
}

extension SurveyFinding: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .result(let partition, let result): writer.write(tag: 0, partition, result)
        case .people(let people): writer.write(tag: 1, people)
        case .conversations(let conversations, let hasMore): writer.write(tag: 2, conversations, hasMore)
        case .details(let details) where details.contains { $0.expired != .init() }:
            writer.write(tag: 5, details, details.map(\.expired))
        case .details(let details): writer.write(tag: 3, details)
        case .messages(let hits): writer.write(tag: 4, hits)
        case .candidates(let lists): writer.write(tag: 240, lists)
        case .positions(let positions, let hasMore): writer.write(tag: 241, positions, hasMore)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .result(reader.read(), reader.read())
        case 1: self = try .people(reader.read())
        case 2: self = try .conversations(reader.read(), hasMore: reader.read())
        case 3: self = try .details(reader.read())
        case 4: self = try .messages(reader.read())
        case 5:
            var details: [ConversationDetails] = try reader.read()
            let expired: [ConversationDetails.Expired] = try reader.read()
            for (index, each) in zip(details.indices, expired) { details[index].expired = each }
            self = .details(details)
        case 240: self = try .candidates(reader.read())
        case 241: self = try .positions(reader.read(), hasMore: reader.read())
        case let tag: throw .unknown(field: "survey finding", value: UInt64(tag))
        }
    }
}

extension SurveyRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(query, partitions) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(reader.read(), partitions: reader.read())
    }
}

extension SurveyResponse: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(partitions, findings) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(partitions: reader.read(), findings: reader.read())
    }
}
