import MartletMLS

/// A record of the archive, or a parcel in the account's backup. The fields are base64url.
package struct ArchiveRecord: Sendable, Equatable {
    /// The most records or IDs that one request takes.
    package static let batchSize = 200

    package var id: String
    package var data: String
    /// In a write, the beginning of the data that it may overwrite.
    package var replaces: String?

    package init(id: String, data: String, replaces: String? = nil) {
        self.id = id
        self.data = data
        self.replaces = replaces
    }

    package init?(json: JSON) {
        guard let id = json["id"].exactText, let data = json["data"].exactText else { return nil }
        self.init(id: id, data: data, replaces: json["replaces"].text)
    }

    /// The form of requests and responses.
    package var json: JSON {
        JSON(fields: ["id": JSON(exact: id), "data": JSON(exact: data), "replaces": JSON(replaces)])
    }
}

/// The key that encrypts an account's records on the server.
package struct ArchiveKey: Sendable, Hashable {
    let bytes: [UInt8]

    init(derived bytes: [UInt8]) { self.bytes = bytes }

    package init?(json: JSON) {
        guard let bytes = json.bytes, bytes.count == Cipher.keySize else { return nil }
        self.bytes = bytes
    }

    package var json: JSON { JSON(bytes: bytes) }

    /// The specification's `Record`, in base64url.
    package func seal(_ value: JSON, name: String, using random: inout some RandomNumberGenerator) throws
        -> String
    {
        let nonce = random.bytes(Cipher.nonceSize)
        let sealed = try Cipher.seal(
            value.canonical, key: bytes, nonce: nonce, associated: JSON(name).canonical)
        return Base64URL.encode(nonce + sealed)
    }

    /// The value of a `Record`, or nil if it was sealed with another key or name.
    package func open(_ data: String, name: String) -> JSON? {
        Cipher.open(Base64URL.decode(data), key: bytes, associated: JSON(name).canonical).flatMap {
            JSON(parsing: $0)
        }
    }

    /// The seed of the standby's signature key. Make its last-resort key package with this.
    package var standbySeed: [UInt8] { expand("martlet standby", "") }

    /// The standby's signature key, by which its welcomes are found.
    package func standbyKey() throws -> String { Base64URL.encode(try Suite.signatureKey(seed: standbySeed)) }

    func expand(_ label: String, _ context: String) -> [UInt8] {
        Suite.expandWithLabel(bytes, label: label, context: Array(context.utf8))
    }

    /// Reads the earlier keys in a marker or a backup.
    func openKeys(_ data: String, name: String) -> [ArchiveKey]? {
        open(data, name: name)?.array?.suffix(Keyring.earlierLimit).compactMap(ArchiveKey.init(json:))
    }
}
