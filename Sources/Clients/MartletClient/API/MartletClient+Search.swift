import NIOHTTP1

/// Narrows a search.
public struct SearchFilter: Hashable, Sendable {
    /// What a message can contain.
    public enum Content: String, Hashable, Sendable {
        /// A picture.
        case image
        /// A video.
        case video
        /// A recording.
        case audio
        /// Any other file.
        case file
        /// A web address.
        case link
    }

    /// Only messages from this user.
    public var senderID: String?
    /// Only messages before this time, in milliseconds since 1970.
    public var before: Int64?
    /// Only messages after this time, in milliseconds since 1970.
    public var after: Int64?
    /// Only messages with one of these, unless the set is empty.
    public var has: Set<Content>
    /// The server cannot search encrypted chats. With encryption on, a search that would miss one throws unless this is set.
    public var skipsEncrypted = false

    /// Creates a filter. By default it accepts every message.
    public init(senderID: String? = nil, before: Int64? = nil, after: Int64? = nil, has: Set<Content> = []) {
        self.senderID = senderID
        self.before = before
        self.after = after
        self.has = has
    }
}

extension MartletClient {
    /// Searches the messages that the user can read, newest first.
    ///
    /// All words must match, the last one as a prefix, and quotes make a phrase. The text has at most 512 characters. It
    /// may be empty if the filter names a sender or content.
    public func search(
        _ text: String, in conversationID: String? = nil, filter: SearchFilter = SearchFilter(),
        pageSize: Int = 50
    ) -> Paged<Message> {
        find(
            "/v1/search", text: text.isEmpty ? nil : text, in: conversationID, filter: filter,
            pageSize: pageSize, scope: conversationID)
    }

    /// The messages of a conversation that have files, newest first. It works even if search is turned off.
    public func attachments(
        in conversationID: String, filter: SearchFilter = SearchFilter(), pageSize: Int = 50
    ) -> Paged<Message> {
        find(
            "/v1/conversations/\(conversationID)/attachments", text: nil, in: nil, filter: filter,
            pageSize: pageSize, scope: conversationID)
    }

    private func find(
        _ path: APIPath, text: String?, in conversationID: String?, filter: SearchFilter, pageSize: Int,
        scope: String?
    ) -> Paged<Message> {
        let has = filter.has.isEmpty ? nil : filter.has.map(\.rawValue).sorted().joined(separator: ",")
        let list: Paged<Message> = api.paged("messages") { cursor in
            APIRequest(
                .GET, path,
                query: [
                    "query": text, "conversation_id": conversationID, "from": filter.senderID,
                    "before": filter.before,
                    "after": filter.after, "has": has, "limit": pageSize, "cursor": cursor,
                ])
        }
        guard engine != nil else { return list }
        return checked(list, in: scope).transformed {
            if let scope {
                try await self.refuseIfEncrypted(scope, "search an encrypted chat")
            } else if !filter.skipsEncrypted,
                try await self.conversations(pageSize: 100).contains(where: \.isEncrypted)
            {
                throw ClientError.unsupported("search encrypted chats, unless the filter skips them")
            }
        } items: {
            $0
        }
    }
}
