import Codec
import Vocabulary

extension Tables {
    static func erasure(_ user: UserID, _ conversation: ConversationID) -> [UInt8] {
        var writer = start(.erasures, user)
        writer.identity(conversation)
        return writer.bytes
    }

    static let allErasures = KeyRange(prefix: [Table.erasures.rawValue])

    static func accountSweep(_ user: UserID) -> [UInt8] { start(.accountSweeps, user).bytes }

    static let allAccountSweeps = KeyRange(prefix: [Table.accountSweeps.rawValue])

    static func memberSweep(_ conversation: ConversationID, _ user: UserID) -> [UInt8] {
        key(.memberSweeps, conversation) + user.text.utf8
    }

    static let allMemberSweeps = KeyRange(prefix: [Table.memberSweeps.rawValue])

    /// The deduplication rows of one sender.
    static func dedup(_ conversation: ConversationID, of sender: UserID) -> KeyRange {
        KeyRange(prefix: dedup(conversation, sender, ClientMessageID(unchecked: "")))
    }

    static func bookkeeping(of user: UserID) -> [KeyRange] {
        [keyFetches(user), positions(user), blocks(user, after: nil), pushOutbox(user), flagsDue(of: user)]
    }

    static func accountKeyAndArchive(of user: UserID) -> [KeyRange] {
        [Table.accountKeys, .archive, .archiveSizes, .keyNotes, .keyNoteData].map {
            KeyRange(prefix: encryption($0, user))
        }
    }

    /// The ranges that the erasure of an account visits in steps, ascending.
    static func swept(of user: UserID) -> [KeyRange] {
        let others = [
            inbox(user, after: nil), files(hash60: user.placementHash >> 4), personalAudit(of: user),
        ]
        return (bookkeeping(of: user) + accountKeyAndArchive(of: user) + others).sorted {
            $0.lower.lexicographicallyPrecedes($1.lower)
        }
    }

    static func user(ofErasure key: [UInt8]) -> UserID {
        UserID(unchecked: String(decoding: key.dropFirst().dropLast(17), as: UTF8.self))
    }
}
