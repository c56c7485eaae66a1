/// The standby's key package with its private keys, as the account's archive keeps it.
package struct StandbyParcel: Sendable, Equatable {
    /// The key package as an `MLSMessage`.
    package var message: [UInt8]
    package var initPrivateKey: [UInt8]
    package var leafPrivateKey: [UInt8]

    package init(message: [UInt8], initPrivateKey: [UInt8], leafPrivateKey: [UInt8]) {
        self.message = message
        self.initPrivateKey = initPrivateKey
        self.leafPrivateKey = leafPrivateKey
    }

    /// Opens the parcel whose ID is a `KeyPackageRef` of a welcome. Try each of the keyring's archive keys.
    package init?(_ parcel: ArchiveRecord, key: ArchiveKey) {
        guard let json = key.open(parcel.data, name: "standby " + parcel.id), let message = json[0].bytes,
            let initKey = json[1].bytes, let leafKey = json[2].bytes
        else { return nil }
        self.init(message: message, initPrivateKey: initKey, leafPrivateKey: leafKey)
    }

    /// The parcel to store before publishing the package, whose `KeyPackageRef` is `reference`.
    package func sealed(reference: [UInt8], key: ArchiveKey, using random: inout some RandomNumberGenerator)
        throws -> ArchiveRecord
    {
        let id = Base64URL.encode(reference)
        let value = JSON.array([message, initPrivateKey, leafPrivateKey].map(JSON.init(bytes:)))
        return ArchiveRecord(id: id, data: try key.seal(value, name: "standby " + id, using: &random))
    }
}
