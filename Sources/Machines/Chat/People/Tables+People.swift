import Codec
import Model
import Vocabulary

/// Keys of what users show of themselves, see `Tables`.
extension Tables {
    static func profile(_ user: UserID) -> [UInt8] { key(.profiles, user.text) }

    static let allProfiles = KeyRange(prefix: [Table.profiles.rawValue])

    static func user(ofProfile key: [UInt8]) -> UserID { user(ofUser: key) }

    static func name(_ word: String, _ user: UserID) -> [UInt8] { key(.names, word + "\0" + user.text) }

    static func names(startingWith text: String) -> KeyRange { KeyRange(prefix: key(.names, text)) }

    /// The user that ends a key of the names table.
    static func user(ofName key: [UInt8]) -> UserID? {
        guard let end = key.lastIndex(of: 0) else { return nil }
        return UserID(unchecked: String(decoding: key[(end + 1)...], as: UTF8.self))
    }

    /// Users whose id begins with these bytes.
    static func users(startingWith prefix: [UInt8]) -> KeyRange {
        KeyRange(prefix: [Table.users.rawValue] + prefix)
    }

    /// The user of a key of the users table.
    static func user(ofUser key: [UInt8]) -> UserID {
        UserID(unchecked: String(decoding: key.dropFirst(), as: UTF8.self))
    }

    static func account(_ user: UserID) -> [UInt8] { key(.accounts, user.text) }

    static func spelling(_ lowercased: UserID) -> [UInt8] { key(.spellings, lowercased.text) }

    static func signIn(_ user: UserID, _ device: DeviceID) -> [UInt8] {
        key(.signIns, user.text + "\0" + device.text)
    }

    static func seat(_ group: ConversationID, _ secret: InviteSecret, _ user: UserID) -> [UInt8] {
        var writer = ByteWriter(capacity: 33 + user.text.utf8.count)
        writer.u8(Table.seats.rawValue)
        writer.write(group, secret)
        writer.raw(user.text.utf8)
        return writer.bytes
    }

    private static func key(_ table: Table, _ text: String) -> [UInt8] {
        var writer = ByteWriter(capacity: text.utf8.count + 1)
        writer.u8(table.rawValue)
        writer.raw(text.utf8)
        return writer.bytes
    }
}
