import EncryptionRules
import NIOHTTP1

extension MartletClient {
    /// Creates a group that this user owns. Check ``GroupResult/members`` for users who could not be added.
    ///
    /// A retry never creates a second group. Pass your own `requestID` to extend that across calls and restarts.
    public func createGroup(
        name: String, members: [String] = [], description: String? = nil, settings: GroupSettings? = nil,
        requestID: String? = nil
    ) async throws -> GroupResult {
        if try await engine?.policy().prefers == true {
            throw ClientError.unsupported("create an encrypted group")
        }
        let body: JSONObject = [
            "request_id": requestID ?? randomID(), "name": name, "member_ids": members,
            "description": description,
            "settings": settings,
        ]
        return try await api.call(.POST, "/v1/groups", json: body).decoded()
    }

    /// Creates a group without encryption, whatever the default is. That counts as consent to plaintext in it.
    public func createUnencryptedGroup(
        name: String, members: [String] = [], description: String? = nil, settings: GroupSettings? = nil,
        requestID: String? = nil
    ) async throws -> GroupResult {
        let requestID = requestID ?? randomID()
        let body: JSONObject = [
            "request_id": requestID, "name": name, "member_ids": members, "description": description,
            "settings": settings, "encrypted": false,
        ]
        let group: GroupResult = try await api.call(.POST, "/v1/groups", json: body).decoded()
        // The ID in the response could be that of another conversation.
        try await allowPlaintext(.group(IDs.group(creator: userID, requestID: requestID)))
        return group
    }

    /// Returns a group's name, settings and size.
    public func group(_ groupID: String) async throws -> GroupInfo {
        try await api.call(.GET, "/v1/groups/\(groupID)").decoded()
    }

    /// Changes the given fields of a group. `avatar` is the media ID of an unused upload.
    @discardableResult
    public func updateGroup(
        _ groupID: String, name: String? = nil, description: String? = nil,
        avatar: FieldChange<String> = .keep,
        settings: GroupSettings? = nil
    ) async throws -> GroupResult {
        if settings?.history != nil || settings?.historyLast != nil {
            try await refuseIfEncrypted(groupID, "change the history setting")
        }
        let changes: JSONObject = [
            "name": name, "description": description, "avatar": avatar.json, "settings": settings,
        ]
        return try await api.call(.PATCH, "/v1/groups/\(groupID)", json: changes).decoded()
    }

    /// Makes a group read-only for good. Only the owner may do this.
    public func deleteGroup(_ groupID: String) async throws {
        try await api.call(.DELETE, "/v1/groups/\(groupID)")
    }

    /// Leaves a group. The user keeps its history.
    public func leaveGroup(_ groupID: String) async throws {
        try await api.call(.POST, "/v1/groups/\(groupID)/leave")
    }

    /// The members of a group.
    public func members(of groupID: String) -> Paged<GroupMember> {
        api.paged("members") {
            APIRequest(.GET, "/v1/groups/\(groupID)/members", query: ["limit": 100, "cursor": $0])
        }
    }

    /// Adds users to a group, and reports a result for each.
    @discardableResult
    public func addMembers(_ userIDs: [String], to groupID: String) async throws -> GroupResult {
        try await refuseIfEncrypted(groupID, "add members")
        return try await api.call(.POST, "/v1/groups/\(groupID)/members", json: ["user_ids": userIDs])
            .decoded()
    }

    /// Removes a member. Only admins may do this.
    public func removeMember(_ userID: String, from groupID: String) async throws {
        try await refuseIfEncrypted(groupID, "remove members")
        try await api.call(.DELETE, "/v1/groups/\(groupID)/members/\(userID)")
    }

    /// Changes a member's role. An owner who makes another member the owner becomes an admin.
    public func setRole(_ role: GroupRole, of userID: String, in groupID: String) async throws {
        try await api.call(.PUT, "/v1/groups/\(groupID)/members/\(userID)/role", json: ["role": role])
    }

    /// Creates a code with which others can join, optionally limited in time and uses.
    public func createInvite(
        to groupID: String, expiresInMilliseconds: Int64? = nil, usesMax: Int? = nil
    ) async throws -> GroupInvite {
        try await refuseIfEncrypted(groupID, "make invite links")
        let limits: JSONObject = ["expires_in_ms": expiresInMilliseconds, "uses_max": usesMax]
        return try await api.call(.POST, "/v1/groups/\(groupID)/invites", json: limits).decoded()
    }

    /// Returns a group's valid invites.
    public func invites(to groupID: String) async throws -> [GroupInvite] {
        try await api.call(.GET, "/v1/groups/\(groupID)/invites").read { try $0["invites"] }
    }

    /// Revokes one invite.
    public func revokeInvite(code: String, to groupID: String) async throws {
        try await refuseIfEncrypted(groupID, "revoke invite links")
        let code = code.bareCode
        guard !code.isEmpty else { throw ClientError(.invalid, "the invite code is empty") }
        try await api.call(.DELETE, "/v1/groups/\(groupID)/invites", query: ["code": code])
    }

    /// Joins a group with an invite, or asks to join if the group approves new members.
    @discardableResult
    public func joinGroup(code: String) async throws -> JoinResult {
        guard engine == nil || code.firstRange(of: "#key=") == nil else {
            throw ClientError.unsupported("join by an invite link")
        }
        return try await api.call(.POST, "/v1/invites/\(code.bareCode)/join").decoded()
    }

    /// The users who are waiting to join. Only admins can list them.
    public func joinRequests(of groupID: String) -> Paged<JoinRequest> {
        api.paged("requests") {
            APIRequest(.GET, "/v1/groups/\(groupID)/requests", query: ["limit": 100, "cursor": $0])
        }
    }

    /// Approves or rejects a request to join.
    public func answerJoinRequest(of userID: String, in groupID: String, approve: Bool) async throws {
        if approve { try await refuseIfEncrypted(groupID, "approve members") }
        try await api.call(
            .POST, "/v1/groups/\(groupID)/requests/\(userID)/\(approve ? "approve" : "reject")")
    }

    /// Creates an incoming webhook. Only this result has its URL. Only admins can manage webhooks.
    public func createHook(name: String, in groupID: String) async throws -> GroupHook {
        try await api.call(
            .POST, "/v1/groups/\(groupID)/hooks", json: ["request_id": randomID(), "name": name]
        ).decoded()
    }

    /// Returns a group's incoming webhooks, oldest first.
    public func hooks(in groupID: String) async throws -> [GroupHook] {
        try await api.call(.GET, "/v1/groups/\(groupID)/hooks").read { try $0["hooks"] }
    }

    /// Revokes an incoming webhook. Its messages stay.
    public func revokeHook(_ hookID: String, in groupID: String) async throws {
        try await api.call(.DELETE, "/v1/groups/\(groupID)/hooks/\(hookID)")
    }
}
