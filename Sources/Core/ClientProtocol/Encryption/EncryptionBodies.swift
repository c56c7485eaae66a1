import Codec
import Model
import Vocabulary

/// The request bodies of the MLS delivery service. Bytes are base64, in either alphabet.
extension BodyObject {
    package func commit(in conversation: ConversationID, by actor: UserID) throws(Refusal) -> NewCommit {
        let peer = try optionalUser("peer_id")
        if let peer, ConversationID.conversation(of: actor, with: .user(peer)) != conversation {
            throw bad("peer_id", "is not the other user of this direct conversation")
        }
        let bytesMax = EncryptionLimits.handshakeBytesMax
        return try NewCommit(
            conversation: conversation, actor: actor, peer: peer, generation: counter("generation"),
            epoch: counter("epoch"), message: bytes("commit", max: EncryptionLimits.commitBytesMax),
            welcome: optionalBytes("welcome", max: bytesMax),
            groupInfo: optionalBytes("group_info", max: bytesMax),
            proofs: optionalText("proofs", bytesMax: EncryptionLimits.proofsBytesMax) ?? "")
    }

    package func accountKey() throws(Refusal) -> (key: AccountKey, replaces: [UInt8]?) {
        let key = try AccountKey(
            key: bytes("account_key", max: EncryptionLimits.keyBytesMax),
            backup: optionalBytes("backup", max: EncryptionLimits.backupBytesMax) ?? [])
        return (key, try optionalBytes("replaces", max: EncryptionLimits.keyBytesMax))
    }

    package func keyPackageUpload() throws(Refusal) -> KeyPackageUpload {
        let certificate = try DeviceCertificate(
            key: bytes("signature_key", max: EncryptionLimits.keyBytesMax),
            signature: optionalBytes("certificate", max: EncryptionLimits.keyBytesMax),
            isTemporary: optionalBool("temporary") ?? false)
        let bytesMax = EncryptionLimits.keyPackageBytesMax
        return try KeyPackageUpload(
            certificate: certificate, lastResort: optionalBytes("last_resort", max: bytesMax),
            packages: byteList("key_packages", max: EncryptionLimits.keyPackagesMax, bytesMax: bytesMax))
    }

    package func listedUsers() throws(Refusal) -> [UserID] {
        guard has("user_ids") else { throw missing("user_ids") }
        var users: [UserID] = []
        for text in try texts("user_ids", max: EncryptionLimits.batchMax) {
            guard let user = UserID(text) else { throw bad("user_ids", "must contain only valid user IDs") }
            if !users.contains(user) { users.append(user) }
        }
        return users
    }

    package func claimedDevices() throws(Refusal) -> [UserID: [DeviceID]] {
        guard has("devices") else { throw missing("devices") }
        var claims: [UserID: [DeviceID]] = [:]
        for object in try objects("devices", max: EncryptionLimits.batchMax) {
            guard let user = try object.optionalUser("user_id") else { throw object.missing("user_id") }
            guard let device = DeviceID(try object.text("device_id", bytesMax: 256)) else {
                throw object.bad("device_id", "is not a valid device ID")
            }
            if claims[user]?.contains(device) != true { claims[user, default: []].append(device) }
        }
        return claims
    }

    package func archiveWrites() throws(Refusal) -> [ArchiveWrite] {
        guard has("records") else { throw missing("records") }
        return try objects("records", max: EncryptionLimits.batchMax).map { (object) throws(Refusal) in
            try ArchiveWrite(
                ArchiveRecord(
                    id: object.bytes("id", max: EncryptionLimits.archiveIDBytesMax),
                    data: object.bytes("data", max: EncryptionLimits.archiveRecordBytesMax)),
                replaces: object.optionalBytes("replaces", max: EncryptionLimits.archiveIDBytesMax))
        }
    }

    package func archiveIDs() throws(Refusal) -> [[UInt8]] {
        guard has("ids") else { throw missing("ids") }
        return try byteList(
            "ids", max: EncryptionLimits.batchMax, bytesMax: EncryptionLimits.archiveIDBytesMax)
    }

    package func keyNote() throws(Refusal) -> (id: [UInt8], data: [UInt8]) {
        let id = try bytes("id", max: EncryptionLimits.archiveIDBytesMax)
        return (id, try bytes("data", max: EncryptionLimits.noteBytesMax))
    }

    /// An encrypted edit or reaction.
    package func encryptedChange(limits: Limits) throws(Refusal) -> MessageChangeRequest.Change {
        let content = try text("content", bytesMax: limits.frameBytesMax)
        switch try text("change", bytesMax: 16) {
        case "edit":
            return .encrypted(
                try Envelope.checked(content, bodyBytesMax: limits.encryptedBodyBytesMax), isEdit: true)
        case "reaction":
            let bytesMax = EncryptionLimits.reactionBodyBytesMax
            return .encrypted(try Envelope.checked(content, bodyBytesMax: bytesMax), isEdit: false)
        default: throw bad("change", "must be edit or reaction")
        }
    }

    private func counter(_ name: String) throws(Refusal) -> UInt64 {
        guard let number = try optionalInteger(name, in: 0...(1 << 53)) else { throw missing(name) }
        return UInt64(number)
    }

    private func optionalUser(_ name: String) throws(Refusal) -> UserID? {
        guard let text = try optionalText(name, bytesMax: 256) else { return nil }
        guard let user = UserID(text) else { throw bad(name, "is not a valid user ID") }
        return user
    }

    private func bytes(_ name: String, max: Int) throws(Refusal) -> [UInt8] {
        guard let bytes = try optionalBytes(name, max: max) else { throw missing(name) }
        return bytes
    }

    private func optionalBytes(_ name: String, max: Int) throws(Refusal) -> [UInt8]? {
        guard let text = try optionalText(name, bytesMax: .max) else { return nil }
        return try decode(text, name, max: max)
    }

    private func byteList(_ name: String, max: Int, bytesMax: Int) throws(Refusal) -> [[UInt8]] {
        try texts(name, max: max).map { (text) throws(Refusal) in try decode(text, name, max: bytesMax) }
    }

    private func decode(_ text: String, _ name: String, max: Int) throws(Refusal) -> [UInt8] {
        guard let bytes = Base64.decode(text.utf8), (1...max).contains(bytes.count) else {
            throw bad(name, "must be 1 to \(max) bytes in base64")
        }
        return bytes
    }
}

extension Envelope {
    /// Returns `content` if it is a well-formed envelope within the limits.
    static func checked(_ content: String, bodyBytesMax: Int, field: String = "content") throws(Refusal)
        -> String
    {
        guard let envelope = Envelope(content), !envelope.body.isEmpty,
            (1...EncryptionLimits.keyMessageBytesMax).contains(envelope.message.count)
        else {
            throw Refusal(
                .invalidRequest,
                "\(field) must be JSON with the integers generation, epoch and member_epoch, and with body and "
                    + "message (at most \(EncryptionLimits.keyMessageBytesMax) bytes) in base64",
                details: [.init("field", .text(field))])
        }
        guard envelope.body.count <= bodyBytesMax else {
            throw Refusal(
                .messageTooLong, "the encrypted body has more than \(bodyBytesMax) bytes",
                details: [.init("max", .number(Int64(bodyBytesMax))), .init("field", .text(field))])
        }
        return envelope.text()
    }
}

extension Limits {
    /// The longest text or metadata, with room for padding and the keys of files.
    var encryptedBodyBytesMax: Int { max(4 * textScalarsMax, metadataBytesMax) + 65_536 }
}
