import Codec
import Model
import Vocabulary

extension Tables {
    static func autoJoin(_ group: ConversationID) -> [UInt8] { key(.autoJoins, group) }
    static func groupRetention(_ group: ConversationID) -> [UInt8] { key(.groupRetentions, group) }
    static func newcomer(_ user: UserID) -> [UInt8] { key(.newcomers, user.text) }
    static func importListing(_ user: UserID) -> [UInt8] { key(.importListings, user.text) }
    static func importRecord(_ user: UserID) -> [UInt8] { key(.importRecords, user.text) }
}

extension StateView {
    func autoJoinGroups() -> [ConversationID] {
        pairs(in: KeyRange(prefix: [Tables.Table.autoJoins.rawValue]))
            .compactMap { Tables.conversation(atEndOf: $0.key) }
    }

    /// Users who have yet to be added to the auto-join groups.
    func newcomers(limit: Int) -> [UserID] {
        pairs(in: KeyRange(prefix: [Tables.Table.newcomers.rawValue]), limit: limit)
            .map { UserID(unchecked: String(decoding: $0.key.dropFirst(), as: UTF8.self)) }
    }

    /// The groups with a retention period of their own, in the order of their IDs.
    func groupRetentions() -> [(group: ConversationID, milliseconds: Int64)] {
        var periods: [(group: ConversationID, milliseconds: Int64)] = []
        for pair in pairs(in: Tables.allGroupRetentions) {
            guard let group = Tables.conversation(atEndOf: pair.key) else { continue }
            let milliseconds: UInt64 = decoded(pair)
            periods.append((group: group, milliseconds: Int64(clamping: milliseconds)))
        }
        return periods
    }

    /// Whether this is an account to which nobody has signed in yet.
    func awaitsFirstSignIn(_ id: UserID) -> Bool {
        guard let stored = account(id), stored.firstDevice == nil, stored.password == nil,
            user(id)?.devices.isEmpty == true, bot(id) == nil
        else { return false }
        let ways = login(id)
        return ways?.signOn == nil && ways?.reset?.usedBy == nil
    }
}
