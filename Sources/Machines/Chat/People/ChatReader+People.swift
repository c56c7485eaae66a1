import Model
import Vocabulary

extension ChatReader {
    /// The profile of a user who exists, or of a bot.
    package func profile(of user: UserID) -> UserProfile? {
        guard userExists(user) else { return view.botProfile(user) }
        return (view.profile(user) ?? ProfileRecord()).shown(of: user)
    }

    package func respond(to request: PeopleRequest) -> OperationResponse {
        switch request {
        case .profiles(let users, _): .people(users.compactMap { profile(of: $0) })
        case .find(let query): .people(find(query))
        case .renewals(let time, let limit): .people(renewals(before: time, limit: limit))
        }
    }

    /// Those of the cluster-wide index's candidates that `find` could return. The index may be out of date.
    package func people(matching query: PeopleQuery, among users: [UserID]) -> [UserProfile] {
        users.compactMap { user in
            let record = view.profile(user) ?? ProfileRecord()
            guard record.matches(query, as: user), userExists(user), mayFind(user, query) else { return nil }
            return record.shown(of: user)
        }
    }

    private func mayFind(_ user: UserID, _ query: PeopleQuery) -> Bool {
        !isBlocked(query.viewer, by: user) && (query.findsSuspended || !view.isSuspended(user))
    }

    /// This partition's best matches, without duplicates.
    private func find(_ query: PeopleQuery) -> [UserProfile] {
        // Reads extra rows: one user can match twice, and blocking or suspended users are filtered out.
        let enough = query.limit * 4
        let spellings = query.id.isEmpty ? [] : self.spellings(of: Array(query.id.utf8))
        var found: [UserProfile] = []
        var seen: Set<UserID> = []
        func take(_ users: @autoclosure () -> [UserID]) {
            guard found.count < query.limit else { return }
            for user in users() where found.count < query.limit {
                guard seen.insert(user).inserted, let profile = profile(of: user), mayFind(user, query) else {
                    continue
                }
                found.append(profile)
            }
        }
        if query.id == PeopleQuery.everybody { take(usersByName(limit: enough)) }
        take(spellings.map { UserID(unchecked: String(decoding: $0, as: UTF8.self)) })
        if !query.text.isEmpty { take(users(named: query, limit: enough)) }
        take(users(withWordsOf: query, limit: enough))
        for spelling in spellings {
            take(
                view.pairs(in: Tables.users(startingWith: spelling), limit: enough).map {
                    Tables.user(ofUser: $0.key)
                })
        }
        return found
    }

    /// Users in name order. Skips the index rows for the later words of a name.
    private func usersByName(limit: Int) -> [UserID] {
        view.pairs(in: Tables.names(startingWith: ""), limit: limit).compactMap { pair in
            guard let user = Tables.user(ofName: pair.key), let name = view.profile(user)?.words.first else {
                return nil
            }
            return pair.key == Tables.name(name, user) ? user : nil
        }
    }

    /// Whole names first, then whole words, then prefixes. The index has the last two in this order, because the bytes
    /// that end a word sort before all letters.
    private func users(named query: PeopleQuery, limit: Int) -> [UserID] {
        let exact = Tables.names(startingWith: query.text + "\0").lower
        var whole: [UserID] = []
        var others: [UserID] = []
        for pair in view.pairs(in: Tables.names(startingWith: query.text), limit: limit) {
            guard let user = Tables.user(ofName: pair.key) else { continue }
            if whole.count < query.limit, pair.key.starts(with: exact),
                let profile = view.profile(user),
                profile.words.first == query.text || profile.usernameWords.first == query.text
            {
                whole.append(user)
            } else {
                others.append(user)
            }
        }
        return whole + others
    }

    /// Users whose names have a word for each word of the query, in any order: "lee ann" and "a lee" find Ann Marie Lee.
    /// Reads the index at the longest word, which probably has the fewest rows.
    private func users(withWordsOf query: PeopleQuery, limit: Int) -> [UserID] {
        let words = query.text.split(separator: " ")
        guard words.count > 1, let longest = words.max(by: { $0.utf8.count < $1.utf8.count }) else {
            return []
        }
        return view.pairs(in: Tables.names(startingWith: String(longest)), limit: limit).compactMap { pair in
            Tables.user(ofName: pair.key).flatMap { view.profile($0)?.has(words) == true ? $0 : nil }
        }
    }

    /// The case variants of the lowercase `prefix` with which some user ID begins. IDs are stored as typed,
    /// so this extends each existing variant letter by letter.
    func spellings(of prefix: [UInt8]) -> [[UInt8]] {
        var beginnings: [[UInt8]] = [[]]
        var lookups = 0
        for letter in prefix {
            let isLetter = (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(letter)
            let cases = isLetter ? [letter, letter - 32] : [letter]
            let longer = beginnings.flatMap { beginning in cases.map { beginning + [$0] } }
            lookups += longer.count
            // Bounds the work, because an attacker can register many IDs that differ only in case.
            let count = lookups < Self.lookupsMax ? Self.beginningsMax : 1
            beginnings = Array(
                longer.filter { !view.pairs(in: Tables.users(startingWith: $0), limit: 1).isEmpty }
                    .prefix(count))
        }
        return beginnings
    }

    /// The most case variants of a prefix that `spellings` keeps.
    private static var beginningsMax: Int { 16 }
    private static var lookupsMax: Int { 128 }
}

extension ProfileRecord {
    fileprivate func matches(_ query: PeopleQuery, as user: UserID) -> Bool {
        if query.id == PeopleQuery.everybody { return !keys.isEmpty }
        if !query.id.isEmpty, user.lowercased.text.utf8.starts(with: query.id.utf8) { return true }
        if query.text.isEmpty { return false }
        return (words + usernameWords).contains { $0.utf8.starts(with: query.text.utf8) }
            || has(query.text.split(separator: " "))
    }

    /// Whether each of these begins a word of the name.
    fileprivate func has(_ beginnings: [Substring]) -> Bool {
        beginnings.allSatisfy { start in words.contains { $0.utf8.starts(with: start.utf8) } }
    }
}
