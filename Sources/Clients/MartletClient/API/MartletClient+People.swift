import Foundation
import NIOHTTP1

extension MartletClient {
    /// Returns a user's profile, or `nil` if there is no such user. Profiles are cached for up to five minutes.
    public func profile(of userID: String) async throws -> Profile? {
        try await profiles(of: [userID])[userID]
    }

    /// Returns the user with this username, or `nil` if there is none. Case, accents and width do not count.
    ///
    /// It needs the user directory, `accounts.directory`.
    public func profile(username: String) async throws -> Profile? {
        func folded(_ text: String) -> String {
            text.folding(options: [.caseInsensitive, .diacriticInsensitive, .widthInsensitive], locale: nil)
        }
        if username.isEmpty { return nil }
        let found = try await searchUsers(username, limit: 100)
        if let owner = found.items.first(where: { $0.username.map(folded) == folded(username) }) {
            return owner
        }
        if found.isPartial { throw ClientError(.unavailable, "a part of the user directory did not respond") }
        return nil
    }

    /// Returns the profiles of any number of users, by ID. Unknown users are left out.
    public func profiles(of userIDs: [String]) async throws -> [String: Profile] {
        var found: [String: Profile] = [:]
        for id in userIDs { found[id] = profileCache[id] }
        // One malformed ID would fail its whole batch.
        for batch in Set(userIDs).subtracting(found.keys).filter(\.isUserID).sorted().batches(of: 100) {
            let profiles: [Profile] = try await api.call(.POST, "/v1/users/query", json: ["user_ids": batch])
                .read {
                    let deleted: [String] = try $0["deleted_user_ids", default: []]
                    return try $0["users"] + deleted.map { Profile(userID: $0, name: $0, isDeleted: true) }
                }
            profileCache.add(profiles)
            for profile in profiles { found[profile.userID] = profile }
        }
        return found
    }

    /// Finds up to 100 users by the beginning of their name, username or ID. Exact matches come first.
    public func searchUsers(_ text: String, limit: Int = 20) async throws -> Page<Profile> {
        try await api.call(.GET, "/v1/users", query: ["query": text, "limit": limit]).read {
            Page(items: try $0["users"], isPartial: try $0["partial", default: false])
        }
    }

    /// Returns whether a user is online now. Use ``watchPresence(of:)`` to follow changes.
    public func presence(of userID: String) async throws -> Presence {
        try await api.call(.GET, "/v1/users/\(userID)/presence").read {
            Presence(
                userID: try $0["user_id"], isOnline: try $0["status"] == "online",
                lastSeen: try $0["last_seen", default: nil])
        }
    }

    /// Stops direct messages and presence between this user and another, in both directions.
    public func block(_ userID: String) async throws {
        try await api.call(.PUT, "/v1/users/me/blocks/\(userID)")
    }

    /// Ends a block.
    public func unblock(_ userID: String) async throws {
        try await api.call(.DELETE, "/v1/users/me/blocks/\(userID)")
    }

    /// The users whom this user has blocked.
    public func blockedUsers() -> Paged<BlockedUser> {
        api.paged("blocks") { APIRequest(.GET, "/v1/users/me/blocks", query: ["limit": 100, "cursor": $0]) }
    }
}

extension String {
    fileprivate var isUserID: Bool {
        (1...64).contains(utf8.count)
            && allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._@-|+:='~".contains($0)) }
    }
}

extension Array {
    func batches(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min($0 + size, count)]) }
    }
}
