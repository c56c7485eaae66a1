import Vocabulary

/// A key of the search index. Different words can share a term, so the index only yields candidates.
package struct SearchTerm: Hashable, Sendable {
    package enum Field: Hashable, Sendable { case text, sender, contents }

    package var field: Field
    package var text: String
    /// In a query: also matches longer terms that start with this one.
    package var isPrefix = false

    init(text: String, isPrefix: Bool = false) {
        field = .text
        self.text = text
        self.isPrefix = isPrefix
    }

    package init(sender: UserID) {
        field = .sender
        text = sender.text
    }

    private init(contentsBit: Int) {
        field = .contents
        text = String(contentsBit)
    }

    package static func terms(of contents: MessageContents) -> [SearchTerm] {
        (0..<UInt8.bitWidth).filter { contents.rawValue >> $0 & 1 == 1 }.map { SearchTerm(contentsBit: $0) }
    }
}
