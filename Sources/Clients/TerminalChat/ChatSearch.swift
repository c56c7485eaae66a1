import Foundation
import MartletClient

/// The newest messages that match a search.
struct ChatSearch: Sendable {
    let messages: [Message]
    private let hasMore: Bool
    private let isPartial: Bool
    private let skipsEncrypted: Bool

    init(_ text: String, client: MartletClient, skipsEncrypted: Bool) async throws {
        var filter = SearchFilter()
        filter.skipsEncrypted = skipsEncrypted
        self.skipsEncrypted = skipsEncrypted
        let page = try await client.search(text, filter: filter).page()
        (messages, hasMore, isPartial) = (page.items, page.nextCursor != nil, page.isPartial)
    }

    var summary: String {
        let count = messages.count == 1 ? "1 message" : "\(messages.count) messages"
        return "found \(count)" + (skipsEncrypted ? " in unencrypted chats" : "")
            + (!hasMore ? "" : " so far; add words to narrow the search")
            + (isPartial ? "; some conversations could not be searched" : "")
    }
}

extension ChatScreen {
    /// One line for each hit: its date, its conversation and its sender.
    func lines(of search: ChatSearch, columns: Int) -> [String] {
        search.messages.map { hit in
            let key = hit.isGroup || hit.senderID == user ? hit.recipientID : hit.senderID
            let text = Entry(hit).text
            let line = "\(Self.date(hit.timestamp)) [\(title(of: key))] \(name(of: hit.senderID)): \(text)"
            return TerminalText.cut(TerminalText.clean(line), to: columns)
        }
    }

    private static func date(_ milliseconds: Int64) -> String {
        var seconds = time_t(milliseconds / 1_000)
        var parts = tm()
        localtime_r(&seconds, &parts)
        let day = String(format: "%04d-%02d-%02d", parts.tm_year + 1_900, parts.tm_mon + 1, parts.tm_mday)
        return day + " " + TerminalText.time(milliseconds)
    }
}
