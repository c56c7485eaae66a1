import Codec
import Model
import Vocabulary

/// One partition's part of the operator's lists. A row's position is its key in the state.
extension ChatReader {
    /// The most keys that one request examines (rule H12).
    private static var scanMax: Int { 512 }
    /// The most abuse reports per page. They are long, and a response must fit into a frame (rule H4).
    private static var reportsPerPage: Int { 8 }

    func list(_ query: ListQuery, summary: (UserID) -> UserSummary?) -> ListPage {
        switch query.kind {
        case .users:
            let id = query.text.isEmpty ? "" : UserID(query.text)?.lowercased.text
            let search = UserSearch(query.text, ids: id.map { spellings(of: Array($0.utf8)) } ?? [])
            return scan(search.ranges, query) {
                search.user(at: $0.key, view).flatMap(summary).map { .user($0) }
            }
        case .usersByProviderName:
            return scan([Tables.providerNames(startingWith: ProviderNames.key(query.text) + "\0")], query) {
                Tables.user(ofName: $0.key).flatMap(summary).map { .user($0) }
            }
        case .personalAudit:
            guard let user = UserID(query.text) else { return ListPage(rows: [], frontier: nil) }
            let range = Tables.personalAudit(of: user)
            return scan([range], query) { pair in
                let key = Tables.audit(at: pair.key.dropFirst(range.lower.count), of: user)
                return view.record(key, AuditEntry.self).map { .audit($0) }
            }
        case .groups:
            let matches = Self.groupFilter(query.text)
            return scan([KeyRange(prefix: [Tables.Table.groupProfiles.rawValue])], query) { pair in
                Tables.conversation(atEndOf: pair.key).flatMap { groupSummary($0, view.decoded(pair)) }
                    .flatMap { matches($0) ? .group($0) : nil }
            }
        case .invites:
            return scan([KeyRange(prefix: [Tables.Table.invites.rawValue])], query) { pair in
                let invite: GroupInvite = view.decoded(pair)
                guard !invite.isExpiredOrUsedUp(at: query.at),
                    let group = Tables.conversation(atEndOf: pair.key.dropLast(16))
                else { return nil }
                let record = view.conversation(group)
                if record?.memberCount == 0 { return nil }
                return .invite(InviteSummary(group: group, groupName: record?.name, invite: invite))
            }
        case .reports:
            var query = query
            query.limit = min(query.limit, Self.reportsPerPage)
            return scan([KeyRange(prefix: [Tables.Table.reportTimes.rawValue])], query) { pair in
                view.report(atEndOf: pair.key).map { .report($0) }
            }
        case .bots:
            return scan([KeyRange(prefix: [Tables.Table.bots.rawValue])], query) {
                botSummary(Tables.bot(atStartOf: $0.key)).map { .bot($0) }
            }
        // Bot health is only in the leader's memory, so `EventReceivers.health` lists it.
        case .botHealth: return ListPage(rows: [], frontier: nil)
        case .audit:
            return scan([KeyRange(prefix: [Tables.Table.audit.rawValue])], query) { pair in
                let entry: AuditEntry = view.decoded(pair)
                let isMatch =
                    entry.action.utf8.starts(with: query.text.utf8) || entry.target == query.text
                    || entry.actor?.text == query.text
                return isMatch ? .audit(entry) : nil
            }
        }
    }

    func groupSummary(_ id: ConversationID, _ profile: GroupProfile) -> GroupSummary? {
        view.conversation(id).map { record in
            GroupSummary(
                group: id, name: record.name, creator: profile.creator, createdAt: profile.createdAt,
                memberCount: record.memberCount, lastActivity: record.lastTimestamp, isClosed: record.isClosed
            )
        }
    }

    /// A group matches if its ID starts with the text, or its name contains every word. Text with "#" or "%"
    /// is matched against the name by the rules of message search.
    private static func groupFilter(_ text: String) -> (GroupSummary) -> Bool {
        if text.isEmpty { return { _ in true } }
        let words = SearchText(text).tokens.map { Array($0.text.utf8) }
        let (id, query) = (text.lowercased(), SearchQuery(text))
        // Tokenizing drops "#" and "%", so "C#" would otherwise match every name with a c.
        let hasSign = text.unicodeScalars.contains { $0 == "#" || $0 == "%" }
        return { group in
            if id.utf8.count >= 8, group.group.description.hasPrefix(id) { return true }
            let name = Array(SearchText.joined(SearchText(group.name).tokens).utf8)
            if words.isEmpty { return false }
            if hasSign { return !query.isEmpty && query.matches([SearchLine(group.name)]) }
            return words.allSatisfy { word in name.indices.contains { name[$0...].starts(with: word) } }
                || !query.isEmpty && query.matches([SearchLine(group.name)])
        }
    }

    /// Reads one page from `ranges`, which are disjoint and ascending. Skips rows for which `item` is `nil`.
    private func scan(_ ranges: [KeyRange], _ query: ListQuery, item: (StatePair) -> ListItem?) -> ListPage {
        let limit = max(1, min(query.limit, Self.scanMax))
        var rows: [ListRow] = []
        var last = query.after
        var examined = 0
        for var range in ranges {
            while true {
                if !last.lexicographicallyPrecedes(range.lower) { range.lower = last + [0] }
                guard range.lower.lexicographicallyPrecedes(range.upper) else { break }
                // The batch grows as more rows are filtered out.
                let count = min(max(limit, examined), Self.scanMax - examined) + 1
                let pairs = view.pairs(in: range, limit: count)
                for pair in pairs {
                    if rows.count == limit || examined == Self.scanMax {
                        return ListPage(rows: rows, frontier: last)
                    }
                    if let item = item(pair) { rows.append(ListRow(key: pair.key, item: item)) }
                    last = pair.key
                    examined += 1
                }
                if pairs.count < count { break }
            }
        }
        return ListPage(rows: rows, frontier: nil)
    }
}

/// Finds users by the beginning of their ID, then by the beginnings of words in the name index, then by the beginning of
/// their login or e-mail address at the identity provider. Each user is found at exactly one key, so that pages do not
/// repeat anybody.
private struct UserSearch {
    private let ids: [[UInt8]]
    /// The words of each spelling of the search text. Only the longest word, probably the rarest, is looked
    /// up.
    private let names: [(words: [[UInt8]], longest: [UInt8])]
    private let provided: String

    /// - Parameter ids: the case variants of the text that are a prefix of some ID.
    init(_ text: String, ids: [[UInt8]]) {
        self.ids = ids.sorted { $0.lexicographicallyPrecedes($1) }
        names = NameKeys.queries(text).compactMap { query in
            let words = query.utf8.split(separator: UInt8(ascii: " ")).map { Array($0) }
            return words.max { $0.count < $1.count }.map { (words, $0) }
        }
        provided = ProviderNames.key(text)
    }

    var ranges: [KeyRange] {
        var starts: [[UInt8]] = []
        for start in names.map(\.longest).sorted(by: { $0.lexicographicallyPrecedes($1) })
        where !starts.contains(where: { start.starts(with: $0) }) {
            starts.append(start)
        }
        return ids.map(Tables.users(startingWith:))
            + starts.map { Tables.names(startingWith: String(decoding: $0, as: UTF8.self)) }
            + (provided.isEmpty ? [] : [Tables.providerNames(startingWith: provided)])
    }

    func user(at key: [UInt8], _ view: some StateView) -> UserID? {
        if key.first == Tables.Table.users.rawValue { return Tables.user(ofUser: key) }
        guard let user = Tables.user(ofName: key), !ids.contains(where: { user.text.utf8.starts(with: $0) })
        else { return nil }
        return (nameKey(of: user, view) ?? providerKey(of: user, view)) == key ? user : nil
    }

    private func providerKey(of user: UserID, _ view: some StateView) -> [UInt8]? {
        let keys = view.accessRecord(user)?.providerNames?.keys ?? []
        return keys.first { $0.utf8.starts(with: provided.utf8) }.map { Tables.providerName($0, user) }
    }

    private func nameKey(of user: UserID, _ view: some StateView) -> [UInt8]? {
        guard let keys = view.profile(user).map({ $0.keys + $0.usernameWords }),
            let name = names.first(where: { name in
                name.words.allSatisfy { word in keys.contains { $0.utf8.starts(with: word) } }
            }),
            let first = keys.first(where: { $0.utf8.starts(with: name.longest) })
        else { return nil }
        return Tables.name(first, user)
    }
}
