import Model
import Vocabulary

/// How many more bytes fit into a page (rule H3), counted as the JSON that clients read.
///
/// The first item always fits, so every page makes progress.
struct PageBudget: Sendable {
    /// Keeps a page of history, with the JSON around it, below the 1,000,000 bytes of a frame.
    static let historyBytes = 980_000

    private(set) var left: Int
    private var isUnused = true

    init(_ bytes: Int) { left = bytes }

    /// Reserves room for an item. Returns false if it does not fit.
    mutating func reserve(_ bytes: Int) -> Bool {
        guard isUnused || bytes <= left else { return false }
        isUnused = false
        left -= bytes
        return true
    }
}

extension MessageRecord {
    /// The size of the sender's content and extras.
    var textBytes: Int { content.utf8.count + extras.utf8.count }

    /// An upper estimate of the message's size as JSON.
    var responseBytes: Int {
        let fixed = annotations.reduce(1_024 + mentions.count * 67 + extras.utf8.count) {
            $0 + $1.responseBytes
        }
        return reactions.reduce(fixed + content.jsonBytes) {
            $0 + 48 + $1.emoji.jsonBytes + $1.users.count * 67
        }
    }
}

extension UpdateEvent {
    /// An upper estimate of a change's size as JSON.
    var responseBytes: Int {
        if case .edited(let content) = change { return 512 + content.jsonBytes + (mentions?.count ?? 0) * 67 }
        if case .annotation(let content, _) = change { return 512 + (content.value?.jsonBytes ?? 0) }
        return 1_024
    }
}

extension String {
    /// Bytes of the text in JSON: control characters take six, quotes and backslashes two.
    var jsonBytes: Int {
        var text = self
        return text.withUTF8 { utf8 in
            var extra = 0
            for byte in utf8 where byte < 0x20 || byte == 0x22 || byte == 0x5C {
                extra += byte < 0x20 ? 5 : 1
            }
            return utf8.count + extra
        }
    }
}
