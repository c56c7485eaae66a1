struct GroupContext: Equatable, Sendable {
    var groupID: [UInt8]
    var epoch: UInt64
    var treeHash: [UInt8]
    var confirmedTranscriptHash: [UInt8]
    var extensions: [MLSExtension]
}

extension GroupContext: WireCodable {
    init(from reader: inout Reader) throws {
        try reader.version()
        try reader.suite()
        groupID = try reader.opaque()
        epoch = try reader.uint64()
        treeHash = try reader.opaque()
        confirmedTranscriptHash = try reader.opaque()
        extensions = try reader.list(limit: Limits.extensions)
    }

    func write(to writer: inout Writer) {
        writer.uint16(protocolVersion)
        writer.uint16(Suite.identifier)
        writer.opaque(groupID)
        writer.uint64(epoch)
        writer.opaque(treeHash)
        writer.opaque(confirmedTranscriptHash)
        writer.list(extensions)
    }
}

struct ExternalSender: Equatable, Sendable {
    var signatureKey: [UInt8]
    var credential: Credential
}

extension ExternalSender: WireCodable {
    init(from reader: inout Reader) throws {
        signatureKey = try reader.opaque()
        credential = try reader.value()
    }

    func write(to writer: inout Writer) {
        writer.opaque(signatureKey)
        writer.value(credential)
    }
}

struct GroupInfo: Equatable, Sendable {
    var context: GroupContext
    var extensions: [MLSExtension]
    var confirmationTag: [UInt8]
    var signer: Int
    var signature: [UInt8] = []
}

extension GroupInfo: WireMessage {
    static let format = WireFormat.groupInfo

    init(from reader: inout Reader) throws {
        context = try reader.value()
        extensions = try reader.list(limit: Limits.extensions)
        confirmationTag = try reader.opaque()
        signer = try reader.index()
        signature = try reader.opaque()
    }

    func write(to writer: inout Writer) {
        writeUnsigned(to: &writer)
        writer.opaque(signature)
    }

    func writeUnsigned(to writer: inout Writer) {
        writer.value(context)
        writer.list(extensions)
        writer.opaque(confirmationTag)
        writer.index(signer)
    }
}

extension GroupInfo {
    mutating func sign(seed: [UInt8]) throws {
        signature = try Suite.sign(seed: seed, label: "GroupInfoTBS", content: Writer.encode(writeUnsigned))
    }

    func verify(key: [UInt8]) throws {
        try require(
            Suite.verify(
                key: key, label: "GroupInfoTBS", content: Writer.encode(writeUnsigned), signature: signature),
            .badSignature)
    }
}
