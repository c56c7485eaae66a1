import Codec
import Vocabulary

/// The lists of the admin port. Their items are spread over all partitions.
package enum ListKind: UInt8, Hashable, Sendable, BinaryCodable {
    case users = 1, groups, invites, reports, audit
    case bots = 40
    /// One item for each bot and partition with problems.
    case botHealth = 41
    /// The users whose login or e-mail address at the identity provider is the text. Needs `FeatureLevel.boundedWork`.
    case usersByProviderName = 50
    /// The audit entries with names of the user whose ID is the text. Needs `FeatureLevel.boundedWork`.
    case personalAudit = 51
}

package enum ListItem: Hashable, Sendable {
    case user(UserSummary)
    case group(GroupSummary)
    case invite(InviteSummary)
    case report(Report)
    case audit(AuditEntry)
    case bot(BotSummary)
    case botHealth(BotHealth)
}

/// A query for a partition's next rows of a list. Check that every node supports its `kind` first.
package struct ListQuery: Hashable, Sendable {
    package var kind: ListKind
    /// The search text for users or groups; empty for all.
    package var text: String
    /// An exclusive lower bound for the rows' keys; empty for the first page.
    package var after: [UInt8]
    package var limit: Int
    /// The current time, used to tell which invites have expired.
    package var at: Timestamp

    package init(kind: ListKind, text: String, after: [UInt8], limit: Int, at: Timestamp) {
        self.kind = kind
        self.text = text
        self.after = after
        self.limit = limit
        self.at = at
    }
}

/// An item with its position. Keys of different partitions can be compared.
package struct ListRow: Hashable, Sendable {
    package var key: [UInt8]
    package var item: ListItem

    package init(key: [UInt8], item: ListItem) {
        self.key = key
        self.item = item
    }
}

/// Rows in the order of their keys. There may be fewer than the limit although more follow.
package struct ListPage: Hashable, Sendable {
    package var rows: [ListRow]
    /// All rows up to this key are included; `nil` if the list ends here.
    package var frontier: [UInt8]?

    package init(rows: [ListRow], frontier: [UInt8]?) {
        self.rows = rows
        self.frontier = frontier
    }
}

extension ListQuery {
    package static let limitMax = 1_000
}

extension ListItem: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .user(let user): writer.write(tag: 1, user)
        case .group(let group): writer.write(tag: 2, group)
        case .invite(let invite): writer.write(tag: 3, invite)
        case .report(let report): writer.write(tag: 4, report)
        case .audit(let entry): writer.write(tag: 5, entry)
        case .bot(let bot): writer.write(tag: 40, bot)
        case .botHealth(let health): writer.write(tag: 41, health)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .user(reader.read())
        case 2: self = try .group(reader.read())
        case 3: self = try .invite(reader.read())
        case 4: self = try .report(reader.read())
        case 5: self = try .audit(reader.read())
        case 40: self = try .bot(reader.read())
        case 41: self = try .botHealth(reader.read())
        case let tag: throw .unknown(field: "list item", value: UInt64(tag))
        }
    }
}

extension ListQuery: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(kind, text, after, limit, at)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            kind: reader.read(), text: reader.read(), after: reader.read(), limit: reader.read(),
            at: reader.read())
    }
}

extension ListRow: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(key, item)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(key: reader.read(), item: reader.read())
    }
}

extension ListPage: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(rows, frontier)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(rows: reader.read(), frontier: reader.read())
    }
}
