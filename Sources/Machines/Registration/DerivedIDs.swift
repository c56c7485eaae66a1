import Codec
import Model
import Sealing
import Vocabulary

extension SignUpRequest {
    /// The IDs for a sign-up that does not choose one, of which it gets the first that is free. Every retry derives
    /// the same IDs.
    var derivedIDs: [UserID] {
        let letters = SearchText.joined(SearchText(profile.name ?? "").tokens)
        return (0..<4).map { UserID.opaque(name: letters, requestID: requestID, attempt: $0) }
    }
}

/// IDs that say nothing about their owner. An ID outlives its account in other people's chats and in the audit log.
extension UserID {
    /// Builds twelve characters from a hash. They have no vowels and start with a digit, so they neither
    /// spell a name nor match a search for one.
    package init(opaque hash: [UInt8]) {
        let digits = Array("23456789".utf8)
        let alphabet = digits + Array("bcdfghjkmnpqrstvwxz".utf8)
        var characters = [digits[Int(hash[0]) % digits.count]]
        for byte in hash[1..<12] { characters.append(alphabet[Int(byte) % alphabet.count]) }
        self.init(unchecked: String(decoding: characters, as: UTF8.self))
    }

    /// Derives the same ID for each retry of a request. The name is hashed too, because clients may reuse
    /// request IDs.
    package static func opaque(name: String, requestID: String, attempt: Int) -> UserID {
        UserID(opaque: SHA256.hash("martlet opaque user\n\(attempt)\n\(name)\n\(requestID)".utf8))
    }
}

extension UserID {
    /// The text's lowercase ASCII letters and digits, or `user` if it has none, followed by four characters
    /// derived from the request ID.
    package init(letters text: String, requestID: String, attempt: Int) {
        let letters = text.utf8.filter { byte in
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
        }
        let alphabet = Array("abcdefghijklmnopqrstuvwxyz0123456789".utf8)
        let hash = SHA256.hash("martlet user\n\(attempt)\n\(requestID)".utf8)
        let start = letters.isEmpty ? Array("user".utf8) : Array(letters.prefix(60))
        let end = hash.prefix(4).map { alphabet[Int($0) % alphabet.count] }
        self.init(unchecked: String(decoding: start + end, as: UTF8.self))
    }
}
