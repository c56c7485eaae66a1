import Codec
import Vocabulary

/// The keys under which a person's name is indexed. A search matches a key by prefix.
package enum NameKeys {
    /// Keys and queries are cut to this many scalars.
    private static let lengthMax = 48
    private static let countMax = 32

    /// What a search for `text` looks up; empty if it has nothing but spaces and punctuation.
    package static func query(_ text: String) -> String { key(SearchText(text).tokens[...]) }

    /// `query`, and the same without punctuation inside words if that differs, so that "O'Neil" finds ONeil.
    package static func queries(_ text: String) -> [String] {
        let (typed, joined) = (query(text), key(unpunctuated(SearchText(text).tokens)[...]))
        return typed == joined ? [typed] : [typed, joined]
    }

    /// The whole name first, then its rest from each further token: "ann lee" and "lee". Words with punctuation in
    /// them are also indexed without it, so that "oneil" finds O'Neil, and Arabic ones without their article.
    package static func of(_ name: String) -> [String] {
        let tokens = SearchText(name).tokens
        var keys: [String] = []
        for variant in [tokens, unpunctuated(tokens)] {
            for start in variant.indices where keys.count < countMax {
                let key = Self.key(variant[start...])
                if !keys.contains(key) { keys.append(key) }
            }
        }
        let article = "ال".utf8
        for key in keys where key.utf8.starts(with: article) && keys.count < countMax {
            let rest = String(decoding: key.utf8.dropFirst(article.count), as: UTF8.self)
            if rest.unicodeScalars.prefix(while: { $0 != " " }).count >= 3, !keys.contains(rest) {
                keys.append(rest)
            }
        }
        return keys
    }

    /// The keys of `name`, followed by those of `others` that are not among them. Other releases have other keys.
    package static func of(_ name: String, keeping others: [String]) -> [String] {
        let keys = of(name)
        return keys + others.filter { !keys.contains($0) }
    }

    /// False if no key of a name begins with `word`.
    ///
    /// - Parameter whole: the name's first key, which may have been cut.
    package static func mayHave(_ word: Substring, whole: String) -> Bool {
        let letters = whole.utf8.filter { $0 != UInt8(ascii: " ") }
        return whole.unicodeScalars.count >= lengthMax
            || letters.indices.contains { letters[$0...].starts(with: word.utf8) }
    }

    private static func key(_ tokens: ArraySlice<SearchText.Token>) -> String {
        let text = SearchText.joined(tokens.prefix(lengthMax))
        return text.utf8.count <= lengthMax ? text : String(Substring(text.unicodeScalars.prefix(lengthMax)))
    }

    /// Joins words that only punctuation separates.
    private static func unpunctuated(_ tokens: [SearchText.Token]) -> [SearchText.Token] {
        var merged: [SearchText.Token] = []
        for token in tokens {
            if token.isAttached, token.kind == .word, merged.last?.kind == .word {
                merged[merged.count - 1].text += token.text
            } else {
                merged.append(token)
            }
        }
        return merged
    }
}

extension ProfileChange {
    /// The same change with this release's keys for its name.
    package var indexed: ProfileChange {
        var change = self
        if let name { change.words = NameKeys.of(name, keeping: words) }
        return change
    }
}

/// How well a person matches a search, best first.
package enum PersonMatch: Comparable, Sendable {
    case id
    case wholeName
    case wholeWord
    case prefix

    /// - Parameter keys: of the person's name, the whole name first.
    package init(_ query: PeopleQuery, user: UserID, keys: [String]) {
        if user.lowercased.text == query.id {
            self = .id
        } else if keys.first == query.text {
            self = .wholeName
        } else {
            let word = query.text + " "
            self =
                keys.contains { $0 == query.text || $0.utf8.starts(with: word.utf8) } ? .wholeWord : .prefix
        }
    }
}

extension UserID {
    /// The same for all spellings of an id that differ only in case.
    package var lowercased: UserID {
        let bytes = text.utf8.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 + 32 : $0 }
        return UserID(unchecked: String(decoding: bytes, as: UTF8.self))
    }
}
