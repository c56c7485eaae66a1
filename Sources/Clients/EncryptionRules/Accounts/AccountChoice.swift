/// A choice that holds on all devices of an account. Only the present secret's records count.
package enum AccountChoice: Sendable, Hashable {
    case verification(userID: String)
    case preference(name: String)
    case encrypted(conversationID: String)
    /// Never store a consent that was only fetched, because a thief could have made it.
    case plaintext(conversationID: String)
    case encryptedByDefault

    package var name: String {
        switch self {
        case .verification(let userID): "verification " + userID
        case .preference(let name): "preference " + name
        case .encrypted(let id): "encrypted " + id
        case .plaintext(let id): "plaintext " + id
        case .encryptedByDefault: "encrypted by default"
        }
    }

    /// The ID to look up in the archive.
    package func id(under secret: AccountSecret) -> String { secret.derive("martlet " + name) }

    /// The value in a lookup's response. It is nil if the record is missing, invalid, or dated 3 days or more
    /// after `now`, the device's time.
    package func value(in records: [ArchiveRecord], under secret: AccountSecret, now: Int) -> JSON? {
        let id = id(under: secret)
        guard let record = records.first(where: { $0.id == id }),
            let value = secret.archiveKey.open(record.data, name: id),
            let time = value["at"].number, time < Double(Milliseconds.sum(now, 3 * Milliseconds.day))
        else { return nil }
        return value
    }

    /// The record to upload. To change a choice, check `supersedes` and delete the old record first.
    package func record(
        _ value: JSON = ["at": 1], under secret: AccountSecret, using random: inout some RandomNumberGenerator
    ) throws -> ArchiveRecord {
        let id = id(under: secret)
        return ArchiveRecord(id: id, data: try secret.archiveKey.seal(value, name: id, using: &random))
    }

    /// Whether `value` takes the place of `other`, on the device or in the archive.
    package static func supersedes(_ value: JSON, _ other: JSON?) -> Bool {
        (value["at"].number ?? -.infinity) > (other?["at"].number ?? -.infinity)
    }
}
